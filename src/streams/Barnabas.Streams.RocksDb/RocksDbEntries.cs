using System.Buffers.Binary;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;
using RocksDbSharp;
using Checkpoint = Barnabas.Streams.State.Checkpoint;

namespace Barnabas.Streams;

/// <summary>
/// A store in RocksDB, behind an <see cref="EntryBuffer"/>. Reads merge the two, and changes are written when the buffer is full or an operation needs the
/// whole database. After a failure every operation fails, because changes may be lost. Not thread-safe.
/// </summary>
internal sealed class RocksDbEntries : IEngineEntries, IPersistentEntries
{
    private const int MinTableFileBytes = 1024 * 1024;

    // Each range tombstone slows down later reads, so fewer keys than this are deleted one by one.
    private const int MinRangeDeletionKeys = 256;

    private readonly StoreFolder _folder;
    private readonly DatabaseOptions _options;
    private readonly RocksDbBudget _budget;
    private readonly bool _isOnlyCopy;
    private readonly EntryBuffer _buffer;
    private volatile RocksDbDatabase? _database;
    private StateStoreException? _failure;
    private byte[] _stored = new byte[256];
    private bool _isDisposed;

    /// <param name="folder">The store's locked directory; owned.</param>
    /// <param name="options">The options of the database.</param>
    /// <param name="budget">The memory that it shares with other stores.</param>
    /// <param name="isOnlyCopy">Whether it has no changelog. It is then written through RocksDB's write-ahead log and kept without a checkpoint.</param>
    public RocksDbEntries(StoreFolder folder, DatabaseOptions options, RocksDbBudget budget, bool isOnlyCopy)
    {
        (_folder, _options, _budget, _isOnlyCopy, _buffer) = (folder, options, budget, isOnlyCopy, new(budget));
        budget.AddStores(1);
        try
        {
            folder.RollBackMigration();
            Checkpoint = folder.LoadCheckpoint();
            WasStale = Checkpoint is null && isOnlyCopy && folder.HasFormat1Database;
            // An earlier version leaves the marker in place when it restores the store from a changelog.
            if (Checkpoint is not null || folder.HasFormat1Database)
                folder.DeleteUnloggedMarker();
            if (!isOnlyCopy)
                UnloggedRows = folder.UnloggedRows;
            if (WasStale || (Checkpoint is null && !HasOnlyCopy))
                folder.Empty();
            try
            {
                OpenDatabase();
            }
            catch (RocksDbException error) when (IsDamage(error) && !HasOnlyCopy)
            {
                Damage = error.Message;
                Reset();
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public long Count => Run(() => WriteBufferedChanges().Size.Keys);

    public StoreSize Size => _database?.Size is { } size ? size with { MemoryBytes = size.MemoryBytes + _buffer.Bytes } : default;

    public Checkpoint? Checkpoint { get; private set; }

    public string? Damage { get; }

    public bool WasStale { get; }

    public bool IsOnDisk => true;

    public UnloggedRows UnloggedRows { get; private set; }

    private bool HasOnlyCopy => _isOnlyCopy || UnloggedRows != UnloggedRows.None;

    private RocksDbDatabase Database =>
        _failure is not null
            ? throw new StateStoreException(_failure.Message, _failure.InnerException)
            : _database ?? throw new ObjectDisposedException(_folder.Database);

    public Entry? Find(ReadOnlySpan<byte> key)
    {
        try
        {
            Reserve(isLoading: false);
            if (_buffer.TryFind(key, out var known))
                return known.IsEmpty ? null : RocksDbDatabase.Read(key, known);
            if (Database.Get(key) is not { } stored)
                return null;
            _buffer.Cache(key, stored);
            return RocksDbDatabase.Read(key, stored);
        }
        catch (Exception error) when (IsEngineFailure(error))
        {
            throw Fail(error);
        }
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestamp) => Change(key, Stored(value, timestamp), isLoading: false);

    public void Remove(ReadOnlySpan<byte> key) => Change(key, [], isLoading: false);

    public void Load(ReadOnlySpan<byte> key, BorrowedBytes value, long timestamp) =>
        Change(key, value.HasValue ? Stored(value.Span, timestamp) : [], isLoading: true);

    public IReadOnlyList<Entry> Range(byte[]? from, byte[]? to, int limit)
    {
        try
        {
            return Read(from, After(to), limit);
        }
        catch (Exception error) when (IsEngineFailure(error))
        {
            throw Fail(error);
        }
    }

    public int ReserveFilterBytes() => (int)(_buffer.ReservedBytes = _budget.BufferBytes / 4);

    public IEnumerable<Entry> Snapshot(byte[]? from, byte[]? to)
    {
        using var entries = Run(() => WriteBufferedChanges().Snapshot(from, After(to)).GetEnumerator());
        Func<bool> moveNext = entries.MoveNext;
        while (Run(moveNext))
            yield return entries.Current;
    }

    public void RemoveRange(byte[] from, byte[] end) =>
        Run(() =>
        {
            var first = Read(from, end, MinRangeDeletionKeys);
            if (first.Count < MinRangeDeletionKeys)
            {
                foreach (var entry in first)
                    Remove(entry.Key);
                return;
            }
            WriteBufferedChanges().DeleteRange(from, end);
            _buffer.Clear();
        });

    public void Rewrite(Action<IEngineEntries> fill) =>
        Run(() =>
        {
            using (var target = new RocksDbEntries(new StoreFolder(_folder.Migration, TimeProvider.System), _options, _budget, isOnlyCopy: false))
            {
                fill(target);
                target.WriteBufferedChanges().Flush();
            }
            CloseDatabase();
            _folder.CommitMigration();
            OpenDatabase();
            _folder.RollBackMigration();
        });

    public void Clear() => Run(Reset);

    public void BeginCopy(string inputOffsets) =>
        Run(() =>
        {
            _folder.MarkCopying(inputOffsets);
            UnloggedRows = UnloggedRows.PartlyCopied;
        });

    public bool HasCopyBegunAt(string inputOffsets) => Run(() => _folder.IsCopyingAt(inputOffsets));

    public string SetAside() =>
        Run(() =>
        {
            CloseDatabase();
            var directory = _folder.SetAside();
            Reset();
            return directory;
        });

    public void SaveCheckpoint(Checkpoint? checkpoint) =>
        Run(() =>
        {
            if (checkpoint is not null)
                WriteBufferedChanges().Flush();
            _folder.WriteCheckpoint(checkpoint);
        });

    // An idle store must not keep its iterator, which holds memory and files.
    public void PrepareCommit() => Run(() => (_isOnlyCopy ? WriteBufferedChanges() : Database).Ranges.Release());

    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        CloseDatabase();
        _budget.AddStores(-1);
        _folder.Dispose();
    }

    private static bool IsEngineFailure(Exception error) => error is RocksDbSharpException or IOException or UnauthorizedAccessException;

    private static byte[]? After(byte[]? key) => key is null ? null : [.. key, 0];

    private static bool IsDamage(Exception error) =>
        error is RocksDbException
        && (error.Message.Contains("Corruption", StringComparison.Ordinal) || error.Message.Contains("No such file", StringComparison.Ordinal));

    private void OpenDatabase()
    {
        _folder.MarkFormat();
        if (_isOnlyCopy)
            _folder.MarkUnlogged();
        _database = new(_folder.Database, _options, _budget, usesWriteAheadLog: _isOnlyCopy);
    }

    private void CloseDatabase()
    {
        _database?.Dispose();
        _database = null;
        _buffer.Clear();
    }

    private void Reset()
    {
        CloseDatabase();
        (Checkpoint, UnloggedRows) = (null, UnloggedRows.None);
        _folder.Empty();
        OpenDatabase();
    }

    private List<Entry> Read(byte[]? from, byte[]? end, int limit)
    {
        var database = _buffer.IsLoading ? WriteBufferedChanges() : Database;
        return _buffer.Merge(database.Ranges.Read(from, end, limit, _buffer), from, end, limit);
    }

    private void Change(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, bool isLoading)
    {
        try
        {
            // A single change does not end a restoration.
            isLoading |= _buffer.IsLoading;
            Reserve(isLoading);
            if (isLoading)
                _buffer.Append(key, stored);
            else
                _buffer.Change(key, stored);
        }
        catch (Exception error) when (IsEngineFailure(error))
        {
            throw Fail(error);
        }
    }

    // Empties the buffer if it is full or in the other mode.
    private void Reserve(bool isLoading)
    {
        _ = Database;
        if (!_buffer.IsFull && (isLoading == _buffer.IsLoading || _buffer.Bytes == 0))
            return;
        WriteBufferedChanges();
        _buffer.Clear();
    }

    // Writes all buffered changes to the database and returns it.
    private RocksDbDatabase WriteBufferedChanges()
    {
        if (!_buffer.HasChanges)
            return Database;
        if (_buffer.IsLoading && _buffer.Bytes >= MinTableFileBytes)
            Database.Ingest(_buffer, _folder.NewTable);
        else
            Database.Write(_buffer);
        if (_buffer.IsLoading)
            _buffer.Clear();
        return Database;
    }

    // Valid until the next call.
    private ReadOnlySpan<byte> Stored(ReadOnlySpan<byte> value, long timestamp)
    {
        var length = sizeof(long) + value.Length;
        if (_stored.Length < length || _stored.Length > _budget.BufferBytes)
            _stored = new byte[length + 256];
        BinaryPrimitives.WriteInt64BigEndian(_stored, timestamp);
        value.CopyTo(_stored.AsSpan(sizeof(long)));
        return _stored.AsSpan(0, length);
    }

    private void Run(Action action) =>
        Run(() =>
        {
            action();
            return true;
        });

    private T Run<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception error) when (IsEngineFailure(error))
        {
            throw Fail(error);
        }
    }

    private StateStoreException Fail(Exception error)
    {
        var message = $"The state store in {_folder.Root} failed: {error.Message}";
        _failure = new(message, error);
        if (!IsDamage(error) || HasOnlyCopy)
            return _failure;
        try
        {
            _folder.WriteCheckpoint(null);
            return _failure = new($"{message}. It will be restored when its task starts again.", error);
        }
        catch (Exception other) when (IsEngineFailure(other))
        {
            return _failure = new($"{message}. Delete that directory: its checkpoint could not be erased ({other.Message}).", error);
        }
    }
}
