namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>The offset below which all records have been flushed to disk.</summary>
    public long FlushedOffset => _flusher.FlushedOffset;

    /// <summary>
    /// The offset at which crash recovery starts. All records, indexes, epochs and snapshots below it are durable. Persisted in
    /// <c>recovery-point-offset-checkpoint</c>.
    /// </summary>
    public long RecoveryPoint => _flusher.RecoveryPoint;

    /// <summary>
    /// Completes when all records below the offset are durable. Waiting callers share one fdatasync, and callers that arrive during it share the next (group
    /// commit).
    /// </summary>
    /// <param name="offset">The exclusive end offset to flush.</param>
    /// <param name="requester">A non-zero caller id if the caller is otherwise idle and the flush may run inline, or 0 to always use a worker.</param>
    /// <exception cref="KafkaStorageException">The disk failed (the task faults with it too).</exception>
    public Task FlushAsync(long offset, long requester = 0)
    {
        LogDirectory.EnsureOnline();
        if (offset <= FlushedOffset)
            return Task.CompletedTask;
        return _groupCommit.BeginFlush(_services.LoneFlusher.ShouldFlushInline(requester));
    }

    /// <summary>Flushes the log synchronously on the caller's thread.</summary>
    public void Flush()
    {
        EnsureUsable();
        _flusher.Flush(completely: false);
    }

    /// <summary>Starts a flush if <c>flush.ms</c> has elapsed since the last one.</summary>
    public void FlushIfDue()
    {
        if (LogDirectory.IsOffline || LogEndOffset <= FlushedOffset)
            return;
        if (_services.NowMs - _flusher.LastFlushMs >= Config.FlushMs)
            _ = _groupCommit.BeginFlush(inline: false);
    }
}
