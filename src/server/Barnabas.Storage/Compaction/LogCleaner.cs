using System.Collections.Concurrent;
using Barnabas.Protocol;
using Barnabas.Storage.Simulation;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Compacts the logs with the policy <c>compact</c>, the dirtiest first, on dedicated threads: after each backoff, every thread works until no
/// log is due. A log whose compaction fails is marked as uncleanable and retried an hour later; the other logs are not affected. Thread-safe.
/// </summary>
public sealed class LogCleaner : IDisposable
{
    private const long UncleanableRetryMinutes = 60;

    private readonly LogManager _manager;
    private readonly LogServices _services;
    private readonly Lock _lock = new();
    private readonly List<CleanerThread> _threads = [];
    private readonly ConcurrentDictionary<CompactionRun, byte> _runs = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly IoThrottle _throttle;
    private volatile LogCleanerOptions _options;
    private LogCleanerStatus _status = new();
    private ITimer? _timer;
    private long? _startedMs;

    internal LogCleaner(LogManager manager, LogServices services, LogCleanerOptions options)
    {
        _manager = manager;
        _services = services;
        _options = options;
        _throttle = new IoThrottle(services);
        _throttle.SetLimit(options.MaxIoBytesPerSecond);
    }

    /// <summary>
    /// A callback that returns whether any assigned replica of a partition may lack committed records. If so, tombstones and transaction markers are kept for
    /// up to <see cref="LogCleanerOptions.ReplicaWaitMs"/> longer, because a replica that misses them would keep deleted or aborted records. The callback must
    /// not block. Null if the logs are not replicated.
    /// </summary>
    public Func<TopicPartition, bool>? HasLaggingReplica { get; set; }

    /// <summary>The current metrics.</summary>
    public LogCleanerStatus Status
    {
        get
        {
            var uncleanable = _manager.Logs.Where(static log => log.UncleanableSinceMs is not null && log.Config.Compact).ToArray();
            lock (_lock)
            {
                return _status with
                {
                    UncleanablePartitions = uncleanable.Length,
                    UncleanableBytes = uncleanable.Sum(LogToClean.UncompactedBytes),
                    TimeSinceLastRunMs = _startedMs is { } started ? Math.Max(0, _services.NowMs - Math.Max(started, _status.LastRunMs)) : 0,
                    DeadThreads = _threads.Take(_options.Threads).Count(static thread => thread.HasFailed),
                };
            }
        }
    }

    /// <summary>Changes the settings. The I/O limit applies at once, and the others from the next compaction.</summary>
    public void Reconfigure(LogCleanerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        lock (_lock)
        {
            if (options == _options)
                return;
            _options = options with { IsEnabled = _options.IsEnabled };
            _throttle.SetLimit(options.MaxIoBytesPerSecond);
            if (_startedMs is not null)
                Schedule();
        }
    }

    /// <summary>Compacts the dirtiest log that is due, on the caller's thread.</summary>
    /// <returns>False if no log is due.</returns>
    public bool CleanFilthiest()
    {
        if (BeginFilthiest() is not { } run)
            return false;
        foreach (var pause in Steps(run).Where(static pause => pause > TimeSpan.Zero))
        {
            using var delay = new CancellationTokenSource(pause, _services.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(delay.Token, _stopping.Token);
            linked.Token.WaitHandle.WaitOne();
        }

        return !_stopping.IsCancellationRequested;
    }

    /// <summary>Aborts running compactions after their current step and ends the threads.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        CleanerThread[] threads;
        lock (_lock)
        {
            _timer?.Dispose();
            threads = [.. _threads];
        }

        foreach (var thread in threads)
            thread.Workers.Dispose();
        foreach (var run in _runs.Keys.OrderBy(static run => run.Log.Directory, StringComparer.Ordinal))
            run.End();
    }

    internal void Start()
    {
        lock (_lock)
        {
            if (!_options.IsEnabled || _startedMs is not null)
                return;
            _startedMs = _services.NowMs;
            Schedule();
        }
    }

    /// <summary>Begins the compaction of the dirtiest log that is due; null if there is none.</summary>
    internal CompactionRun? BeginFilthiest()
    {
        var nowMs = _services.NowMs;
        var measured = _manager.Logs.Select(log => Measure(log, nowMs)).OfType<LogToClean>().Where(static log => log.DirtyBytes > 0).ToArray();
        lock (_lock)
        {
            _status = _status with
            {
                MaxDirtyPercent = measured.Select(static log => log.DirtyRatio * 100).DefaultIfEmpty().Max(),
                MaxDelayMs = measured.Select(static log => log.DelayMs).DefaultIfEmpty().Max(),
                LastRunMs = nowMs,
            };
        }

        foreach (var candidate in measured.Where(static log => log.IsDue).OrderByDescending(static log => log.DirtyRatio))
        {
            if (TryBegin(candidate.Log, nowMs) is { } run)
                return run;
        }

        return null;
    }

    /// <summary>
    /// Runs a compaction step by step, and yields the throttling delay after each step. Afterwards, applies any retention that was deferred during the
    /// compaction.
    /// </summary>
    internal IEnumerable<TimeSpan> Steps(CompactionRun run)
    {
        bool isRetentionDue;
        try
        {
            while (!_stopping.IsCancellationRequested && TryStep(run))
            {
                do yield return _throttle.NextPause();
                while (_throttle.NextPause() > TimeSpan.Zero && !run.IsAborted && !_stopping.IsCancellationRequested);
            }
        }
        finally
        {
            isRetentionDue = run.End();
            _runs.TryRemove(run, out _);
        }

        if (run.IsComplete)
            Complete(run);
        if (isRetentionDue && !_stopping.IsCancellationRequested)
            _manager.ApplyRetention([run.Log]);
    }

    private void Schedule()
    {
        if (_stopping.IsCancellationRequested)
            return;
        // After log.cleaner.threads is lowered, the surplus threads stay idle.
        while (_threads.Count < _options.Threads)
            _threads.Add(new CleanerThread(_threads.Count, new StorageWorkers(_services.Time, _services.Logger, 1)));
        _timer?.Dispose();
        var backoff = TimeSpan.FromMilliseconds(Math.Clamp(_options.BackoffMs, 1, int.MaxValue));
        _timer = _services.Time.CreateTimer(_ => Tick(), null, backoff, backoff);
    }

    private void Tick()
    {
        lock (_lock)
        {
            foreach (var thread in _threads.Take(_options.Threads).Where(static thread => !thread.IsBusy))
            {
                thread.IsBusy = true;
                thread.Workers.RunSteps(Work(thread));
            }
        }
    }

    // The workers log an exception that ends a pass, and the next tick restarts the thread.
    private IEnumerable<TimeSpan> Work(CleanerThread thread)
    {
        var hasFailed = true;
        try
        {
            while (!_stopping.IsCancellationRequested && thread.Index < _options.Threads && BeginFilthiest() is { } run)
            {
                foreach (var pause in Steps(run))
                    yield return pause;
                yield return TimeSpan.Zero;
            }

            hasFailed = false;
        }
        finally
        {
            lock (_lock)
                (thread.IsBusy, thread.HasFailed) = (false, hasFailed);
        }
    }

    /// <returns>Null if the log cannot be compacted now.</returns>
    private LogToClean? Measure(UnifiedLog log, long nowMs)
    {
        if (!log.Config.Compact)
        {
            log.UncleanableSinceMs = null;
            return null;
        }

        if (log.Maintenance.HasCompaction || log.LogDirectory.IsFull || nowMs - log.UncleanableSinceMs < UncleanableRetryMinutes * 60_000)
            return null;
        try
        {
            using var maintenance = log.Maintenance.Enter();
            var measured = log.IsOpen ? LogToClean.Of(log, nowMs) : null;
            // Retention or truncation may have removed the cause.
            if (measured is { DirtyBytes: 0 })
                log.UncleanableSinceMs = null;
            return measured;
        }
        catch (Exception e) when (e is not SimulatedCrashException)
        {
            Fail(log, e);
            return null;
        }
    }

    private CompactionRun? TryBegin(UnifiedLog log, long nowMs)
    {
        using var maintenance = log.Maintenance.Enter();
        // The log may have changed since it was selected.
        if (Measure(log, nowMs) is not { IsDue: true } target)
            return null;
        var options = _options;
        // A future log that missed a tombstone would replace this log with the deleted value, so it is awaited without a limit.
        var expiryDelayMs =
            _manager.GetFutureLog(log.TopicPartition) is not null ? long.MaxValue
            : HasLaggingReplica?.Invoke(log.TopicPartition) == true ? options.ReplicaWaitMs
            : 0;
        var cleaner = new Cleaner(_services, options, _throttle, target, expiryDelayMs, _manager.DirectoryOf(log).RecoveryPoints.Write);
        if (!log.Maintenance.TryBeginCompaction())
            return null;
        var run = new CompactionRun(log, cleaner, nowMs);
        _runs[run] = 0;
        return run;
    }

    private bool TryStep(CompactionRun run)
    {
        try
        {
            if (run.Step())
                return true;
        }
        catch (Exception e) when (e is ObjectDisposedException or KafkaStorageException && run.IsAborted)
        {
            // The log was closed during an fsync, or its directory has already logged that it is offline or full.
        }
        catch (Exception e) when (e is not SimulatedCrashException)
        {
            Fail(run.Log, e);
            return false;
        }

        if (!run.IsComplete)
            MaintenanceLogMessages.CompactionAborted(_services.Logger, run.Log.TopicPartition);
        return false;
    }

    private void Fail(UnifiedLog log, Exception cause)
    {
        // A missing file does not indicate a disk failure.
        if (cause is IOException and not FileNotFoundException)
        {
            log.LogDirectory.Fail($"Error while compacting {log.TopicPartition} in {log.LogDirectory.Path}", cause);
            return;
        }

        log.UncleanableSinceMs = _services.NowMs;
        _services.CountBackgroundFailure();
        MaintenanceLogMessages.Uncleanable(_services.Logger, log.TopicPartition, UncleanableRetryMinutes, cause);
    }

    private void Complete(CompactionRun run)
    {
        var (log, stats, elapsedMs) = (run.Log, run.Stats, _services.NowMs - run.StartMs);
        log.UncleanableSinceMs = null;
        _services.Isolate("Checkpointing the cleaner offset", log, _manager.DirectoryOf(log).CleanerOffsets.Write);
        StorageLogMessages.Cleaned(
            _services.Logger,
            log.TopicPartition,
            log.CleanerOffset,
            stats.BytesRead,
            stats.BytesWritten,
            stats.RecordsRead,
            stats.RecordsKept,
            elapsedMs
        );
        lock (_lock)
        {
            _status = _status with
            {
                RecopyPercent = stats.BytesRead == 0 ? 0 : 100.0 * stats.BytesWritten / stats.BytesRead,
                BufferUtilizationPercent = stats.BufferUtilization,
                LastCleanMs = elapsedMs,
                Runs = _status.Runs + 1,
            };
        }
    }

    /// <summary>The state of one cleaner thread. The flags are guarded by the cleaner's lock.</summary>
    private sealed record CleanerThread(int Index, StorageWorkers Workers)
    {
        public bool IsBusy { get; set; }

        public bool HasFailed { get; set; }
    }
}
