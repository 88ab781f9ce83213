namespace Barnabas.Storage.Indexes;

/// <summary>Thrown if an index is invalid or inconsistent with its segment. The index is then rebuilt from the segment.</summary>
internal sealed class CorruptIndexException(string message) : IOException(message);
