namespace Barnabas.Storage;

/// <content>
/// Disk-full handling. A directory is marked full when a write runs out of space, or shortly before, to reserve space for metadata, checkpoints
/// and the clean shutdown marker. It accepts appends again once enough space is free and a test write succeeds.
/// </content>
public sealed partial class LogManager
{
    private const long MaxReserveBytes = 64 * 1024 * 1024;
    private const string DiskSpaceCheckJob = "The disk space check";
    private const int ProbeBytes = 1024 * 1024;
    private const string ProbeFile = ".room.tmp";
    private const long DiskSpaceCheckIntervalMs = 1000;

    /// <summary>Raised on a storage thread after each disk space check, once per second for each online directory.</summary>
    public event Action<LogDirectory>? RoomChecked;

    /// <summary>Checks the free space of all directories, and applies retention to the full ones.</summary>
    internal void CheckDiskSpace() => ForEachLive(DiskSpaceCheckJob, CheckDiskSpaceAndNotify);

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
        var (total, usable) = _services.Disk.Space(directory.Path);
        var reserve = Math.Min(total / 100, MaxReserveBytes);
        // Assume that as many bytes arrive before the next check as arrived since the last one.
        var appended = directory.State.BytesAppended;
        var expected = Math.Max(0, appended - directory.BytesAppended);
        directory.BytesAppended = appended;
        if (!directory.State.IsFull)
        {
            directory.RequiredFreeBytes = 2 * reserve;
            if (usable > reserve + expected)
                return;
            directory.RequiredFreeBytes = usable + reserve;
            directory.State.MarkFull($"{usable / 1024} KiB are left");
            return;
        }

        ApplyRetention(LogsIn(directory));
        if (usable < directory.RequiredFreeBytes || !CanWrite(directory))
            return;
        // Checkpoints may be stale after failed writes. Rewrite them first, or crash recovery could start at too high an offset.
        if (TryCheckpoint(directory))
            directory.State.ClearFull();
    }

    /// <summary>Performs a test write, because a quota may be exhausted even if the volume has free space.</summary>
    private bool CanWrite(LogDirectory directory)
    {
        var path = Path.Combine(directory.Path, ProbeFile);
        try
        {
            using var file = _services.Disk.Open(path, DiskFileMode.CreateOrTruncate);
            file.Write(new byte[ProbeBytes], 0);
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
