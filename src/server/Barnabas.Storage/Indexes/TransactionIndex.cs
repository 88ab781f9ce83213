using System.Buffers.Binary;

namespace Barnabas.Storage.Indexes;

/// <summary>An aborted transaction entry in a <c>.txnindex</c> file.</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="FirstOffset">The offset of the transaction's first record.</param>
/// <param name="LastOffset">The offset of the abort marker.</param>
/// <param name="LastStableOffset">The last stable offset right after the abort.</param>
public readonly record struct AbortedTransaction(long ProducerId, long FirstOffset, long LastOffset, long LastStableOffset);

/// <summary>
/// Indexes the aborted transactions whose markers are in a segment, as 34-byte entries in marker order. The file is created with the first entry. Writers must
/// hold the log's lock; readers need not.
/// </summary>
internal sealed class TransactionIndex(IDisk disk, string path, long baseOffset)
{
    private const int EntrySize = 34;
    private const short CurrentVersion = 0;
    private readonly Lock _lock = new();
    private List<AbortedTransaction>? _entries;
    private int _written;
    private bool _isMoving;

    public string Path { get; private set; } = path;

    public bool FileExists => disk.FileExists(Path);

    public int Count
    {
        get
        {
            lock (_lock)
                return Entries().Count;
        }
    }

    /// <summary>False if the entries were derived from a damaged log, so that some may be missing.</summary>
    public bool IsComplete { get; private set; } = true;

    public void Append(AbortedTransaction aborted)
    {
        lock (_lock)
        {
            var entries = Entries();
            if (entries.Count > 0 && entries[^1].LastOffset >= aborted.LastOffset)
                throw new ArgumentException(
                    $"The last offset of appended transactions must increase sequentially, but {aborted.LastOffset} is not greater than current "
                        + $"last offset {entries[^1].LastOffset} of index {Path}"
                );
            entries.Add(aborted);
            try
            {
                WriteUnderLock();
            }
            catch (IOException e) when (e.IsDiskFull())
            {
                // The marker is already in the log. The entry is written by the next append or flush.
            }
        }
    }

    /// <summary>Collects the aborted transactions that overlap [from, to). Returns true if later segments need not be searched.</summary>
    public bool Collect(long from, long to, List<AbortedTransaction> into)
    {
        lock (_lock)
        {
            foreach (var entry in Entries())
            {
                if (entry.LastOffset >= from && entry.FirstOffset < to)
                    into.Add(entry);
                if (entry.LastStableOffset >= to)
                    return true;
            }

            return false;
        }
    }

    /// <summary>Whether the index extends to the abort marker at the offset. Compaction omits the entry of a transaction with no batch left.</summary>
    public bool Covers(long lastOffset)
    {
        lock (_lock)
            return Entries() is [.., var last] && last.LastOffset >= lastOffset;
    }

    public IReadOnlyList<AbortedTransaction> All()
    {
        lock (_lock)
            return Entries().ToArray();
    }

    /// <exception cref="CorruptIndexException">An entry is invalid.</exception>
    public void SanityCheck()
    {
        lock (_lock)
            _ = Entries();
    }

    public void TruncateTo(long offset)
    {
        lock (_lock)
        {
            var entries = Entries();
            var keep = entries.FindIndex(e => e.LastOffset >= offset);
            if (keep < 0)
                return;
            entries.RemoveRange(keep, entries.Count - keep);
            if (_written <= keep)
                return;
            using var file = disk.Open(Path, DiskFileMode.OpenExisting);
            file.SetLength((long)keep * EntrySize);
            _written = keep;
        }
    }

    /// <summary>Replaces all entries atomically and durably, unless they are unchanged.</summary>
    public void Replace(IReadOnlyList<AbortedTransaction> entries, bool isComplete)
    {
        lock (_lock)
        {
            List<AbortedTransaction> copy = [.. entries];
            if (!Entries().SequenceEqual(copy))
            {
                disk.WriteAtomically(Path, Encode(copy));
                (_entries, _written) = (copy, copy.Count);
            }

            IsComplete = isComplete;
        }
    }

    public void Reset()
    {
        lock (_lock)
        {
            (_entries, _written, IsComplete) = ([], 0, true);
            if (disk.FileExists(Path))
            {
                using var file = disk.Open(Path, DiskFileMode.CreateOrTruncate);
                file.SetLength(0);
            }
        }
    }

    public void Flush()
    {
        lock (_lock)
        {
            WriteUnderLock();
            if (!disk.FileExists(Path))
                return;
            using var file = disk.Open(Path, DiskFileMode.OpenExisting);
            file.Flush();
        }
    }

    public void Rename(string path)
    {
        lock (_lock)
        {
            if (disk.FileExists(Path))
                disk.Rename(Path, path);
            Path = path;
        }
    }

    /// <summary>Prevents loading until <see cref="MovedTo"/>. A file that is missing at its old path would be mistaken for an empty index.</summary>
    public void BeginMove()
    {
        lock (_lock)
            _isMoving = true;
    }

    public void MovedTo(string path)
    {
        lock (_lock)
            (Path, _isMoving) = (path, false);
    }

    public void Delete()
    {
        lock (_lock)
            disk.DeleteFile(Path);
    }

    private void WriteUnderLock()
    {
        if (_entries is null || _written == _entries.Count)
            return;
        var bytes = Encode(_entries[_written..]);
        using var file = disk.Open(Path, DiskFileMode.OpenOrCreate);
        file.Write(bytes, (long)_written * EntrySize);
        _written = _entries.Count;
    }

    /// <summary>Returns the content of an index file.</summary>
    public static byte[] Encode(IReadOnlyList<AbortedTransaction> entries)
    {
        var bytes = new byte[entries.Count * EntrySize];
        for (var i = 0; i < entries.Count; i++)
            Encode(bytes.AsSpan(i * EntrySize), entries[i]);
        return bytes;
    }

    private static void Encode(Span<byte> bytes, AbortedTransaction entry)
    {
        BinaryPrimitives.WriteInt16BigEndian(bytes, CurrentVersion);
        BinaryPrimitives.WriteInt64BigEndian(bytes[2..], entry.ProducerId);
        BinaryPrimitives.WriteInt64BigEndian(bytes[10..], entry.FirstOffset);
        BinaryPrimitives.WriteInt64BigEndian(bytes[18..], entry.LastOffset);
        BinaryPrimitives.WriteInt64BigEndian(bytes[26..], entry.LastStableOffset);
    }

    private List<AbortedTransaction> Entries()
    {
        if (_entries is not null)
            return _entries;
        ObjectDisposedException.ThrowIf(_isMoving, this);
        _entries = disk.FileExists(Path) ? Decode(disk.ReadAllBytes(Path), baseOffset, Path) : [];
        _written = _entries.Count;
        return _entries;
    }

    /// <summary>Parses the content of an index file.</summary>
    /// <exception cref="CorruptIndexException">An entry is invalid.</exception>
    public static List<AbortedTransaction> Decode(ReadOnlySpan<byte> bytes, long baseOffset, string path)
    {
        if (bytes.Length % EntrySize != 0)
            throw new CorruptIndexException($"Transaction index {path} has {bytes.Length} bytes, not a multiple of {EntrySize}");
        var entries = new List<AbortedTransaction>(bytes.Length / EntrySize);
        for (var at = 0; at < bytes.Length; at += EntrySize)
        {
            var span = bytes[at..];
            var version = BinaryPrimitives.ReadInt16BigEndian(span);
            var entry = new AbortedTransaction(
                BinaryPrimitives.ReadInt64BigEndian(span[2..]),
                BinaryPrimitives.ReadInt64BigEndian(span[10..]),
                BinaryPrimitives.ReadInt64BigEndian(span[18..]),
                BinaryPrimitives.ReadInt64BigEndian(span[26..])
            );
            if (version != CurrentVersion || entry.LastOffset < baseOffset || entry.FirstOffset >= entry.LastOffset)
                throw new CorruptIndexException(
                    $"Last offset of aborted transaction {entry} in index {path} is less than start offset {baseOffset} or of unknown version {version}"
                );
            if (entries.Count > 0 && entries[^1].LastOffset >= entry.LastOffset)
                throw new CorruptIndexException($"Aborted transaction {entry} in index {path} is out of order");
            entries.Add(entry);
        }

        return entries;
    }
}
