using System.Globalization;
using Barnabas.Storage.Flushing;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// The file in which one flush makes the small appends to all logs of a directory durable (docs/internals/durability.md). Its two halves are written in turn,
/// and a half is reused once the segments of its logs have been flushed. The file is filled with zeros first, so that a flush changes no file system metadata.
/// Thread-safe. The lock is held across I/O, and no other lock is taken under it.
/// </summary>
internal sealed class Journal(LogServices services, LogDirectoryState directory)
{
    // Not hidden, so that a copy of the directory's * includes it.
    private const string FilePrefix = "journal-";

    private const int EraseStepBytes = 256 * 1024;
    private const int MinHalfBytes = 4 * JournalFrame.BlockBytes;
    private static readonly TimeSpan ErasePause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    // In the upper half, as in a token.
    private readonly Lazy<long> _id = new(() => services.NextNonZero() >> 32 << 32);
    private IDiskFile? _file;
    private Memory<byte> _zeros;
    private Half _current = new(0);
    private Half _other = new(0);
    private long _halfBytes;
    private long _usedBytes;
    private long _bytesSinceExpiry;
    private bool _isClosed;

    /// <summary>The path of the file, whose name has a random ID.</summary>
    public string FilePath => Path.Combine(directory.Path, FileNameFor(_id.Value));

    /// <summary>Returns the name of the journal that has a token's entries. The upper half of a token is that journal's ID.</summary>
    public static string FileNameFor(long token) => $"{FilePrefix}{token >> 32:x8}";

    public static bool IsFileName(string name) =>
        name.StartsWith(FilePrefix, StringComparison.Ordinal)
        && name.AsSpan(FilePrefix.Length) is { Length: 8 } id
        && uint.TryParse(id, NumberStyles.AllowHexSpecifier, null, out _);

    public long NewToken() => _id.Value | (uint)services.NextNonZero() | 1;

    /// <summary>Creates the file, unless the volume is short of space. Blocks until it is filled.</summary>
    /// <returns>The maximum size of a frame, or null if there is no file.</returns>
    /// <exception cref="KafkaStorageException">The disk failed.</exception>
    public int? TryCreate()
    {
        try
        {
            var space = services.Disk.Space(directory.Path);
            var halfBytes = Math.Min(services.Journal.Bytes, space.TotalBytes / 100) / 2 / JournalFrame.BlockBytes * JournalFrame.BlockBytes;
            if (halfBytes < MinHalfBytes || directory.IsFull || space.UsableBytes < (2 * halfBytes) + (4 * DiskReserve.MarginOf(space)))
                return null;
            return TryCreate(halfBytes) ? (int)Math.Min(JournalFrame.MaxBytes, halfBytes) : null;
        }
        catch (IOException e)
        {
            throw directory.Fail($"Error while creating the journal of log dir {directory.Path}", e);
        }
    }

    /// <summary>Makes a frame durable.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="appends">Its appends, whose logs must be flushed before it is overwritten.</param>
    /// <returns>False if the journal is closed or has no space.</returns>
    /// <exception cref="KafkaStorageException">The disk failed or is full.</exception>
    public bool TryWrite(ReadOnlySpan<byte> frame, List<JournaledAppend> appends)
    {
        Half? retired = null;
        try
        {
            lock (_lock)
            {
                if (_file is null || (_usedBytes + frame.Length > _halfBytes && (retired = TrySwitch()) is null))
                    return false;
                foreach (var append in appends)
                    _current.Logs.Add(append.Log);
                _file.Write(frame, _current.Start + _usedBytes);
                _file.Flush();
                _usedBytes += frame.Length;
                _bytesSinceExpiry += frame.Length;
                _current.WrittenBytes = Math.Max(_current.WrittenBytes, _usedBytes);
                return true;
            }
        }
        catch (IOException e)
        {
            throw directory.Fail($"Error while writing the journal of log dir {directory.Path}", e);
        }
        finally
        {
            if (retired is not null)
                BeginCheckpoint(retired, erases: false);
        }
    }

    /// <summary>Stops using the file if another process has removed it, after which <see cref="TryCreate()"/> replaces it.</summary>
    /// <returns>The logs whose entries are gone, or null if the file is in place.</returns>
    public HashSet<LogFlusher>? AbandonIfRemoved()
    {
        lock (_lock)
        {
            if (_file is null || services.Disk.FileExists(FilePath))
                return null;
            _file.Dispose();
            // A running checkpoint flushes the logs of the other half.
            var logs = _current.Logs;
            (_file, _current, _usedBytes) = (null, new(0), 0);
            return logs;
        }
    }

    /// <summary>
    /// Flushes the logs of the current half and erases it, so that deleted records do not stay in the journal of a quiet directory. Does nothing if both
    /// halves have been overwritten since the last call.
    /// </summary>
    public void Expire()
    {
        Half? retired;
        lock (_lock)
        {
            var isQuiet = _bytesSinceExpiry < 2 * _halfBytes;
            _bytesSinceExpiry = 0;
            retired = isQuiet && _current.WrittenBytes + _other.WrittenBytes > 0 ? TrySwitch() : null;
        }

        if (retired is not null)
            BeginCheckpoint(retired, erases: true);
    }

    /// <summary>Closes the file, after which nothing is written to it.</summary>
    /// <param name="deletes">Whether to delete it durably, because all logs have been closed cleanly.</param>
    public void Close(bool deletes)
    {
        if (!directory.TryEnter(_lock))
            return;
        using (new HeldLock(_lock))
        {
            var file = _file;
            (_file, _isClosed) = (null, true);
            file?.Dispose();
            if (deletes && file is not null && services.Disk.DeleteFile(FilePath))
                services.Disk.FlushDirectory(directory.Path);
        }
    }

    private bool TryCreate(long halfBytes)
    {
        lock (_lock)
        {
            if (_isClosed || _file is not null)
                return !_isClosed;
            IDiskFile? file = null;
            try
            {
                file = services.Disk.Open(FilePath, DiskFileMode.CreateUncached);
                Erase(file, 0, 2 * halfBytes);
                file.Flush();
                services.Disk.FlushDirectory(directory.Path);
                (_halfBytes, _other) = (halfBytes, new(halfBytes));
                (_file, file) = (file, null);
                return true;
            }
            catch (IOException e) when (e.IsDiskFull())
            {
                file?.Dispose();
                services.Disk.DeleteFile(FilePath);
                return false;
            }
            finally
            {
                file?.Dispose();
            }
        }
    }

    private void Erase(IDiskFile file, long start, long bytes)
    {
        if (_zeros.IsEmpty)
        {
            _zeros = JournalFrame.AllocateAligned(EraseStepBytes);
            _zeros.Span.Clear();
        }

        var zeros = _zeros.Span;
        for (var done = 0L; done < bytes; done += zeros.Length)
            file.Write(zeros[..(int)Math.Min(zeros.Length, bytes - done)], start + done);
    }

    /// <returns>The half that was current, or null if the other one is still needed.</returns>
    private Half? TrySwitch()
    {
        if (_file is null || _other.IsRetired)
            return null;
        (_current, _other, _usedBytes) = (_other, _current, 0);
        _other.IsRetired = true;
        return _other;
    }

    private void BeginCheckpoint(Half half, bool erases)
    {
        var workers = services.Workers.For(directory);
        workers.Run(() =>
        {
            var hasMore = false;
            services.Isolate(DirectoryJobs.JournalJob, directory, () =>
            {
                // One log at a time, because a burst of writes would delay the flushes of the rounds.
                foreach (var log in half.Logs)
                    log.FlushJournaled();
                half.Logs.Clear();
                hasMore = erases && EraseStep(half);
            });
            if ((half.Logs.Count > 0 || hasMore) && !directory.IsOffline)
                workers.Schedule(hasMore ? ErasePause : RetryDelay, () => BeginCheckpoint(half, erases));
            else
                half.IsRetired = directory.IsOffline;
        });
    }

    /// <summary>Erases the end of a half. The steps are small and far apart, because the rounds wait for the lock and their flushes for the writes.</summary>
    /// <returns>Whether more remains.</returns>
    private bool EraseStep(Half half)
    {
        lock (_lock)
        {
            if (_file is null || half != _other)
                return false;
            var start = Math.Max(0, half.WrittenBytes - EraseStepBytes);
            try
            {
                Erase(_file, half.Start + start, half.WrittenBytes - start);
            }
            catch (IOException e)
            {
                throw directory.Fail($"Error while erasing the journal of log dir {directory.Path}", e);
            }

            return (half.WrittenBytes = start) > 0;
        }
    }

    private sealed class Half(long start)
    {
        /// <summary>Whether the half waits for its checkpoint, which owns it meanwhile.</summary>
        public volatile bool IsRetired;

        public long Start => start;

        /// <summary>The length of the part that has been written since it was last erased.</summary>
        public long WrittenBytes { get; set; }

        public HashSet<LogFlusher> Logs { get; } = [];
    }
}
