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
    private const int LoadingOverheadBytes = 28;

    private readonly List<Slot> _slots = [];
    private readonly List<int> _changed = [];
    private readonly HashSet<int>.AlternateLookup<ReadOnlySpan<byte>> _byKey;
    private readonly RocksDbBudget _budget;
    private byte[] _bytes = [];
    private int _length;

    public EntryBuffer(RocksDbBudget budget) => (_budget, _byKey) = (budget, new HashSet<int>(this).GetAlternateLookup<ReadOnlySpan<byte>>());

    public long Bytes => _length + (long)(IsLoading ? LoadingOverheadBytes : OverheadBytes) * _slots.Count;

    public bool IsFull => Bytes >= MaxBytes;

    /// <summary>Whether <see cref="Append"/> was used. Only <see cref="Append"/> may be used until <see cref="Clear"/>.</summary>
    public bool IsLoading { get; private set; }

    public bool HasChanges => _changed.Count > 0;

    // A restoration writes table files directly, so it also gets the memtable's share.
    private long MaxBytes => _budget.BufferBytes * (IsLoading ? 2 : 1);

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
        if (!_byKey.TryGetValue(key, out var index))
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
    }

    /// <summary>Adds a change without hashing its key. The buffer must be empty or loading.</summary>
    public void Append(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        IsLoading = true;
        _slots.Add(Store(key, stored));
        MarkChanged(_slots.Count - 1);
    }

    /// <summary>Passes the last change of each key to the callback, in key order, and marks the changes as written.</summary>
    public void TakeChanges(Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> write)
    {
        var changed = CollectionsMarshal.AsSpan(_changed);
        if (changed.Length > 1)
            Sort(changed);
        for (var at = 0; at < changed.Length; at++)
        {
            var index = changed[at];
            _slots[index] = _slots[index] with { IsChanged = false };
            if (!IsLoading || at + 1 == changed.Length || !Equals(index, changed[at + 1]))
                write(KeyOf(index), ValueOf(index));
        }
        _changed.Clear();
    }

    /// <summary>Empties the buffer, and releases its memory if that is well above its share of the budget.</summary>
    public void Clear()
    {
        _slots.Clear();
        _changed.Clear();
        _byKey.Set.Clear();
        var isOversized = _bytes.Length + (long)LoadingOverheadBytes * _slots.Capacity > MaxBytes / 2 * 3;
        (_length, IsLoading) = (0, false);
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

    private ReadOnlySpan<byte> KeyOf(int index) => _slots[index] is var slot ? _bytes.AsSpan(slot.Start, slot.KeyLength) : default;

    private ReadOnlySpan<byte> ValueOf(int index) => _slots[index] is var slot ? _bytes.AsSpan(slot.Start + slot.KeyLength, slot.ValueLength) : default;

    private readonly record struct Slot(int Start, int KeyLength, int ValueLength, bool IsChanged);
}
