namespace Barnabas.Streams.Running;

/// <summary>
/// Limits the number of records between two commits when a <see cref="TimeSlice"/> is not enough: a slow processor downstream of a cache runs during the
/// commit, where it cannot be interrupted. The pacer outlives a failed stream thread, so that the replacement thread tries a smaller batch. Not thread-safe.
/// </summary>
/// <param name="timeout">The time without a commit or poll after which the thread is fenced.</param>
internal sealed class CommitPacer(TimeSpan timeout)
{
    private const long Unlimited = int.MaxValue;

    private long _limit = Unlimited;
    private long _records;
    private long _lastBatch;

    /// <summary>Whether a commit is due before the next record.</summary>
    public bool IsFull => _records >= _limit;

    /// <summary>Whether the current stream thread has processed a record.</summary>
    public bool HasProcessed => _records + _lastBatch > 0;

    public void CountRecord() => _records++;

    public void OnThreadStarted() => (_records, _lastBatch) = (0, 0);

    /// <summary>Adapts the limit to the time that it took to flush the caches and finish the asynchronous calls.</summary>
    public void OnFlushed(TimeSpan duration)
    {
        if (_records == 0)
            return;
        if (duration > timeout / 2)
            _limit = Math.Max(1, (long)(_records * (timeout / 4 / duration)));
        else if (IsFull)
            _limit = Math.Min(Unlimited, duration < timeout / 4 ? 2 * _limit : _limit + _limit / 8 + 1);
        (_records, _lastBatch) = (0, _records);
    }

    public void OnFencedWithoutCommit() => _limit = Math.Max(1, Math.Min(_limit, Math.Max(_records, _lastBatch)) / 8);
}
