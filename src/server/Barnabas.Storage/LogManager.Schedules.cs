namespace Barnabas.Storage;

/// <content>The periodic jobs. A failure affects one log or directory, and the job runs again at its next interval.</content>
public sealed partial class LogManager
{
    private const string CheckpointJob = "Checkpointing";
    private const string ExpirationJob = "Producer expiration";
    private const string FlushJob = "Flushing";
    private const string RetentionJob = "Retention";
    private static readonly TimeSpan TailCheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>Starts compaction and the periodic jobs: retention, flushes, checkpoints, producer expiration and the disk space check.</summary>
    public void StartSchedules()
    {
        foreach (var directory in LiveDirectories)
            StartSchedules(directory);
        _services.Workers.ScheduleRepeatedly(TailCheckInterval, TailCheckInterval, _services.TailCache.GiveUpUnused);
        _cleaner.Start();
    }

    /// <summary>Applies retention to all logs, on the caller's thread. A failure affects only its own log or directory.</summary>
    public void DeleteOldSegments() => ApplyRetention(AllLogs());

    internal void ApplyRetention(IEnumerable<UnifiedLog> logs)
    {
        using var steps = RetentionSteps(logs).GetEnumerator();
        while (steps.MoveNext()) { }
    }

    // Each directory has its own timers and threads, so that a hung disk does not stop the jobs of the others.
    private void StartSchedules(LogDirectory directory)
    {
        var workers = _services.Workers.For(directory.State);
        var isRetentionRunning = false;
        Schedule(RetentionJob, _options.RetentionCheckIntervalMs, StartRetention);
        Schedule(FlushJob, _options.FlushSchedulerIntervalMs, () => ForEachLog(FlushJob, directory, static log => log.FlushIfDue()));
        Schedule(CheckpointJob, _options.FlushOffsetCheckpointIntervalMs, directory.RecoveryPoints.Write);
        Schedule(CheckpointJob, _options.FlushStartOffsetCheckpointIntervalMs, directory.LogStartOffsets.Write);
        // Below min.insync.replicas, a restarted leader cannot advance its high watermark beyond the checkpoint, so the first one is not delayed.
        var highWatermarkMs = _options.HighWatermarkCheckpointIntervalMs;
        Schedule(CheckpointJob, highWatermarkMs, directory.HighWatermarks.Write, Math.Min(highWatermarkMs, _options.InitialTaskDelayMs));
        var expirationMs = _options.ProducerIdExpirationCheckIntervalMs;
        Schedule(ExpirationJob, expirationMs, () => ForEachLog(ExpirationJob, directory, static log => log.RemoveExpiredProducers()), expirationMs);
        Schedule(DiskSpaceCheckJob, DiskSpaceCheckIntervalMs, () => CheckDiskSpaceAndNotify(directory), initialDelayMs: 0);

        void Schedule(string job, long intervalMs, Action work, long? initialDelayMs = null)
        {
            // Kafka's value for "never".
            if (intervalMs == long.MaxValue)
                return;
            workers.ScheduleRepeatedly(
                TimeSpan.FromMilliseconds(Math.Min(initialDelayMs ?? _options.InitialTaskDelayMs, int.MaxValue)),
                TimeSpan.FromMilliseconds(Math.Clamp(intervalMs, 1, int.MaxValue)),
                () =>
                {
                    if (!directory.State.IsOffline)
                        _services.Isolate(job, directory.State, work);
                }
            );
        }

        void StartRetention()
        {
            if (!Interlocked.Exchange(ref isRetentionRunning, true))
                workers.RunSteps(Steps());
        }

        IEnumerable<TimeSpan> Steps()
        {
            try
            {
                foreach (var pause in RetentionSteps(LogsIn(directory)))
                    yield return pause;
            }
            finally
            {
                Volatile.Write(ref isRetentionRunning, false);
            }
        }
    }

    // One step per segment, so that flushes can use the storage threads in between.
    private IEnumerable<TimeSpan> RetentionSteps(IEnumerable<UnifiedLog> logs)
    {
        foreach (var log in logs)
        {
            // A future log only follows the log start offset of the log that it copies.
            if (!TryStep(log, static log => log.ExpireSegments(applyLimits: !IsFuture(log))))
                continue;
            do yield return TimeSpan.Zero;
            while (TryStep(log, static log => log.DeleteFirstExpiredSegment()));
        }
    }

    private bool TryStep(UnifiedLog log, Func<UnifiedLog, bool> step)
    {
        var hasMore = false;
        _services.Isolate(RetentionJob, log, () => hasMore = step(log));
        return hasMore;
    }

    private void ForEachLive(string job, Action<LogDirectory> work)
    {
        foreach (var directory in LiveDirectories)
            _services.Isolate(job, directory.State, () => work(directory));
    }

    private void ForEachLog(string job, LogDirectory directory, Action<UnifiedLog> work)
    {
        foreach (var log in LogsIn(directory))
            _services.Isolate(job, log, () => work(log));
    }
}
