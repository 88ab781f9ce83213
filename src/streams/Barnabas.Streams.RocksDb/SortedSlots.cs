using System.Runtime.InteropServices;

namespace Barnabas.Streams;

/// <summary>
/// A set of slots of an <see cref="EntryBuffer"/> in key order. It is divided into short pages, so that an insertion moves little. Each method takes the array
/// that holds the keys. Not thread-safe.
/// </summary>
internal sealed class SortedSlots
{
    private const int MaxPageSlots = 64;

    // No page is empty. A page has the keys from its lower bound to that of the next page; the first page's bound is not used.
    private readonly List<List<SlotKey>> _pages = [];
    private readonly List<SlotKey> _lowerBounds = [];

    /// <summary>Adds a slot whose key is not in the set.</summary>
    public void Add(SlotKey slot, byte[] bytes)
    {
        if (_pages.Count == 0)
        {
            _pages.Add([slot]);
            _lowerBounds.Add(slot);
            return;
        }
        var (page, at) = Seek(slot.In(bytes), bytes);
        var slots = _pages[page];
        slots.Insert(at, slot);
        if (slots.Count < MaxPageSlots)
            return;
        _pages.Insert(page + 1, slots[(MaxPageSlots / 2)..]);
        _lowerBounds.Insert(page + 1, slots[MaxPageSlots / 2]);
        slots.RemoveRange(MaxPageSlots / 2, MaxPageSlots / 2);
    }

    /// <summary>Removes a key that is in the set.</summary>
    public void Remove(ReadOnlySpan<byte> key, byte[] bytes)
    {
        var (page, at) = Seek(key, bytes);
        _pages[page].RemoveAt(at);
        if (_pages[page].Count > 0)
            return;
        _pages.RemoveAt(page);
        _lowerBounds.RemoveAt(page);
    }

    /// <summary>The position of the first key that is not less than the given one, for <see cref="TryRead"/>.</summary>
    public (int Page, int At) Seek(ReadOnlySpan<byte> key, byte[] bytes)
    {
        if (_pages.Count == 0)
            return default;
        var bound = Search(CollectionsMarshal.AsSpan(_lowerBounds)[1..], key, bytes);
        var page = bound >= 0 ? bound + 1 : ~bound;
        var at = Search(CollectionsMarshal.AsSpan(_pages[page]), key, bytes);
        return (page, at >= 0 ? at : ~at);
    }

    /// <summary>Reads the slot at a position and advances the position. A change of the set invalidates all positions.</summary>
    public bool TryRead(ref (int Page, int At) position, out int slot)
    {
        if (position.Page < _pages.Count && position.At == _pages[position.Page].Count)
            position = (position.Page + 1, 0);
        var hasSlot = position.Page < _pages.Count;
        slot = hasSlot ? _pages[position.Page][position.At++].Slot : -1;
        return hasSlot;
    }

    // The index of a key, or the complement of the index at which it belongs.
    private static int Search(ReadOnlySpan<SlotKey> slots, ReadOnlySpan<byte> key, byte[] bytes)
    {
        var (first, end) = (0, slots.Length);
        while (first < end)
        {
            var middle = (first + end) / 2;
            var order = key.SequenceCompareTo(slots[middle].In(bytes));
            if (order == 0)
                return middle;
            (first, end) = order > 0 ? (middle + 1, end) : (first, middle);
        }
        return ~first;
    }
}

/// <summary>A slot and the place of its key. A buffer does not overwrite a key until it is cleared, even if the slot moves.</summary>
internal readonly record struct SlotKey(int Slot, int Start, int Length)
{
    public ReadOnlySpan<byte> In(byte[] bytes) => bytes.AsSpan(Start, Length);
}
