using System.Buffers.Binary;
using System.Globalization;
using Barnabas.Streams.State;
using RocksDbSharp;

namespace Barnabas.Streams;

/// <summary>
/// The entries of a store in a RocksDB database; each value has its timestamp in front, as in Java's stores. Entries that were read or changed lately stay
/// in memory, and changes are written when that is full or somebody needs the database whole. For one thread.
/// </summary>
internal sealed class RocksDbEntries : IEntries
{
    private const int MostRecentBytes = 8 * 1024 * 1024;

    // What an entry takes in memory besides its key and its value.
    private const int EntryBytes = 130;

    // One block cache for all stores of the process.
    private static readonly BlockBasedTableOptions Tables = new BlockBasedTableOptions()
        .SetBlockCache(Cache.CreateLru(128 * 1024 * 1024)).SetFilterPolicy(BloomFilterPolicy.Create(10, false));

    private static readonly DbOptions Options = new DbOptions().SetCreateIfMissing(true).SetKeepLogFileNum(2).SetCompression(Compression.Lz4)
        .SetBlockBasedTableFactory(Tables).SetWriteBufferSize(16 * 1024 * 1024).SetMaxWriteBufferNumber(3).SetCompactionStyle(Compaction.Universal);

    private static readonly ColumnFamilyOptions TableOptions = new ColumnFamilyOptions().SetCompression(Compression.Lz4).SetBlockBasedTableFactory(Tables);
    private static readonly EnvOptions Files = new();
    private static readonly IngestExternalFileOptions Moved = new IngestExternalFileOptions().SetMoveFiles(true);
    private static readonly FlushOptions Awaited = new FlushOptions().SetWaitForFlush(true);

    // What a crash takes away is in the changelog.
    private static readonly WriteOptions Unlogged = new WriteOptions().DisableWal(1);

    // The value of a key that is known to have none.
    private static readonly byte[] Missing = [0];

    private readonly StoreFolder _folder;
    private readonly WriteBatch _batch = new();
    private readonly List<Entry> _unwritten = [];

    private readonly Dictionary<byte[], Entry>.AlternateLookup<ReadOnlySpan<byte>> _recent =
        new Dictionary<byte[], Entry>(ByteOrder.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    // While there is one, nothing is recent.
    private RestoreBuffer? _restoring;
    private long _recentBytes;
    private RocksDb? _database;
    private byte[] _buffer = new byte[256];

    public RocksDbEntries(string folder, TimeProvider time)
    {
        _folder = new StoreFolder(folder);
        try
        {
            Checkpoint = _folder.TakeCheckpoint(time.GetUtcNow());
            if (Checkpoint is null) _folder.Empty();
            _database = RocksDb.Open(Options, _folder.Database);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public long Count => long.Parse(Whole().GetProperty("rocksdb.estimate-num-keys"), CultureInfo.InvariantCulture);

    public long? Checkpoint { get; private set; }

    public IEnumerable<byte[]> Keys => Scan(null, null).Select(iterator => iterator.Key());

    private RocksDb Database => _database ?? throw new ObjectDisposedException(_folder.Database);

    public Entry? Find(ReadOnlySpan<byte> key)
    {
        if (!_recent.TryGetValue(key, out var entry))
        {
            EndRestoring();
            Remember(entry = Database.Get(key) is { } stored ? Read(key.ToArray(), stored) : new Entry(key.ToArray(), Missing, 0));
        }
        return entry.Value == Missing ? null : entry;
    }

    public bool Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestamp)
    {
        var isKnown = _recent.TryGetValue(key, out var entry) && entry.Value != Missing;
        if (isKnown && entry!.Value.Length >= value.Length) entry.Overwrite(value, timestamp);
        else Remember(entry = new Entry(entry?.Key ?? key.ToArray(), value.ToArray(), timestamp));
        MarkUnwritten(entry);
        return !isKnown;
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (_restoring is not null)
        {
            Load(key, default, 0);
            return;
        }
        var gone = new Entry(key.ToArray(), Missing, 0);
        Remember(gone);
        MarkUnwritten(gone);
    }

    public void Load(ReadOnlySpan<byte> key, LentBytes value, long timestamp)
    {
        if (_restoring is null) ForgetRecent();
        _restoring ??= new();
        _restoring.Add(key, value.IsThere ? Stored(value.Span, timestamp) : []);
        if (_restoring.IsFull) Write(_restoring);
    }

    public Entry? First(byte[] from, byte[] to) => Range(from, to, 1) is [var first] ? first : null;

    public IReadOnlyList<Entry> Range(byte[]? from, byte[]? to, int limit) => [.. Scan(from, to).Take(limit).Select(at => Read(at.Key(), at.GetValueSpan()))];

    public void Clear()
    {
        _unwritten.Clear();
        ForgetRecent();
        Database.Dispose();
        (_database, _restoring, Checkpoint) = (null, null, null);
        _folder.Empty();
        _database = RocksDb.Open(Options, _folder.Database);
    }

    public void Keep(long? checkpoint)
    {
        if (checkpoint is not null) Whole().Flush(Awaited);
        _folder.WriteCheckpoint(checkpoint);
    }

    public void Dispose()
    {
        _batch.Dispose();
        _database?.Dispose();
        _database = null;
        _folder.Dispose();
    }

    private static Entry Read(byte[] key, ReadOnlySpan<byte> stored) => new(key, stored[sizeof(long)..].ToArray(), BinaryPrimitives.ReadInt64BigEndian(stored));

    // Good until the next call.
    private ReadOnlySpan<byte> Stored(ReadOnlySpan<byte> value, long timestamp)
    {
        var length = sizeof(long) + value.Length;
        if (_buffer.Length < length) _buffer = new byte[Math.Max(length, 2 * _buffer.Length)];
        BinaryPrimitives.WriteInt64BigEndian(_buffer, timestamp);
        value.CopyTo(_buffer.AsSpan(sizeof(long)));
        return _buffer.AsSpan(0, length);
    }

    private IEnumerable<Iterator> Scan(byte[]? from, byte[]? to)
    {
        // With a bound it does not walk over the deleted keys after the range.
        var options = new ReadOptions();
        if (to is not null) options.SetIterateUpperBound([.. to, 0]);
        using var iterator = Whole().NewIterator(readOptions: options);
        for (iterator.Seek(from ?? []); iterator.Valid(); iterator.Next()) yield return iterator;
        // A file that cannot be read must not look like the end.
        Native.Instance.rocksdb_iter_get_error(iterator.Handle);
        GC.KeepAlive(options);
    }

    // The database, with all that waited in memory.
    private RocksDb Whole()
    {
        EndRestoring();
        WriteUnwritten();
        return Database;
    }

    private void Remember(Entry entry)
    {
        EndRestoring();
        if (_recentBytes > MostRecentBytes) ForgetRecent();
        _recent.Dictionary[entry.Key] = entry;
        _recentBytes += EntryBytes + entry.Key.Length + entry.Value.Length;
    }

    private void MarkUnwritten(Entry entry)
    {
        if (!entry.IsUnwritten) _unwritten.Add(entry);
        entry.IsUnwritten = true;
    }

    private void ForgetRecent()
    {
        WriteUnwritten();
        _recent.Dictionary.Clear();
        _recentBytes = 0;
    }

    private void WriteUnwritten()
    {
        if (_unwritten.Count == 0) return;
        foreach (var entry in _unwritten)
        {
            if (entry.Value == Missing) _batch.Delete(entry.Key);
            else _batch.Put(entry.Key, Stored(entry.Value, entry.Timestamp));
            entry.IsUnwritten = false;
        }
        WriteBatch();
        _unwritten.Clear();
    }

    private void EndRestoring()
    {
        if (_restoring is not null) Write(_restoring);
        _restoring = null;
    }

    private void Write(RestoreBuffer restored)
    {
        if (restored.IsWorthAFile)
        {
            // After a crash it may still be a link to a file of the database.
            File.Delete(_folder.NewTable);
            using (var table = new SstFileWriter(Files, TableOptions))
            {
                table.Open(_folder.NewTable);
                restored.WriteTo(table);
                table.Finish();
            }
            Database.IngestExternalFiles([_folder.NewTable], Moved);
        }
        else
        {
            restored.AddTo(_batch);
            WriteBatch();
        }
        restored.Clear();
    }

    private void WriteBatch()
    {
        Database.Write(_batch, Unlogged);
        _batch.Clear();
    }
}
