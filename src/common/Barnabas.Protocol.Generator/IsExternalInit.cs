namespace System.Runtime.CompilerServices;

/// <summary>Enables records on netstandard2.0, which source generators must target.</summary>
internal static class IsExternalInit { }
