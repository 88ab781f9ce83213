using System.Diagnostics.Metrics;
using Barnabas.Connect.Secrets;

namespace Barnabas.Connect.Tasks;

/// <summary>The final state of a record.</summary>
internal enum RecordOutcome
{
    Delivered,
    Filtered,
    DeadLettered,

    /// <summary>The connector has dropped the record on purpose.</summary>
    Skipped,

    /// <summary>The record is lost. A status counts it as skipped too.</summary>
    Discarded,
}

/// <summary>
/// Counts the records of one task instance. A record is buffered from <see cref="Read"/> until exactly one call of <see cref="Settle"/> or
/// <see cref="Release"/>. Thread-safe.
/// </summary>
internal sealed class RecordLedger(TimeProvider time)
{
    private const int MaxReasonLength = 1000;

    private readonly long[] _outcomes = new long[5];
    private readonly Lock _gate = new();
    private LostRecords? _lost;
    private long _read;
    private volatile Skip? _lastSkip;
    private volatile string? _bufferWaitsFor;
    private volatile bool _isClosed;

    /// <summary>Masks the connector's secrets in the reasons. Set before the task starts.</summary>
    public SecretMask Mask { get; set; } = new([]);

    /// <summary>Called when the dead letter topic has stored records. Set before the task starts.</summary>
    public Action? DeadLettered { get; set; }

    /// <summary>Whether the task has ended, so that its buffered records are left to its successor.</summary>
    public bool IsClosed => _isClosed;

    public void Read(long count) => Interlocked.Add(ref _read, count);

    /// <summary>Removes buffered records that will be read again, by this task or another.</summary>
    public void Release(long count) => Interlocked.Add(ref _read, -count);

    public void Settle(RecordOutcome outcome, long count = 1)
    {
        Interlocked.Add(ref _outcomes[(int)outcome], count);
        if (outcome == RecordOutcome.DeadLettered && count > 0)
            DeadLettered?.Invoke();
    }

    /// <summary>Sets the reason for the latest skipped or dead-lettered record.</summary>
    public void Explain(string reason) => _lastSkip = new Skip(reason, time.GetUtcNow());

    /// <summary>Settles a bad record of a source that no dead letter topic has stored, after <see cref="Explain"/>.</summary>
    public void Discard()
    {
        Settle(RecordOutcome.Discarded);
        Lose(1, _lastSkip!.Reason);
    }

    /// <summary>Adds to the losses that are not stored yet.</summary>
    public void Lose(long count, string reason)
    {
        lock (_gate)
            _lost = new((_lost?.Count ?? 0) + count, reason, time.GetUtcNow());
    }

    /// <summary>Removes and returns the losses that are not stored yet; null if there are none.</summary>
    public LostRecords? TakeLost()
    {
        LostRecords? lost;
        lock (_gate)
            (lost, _lost) = (_lost, null);
        return lost is null ? null : lost with { LastReason = Display(lost.LastReason)! };
    }

    public void BufferWaitsFor(string condition) => _bufferWaitsFor = condition;

    /// <summary>The number of records that have an outcome.</summary>
    public long CountSettled() => _outcomes.Sum();

    public void Close() => _isClosed = true;

    public RecordCounts Snapshot()
    {
        // The outcomes are read first, so that they never exceed the records that were read.
        var (delivered, filtered) = (CountOf(RecordOutcome.Delivered), CountOf(RecordOutcome.Filtered));
        var (deadLettered, ignored) = (CountOf(RecordOutcome.DeadLettered), CountOf(RecordOutcome.Skipped));
        var skipped = ignored + CountOf(RecordOutcome.Discarded);
        var buffered = _isClosed ? 0 : Volatile.Read(ref _read) - delivered - filtered - deadLettered - skipped;
        var skip = _lastSkip;
        return new RecordCounts
        {
            Delivered = delivered,
            Filtered = filtered,
            DeadLettered = deadLettered,
            Skipped = skipped,
            Ignored = ignored,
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
                    Measure(CountOf(RecordOutcome.Delivered), "delivered"),
                    Measure(CountOf(RecordOutcome.Filtered), "filtered"),
                    Measure(CountOf(RecordOutcome.DeadLettered), "dead_lettered"),
                    Measure(CountOf(RecordOutcome.Skipped) + CountOf(RecordOutcome.Discarded), "skipped"),
                ],
            description: "The task's records by outcome."
        );
        meter.CreateObservableGauge("task_records_buffered", () => Snapshot().Buffered, description: "The task's records that have no outcome yet.");
        meter.CreateObservableGauge("task_records_read", () => Snapshot().Read, description: "The task's records that have an outcome or are buffered.");

        static Measurement<long> Measure(long count, string name) => new(count, new KeyValuePair<string, object?>("outcome", name));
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
