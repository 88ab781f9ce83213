namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>A configuration key and the values that a seed chooses from.</summary>
internal sealed record Setting(string Name, params string[] Values);
