using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    private readonly Lock _roundLock = new();
    private readonly Lock _flushLock = new();
    private TaskCompletionSource? _nextRound;
    private bool _roundQueued;
    private long _flushedOffset;
    private long _recoveryPoint;
    private long _lastFlushMs;
    private int _directoryVersion;
    private int _flushedDirectoryVersion;
    private int _truncations;

    /// <summary>The offset below which all records have been flushed to disk.</summary>
    public long FlushedOffset => Volatile.Read(ref _flushedOffset);

    /// <summary>
    /// The offset at which crash recovery starts. All records, indexes, epochs and snapshots below it are durable. Persisted in
    /// <c>recovery-point-offset-checkpoint</c>.
    /// </summary>
    public long RecoveryPoint => Volatile.Read(ref _recoveryPoint);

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
        return BeginFlush(_services.LoneFlusher.ShouldFlushInline(requester));
    }

    /// <summary>Flushes the log synchronously on the caller's thread.</summary>
    public void Flush()
    {
        EnsureUsable();
        FlushNow(completely: false);
    }

    /// <summary>Starts a flush if <c>flush.ms</c> has elapsed since the last one.</summary>
    public void FlushIfDue()
    {
        if (LogDirectory.IsOffline || LogEndOffset <= FlushedOffset)
            return;
        if (_services.NowMs - Volatile.Read(ref _lastFlushMs) >= Config.FlushMs)
            _ = BeginFlush(here: false);
    }

    /// <summary>Flushes the records and leader epochs. If <paramref name="completely"/> is true, also flushes the active segment's indexes.</summary>
    internal void FlushNow(bool completely)
    {
        lock (_flushLock)
        {
            try
            {
                var began = _services.Time.GetTimestamp();
                FlushUnderFlushLock(completely);
                _services.LoneFlusher.RecordFlushTime(_services.Time.GetElapsedTime(began));
            }
            catch (IOException e)
            {
                throw Failed("flushing", e);
            }
        }
    }

    private Task BeginFlush(bool here)
    {
        Task round;
        lock (_roundLock)
        {
            // Run continuations inline on the flushing thread, which saves a thread switch per acknowledgement.
            _nextRound ??= new TaskCompletionSource();
            round = _nextRound.Task;
            if (_roundQueued)
                return round;
            _roundQueued = true;
        }

        if (here || !Workers.Run(RunRound))
            RunRound();
        return round;
    }

    /// <summary>Runs one flush for all current waiters. Even on failure, completes the waiters and allows the next round to start.</summary>
    private void RunRound()
    {
        TaskCompletionSource round;
        lock (_roundLock)
        {
            round = _nextRound!;
            _nextRound = null;
        }

        KafkaStorageException? failure = null;
        try
        {
            FlushNow(completely: false);
        }
        catch (KafkaStorageException e)
        {
            failure = e;
        }
        catch (ObjectDisposedException e)
        {
            failure = new KafkaStorageException($"The log {TopicPartition} in {Directory} was closed", e);
        }
        catch (Exception e)
        {
            // Unexpected error: fail the waiters, because their records may not be durable, and rethrow.
            if (e is not Simulation.SimulatedCrashException)
                _services.ReportFailure("Flushing", this, e);
            EndRound(round, new KafkaStorageException($"Error while flushing {TopicPartition} in {Directory}: {e.Message}", e));
            throw;
        }

        EndRound(round, failure);
    }

    private void EndRound(TaskCompletionSource round, KafkaStorageException? failure)
    {
        bool again;
        lock (_roundLock)
        {
            again = _nextRound is not null;
            _roundQueued = again;
        }

        try
        {
            // The next fdatasync begins before this one's waiters are served.
            if (again && !Workers.Run(RunRound))
                RunRound();
        }
        finally
        {
            if (failure is null)
            {
                round.SetResult();
            }
            else
            {
                round.SetException(failure);
                _ = round.Task.Exception; // A flush after a roll has no waiters; the directory reports the failure.
            }
        }
    }

    private void FlushUnderFlushLock(bool completely)
    {
        LogSegment[] segments;
        long end;
        int directoryVersion,
            truncations;
        lock (_lock)
        {
            segments = _segments;
            end = _logEndOffset;
            directoryVersion = _directoryVersion;
            truncations = _truncations;
        }

        var active = segments[^1];
        var isRestWritten = true;
        for (var i = 0; i < segments.Length - 1; i++)
        {
            if (!segments[i].IsFullyFlushed)
                isRestWritten &= FlushInactive(segments[i], segments[i + 1].BaseOffset);
        }

        if (completely)
            active.FlushAll();
        else
            active.FlushLog();
        // Persist the epochs first, because recovery does not scan below the recovery point.
        var recoveryPoint = completely ? end : active.BaseOffset;
        if (recoveryPoint > RecoveryPoint && !(isRestWritten && WriteUnlessDiskFull(_epochs.Flush)))
            recoveryPoint = RecoveryPoint;
        if (directoryVersion != _flushedDirectoryVersion)
            _services.Disk.FlushDirectory(Directory);
        lock (_lock)
        {
            _flushedDirectoryVersion = directoryVersion;
            _lastFlushMs = _services.NowMs;
            if (truncations != _truncations)
                return;
            Volatile.Write(ref _flushedOffset, Math.Max(_flushedOffset, end));
            Volatile.Write(ref _recoveryPoint, Math.Max(_recoveryPoint, recoveryPoint));
        }
    }

    /// <summary>Writes derived data that recovery can rebuild from the records. Returns false if the disk is full.</summary>
    private bool WriteUnlessDiskFull(Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            LogDirectory.MarkFull(e.Message);
            return false;
        }
    }

    /// <returns>False if the records are durable but their indexes could not be written.</returns>
    private bool FlushInactive(LogSegment segment, long nextBaseOffset)
    {
        try
        {
            if (!WriteUnlessDiskFull(segment.FlushAll))
                return false;
            IDiskFile? snapshot;
            lock (_lock)
                snapshot = _producers.Snapshots.TryOpen(nextBaseOffset);
            using (snapshot)
                snapshot?.Flush();
            segment.IsFullyFlushed = true;
        }
        catch (Exception e) when (e is ObjectDisposedException or FileNotFoundException && !Segments.Contains(segment))
        {
            // Retention deleted it meanwhile.
        }

        return true;
    }
}
