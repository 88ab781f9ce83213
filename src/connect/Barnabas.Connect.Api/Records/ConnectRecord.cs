using Barnabas.Connect.Data;

namespace Barnabas.Connect.Records;

/// <summary>The base type of source and sink records. Immutable; transforms return modified copies.</summary>
public abstract record ConnectRecord
{
    /// <summary>The topic that the record is written to or was read from.</summary>
    public required string Topic { get; init; }

    /// <summary>The partition; null lets Kafka choose.</summary>
    public int? Partition { get; init; }

    /// <summary>The key schema, or null if the key is schemaless.</summary>
    public Schema? KeySchema { get; init; }

    /// <summary>The key.</summary>
    public object? Key { get; init; }

    /// <summary>The value schema, or null if the value is schemaless.</summary>
    public Schema? ValueSchema { get; init; }

    /// <summary>The value; null is a tombstone.</summary>
    public object? Value { get; init; }

    /// <summary>The timestamp in Unix epoch milliseconds, or null.</summary>
    public long? Timestamp { get; init; }

    /// <summary>The record headers, in order.</summary>
    public ConnectHeaders Headers { get; init; } = ConnectHeaders.Empty;
}
