using System.Buffers;
using Barnabas.Protocol.Records;
using Barnabas.Streams.Processing;

namespace Barnabas.Streams.State;

/// <summary>The latest change of a key. It is stored serialized, because user code may continue to modify the value object.</summary>
internal sealed class CachedChange
{
    private byte[] _bytes = [];
    private int _keyLength;
    private int _valueLength;

    public BorrowedBytes Key => new(_bytes.AsMemory(0, _keyLength));

    public ReadOnlySpan<byte> KeySpan => _bytes.AsSpan(0, _keyLength);

    public BorrowedBytes Value => _valueLength < 0 ? default : new(_bytes.AsMemory(_keyLength, _valueLength));

    /// <summary>The approximate memory usage, in bytes.</summary>
    public int Size => _bytes.Length + 160;

    /// <summary>The timestamp of the row.</summary>
    public long Timestamp { get; set; }

    /// <summary>The timestamp of the record that changed the row.</summary>
    public long Received { get; set; }

    public RecordOrigin? Origin { get; set; }

    public IReadOnlyList<RecordHeader> Headers { get; set; } = [];

    /// <summary>A sequence number that increases with each update to the cache.</summary>
    public long Number { get; set; }

    public CachedChange Fill(ReadOnlySpan<byte> key, BorrowedBytes value)
    {
        var length = key.Length + value.Span.Length;
        if (_bytes.Length < length || _bytes.Length > 2L * length + 64)
            _bytes = new byte[(length + 15) & ~15];
        key.CopyTo(_bytes);
        value.Span.CopyTo(_bytes.AsSpan(key.Length));
        (_keyLength, _valueLength) = (key.Length, value.Length);
        return this;
    }
}

/// <summary>
/// The record cache of a store: the changes that wait for a commit. They are sorted by key only after the first range query. An empty cache holds almost no
/// memory. Not thread-safe.
/// </summary>
internal sealed class ChangeCache(ChangePool pool)
{
    private readonly Stack<CachedChange> _spare = new();
    private HashSet<CachedChange>? _changes;
    private HashSet<CachedChange>.AlternateLookup<ReadOnlySpan<byte>> _byKey;
    private SortedSet<CachedChange>? _sorted;
    private SortedSet<CachedChange>? _sortedValues;
    private CachedChange? _lastFound;
    private long _number;

    public int Count => _changes?.Count ?? 0;

    public long Bytes { get; private set; }

    /// <summary>All changes, in any order.</summary>
    public IEnumerable<CachedChange> All => _changes ?? [];

    public CachedChange? Find(ReadOnlySpan<byte> key)
    {
        // An aggregate is looked up and then changed.
        if (_lastFound?.KeySpan.SequenceEqual(key) is not true && Count > 0)
            _byKey.TryGetValue(key, out _lastFound);
        return _lastFound;
    }

    /// <summary>Sets the value of a key and returns its cached change. The caller sets the change's other properties.</summary>
    public CachedChange Put(ReadOnlySpan<byte> key, BorrowedBytes value)
    {
        var hadValue = false;
        if (Find(key) is { } change)
        {
            hadValue = change.Value.HasValue;
            Bytes -= change.Size;
            change.Fill(key, value);
        }
        else
        {
            if (_changes is null)
                _byKey = (_changes = pool.RentTable() ?? new(ByKey.Instance)).GetAlternateLookup<ReadOnlySpan<byte>>();
            if (_spare.Count == 0)
                pool.Rent(_spare);
            change = _spare.Pop().Fill(key, value);
            _changes.Add(change);
            _sorted?.Add(change);
        }
        if (hadValue && !value.HasValue)
            _sortedValues?.Remove(change);
        else if (!hadValue && value.HasValue)
            _sortedValues?.Add(change);
        Bytes += change.Size;
        change.Number = ++_number;
        return change;
    }

    /// <summary>The changes from one key to another, both included, in the order of their keys; null for no bound.</summary>
    public IEnumerable<CachedChange> Range(byte[]? from, byte[]? to) => Count == 0 ? [] : Between(_sorted ??= new(All, ByKey.Instance), from, to);

    /// <summary>Like <see cref="Range"/>, but without the deletions, of which a session leaves one for each of its records.</summary>
    public IEnumerable<CachedChange> Values(byte[] from, byte[] to) =>
        Count == 0 ? [] : Between(_sortedValues ??= new(All.Where(change => change.Value.HasValue), ByKey.Instance), from, to);

    /// <summary>Empties the cache and passes on its changes in the order of their last update. The callback may add new changes.</summary>
    public void Drain(Action<ReadOnlySpan<CachedChange>> take)
    {
        if (_changes is not { } table)
            return;
        var rented = ArrayPool<CachedChange>.Shared.Rent(table.Count);
        table.CopyTo(rented);
        var changes = rented.AsSpan(0, table.Count);
        if (!IsInUpdateOrder(changes))
            changes.Sort(static (one, other) => one.Number.CompareTo(other.Number));
        (_changes, _byKey, _sorted, _sortedValues, _lastFound, _number, Bytes) = (null, default, null, null, null, 0, 0);
        take(changes);
        changes.Clear();
        ArrayPool<CachedChange>.Shared.Return(rented);
        pool.Return(table);
    }

    private static SortedSet<CachedChange> Between(SortedSet<CachedChange> sorted, byte[]? from, byte[]? to)
    {
        var (lowest, highest) = (new CachedChange().Fill(from, default), to is null ? sorted.Max! : new CachedChange().Fill(to, default));
        return ByKey.Instance.Compare(lowest, highest) > 0 ? [] : sorted.GetViewBetween(lowest, highest);
    }

    private static bool IsInUpdateOrder(ReadOnlySpan<CachedChange> changes)
    {
        for (var index = 1; index < changes.Length; index++)
            if (changes[index - 1].Number > changes[index].Number)
                return false;
        return true;
    }

    private sealed class ByKey : IComparer<CachedChange>, IEqualityComparer<CachedChange>, IAlternateEqualityComparer<ReadOnlySpan<byte>, CachedChange>
    {
        public static ByKey Instance { get; } = new();

        public int Compare(CachedChange? x, CachedChange? y) => x!.KeySpan.SequenceCompareTo(y!.KeySpan);

        public bool Equals(CachedChange? x, CachedChange? y) => Equals(x!.KeySpan, y!);

        public bool Equals(ReadOnlySpan<byte> alternate, CachedChange other) => alternate.SequenceEqual(other.KeySpan);

        public int GetHashCode(CachedChange obj) => GetHashCode(obj.KeySpan);

        public int GetHashCode(ReadOnlySpan<byte> alternate) => ByteOrder.Instance.GetHashCode(alternate);

        public CachedChange Create(ReadOnlySpan<byte> alternate) => new CachedChange().Fill(alternate, default);
    }
}
