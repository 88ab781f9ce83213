using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// Recently read entries and unwritten changes of one store. They share one array, so the size is known and the garbage collector has nothing to trace.
/// Values have their stored form, which is empty for a deleted key. Not thread-safe.
/// </summary>
internal sealed class EntryBuffer : IEqualityComparer<int>, IAlternateEqualityComparer<ReadOnlySpan<byte>, int>
{
    // A slot, its place in the list of changes and, unless loading, in the hash set, and their spare capacity.
    private const int OverheadBytes = 56;
    private const int SortedOverheadBytes = OverheadBytes + 20;
    private const int LoadingOverheadBytes = 28;

    private readonly List<Slot> _slots = [];
    private readonly List<int> _changed = [];
    private readonly HashSet<int>.AlternateLookup<ReadOnlySpan<byte>> _byKey;
    private readonly RocksDbBudget _budget;

    // The changes that have a value, from the first range read until they are written. Deletions are left out, so that reads need not step over them.
    private SortedSlots? _sorted;
    private byte[] _bytes = [];
    private int _length;

    public EntryBuffer(RocksDbBudget budget) => (_budget, _byKey) = (budget, new HashSet<int>(this).GetAlternateLookup<ReadOnlySpan<byte>>());

    public long Bytes => _length + (long)SlotBytes * _slots.Count;

    public bool IsFull => Bytes >= MaxBytes;

    /// <summary>Whether <see cref="Append"/> was used. Only <see cref="Append"/> may be used until <see cref="Clear"/>.</summary>
    public bool IsLoading { get; private set; }

    public int ChangeCount => _changed.Count;

    public bool HasChanges => ChangeCount > 0;

    /// <summary>Whether a range was read since changes were last written.</summary>
    public bool IsReadByRange => _sorted is not null;

    /// <summary>The part of the buffer's share of the budget that the store uses for other purposes.</summary>
    public long ReservedBytes { get; set; }

    private int SlotBytes =>
        IsLoading ? LoadingOverheadBytes
        : IsReadByRange ? SortedOverheadBytes
        : OverheadBytes;

    // A restoration writes table files directly, so it also gets the memtable's share.
    private long MaxBytes => Math.Max(_budget.BufferBytes / 2, _budget.BufferBytes * (IsLoading ? 2 : 1) - ReservedBytes);

    public bool HasChanged(ReadOnlySpan<byte> key) => HasChanges && _byKey.TryGetValue(key, out var index) && _slots[index].IsChanged;

    /// <summary>Merges the changed values of a key range into the database's entries. The buffer must not be loading.</summary>
    /// <param name="unchanged">The first entries of the range in the database, without the keys that have changed.</param>
    /// <param name="from">The inclusive lower bound, or null for none.</param>
    /// <param name="end">The exclusive upper bound, or null for none.</param>
    /// <param name="limit">The maximum number of entries.</param>
    public List<Entry> Merge(List<Entry> unchanged, byte[]? from, byte[]? end, int limit)
    {
        _sorted ??= SortChangedValues();
        var (merged, next) = ((List<Entry>?)null, 0);
        for (var position = _sorted.Seek(from, _bytes); _sorted.TryRead(ref position, out var index); )
        {
            var key = KeyOf(index);
            if (end is not null && key.SequenceCompareTo(end) >= 0)
                break;
            merged ??= [];
            while (merged.Count < limit && next < unchanged.Count && key.SequenceCompareTo(unchanged[next].Key) > 0)
                merged.Add(unchanged[next++]);
            if (merged.Count == limit)
                break;
            merged.Add(RocksDbDatabase.Read(key, ValueOf(index)));
        }
        if (merged is null)
            return unchanged;
        while (merged.Count < limit && next < unchanged.Count)
            merged.Add(unchanged[next++]);
        return merged;
    }

    public bool TryFind(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> stored)
    {
        var isFound = _byKey.TryGetValue(key, out var index);
        stored = isFound ? ValueOf(index) : default;
        return isFound;
    }

    /// <summary>Caches an entry that was read from the database and is not in the buffer yet.</summary>
    public void Cache(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        _slots.Add(Store(key, stored));
        _byKey.Set.Add(_slots.Count - 1);
    }

    public void Change(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        var isFound = _byKey.TryGetValue(key, out var index);
        var hadChangedValue = isFound && _slots[index] is { IsChanged: true, ValueLength: > 0 };
        if (!isFound)
        {
            index = _slots.Count;
            Cache(key, stored);
        }
        else if (_slots[index] is var old && old.ValueLength >= stored.Length)
        {
            stored.CopyTo(_bytes.AsSpan(old.Start + old.KeyLength));
            _slots[index] = old with { ValueLength = stored.Length };
        }
        else
            _slots[index] = Store(key, stored) with { IsChanged = old.IsChanged };
        if (!_slots[index].IsChanged)
            MarkChanged(index);
        if (hadChangedValue && stored.IsEmpty)
            _sorted?.Remove(key, _bytes);
        else if (!hadChangedValue && !stored.IsEmpty)
            _sorted?.Add(SlotKeyOf(index), _bytes);
    }

    /// <summary>Adds a change without hashing its key. The buffer must be empty or loading.</summary>
    public void Append(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        (IsLoading, _sorted) = (true, null);
        _slots.Add(Store(key, stored));
        MarkChanged(_slots.Count - 1);
    }

    /// <summary>Passes the last change of each key to the callback, and marks the changes as written. They are in key order, except that the deletions come
    /// first if <see cref="IsReadByRange"/>.</summary>
    public void TakeChanges(Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> write)
    {
        if (_sorted is not null)
        {
            _changed.RemoveAll(index => _slots[index].ValueLength > 0);
            for (var position = _sorted.Seek([], _bytes); _sorted.TryRead(ref position, out var index); )
                _changed.Add(index);
        }
        var changed = CollectionsMarshal.AsSpan(_changed);
        if (_sorted is null && changed.Length > 1)
            Sort(changed);
        for (var at = 0; at < changed.Length; at++)
        {
            var index = changed[at];
            _slots[index] = _slots[index] with { IsChanged = false };
            if (!IsLoading || at + 1 == changed.Length || !Equals(index, changed[at + 1]))
                write(KeyOf(index), ValueOf(index));
        }
        _changed.Clear();
        _sorted = null;
    }

    /// <summary>Empties the buffer, and releases its memory if that is well above its share of the budget.</summary>
    public void Clear()
    {
        _slots.Clear();
        _changed.Clear();
        _byKey.Set.Clear();
        var isOversized = _bytes.Length + (long)LoadingOverheadBytes * _slots.Capacity > MaxBytes / 2 * 3;
        (_length, IsLoading, _sorted) = (0, false, null);
        if (!isOversized)
            return;
        (_bytes, _slots.Capacity, _changed.Capacity) = ([], 0, 0);
        _byKey.Set.TrimExcess();
    }

    public bool Equals(int x, int y) => KeyOf(x).SequenceEqual(KeyOf(y));

    public int GetHashCode(int obj) => GetHashCode(KeyOf(obj));

    public bool Equals(ReadOnlySpan<byte> alternate, int other) => alternate.SequenceEqual(KeyOf(other));

    public int GetHashCode(ReadOnlySpan<byte> alternate) => ByteOrder.Instance.GetHashCode(alternate);

    int IAlternateEqualityComparer<ReadOnlySpan<byte>, int>.Create(ReadOnlySpan<byte> alternate) =>
        throw new NotSupportedException("Entries cannot be inserted through the key lookup. Add a slot first, then insert its index.");

    private SortedSlots SortChangedValues()
    {
        var sorted = new SortedSlots();
        foreach (var index in _changed)
            if (_slots[index].ValueLength > 0)
                sorted.Add(SlotKeyOf(index), _bytes);
        return sorted;
    }

    private void MarkChanged(int index)
    {
        _slots[index] = _slots[index] with { IsChanged = true };
        _changed.Add(index);
    }

    private Slot Store(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        var (slot, end) = (new Slot(_length, key.Length, stored.Length, IsChanged: false), _length + key.Length + stored.Length);
        if (end > _bytes.Length)
            Array.Resize(ref _bytes, Math.Max(end + 1024, (int)Math.Min(_bytes.Length / 2 * 3L, MaxBytes)));
        key.CopyTo(_bytes.AsSpan(_length));
        stored.CopyTo(_bytes.AsSpan(_length + key.Length));
        _length = end;
        return slot;
    }

    // By key, then by arrival. The eight bytes after the prefix that all keys share decide most comparisons, as one number.
    private void Sort(Span<int> changed)
    {
        var shared = KeyOf(changed[0]);
        foreach (var index in changed)
            shared = shared[..shared.CommonPrefixLength(KeyOf(index))];
        var rented = ArrayPool<ulong>.Shared.Rent(changed.Length);
        var heads = rented.AsSpan(0, changed.Length);
        Span<byte> head = stackalloc byte[sizeof(ulong)];
        for (var at = 0; at < changed.Length; at++)
        {
            var rest = KeyOf(changed[at])[shared.Length..];
            head.Clear();
            rest[..Math.Min(rest.Length, head.Length)].CopyTo(head);
            heads[at] = BinaryPrimitives.ReadUInt64BigEndian(head);
        }
        heads.Sort(changed);
        for (int first = 0, end = 1; first < changed.Length; first = end++)
        {
            while (end < changed.Length && heads[end] == heads[first])
                end++;
            if (end - first > 1)
                changed[first..end].Sort(Compare);
        }
        ArrayPool<ulong>.Shared.Return(rented);
    }

    private int Compare(int one, int other) => KeyOf(one).SequenceCompareTo(KeyOf(other)) is not 0 and var order ? order : one.CompareTo(other);

    private SlotKey SlotKeyOf(int index) => new(index, _slots[index].Start, _slots[index].KeyLength);

    private ReadOnlySpan<byte> KeyOf(int index) => _slots[index] is var slot ? _bytes.AsSpan(slot.Start, slot.KeyLength) : default;

    private ReadOnlySpan<byte> ValueOf(int index) => _slots[index] is var slot ? _bytes.AsSpan(slot.Start + slot.KeyLength, slot.ValueLength) : default;

    private readonly record struct Slot(int Start, int KeyLength, int ValueLength, bool IsChanged);
}
