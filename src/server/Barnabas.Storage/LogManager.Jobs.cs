namespace Barnabas.Storage;

/// <content>Starts and runs the <see cref="DirectoryJobs"/>.</content>
public sealed partial class LogManager
{
    private static readonly TimeSpan TailCheckInterval = TimeSpan.FromSeconds(2);
    private readonly Dictionary<string, DiskReserve> _reserves = [];
    private readonly Dictionary<LogDirectory, DirectoryJobs> _jobs = [];

    /// <summary>Starts compaction and the periodic jobs: retention, flushes, checkpoints, producer expiration and the disk space check.</summary>
    public void StartSchedules()
    {
        foreach (var directory in LiveDirectories)
            _jobs[directory].Start();
        _services.Workers.ScheduleRepeatedly(TailCheckInterval, TailCheckInterval, _services.TailCache.GiveUpUnused);
        _cleaner.Start();
    }

    /// <summary>Applies retention to all logs, on the caller's thread. A failure affects only its own log or directory.</summary>
    public void DeleteOldSegments() => ApplyRetention(AllLogs());

    internal void ApplyRetention(IEnumerable<UnifiedLog> logs)
    {
        foreach (var log in logs)
            _jobs[DirectoryOf(log)].ApplyRetention([log]);
    }

    private void ForEachLive(string job, Action<LogDirectory> work)
    {
        foreach (var directory in LiveDirectories)
            _services.Isolate(job, directory.State, () => work(directory));
    }

    /// <summary>Writes the recovery points, log start offsets, high watermarks and cleaner offsets of all online directories.</summary>
    public void Checkpoint() => ForEachLive(DirectoryJobs.CheckpointJob, directory => directory.WriteCheckpoints());

    /// <summary>
    /// Persists the log start offsets of the directories that hold these logs, on the storage threads. A full or failed directory reports its own
    /// error and does not fail the task, because deleting records must remain possible on a full disk.
    /// </summary>
    internal async Task CheckpointLogStartOffsetsAsync(IEnumerable<UnifiedLog> logs)
    {
        foreach (var directory in logs.Select(DirectoryOf).Distinct())
        {
            var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var isQueued = _services
                .Workers.For(directory.State)
                .Run(() =>
                {
                    _services.Isolate(DirectoryJobs.CheckpointJob, directory.State, directory.LogStartOffsets.Write);
                    written.SetResult();
                });
            // If the workers have stopped, the shutdown writes the checkpoint.
            if (isQueued)
                await written.Task;
        }
    }

    /// <summary>Raised on a storage thread after each disk space check, once per second for each online directory.</summary>
    public event Action<LogDirectory>? RoomChecked;

    /// <summary>Checks the free space of all directories, and applies retention to the full ones.</summary>
    internal void CheckDiskSpace() => ForEachLive(DirectoryJobs.DiskSpaceCheckJob, directory => _jobs[directory].CheckDiskSpace());

    /// <summary>Maintains the reserve of the metadata directory, unless the disk space check of a broker's log directory does, and returns it.</summary>
    internal DiskReserve StartMetadataReserve(bool isBroker)
    {
        var path = Path.GetFullPath(_options.MetadataLogDir!);
        if (isBroker && Directories.Any(directory => directory.Path == path))
            return _reserves[path];
        _services.Workers.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(DirectoryJobs.DiskSpaceCheckIntervalMs), () =>
        {
            try
            {
                _reserves[path].Adjust();
            }
            catch (IOException)
            {
                // The next write reports a disk that cannot be queried.
            }
        });
        return _reserves[path];
    }

    private void CreateJobs()
    {
        var metadataPath = Path.GetFullPath(_options.MetadataLogDir ?? Directories[0].Path);
        var paths = Directories.Select(directory => directory.Path).Append(metadataPath).Distinct().ToList();
        foreach (var path in paths)
        {
            _reserves[path] = new DiskReserve(_services, path, _options.MaxReserveBytes, paths.Count, hasMetadataLog: path == metadataPath);
            if (!Directories.Any(directory => directory.Path == path && directory.State.IsOffline))
                _reserves[path].Open();
        }
        foreach (var directory in Directories)
            _jobs[directory] = new(_services, _options, directory, _reserves[directory.Path], checkedOne => RoomChecked?.Invoke(checkedOne));
    }
}
