namespace Barnabas.WebConsole.Contracts;

/// <summary>An incremental result of a record search.</summary>
/// <param name="Records">The records found since the previous result.</param>
/// <param name="Looked">The number of offsets scanned so far.</param>
/// <param name="Total">The total number of offsets in the search range.</param>
/// <param name="Next">The continuation token if the search ended before the end of its range; otherwise null.</param>
public sealed record FoundRecords(IReadOnlyList<RecordRow> Records, long Looked, long Total, string? Next);

/// <summary>A record.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Timestamp">The timestamp in Unix epoch milliseconds, or -1.</param>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Headers">Its headers, in order.</param>
public sealed record RecordRow(int Partition, long Offset, long Timestamp, Content Key, Content Value, IReadOnlyList<HeaderRow> Headers)
{
    /// <summary>Orders records by timestamp, partition and offset.</summary>
    public static int Compare(RecordRow one, RecordRow other) =>
        one.Timestamp != other.Timestamp ? one.Timestamp.CompareTo(other.Timestamp)
        : one.Partition != other.Partition ? one.Partition.CompareTo(other.Partition)
        : one.Offset.CompareTo(other.Offset);
}

/// <summary>A header.</summary>
/// <param name="Key">Its name.</param>
/// <param name="Value">Its value.</param>
public sealed record HeaderRow(string Key, Content Value);

/// <summary>A key, value or header value formatted for display.</summary>
/// <param name="Kind">The detected format.</param>
/// <param name="Text">The text, which may be truncated. Empty for null.</param>
/// <param name="Bytes">The serialized size in bytes, or 0 for null.</param>
/// <param name="IsWhole">False if the text is truncated.</param>
public sealed record Content(ContentKind Kind, string Text, int Bytes, bool IsWhole);

/// <summary>The detected format of a payload.</summary>
public enum ContentKind
{
    /// <summary>The payload is null.</summary>
    Null,

    /// <summary>Text in UTF-8.</summary>
    Text,

    /// <summary>JSON.</summary>
    Json,

    /// <summary>A number, as Kafka's serializers write it.</summary>
    Number,

    /// <summary>Anything else, shown in hexadecimal digits.</summary>
    Binary,
}

/// <summary>The details of a record, including its partition and consumer groups.</summary>
/// <param name="Record">The record, truncated at 1 MiB.</param>
/// <param name="PartitionOfKey">The partition that Java's partitioner gives its key; null without a key.</param>
/// <param name="Partition">The partition that holds the record.</param>
/// <param name="Readers">The groups that consume that partition.</param>
public sealed record RecordWay(RecordRow Record, int? PartitionOfKey, PartitionRow Partition, IReadOnlyList<RecordReader> Readers);

/// <summary>A group that reads the partition of a record.</summary>
/// <param name="Group">The group.</param>
/// <param name="Offset">The group's committed offset in that partition.</param>
/// <param name="Member">The assigned member, or null if unassigned.</param>
public sealed record RecordReader(string Group, long Offset, string? Member);

/// <summary>A record to be written.</summary>
/// <param name="Partition">The partition; null to choose it by the key.</param>
/// <param name="Key">The key; null for none.</param>
/// <param name="Value">The value; null for none, which deletes the key in a compacted topic.</param>
/// <param name="Form">The input format of the key and value.</param>
/// <param name="Headers">Headers, in order.</param>
public sealed record NewRecordForm(int? Partition, string? Key, string? Value, RecordForm Form, IReadOnlyList<NewHeader>? Headers);

/// <summary>A header to be written.</summary>
/// <param name="Key">Its name.</param>
/// <param name="Value">Its value, as text; null for none.</param>
public sealed record NewHeader(string Key, string? Value);

/// <summary>The input format of a key and value in the produce form.</summary>
public enum RecordForm
{
    /// <summary>As text, in UTF-8.</summary>
    Text,

    /// <summary>As JSON. The value is validated.</summary>
    Json,

    /// <summary>In hexadecimal digits.</summary>
    Hex,
}

/// <summary>A request to produce an exact copy of an existing record.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Topic">The destination topic, or null for the same topic.</param>
public sealed record RecordCopy(int Partition, long Offset, string? Topic);
