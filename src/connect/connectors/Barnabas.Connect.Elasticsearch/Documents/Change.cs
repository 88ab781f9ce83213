using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>The way in which a change is written, which determines its order among the writes to its document.</summary>
internal enum WriteMode
{
    /// <summary>The server generates the ID.</summary>
    Unversioned,

    /// <summary>The ID is the record's position. <see cref="PositionVersions"/> distinguishes a replay from another record, which gets another ID.</summary>
    ByPosition,

    /// <summary>The record has a document of its own in a data stream, so a conflict proves that it is stored.</summary>
    CreateOnce,

    /// <summary>The first record of a key is added to a data stream. Without an ID, the key is the dimensions and the timestamp of a time series.</summary>
    CreateByKey,

    /// <summary>The external version is from <see cref="KeyVersions"/>. Every write raises it, unless another partition has written a later record.</summary>
    RisingVersion,

    /// <summary>The offset is the external version. An equal version is replaced, so that a retry is not a conflict.</summary>
    OffsetVersion,

    /// <summary>A header has the external version.</summary>
    HeaderVersion,

    /// <summary>The document is read, merged, and written with its next version, which fails if another write came between.</summary>
    Upsert,
}

/// <summary>The effect of one record on its document.</summary>
/// <param name="Record">The record.</param>
/// <param name="Index">The index, alias or data stream.</param>
/// <param name="Id">The document ID, or null if the server generates it.</param>
/// <param name="Mode">The way in which it is written.</param>
/// <param name="Source">The document as one line of JSON, or null for a delete.</param>
internal sealed record Change(SinkRecord Record, string Index, string? Id, WriteMode Mode, byte[]? Source)
{
    public long Version { get; init; } = Record.Offset;

    /// <summary>The number of suffixes that the ID has, because other records have the shorter IDs of its position.</summary>
    public int Suffixes { get; init; }

    /// <summary>Whether several records can have the same document.</summary>
    public bool IsMutable => Mode is not (WriteMode.Unversioned or WriteMode.ByPosition or WriteMode.CreateOnce or WriteMode.CreateByKey);

    /// <summary>The schema from which the index gets its mapping, or null.</summary>
    public Schema? Schema { get; init; }

    /// <summary>Whether the index gets the types of new numeric fields from <see cref="Source"/>, because the value has no schema.</summary>
    public bool InfersMapping { get; init; }

    /// <summary>The fields that are missing from <see cref="Source"/> because they keep their stored values, or null.</summary>
    public List<string>? Unchanged { get; init; }

    /// <summary>Whether the result depends on the document's previous contents.</summary>
    public bool IsPartial => Source is not null && (Mode == WriteMode.Upsert || Unchanged is not null);

    public bool HasPartitionOf(Change other) =>
        Record.OriginalPartition == other.Record.OriginalPartition && Record.OriginalTopic == other.Record.OriginalTopic;

    /// <summary>Returns the change with the next ID for its position. The last one belongs to this record alone.</summary>
    public Change WithNextId() => this with { Id = Suffixes == 0 ? $"{Id}+{Record.Timestamp}" : $"{Id}+{Record.Fingerprint:x16}", Suffixes = Suffixes + 1 };
}
