namespace Barnabas.Storage;

/// <content>
/// Full disks. A directory is full once a write finds no room, or shortly before: the node itself needs some, for its metadata, checkpoints
/// and the marker of a clean stop. It has room again when more is free and can be written to.
/// </content>
public sealed partial class LogManager
{
    private const long MaxReserveBytes = 64 * 1024 * 1024;
    private const string RoomCheckJob = "The disk space check";
    private const int ProbeBytes = 1024 * 1024;
    private const string ProbeFile = ".room.tmp";
    private const long RoomCheckIntervalMs = 1000;

    /// <summary>Raised, once a second for each directory that works, on a storage thread, after it was looked whether there is room.</summary>
    public event Action<LogDirectory>? RoomChecked;

    /// <summary>Looks in all directories whether there is room, and makes some by retention where there is none.</summary>
    internal void CheckRoom() => ForEachLive(RoomCheckJob, CheckRoomAndNotify);

    private void CheckRoomAndNotify(LogDirectory directory)
    {
        try
        {
            CheckRoom(directory);
        }
        catch (IOException)
        {
            // The next write reports a disk that cannot be queried.
        }

        RoomChecked?.Invoke(directory);
    }

    private void CheckRoom(LogDirectory directory)
    {
        var (total, usable) = _services.Disk.Space(directory.Path);
        var reserve = Math.Min(total / 100, MaxReserveBytes);
        // As much as came since the last look may come until the next.
        var appended = directory.State.BytesAppended;
        var expected = Math.Max(0, appended - directory.BytesAppended);
        directory.BytesAppended = appended;
        if (!directory.State.IsFull)
        {
            directory.RoomWanted = 2 * reserve;
            if (usable > reserve + expected)
                return;
            directory.RoomWanted = usable + reserve;
            directory.State.BecomeFull($"{usable / 1024} KiB are left");
            return;
        }

        ApplyRetention(LogsIn(directory));
        if (usable < directory.RoomWanted || !CanWrite(directory))
            return;
        // What could not be written meanwhile is older than the logs: a crash would have recovery begin too late.
        if (TryCheckpoint(directory))
            directory.State.HaveRoom();
    }

    /// <summary>A quota may be used up where the volume is not.</summary>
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

    /// <summary>Writes what a start reads of the directory's logs. On a full disk that comes with the first room, before any record.</summary>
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
