using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tasks;

/// <summary>Decides when a sink's unfinished put is repeated, and how far the task may read ahead meanwhile. No I/O; used by the task's loop.</summary>
internal sealed class PutRetry(TimeProvider time)
{
    // Above the default of max.poll.records, so that a full poll can be followed by another.
    private const int MaxRecords = 5_000;
    private const long MaxBytes = 32 * 1024 * 1024;

    // Neither the destination nor the status topic must get the results of a growing batch in a tight loop.
    private static readonly TimeSpan ReadAheadDelay = TimeSpan.FromSeconds(1);

    private long? _endedAt;
    private bool _readsAhead;
    private bool _hasNewRecords;

    /// <summary>Whether the last put ended without accepting its whole batch.</summary>
    public bool IsPending => _endedAt is not null;

    public void OnFinished() => _endedAt = null;

    public void OnUnfinished(bool readsAhead) => (_endedAt, _readsAhead, _hasNewRecords) = (time.GetTimestamp(), readsAhead, false);

    public void OnRecords() => _hasNewRecords = true;

    /// <summary>The number of records that the next poll may add to the batch. Even a record above the limit can be followed by another.</summary>
    public int CapacityOf(IReadOnlyList<SinkRecord> batch, long bufferBytes) =>
        !IsPending ? int.MaxValue
        : _readsAhead && (batch.Count <= 1 || batch.Sum(record => (long)record.SizeInBytes) < Math.Min(MaxBytes, bufferBytes))
            ? Math.Max(0, MaxRecords - batch.Count)
        : 0;

    /// <summary>The time until the next put; zero or negative if it is due.</summary>
    public TimeSpan Remaining(TimeSpan retryDelay)
    {
        if (_endedAt is not { } endedAt)
            return TimeSpan.Zero;
        return (_hasNewRecords && ReadAheadDelay < retryDelay ? ReadAheadDelay : retryDelay) - time.GetElapsedTime(endedAt);
    }
}
