using Barnabas.Raft.Driver;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Raft.Log;

/// <summary>
/// Removes the start of a closed metadata log if it is damaged and an intact snapshot has its records. The log then starts with the batch at the snapshot's
/// end offset, and the earlier segments become <c>.damaged</c> files.
/// </summary>
internal sealed class DamagedLogPrefix(LogServices services, string directory, LogConfig config)
{
    private const int CopyBytes = 64 * 1024;

    private readonly IDisk _disk = services.Disk;

    /// <returns>False if no snapshot covers the damage, in which case no file was changed.</returns>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    internal bool TryRemove(CorruptLogException corrupt)
    {
        var snapshot = SnapshotFiles.List(_disk, directory).Keys.Where(id => id.Offset >= corrupt.Offset).Reverse().FirstOrDefault(IsReadable);
        var segments = ListSegments();
        if (snapshot.Offset == 0 || !segments.Exists(segment => segment.BaseOffset < snapshot.Offset))
            return false;
        var floor = segments.FindLast(segment => segment.BaseOffset <= snapshot.Offset);
        var start = floor.BaseOffset == snapshot.Offset ? snapshot.Offset : Split(floor, snapshot, corrupt);
        var removed = segments.FindAll(segment => segment.BaseOffset < start);
        if (removed.Count == 0)
            return false;

        // The checkpoint can have an epoch from a damaged batch. Opening the log rebuilds it.
        _disk.DeleteFile(Path.Combine(directory, LogFileNames.LeaderEpochCheckpoint));
        _disk.FlushDirectory(directory);
        // In reverse order, so that a crash leaves the damage or an offset gap below the snapshot, and the next startup resumes the removal.
        for (var i = removed.Count - 1; i >= 0; i--)
        {
            using var segment = Open(removed[i]);
            segment.ReleaseFile();
            _disk.Rename(segment.LogPath, SegmentDamage.UnusedPath(_disk, segment, 0));
            _disk.FlushDirectory(directory);
        }
        services.Faults.CountCorruption();
        RaftRecoveryLogMessages.DamagedPrefixRemoved(services.Logger, corrupt.Message, SnapshotFiles.Name(snapshot), start!.Value);
        return true;
    }

    /// <summary>Finds the intact batch that contains the first offset after a snapshot.</summary>
    private static (long BaseOffset, int Position)? FindFirstBatchAfter(LogSegment segment, OffsetAndEpoch snapshot)
    {
        // The checksum does not cover the base offset, so it must agree with the record counts before it or with the previous batch.
        long? counted = segment.BaseOffset;
        var previousEnd = segment.BaseOffset;
        for (var position = 0; ; )
        {
            using var scanner = segment.Scan(position);
            while (scanner.MoveNext() && scanner.IsCrcValid())
            {
                var header = scanner.Header;
                var offset = header.BaseOffset == previousEnd ? previousEnd : counted ?? header.BaseOffset;
                if (offset == header.BaseOffset && offset <= snapshot.Offset && snapshot.Offset < header.NextOffset)
                    return header.PartitionLeaderEpoch >= snapshot.Epoch ? (offset, position) : null;
                (counted, previousEnd, position) = (offset + header.LastOffsetDelta + 1, header.NextOffset, (int)scanner.NextPosition);
            }
            if (SegmentDamage.FindValidBatch(segment, position, segment.Size, segment.BaseOffset) is not { } next)
                return null;
            (counted, position) = (null, next);
        }
    }

    private bool IsReadable(OffsetAndEpoch id)
    {
        try
        {
            SnapshotReader.Read(_disk, Path.Combine(directory, SnapshotFiles.Name(id)), id, services.Decompression.Unrefused);
            return true;
        }
        catch (InvalidDataException e)
        {
            RaftRecoveryLogMessages.SnapshotUnusable(services.Logger, e.Message);
            return false;
        }
    }

    private List<(long BaseOffset, long Length)> ListSegments()
    {
        List<(long BaseOffset, long Length)> segments = [];
        foreach (var entry in _disk.List(directory))
        {
            if (!entry.IsDirectory && LogFileNames.HasSuffix(entry.Name, LogFileNames.LogSuffix) && LogFileNames.TryParseOffset(entry.Name, out var offset))
                segments.Add((offset, entry.Length));
        }
        return segments;
    }

    private LogSegment Open((long BaseOffset, long Length) file)
    {
        var segment = new LogSegment(_disk, directory, file.BaseOffset, config, 0, 0);
        segment.OpenExisting(file.Length, 0);
        return segment;
    }

    /// <summary>Copies a segment's batches after the snapshot to a new segment, which is empty if the log has none.</summary>
    /// <returns>The new segment's base offset, or null if the damage includes the first batch after the snapshot.</returns>
    private long? Split((long BaseOffset, long Length) file, OffsetAndEpoch snapshot, CorruptLogException corrupt)
    {
        using var segment = Open(file);
        var first = FindFirstBatchAfter(segment, snapshot);
        if (first is null && (corrupt.Offset == snapshot.Offset || corrupt.LastValid?.Offset > snapshot.Offset))
            return null;
        var (start, position) = first ?? (snapshot.Offset, segment.Size);
        if (start != segment.BaseOffset)
            CopyTail(segment, position, Path.Combine(directory, LogFileNames.ForOffset(start, LogFileNames.LogSuffix)));
        return start;
    }

    private void CopyTail(LogSegment source, int position, string path)
    {
        var temporary = path + ".tmp";
        try
        {
            using var target = _disk.Open(temporary, DiskFileMode.CreateOrTruncate);
            var buffer = new byte[CopyBytes];
            for (var copied = 0L; source.LogFile().Read(buffer, position + copied) is > 0 and var read; copied += read)
                target.Write(buffer.AsSpan(0, read), copied);
            target.Flush();
        }
        catch (IOException e) when (e.IsDiskFull())
        {
            _disk.DeleteFile(temporary);
            throw;
        }
        _disk.Rename(temporary, path);
    }
}
