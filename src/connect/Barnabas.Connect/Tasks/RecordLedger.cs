using System.Diagnostics.Metrics;
using Barnabas.Connect.Secrets;

namespace Barnabas.Connect.Tasks;

/// <summary>The final state of a record.</summary>
internal enum RecordOutcome
{
    Delivered,
    Filtered,
    DeadLettered,
    Skipped,
}

/// <summary>
/// Counts the records of one task instance. A record is buffered from <see cref="Read"/> until exactly one call of <see cref="Settle"/> or
/// <see cref="Release"/>. Thread-safe.
/// </summary>
internal sealed class RecordLedger(TimeProvider time)
{
    private const int MaxReasonLength = 1000;

    private readonly long[] _outcomes = new long[4];
    private long _read;
    private volatile Skip? _lastSkip;
    private volatile string? _bufferWaitsFor;
    private volatile bool _isClosed;

    /// <summary>Masks the connector's secrets in the reasons. Set before the task starts.</summary>
    public SecretMask Mask { get; set; } = new([]);

    /// <summary>Whether the task has ended, so that its buffered records are left to its successor.</summary>
    public bool IsClosed => _isClosed;

    public void Read(long count) => Interlocked.Add(ref _read, count);

    /// <summary>Removes buffered records that will be read again, by this task or another.</summary>
    public void Release(long count) => Interlocked.Add(ref _read, -count);

    public void Settle(RecordOutcome outcome, long count = 1) => Interlocked.Add(ref _outcomes[(int)outcome], count);

    /// <summary>Sets the reason for the latest skipped or dead-lettered record.</summary>
    public void Explain(string reason) => _lastSkip = new Skip(reason, time.GetUtcNow());

    public void BufferWaitsFor(string condition) => _bufferWaitsFor = condition;

    public void Close() => _isClosed = true;

    public RecordCounts Snapshot()
    {
        // The outcomes are read first, so that they never exceed the records that were read.
        var (delivered, filtered) = (CountOf(RecordOutcome.Delivered), CountOf(RecordOutcome.Filtered));
        var (deadLettered, skipped) = (CountOf(RecordOutcome.DeadLettered), CountOf(RecordOutcome.Skipped));
        var buffered = _isClosed ? 0 : Volatile.Read(ref _read) - delivered - filtered - deadLettered - skipped;
        var skip = _lastSkip;
        return new RecordCounts
        {
            Delivered = delivered,
            Filtered = filtered,
            DeadLettered = deadLettered,
            Skipped = skipped,
            Buffered = buffered,
            LastSkipReason = Display(skip?.Reason),
            LastSkipAt = skip?.Time,
            BufferWaitsFor = buffered > 0 ? Display(_bufferWaitsFor) : null,
        };
    }

    public void Publish(Meter meter)
    {
        meter.CreateObservableCounter<long>(
            "task_records",
            () =>
                [
                    Measure(RecordOutcome.Delivered, "delivered"),
                    Measure(RecordOutcome.Filtered, "filtered"),
                    Measure(RecordOutcome.DeadLettered, "dead_lettered"),
                    Measure(RecordOutcome.Skipped, "skipped"),
                ],
            description: "The task's records by outcome."
        );
        meter.CreateObservableGauge("task_records_buffered", () => Snapshot().Buffered, description: "The task's records that have no outcome yet.");
        meter.CreateObservableGauge("task_records_read", () => Snapshot().Read, description: "The task's records that have an outcome or are buffered.");

        Measurement<long> Measure(RecordOutcome outcome, string name) => new(CountOf(outcome), new KeyValuePair<string, object?>("outcome", name));
    }

    private long CountOf(RecordOutcome outcome) => Volatile.Read(ref _outcomes[(int)outcome]);

    // Masked first, because truncation could leave the start of a secret.
    private string? Display(string? reason)
    {
        var masked = reason is null ? null : Mask.Apply(reason);
        return masked is { Length: > MaxReasonLength }
            ? masked[..(char.IsLowSurrogate(masked[MaxReasonLength]) ? MaxReasonLength - 1 : MaxReasonLength)] + "..."
            : masked;
    }

    private sealed record Skip(string Reason, DateTimeOffset Time);
}
