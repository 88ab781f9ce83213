using Barnabas.Protocol.Buffers;

namespace Barnabas.Storage.Indexes;

/// <summary>
/// The base class of the offset and time indexes: a file of fixed-size entries that is preallocated while its segment is active and trimmed afterwards. An
/// active index is kept in memory and written in batches. An inactive index is searched on disk and uses no memory. Writers must hold the log's lock; reads are
/// thread-safe.
/// </summary>
internal abstract class IndexFile : IDisposable
{
    private const int PersistEvery = 64;
    private const int BlockBytes = 4096;

    private readonly IDisk _disk;
    private readonly int _entrySize;
    private readonly Lock _lock = new();
    private IDiskFile? _file;
    private byte[]? _memory;
    private int _count;
    private int _persisted;
    private int _maxBytes;
    private bool _disposed;
    private bool _isMoving;

    protected IndexFile(IDisk disk, string path, long baseOffset, int entrySize, int maxBytes)
    {
        _disk = disk;
        _entrySize = entrySize;
        _maxBytes = RoundDown(maxBytes);
        Path = path;
        BaseOffset = baseOffset;
    }

    public string Path { get; private set; }

    public long BaseOffset { get; }

    public int Count => _count;

    public bool IsFull => _count >= _maxBytes / _entrySize;

    /// <summary>Whether the offset fits in 32 bits relative to the base offset.</summary>
    public bool CanAppendOffset(long offset) => offset - BaseOffset is >= 0 and <= int.MaxValue;

    /// <summary>Creates the file, preallocated to its full size, for a new active segment.</summary>
    public void CreateActive()
    {
        lock (_lock)
        {
            ReplaceFile(DiskFileMode.CreateOrTruncate);
            Preallocate(_maxBytes);
            CloseFile();
            _memory = [];
            _count = _persisted = 0;
        }
    }

    /// <summary>Opens the index of an inactive segment.</summary>
    /// <exception cref="CorruptIndexException">The file's size or entries are invalid.</exception>
    public void OpenInactive(long logSize)
    {
        lock (_lock)
        {
            var file = ReplaceFile(DiskFileMode.OpenExisting);
            var length = file.Length;
            if (length % _entrySize != 0)
                throw new CorruptIndexException($"Index file {Path} is corrupt, found {length} bytes which is neither positive nor a multiple of {_entrySize}");
            _memory = null;
            _count = _persisted = (int)(length / _entrySize);
            if (_count > 0)
            {
                Span<byte> last = stackalloc byte[_entrySize];
                ReadEntry(_count - 1, last);
                CheckLast(last, logSize);
            }

            CloseFile();
        }
    }

    /// <summary>Makes the index writable by loading its entries into memory and preallocating the file.</summary>
    public void BecomeActive(int maxBytes)
    {
        lock (_lock)
        {
            _maxBytes = RoundDown(maxBytes);
            if (_memory is null)
            {
                var memory = new byte[_count * _entrySize];
                var read = File().Read(memory, 0);
                if (read != memory.Length)
                    throw new CorruptIndexException($"Index file {Path} ended after {read} of {memory.Length} bytes");
                _memory = memory;
            }

            Preallocate(Math.Max(_maxBytes, _count * _entrySize));
            CloseFile();
        }
    }

    /// <summary>Writes the pending entries and trims the file. Later lookups read from the file.</summary>
    public void BecomeInactive()
    {
        lock (_lock)
        {
            if (_memory is null)
                return;
            PersistUnderLock();
            File().SetLength((long)_count * _entrySize);
            _memory = null;
            CloseFile();
        }
    }

    /// <summary>Writes pending entries and makes the file durable.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_disposed)
                return;
            if (_memory is not null)
                PersistUnderLock();
            var wasClosed = _file is null;
            File().Flush();
            if (wasClosed)
                CloseFile();
        }
    }

    /// <summary>Removes all entries, keeping the index active and preallocated.</summary>
    public void Reset()
    {
        lock (_lock)
        {
            ReplaceFile(DiskFileMode.CreateOrTruncate);
            Preallocate(_maxBytes);
            _memory = [];
            _count = _persisted = 0;
        }
    }

    /// <summary>Renames or moves the file.</summary>
    public void Rename(string path)
    {
        lock (_lock)
        {
            CloseFile();
            if (_disk.FileExists(Path))
                _disk.Rename(Path, path);
            Path = path;
        }
    }

    /// <summary>Closes the file and keeps it closed until <see cref="MovedTo"/>.</summary>
    public void BeginMove()
    {
        lock (_lock)
        {
            CloseFile();
            _isMoving = true;
        }
    }

    /// <summary>Updates the file path after its directory is renamed.</summary>
    public void MovedTo(string path)
    {
        lock (_lock)
        {
            CloseFile();
            (Path, _isMoving) = (path, false);
        }
    }

    public void Delete()
    {
        lock (_lock)
        {
            CloseFile();
            _disposed = true;
            _disk.DeleteFile(Path);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            CloseFile();
            _disposed = true;
        }
    }

    /// <exception cref="CorruptIndexException">The last entry is inconsistent with the segment.</exception>
    protected abstract void CheckLast(ReadOnlySpan<byte> entry, long logSize);

    /// <summary>Compares an entry with the search target. Positive if the entry is greater.</summary>
    protected abstract int Compare(ReadOnlySpan<byte> entry, long target);

    protected bool TryReadLast(Span<byte> entry) => TryReadAt(_count - 1, entry);

    protected bool TryReadAt(int index, Span<byte> entry)
    {
        lock (_lock)
        {
            if (index < 0 || index >= _count)
                return false;
            ReadEntry(index, entry);
            return true;
        }
    }

    /// <summary>Reads the last entry at or below the target and returns its index, or -1 if there is none.</summary>
    protected int FindFloor(long target, Span<byte> entry)
    {
        lock (_lock)
        {
            var low = 0;
            var high = _count - 1;
            if (_memory is not null)
            {
                var found = Search(_memory, 0, low, high, target);
                if (found >= 0)
                    _memory.AsSpan(found * _entrySize, _entrySize).CopyTo(entry);
                return found;
            }

            // Binary search with single-entry reads until the remaining range fits in one block.
            while ((high - low + 1) * _entrySize > BlockBytes)
            {
                var middle = low + (high - low) / 2;
                ReadEntry(middle, entry);
                if (Compare(entry, target) > 0)
                    high = middle - 1;
                else
                    low = middle;
            }

            if (high < low)
                return -1;
            var block = ByteArrayPool.Instance.Rent((high - low + 1) * _entrySize);
            try
            {
                var bytes = block.AsSpan(0, (high - low + 1) * _entrySize);
                if (File().Read(bytes, (long)low * _entrySize) != bytes.Length)
                    throw new CorruptIndexException($"Index file {Path} is shorter than its {_count} entries");
                var found = Search(bytes, low, low, high, target);
                if (found >= 0)
                    bytes.Slice((found - low) * _entrySize, _entrySize).CopyTo(entry);
                return found;
            }
            finally
            {
                ByteArrayPool.Instance.Return(block);
            }
        }
    }

    protected void AppendEntry(ReadOnlySpan<byte> entry)
    {
        lock (_lock)
        {
            var memory = _memory ?? throw new InvalidOperationException($"Index {Path} belongs to an inactive segment");
            var end = _count * _entrySize;
            if (end + _entrySize > memory.Length)
            {
                Array.Resize(ref memory, Math.Max(8 * _entrySize, memory.Length * 2));
                _memory = memory;
            }

            entry.CopyTo(memory.AsSpan(end));
            _count++;
            if (_count - _persisted < PersistEvery)
                return;
            try
            {
                PersistUnderLock();
            }
            catch (IOException e) when (e.IsDiskFull())
            {
                // The batch is already in the log, so keep its entry in memory until disk space is available.
            }
        }
    }

    /// <summary>Truncates the index to the given number of entries, in memory and on disk.</summary>
    protected void TruncateToCount(int count)
    {
        lock (_lock)
        {
            if (count >= _count)
                return;
            if (_memory is null)
            {
                var memory = new byte[count * _entrySize];
                File().Read(memory, 0);
                _memory = memory;
            }

            _count = count;
            _persisted = Math.Min(_persisted, count);
            File().SetLength((long)count * _entrySize);
            Preallocate(Math.Max(_maxBytes, count * _entrySize));
        }
    }

    private int Search(ReadOnlySpan<byte> entries, int first, int low, int high, long target)
    {
        var found = -1;
        while (low <= high)
        {
            var middle = low + (high - low) / 2;
            if (Compare(entries.Slice((middle - first) * _entrySize, _entrySize), target) > 0)
            {
                high = middle - 1;
            }
            else
            {
                found = middle;
                low = middle + 1;
            }
        }

        return found;
    }

    private void ReadEntry(int index, Span<byte> entry)
    {
        if (_memory is not null)
            _memory.AsSpan(index * _entrySize, _entrySize).CopyTo(entry);
        else if (File().Read(entry, (long)index * _entrySize) != _entrySize)
            throw new CorruptIndexException($"Index file {Path} is shorter than its {_count} entries");
    }

    private void PersistUnderLock()
    {
        if (_persisted == _count)
            return;
        var wasClosed = _file is null;
        File().Write(_memory.AsSpan(_persisted * _entrySize, (_count - _persisted) * _entrySize), (long)_persisted * _entrySize);
        if (wasClosed)
            CloseFile();
        _persisted = _count;
    }

    /// <summary>Preallocates the file, as Kafka does. If the disk is full, the file grows on demand instead.</summary>
    private void Preallocate(int bytes)
    {
        try
        {
            File().SetLength(bytes);
        }
        catch (IOException e) when (e.IsDiskFull()) { }
    }

    private IDiskFile File()
    {
        ObjectDisposedException.ThrowIf(_disposed || _isMoving, this);
        return _file ??= _disk.Open(Path, DiskFileMode.OpenExisting);
    }

    private IDiskFile ReplaceFile(DiskFileMode mode)
    {
        CloseFile();
        return _file = _disk.Open(Path, mode);
    }

    private void CloseFile()
    {
        _file?.Dispose();
        _file = null;
    }

    private int RoundDown(int bytes) => bytes / _entrySize * _entrySize;
}
