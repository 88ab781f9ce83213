using Barnabas.Protocol;

namespace Barnabas.Hosting.Dispatching;

/// <summary>One invocation of a handler, with one record or a batch. It also covers sending its record to the dead letter topic.</summary>
internal sealed class Call(PartitionQueue queue, IReadOnlyList<PendingRecord> records, TimeSpan startedAt)
{
    public PartitionQueue Queue { get; } = queue;

    public IReadOnlyList<PendingRecord> Records { get; } = records;

    public TimeSpan StartedAt { get; } = startedAt;

    public PendingRecord First => Records[0];

    public TopicPartition Partition => Queue.Partition;

    public long Offset { get; } = records[0].Record.Offset;

    /// <summary>Whether the call counts toward <see cref="HandlerOptions.Concurrency"/>.</summary>
    public bool HoldsSlot { get; set; } = true;
}

/// <summary>How a failed call is classified.</summary>
internal enum FailureKind
{
    Retriable,

    NonRetriable,

    /// <summary>The record is not at fault. It is retried after a backoff, and the attempt does not count.</summary>
    Outage,

    /// <summary>The application is stopping. The attempt does not count.</summary>
    Interrupted,
}

/// <summary>The decision of the <see cref="Dispatcher"/> about a failed call.</summary>
internal enum FailureAction
{
    /// <summary>The call has ended, and the records are retried after a backoff.</summary>
    Retry,

    /// <summary>The call has ended without counting as an attempt, and the records are redelivered.</summary>
    Redeliver,

    /// <summary>The call has ended, and each half of the batch gets its own call.</summary>
    Split,

    /// <summary>The call continues: the caller skips the record or sends it to a retry or dead letter topic, and then ends the call.</summary>
    Reject,
}
