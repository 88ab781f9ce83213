using System.Buffers.Binary;
using System.Globalization;
using Barnabas.Streams.State;
using RocksDbSharp;

namespace Barnabas.Streams;

/// <summary>
/// An open RocksDB database. Each value begins with its timestamp, as in Java's stores. Failures are RocksDB's own exceptions. Not thread-safe, except for
/// <see cref="Size"/>.
/// </summary>
internal sealed class RocksDbDatabase(string path, DatabaseOptions options, RocksDbBudget budget, bool usesWriteAheadLog) : IDisposable
{
    // The skip list node and the sequence number of an entry.
    private const int MemtableOverheadBytes = 32;

    // A whole filter must fit in one shard of the block cache. The file size also bounds the index, and the tombstones that the key estimate omits.
    private const int MaxSmallStoreKeys = 256 * 1024;
    private const int MaxSmallStoreBytesPerKey = 32;

    private static readonly FlushOptions Awaited = new FlushOptions().SetWaitForFlush(true);
    private static readonly FlushOptions InBackground = new FlushOptions().SetWaitForFlush(false);
    private static readonly WriteOptions WithLog = new();
    private static readonly WriteOptions WithoutLog = new WriteOptions().DisableWal(1);
    private static readonly IngestExternalFileOptions Moved = new IngestExternalFileOptions().SetMoveFiles(true);
    private static readonly EnvOptions Files = new();

    private readonly RocksDb _database = RocksDb.Open(options.Native, path);
    private readonly HashSet<Iterator> _snapshots = [];
    private readonly Lock _closing = new();
    private long _memtableBytes;
    private bool _isSmall;
    private bool _isClosed;

    public RangeReader Ranges => field ??= new(_database);

    public StoreSize Size
    {
        get
        {
            lock (_closing)
                return _isClosed ? default : new(Property("estimate-num-keys"), Property("total-sst-files-size"), Property("cur-size-all-mem-tables"));
        }
    }

    public static Entry Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored) =>
        new(key.ToArray(), stored[sizeof(long)..].ToArray(), BinaryPrimitives.ReadInt64BigEndian(stored));

    public byte[]? Get(ReadOnlySpan<byte> key) => _database.Get(key);

    /// <summary>Lazily reads a key range, with an inclusive start and an exclusive end, from a snapshot taken when the enumeration starts.</summary>
    public IEnumerable<Entry> Snapshot(byte[]? from, byte[]? end)
    {
        var iterator = _database.NewIterator();
        _snapshots.Add(iterator);
        try
        {
            for (iterator.Seek(from ?? []); iterator.Valid() && (end is null || iterator.GetKeySpan().SequenceCompareTo(end) < 0); iterator.Next())
            {
                yield return Read(iterator.GetKeySpan(), iterator.GetValueSpan());
                ObjectDisposedException.ThrowIf(_isClosed, this);
            }
            RangeReader.CheckStatus(iterator);
        }
        finally
        {
            if (_snapshots.Remove(iterator))
                iterator.Dispose();
        }
    }

    /// <summary>Writes the changes of a buffer atomically.</summary>
    public void Write(EntryBuffer changes)
    {
        using var batch = new WriteBatch();
        // Range reads step over every tombstone, and most sessions and unmatched records are deleted before they reach the database. Such deletions are
        // omitted, until too many lookups have found their key.
        var spareLookups = changes.IsReadByRange ? 1 + changes.ChangeCount / 16 : 0;
        changes.TakeChanges(
            (key, stored) =>
            {
                if (stored.IsEmpty && spareLookups > 0)
                {
                    if (Get(key) is null)
                        return;
                    spareLookups--;
                }
                if (stored.IsEmpty)
                    batch.Delete(key);
                else
                    batch.Put(key, stored);
                _memtableBytes += MemtableOverheadBytes + key.Length + stored.Length;
            }
        );
        Write(batch);
    }

    /// <summary>Writes the changes of a buffer as a table file, which costs a fraction of inserting each into the memtable.</summary>
    public unsafe void Ingest(EntryBuffer changes, string file)
    {
        // After a crash it may still be a link to a file of the database.
        File.Delete(file);
        // The binding's SstFileWriter takes neither spans nor the options of a database.
        var writer = Native.Instance.rocksdb_sstfilewriter_create(Files.Handle, options.Native.Handle);
        try
        {
            Native.Instance.rocksdb_sstfilewriter_open(writer, file);
            changes.TakeChanges(
                (key, stored) =>
                {
                    fixed (
                        byte* name = key,
                            value = stored
                    )
                    {
                        if (stored.IsEmpty)
                            Native.Instance.rocksdb_sstfilewriter_delete(writer, name, (nuint)key.Length);
                        else
                            Native.Instance.rocksdb_sstfilewriter_put(writer, name, (nuint)key.Length, value, (nuint)stored.Length);
                    }
                }
            );
            Native.Instance.rocksdb_sstfilewriter_finish(writer);
        }
        finally
        {
            Native.Instance.rocksdb_sstfilewriter_destroy(writer);
        }
        Ranges.Release();
        _database.IngestExternalFiles([file], Moved);
        if (_isSmall)
            SelectTableFormat();
    }

    public void DeleteRange(byte[] from, byte[] end)
    {
        using var batch = new WriteBatch();
        Write(batch.DeleteRange(from, (ulong)from.Length, end, (ulong)end.Length));
    }

    public void Flush()
    {
        if (_isSmall)
            SelectTableFormat();
        Ranges.Release();
        _database.Flush(Awaited);
        _memtableBytes = 0;
    }

    public void Dispose()
    {
        foreach (var abandoned in _snapshots)
            abandoned.Dispose();
        _snapshots.Clear();
        Ranges.Release();
        lock (_closing)
        {
            _isClosed = true;
            _database.Dispose();
        }
    }

    private long Property(string name) => long.Parse(_database.GetProperty("rocksdb." + name), CultureInfo.InvariantCulture);

    // Unpartitioned filters and indexes save a step in every lookup, but only while all of them stay in the block cache. Applies to new files.
    private void SelectTableFormat()
    {
        var maxKeys = Math.Min(budget.BufferBytes, MaxSmallStoreKeys);
        var isSmall =
            !options.HasCustomTableFormat && Property("estimate-num-keys") <= maxKeys && Property("total-sst-files-size") <= maxKeys * MaxSmallStoreBytesPerKey;
        if (isSmall == _isSmall)
            return;
        var format = isSmall ? "{index_type=kBinarySearch;partition_filters=false}" : "{index_type=kTwoLevelIndexSearch;partition_filters=true}";
        _database.SetOptions([new("block_based_table_factory", format)]);
        _isSmall = isSmall;
    }

    private void Write(WriteBatch batch)
    {
        Ranges.Release();
        _database.Write(batch, usesWriteAheadLog ? WithLog : WithoutLog);
        if (_memtableBytes < budget.BufferBytes)
            return;
        SelectTableFormat();
        _database.Flush(InBackground);
        _memtableBytes = 0;
    }
}
