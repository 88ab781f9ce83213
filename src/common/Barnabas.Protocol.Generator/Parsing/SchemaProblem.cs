namespace Barnabas.Protocol.Generator.Parsing;

/// <summary>An error in a schema file. <paramref name="Line"/> is zero-based.</summary>
internal sealed record SchemaProblem(string Path, int Line, string Message);
