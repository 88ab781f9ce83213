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

    /// <summary>Everything below this offset is on the disk's platter.</summary>
    public long FlushedOffset => Volatile.Read(ref _flushedOffset);

    /// <summary>
    /// Everything below this offset, with its indexes, epochs and snapshots, is durable: where recovery begins after a
    /// crash. This goes into <c>recovery-point-offset-checkpoint</c>.
    /// </summary>
    public long RecoveryPoint => Volatile.Read(ref _recoveryPoint);

    /// <summary>
    /// Completes when everything below the offset is durable. All callers that wait share one fdatasync, and those that
    /// come while it runs share the next.
    /// </summary>
    /// <param name="offset">The end of what is to be durable.</param>
    /// <param name="requester">Who asks, where it has nothing else to do: it may then flush before this returns. 0 where it has.</param>
    /// <exception cref="KafkaStorageException">The disk failed (the task faults with it too).</exception>
    public Task FlushAsync(long offset, long requester = 0)
    {
        LogDirectory.EnsureOnline();
        if (offset <= FlushedOffset)
            return Task.CompletedTask;
        return BeginFlush(_services.LoneFlusher.IsFor(requester));
    }

    /// <summary>Makes everything durable now, on the caller's thread.</summary>
    public void Flush()
    {
        EnsureUsable();
        FlushNow(completely: false);
    }

    /// <summary>Asks for a flush when <c>flush.ms</c> has passed since the last one.</summary>
    public void FlushIfDue()
    {
        if (LogDirectory.IsOffline || LogEndOffset <= FlushedOffset)
            return;
        if (_services.NowMs - Volatile.Read(ref _lastFlushMs) >= Config.FlushMs)
            _ = BeginFlush(here: false);
    }

    /// <summary>Writes the leader epochs and, when <paramref name="completely"/>, the active segment's indexes too.</summary>
    internal void FlushNow(bool completely)
    {
        lock (_flushLock)
        {
            try
            {
                var began = _services.Time.GetTimestamp();
                FlushUnderFlushLock(completely);
                _services.LoneFlusher.Note(_services.Time.GetElapsedTime(began));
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
            // Who waits goes on on the flushing thread: an acknowledgement less a thread change.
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

    /// <summary>Flushes for all who wait by now. Whatever happens, they are answered and the next round can begin.</summary>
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
            // Nobody foresaw this: it goes on to whoever runs the round, and those who wait may not take their records for durable.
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
                _ = round.Task.Exception; // Waiters of a roll's flush do not exist; the directory's failure is reported.
            }
        }
    }

    private void FlushUnderFlushLock(bool completely)
    {
        LogSegment[] segments;
        long end;
        int directoryVersion, truncations;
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
        // Epochs below the new recovery point are not found again by a scan.
        var recoveryPoint = completely ? end : active.BaseOffset;
        if (recoveryPoint > RecoveryPoint && !(isRestWritten && WriteIfThereIsRoom(_epochs.Flush)))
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

    /// <summary>Writes what recovery would find out from the records, which are durable whether there is room for it or not.</summary>
    private bool WriteIfThereIsRoom(Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            LogDirectory.BecomeFull(e.Message);
            return false;
        }
    }

    /// <returns>False where the records are durable, but not all that belongs to them.</returns>
    private bool FlushInactive(LogSegment segment, long nextBaseOffset)
    {
        try
        {
            if (!WriteIfThereIsRoom(segment.FlushAll))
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
