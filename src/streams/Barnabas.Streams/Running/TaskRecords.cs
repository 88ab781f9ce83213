using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Running;

/// <summary>An input record of a task, with the full topic name.</summary>
internal readonly record struct InputRecord(
    string Topic,
    int Partition,
    long Offset,
    BorrowedBytes Key,
    BorrowedBytes Value,
    long Timestamp,
    IReadOnlyList<RecordHeader> Headers
)
{
    /// <summary>Whether <see cref="Timestamp"/> is already the result of the timestamp extractor.</summary>
    public bool IsTimeExtracted { get; init; }

    public TopicPartition TopicPartition => new(Topic, Partition);

    public static InputRecord Of(TopicPartition partition, in RecordView record) =>
        new(
            partition.Topic,
            partition.Partition,
            record.Offset,
            new(record.KeyBytes, record.HasKey),
            new(record.ValueBytes, record.HasValue),
            record.Timestamp,
            record.HeaderCount == 0 ? [] : record.Headers.ToArray()
        );

    /// <summary>Returns a copy of the record that owns its bytes.</summary>
    public InputRecord Copied() => this with { Key = Key.ToArray(), Value = Value.ToArray() };
}

/// <summary>An output record of a task. A null timestamp defaults to the send time.</summary>
internal readonly record struct OutputRecord(string Topic, BorrowedBytes Key, BorrowedBytes Value, long? Timestamp, IReadOnlyList<RecordHeader> Headers)
{
    /// <summary>Selects the partition, given the partition count. Null partitions by key.</summary>
    public Func<int, int>? Partitioner { get; init; }

    /// <summary>The changelog that the record is written to, which also determines the record's partition; null for the records of sink nodes.</summary>
    public Changelog? Changelog { get; init; }

    /// <summary>Whether this is a dead letter, which reports a failed record. A dead letter is never skipped.</summary>
    public bool IsDeadLetter { get; init; }

    /// <summary>Returns a copy of the record that owns its bytes.</summary>
    public OutputRecord Copied() => this with { Key = Key.ToArray(), Value = Value.ToArray() };
}

/// <summary>Receives the output records of a task.</summary>
internal delegate void SendRecord(in OutputRecord record);

/// <summary>The changelog partition that a task's store is restored from, and the offset that the store has reached in it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Store">The store's name.</param>
/// <param name="IsSource">Whether the task reads it as input too: then the store ends at the committed offset.</param>
internal sealed record Changelog(TopicPartition Partition, string Store, bool IsSource)
{
    /// <summary>The next offset to restore, or -1 if the store is empty. The producer's loop also writes it, so read it after a flush.</summary>
    public long Offset { get; set; } = -1;

    /// <summary>The number of offsets by which the store is behind its changelog, while the store is restoring or belongs to a standby task.</summary>
    public long Lag { get; set; }
}
