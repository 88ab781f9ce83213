using System.Numerics;
using System.Runtime.InteropServices;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// The offsets of one partition's buffered records, as a sparse bitmap. A sink may never commit, so the oldest offsets of a large set are reduced to their
/// number, and are then removed together. Not thread-safe.
/// </summary>
internal sealed class OffsetSet
{
    private const int BlockSize = 64;
    private const int MaxBlocks = 16 * 1024;

    private readonly List<(long Start, ulong Bits)> _blocks = [];
    private (long End, long Count) _oldest;

    /// <summary>The offset after the last one that was added; lowered by <see cref="RemoveFrom"/>.</summary>
    public long End { get; private set; }

    /// <summary>Adds an offset that is at least <see cref="End"/>.</summary>
    public void Add(long offset)
    {
        var start = offset & -BlockSize;
        if (_blocks.Count == 0 || _blocks[^1].Start != start)
        {
            if (_blocks.Count == MaxBlocks)
            {
                var end = _blocks[MaxBlocks / 2].Start;
                _oldest = (end, RemoveBefore(end));
            }
            _blocks.Add((start, 0));
        }

        CollectionsMarshal.AsSpan(_blocks)[^1].Bits |= 1UL << (int)(offset - start);
        End = offset + 1;
    }

    /// <summary>Returns whether the set contained the offset.</summary>
    public bool Remove(long offset)
    {
        if (offset < _oldest.End && _oldest.Count > 0)
        {
            _oldest.Count--;
            return true;
        }

        var index = IndexOf(offset);
        return index < _blocks.Count && offset >= _blocks[index].Start && Clear(index, 1UL << (int)(offset - _blocks[index].Start)) > 0;
    }

    /// <summary>Removes the offsets below the given one, and returns their number.</summary>
    public long RemoveBefore(long offset)
    {
        long count = 0;
        if (offset >= _oldest.End)
            (count, _oldest) = (_oldest.Count, default);
        var index = IndexOf(offset);
        for (var i = 0; i <= index && i < _blocks.Count; i++)
            count += Clear(i, BitsBefore(i, offset));
        _blocks.RemoveRange(0, index);
        return count;
    }

    /// <summary>Removes the given offset and those above it, and returns their number.</summary>
    public long RemoveFrom(long offset)
    {
        long count = 0;
        if (offset < _oldest.End)
            (count, _oldest) = (_oldest.Count, default);
        for (var i = IndexOf(offset); i < _blocks.Count; i++)
            count += Clear(i, ~BitsBefore(i, offset));
        while (_blocks is [.., { Bits: 0 }])
            _blocks.RemoveAt(_blocks.Count - 1);
        End = Math.Min(End, offset);
        return count;
    }

    // The first block that ends after the offset.
    private int IndexOf(long offset)
    {
        var (low, high) = (0, _blocks.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _blocks[middle].Start + BlockSize <= offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private ulong BitsBefore(int index, long offset) =>
        (offset - _blocks[index].Start) switch
        {
            <= 0 => 0,
            >= BlockSize => ulong.MaxValue,
            var count => (1UL << (int)count) - 1,
        };

    private int Clear(int index, ulong bits)
    {
        var (start, present) = _blocks[index];
        _blocks[index] = (start, present & ~bits);
        return BitOperations.PopCount(present & bits);
    }
}
