using Barnabas.Connect.Data;

namespace Barnabas.Connect.Records;

/// <summary>A header of a record.</summary>
/// <param name="Key">The header name.</param>
/// <param name="Schema">The schema of the value, or null if it is schemaless.</param>
/// <param name="Value">The header value.</param>
public sealed record ConnectHeader(string Key, Schema? Schema, object? Value);
