namespace Barnabas.WebConsole.Contracts;

/// <summary>An incremental result of a record search.</summary>
/// <param name="Records">The records found since the previous result.</param>
/// <param name="Looked">The number of offsets scanned so far.</param>
/// <param name="Total">The total number of offsets in the search range.</param>
/// <param name="Next">The continuation token if the search ended before the end of its range; otherwise null.</param>
public sealed record FoundRecords(IReadOnlyList<RecordRow> Records, long Looked, long Total, string? Next)
{
    /// <summary>The token of the end of the search range, from which a live tail continues. Only the last result has one.</summary>
    public string? Ends { get; init; }

    /// <summary>The ID of the topic that was searched. If it changes, the topic was re-created and earlier results are void.</summary>
    public string? TopicId { get; init; }

    /// <summary>The partitions that could not be read.</summary>
    public IReadOnlyList<int> Unavailable { get; init; } = [];

    /// <summary>The number of offsets that are hidden until open transactions complete.</summary>
    public long Unstable { get; init; }

    /// <summary>The number of scanned records that could not be deserialized, or whose JSON is too deep or too large to search.</summary>
    public long Undecoded { get; init; }
}

/// <summary>The tokens of a search request. With many partitions they are too long for a URL.</summary>
/// <param name="On">The <see cref="FoundRecords.Next"/> of the search to continue.</param>
/// <param name="After">The <see cref="FoundRecords.Ends"/> of an earlier search. Only later records are searched.</param>
/// <param name="TopicId">The <see cref="FoundRecords.TopicId"/> of the tokens. If the topic has another one, they are ignored.</param>
public sealed record SearchBounds(string? On, string? After, string? TopicId = null);

/// <summary>The state of a download, which a page cannot learn from the browser.</summary>
/// <param name="IsDone">Whether it has ended.</param>
/// <param name="Problem">The reason why it failed or lacks records, or null.</param>
public sealed record DownloadState(bool IsDone, string? Problem);

/// <summary>A record.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Timestamp">The timestamp in Unix epoch milliseconds, or -1.</param>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Headers">Its first headers, in order.</param>
public sealed record RecordRow(int Partition, long Offset, long Timestamp, Content Key, Content Value, IReadOnlyList<HeaderRow> Headers)
{
    /// <summary>The number of headers, including those that <see cref="Headers"/> omits.</summary>
    public int HeaderCount { get; init; }

    /// <summary>The timestamp by which a search merges partitions, adjusted so that each partition stays in offset order.</summary>
    public long? SortTime { get; init; }

    /// <summary>Orders the records of one search by time, partition and offset.</summary>
    public static int Compare(RecordRow one, RecordRow other) =>
        (one.SortTime ?? one.Timestamp).CompareTo(other.SortTime ?? other.Timestamp) is not 0 and var order ? order
        : one.Partition != other.Partition ? one.Partition.CompareTo(other.Partition)
        : one.Offset.CompareTo(other.Offset);

    internal static Comparer<RecordRow> Order(bool isNewestFirst) =>
        Comparer<RecordRow>.Create((one, other) => isNewestFirst ? Compare(other, one) : Compare(one, other));

    internal static List<RecordRow> TakeFirst(IEnumerable<RecordRow> rows, int count, bool isNewestFirst) => [.. rows.Order(Order(isNewestFirst)).Take(count)];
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
public sealed record Content(ContentKind Kind, string Text, int Bytes, bool IsWhole)
{
    /// <summary>The encoding, such as <c>Int64</c> or <c>Avro #7</c>. Null for text and hexadecimal.</summary>
    public string? Format { get; init; }

    /// <summary>The bytes in hexadecimal if the format is only a guess; otherwise null.</summary>
    public string? GuessedFrom { get; init; }

    /// <summary>The reason why deserialization failed, if it did.</summary>
    public string? Error { get; init; }

    /// <summary>Whether the text omits Protobuf fields that the schema does not declare.</summary>
    public bool HasUnknownFields { get; init; }

    /// <summary>The start of the payload of a Kafka Connect JSON envelope; otherwise null.</summary>
    public string? Preview { get; init; }
}

/// <summary>The deserializers that a user can select. The numbers are big-endian, as Kafka's serializers write them.</summary>
internal enum PayloadFormat
{
    Auto,
    String,
    Hex,
    Schema,
    Int16,
    Int32,
    Int64,
    Float,
    Double,
    Uuid,
}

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
public sealed record NewRecordForm(int? Partition, string? Key, string? Value, RecordForm Form, IReadOnlyList<NewHeader>? Headers)
{
    /// <summary>The schema of the key, which is then JSON regardless of <see cref="Form"/>.</summary>
    public SchemaChoice? KeySchema { get; init; }

    /// <summary>The schema of the value, which is then JSON regardless of <see cref="Form"/>.</summary>
    public SchemaChoice? ValueSchema { get; init; }
}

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
public sealed record RecordCopy(int Partition, long Offset, string? Topic)
{
    /// <summary>The timestamp of the record that the user saw. After a topic is re-created, another record can have the same offset.</summary>
    public long? Timestamp { get; init; }
}
