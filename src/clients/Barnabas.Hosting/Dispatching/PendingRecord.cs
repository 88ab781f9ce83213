using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Hosting.Dispatching;

/// <summary>A polled record, tracked until it and all earlier records of its partition are complete.</summary>
internal sealed class PendingRecord(ConsumeResult<byte[]?, byte[]?> record, Uuid topicId, byte[]? lane, long sequence, TimeSpan addedAt)
{
    // Roughly the size of the objects around the bytes, which dominates for small records.
    private const int RecordOverheadBytes = 320;
    private const int HeaderOverheadBytes = 96;

    /// <summary>The record; empty once it is complete.</summary>
    public ConsumeResult<byte[]?, byte[]?> Record { get; private set; } = record;

    /// <summary>The ID of the topic that the record was fetched from; zero if the cluster has no topic IDs.</summary>
    public Uuid TopicId => Id.TopicId;

    /// <summary>Records with equal lanes are handled in order. Null if the record is independent of all others.</summary>
    public byte[]? Lane { get; private set; } = lane;

    public RecordId Id { get; } = new(topicId, record.Offset, record.LeaderEpoch);

    /// <summary>Numbers the partition's records in poll order. Unlike the offset, it does not decrease after a log truncation.</summary>
    public long Sequence { get; } = sequence;

    public TimeSpan AddedAt { get; } = addedAt;

    /// <summary>The time before which a record of a retry topic must not be handled.</summary>
    public TimeSpan NotBefore { get; init; }

    public long SizeBytes { get; } = SizeOf(record);

    public PendingRecord? NextInLane { get; set; }

    /// <summary>The size of the part of a failed batch that begins with this record, or 1 for a record of a retry topic. Otherwise null.</summary>
    public int? PartSize { get; set; }

    /// <summary>The failure of the last call that started with this record; null if there was none.</summary>
    public Failure? Failure { get; set; }

    public bool IsComplete { get; private set; }

    public void LeaveLane() => (Lane, NextInLane) = (null, null);

    public void Complete() => (IsComplete, Record, Lane, NextInLane, Failure) = (true, default, null, null, null);

    private static long SizeOf(in ConsumeResult<byte[]?, byte[]?> record)
    {
        long bytes = RecordOverheadBytes + (record.Key?.Length ?? 0L) + (record.Value?.Length ?? 0);
        for (var index = 0; index < record.Headers.Count; index++)
            bytes += HeaderOverheadBytes + (2L * record.Headers[index].Key.Length) + (record.Headers[index].Value?.Length ?? 0);
        return bytes;
    }
}

/// <summary>Identifies a record of a partition. After a log truncation or the re-creation of a topic, the same offset can hold another record.</summary>
internal readonly record struct RecordId(Uuid TopicId, long Offset, int LeaderEpoch);

/// <summary>The failed attempts to handle a record.</summary>
/// <param name="Error">The handler's last exception.</param>
/// <param name="Attempts">The number of failed handler calls, except during outages.</param>
/// <param name="Since">The time of the first failure.</param>
/// <param name="IsFinal">Whether no attempt is left, so that the record is skipped or sent to the dead letter topic.</param>
internal sealed record Failure(Exception Error, int Attempts, TimeSpan Since, bool IsFinal)
{
    /// <summary>The number of calls that failed because of an outage. They lengthen the backoff, but are not attempts.</summary>
    public int Outages { get; init; }

    /// <summary>Whether retry topics are bypassed.</summary>
    public bool IsNonRetriable { get; init; }

    /// <summary>The record's <see cref="PendingRecord.PartSize"/>, which it keeps if it is fetched again.</summary>
    public int? PartSize { get; init; }

    /// <summary>The end of the backoff.</summary>
    public TimeSpan RetryAt { get; init; }

    /// <summary>The last failure to write the record to a retry or dead letter topic; null if there was none.</summary>
    public (string Topic, Exception Error)? DeadLetterError { get; init; }

    public int DeadLetterAttempts { get; init; }
}
