namespace Barnabas.Storage;

/// <content>
/// Disk-full handling. A directory is marked full when a write runs out of space, or shortly before. The remaining space and the <see cref="DiskReserve"/> are
/// for the coordinators, and their last quarter for metadata, checkpoints and the clean shutdown marker. The directory accepts appends again once enough space
/// is free and a test write succeeds.
/// </content>
public sealed partial class LogManager
{
    private const string DiskSpaceCheckJob = "The disk space check";
    private const int ProbeBytes = 1024 * 1024;
    private const int SmallProbeBytes = 16 * 1024;
    private const string ProbeFile = ".room.tmp";
    private const long DiskSpaceCheckIntervalMs = 1000;

    private readonly Dictionary<string, DiskReserve> _reserves = [];

    /// <summary>Raised on a storage thread after each disk space check, once per second for each online directory.</summary>
    public event Action<LogDirectory>? RoomChecked;

    /// <summary>Checks the free space of all directories, and applies retention to the full ones.</summary>
    internal void CheckDiskSpace() => ForEachLive(DiskSpaceCheckJob, CheckDiskSpaceAndNotify);

    /// <summary>Maintains the reserve of the metadata directory, unless the disk space check of a broker's log directory does, and returns it.</summary>
    internal DiskReserve StartMetadataReserve(bool isBroker)
    {
        var path = Path.GetFullPath(_options.MetadataLogDir!);
        if (isBroker && Directories.Any(directory => directory.Path == path))
            return _reserves[path];
        _services.Workers.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(DiskSpaceCheckIntervalMs), () =>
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

    private void OpenReserves()
    {
        var metadataPath = Path.GetFullPath(_options.MetadataLogDir ?? Directories[0].Path);
        var paths = Directories.Select(directory => directory.Path).Append(metadataPath).Distinct().ToList();
        foreach (var path in paths)
        {
            _reserves[path] = new DiskReserve(_services, path, _options.MaxReserveBytes, paths.Count, hasMetadataLog: path == metadataPath);
            if (!Directories.Any(directory => directory.Path == path && directory.State.IsOffline))
                _reserves[path].Open();
        }
    }

    private void CheckDiskSpaceAndNotify(LogDirectory directory)
    {
        try
        {
            CheckDiskSpace(directory);
        }
        catch (IOException)
        {
            // The next write reports a disk that cannot be queried.
        }

        RoomChecked?.Invoke(directory);
    }

    private void CheckDiskSpace(LogDirectory directory)
    {
        var (state, reserve) = (directory.State, _reserves[directory.Path]);
        if (state.IsFull)
        {
            ApplyRetention(LogsIn(directory));
            state.Deletions.RunAll();
        }

        var space = reserve.Adjust(mayAllocate: !state.IsFull);
        var (usable, margin) = (space.UsableBytes, DiskReserve.MarginOf(space));
        // Assume that as many bytes arrive before the next check as arrived since the last one.
        var appended = state.BytesAppended;
        var expected = Math.Max(0, appended - directory.BytesAppended);
        directory.BytesAppended = appended;
        if (!state.IsFull)
        {
            directory.RequiredFreeBytes = 2 * margin;
            if (usable > margin + expected)
                return;
            directory.RequiredFreeBytes = usable + margin;
            state.MarkFull($"{usable / 1024} KiB are left", hasWriteFailed: false);
        }

        // Checkpoints may be stale after failed writes. Rewrite them before any append, or crash recovery could start at too high an offset.
        if (usable >= directory.RequiredFreeBytes && CanWrite(directory, ProbeBytes) && TryCheckpoint(directory))
            state.ClearFull();
        else if (usable + reserve.Bytes < margin / 4)
            state.IsExhausted = true;
        else if (state.IsExhausted && CanWrite(directory, SmallProbeBytes) && TryCheckpoint(directory))
            state.IsExhausted = false;
        else if (state.IsExhausted)
            reserve.Release();
    }

    /// <summary>Performs a test write, because a quota may be exhausted even if the volume has free space.</summary>
    private bool CanWrite(LogDirectory directory, int bytes)
    {
        var path = Path.Combine(directory.Path, ProbeFile);
        try
        {
            using var file = _services.Disk.Open(path, DiskFileMode.CreateOrTruncate);
            file.Write(new byte[bytes], 0);
            return true;
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            return false;
        }
        finally
        {
            _services.Disk.DeleteFile(path);
        }
    }

    /// <summary>Writes the directory's checkpoints. If the disk is full, they are written once space is available, before any append.</summary>
    private static bool TryCheckpoint(LogDirectory directory) => TryWrite(() => WriteCheckpoints(directory));

    private static bool TryWrite(Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (KafkaStorageException e) when (e.IsDiskFull())
        {
            return false;
        }
    }
}
