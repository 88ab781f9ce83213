using System.Numerics;

namespace Barnabas.Streams.State;

/// <summary>
/// Bloom filters of the record keys in the segments of a store on disk. An engine's own filters do not apply to ranges, and most range reads of a join with
/// many keys find nothing. A segment gets a filter if such reads are frequent while it is still small. A filter has a fixed size, so it rules out fewer keys as
/// it fills up. Not thread-safe.
/// </summary>
/// <param name="entries">The store, which provides the memory.</param>
/// <param name="windowLength">The number of bytes after the record key in a windowed key.</param>
/// <param name="readKeys">Returns the windowed keys of a segment, up to a limit.</param>
internal sealed class SegmentFilters(IEngineEntries entries, int windowLength, Func<long, int, IReadOnlyList<byte[]>> readKeys)
{
    private const int MinEmptyReads = 256;
    private const int MaxInitialKeys = 4_096;

    // A segment is at least half as long as the retention.
    private const int LiveSegments = 3;

    private readonly Dictionary<long, long> _emptyReads = [];
    private readonly Dictionary<long, ulong[]> _filters = [];

    /// <summary>Returns false only if a segment has no window of the record key in the given windowed key.</summary>
    public bool MayContain(long segment, ReadOnlySpan<byte> key) =>
        !_filters.TryGetValue(segment, out var filter) || PlaceOf(key, filter) is var (word, bits) && (filter[word] & bits) == bits;

    /// <summary>Records a windowed key. Call it for every write.</summary>
    public void Add(long segment, ReadOnlySpan<byte> key)
    {
        if (!_filters.TryGetValue(segment, out var filter))
            return;
        var (word, bits) = PlaceOf(key, filter);
        filter[word] |= bits;
    }

    public void OnEmptyRead(long segment)
    {
        if (!entries.IsOnDisk || (_emptyReads[segment] = _emptyReads.GetValueOrDefault(segment) + 1) != MinEmptyReads)
            return;
        var keys = readKeys(segment, MaxInitialKeys);
        if (keys.Count == MaxInitialKeys)
            return;
        _filters[segment] = new ulong[Math.Max(1, entries.ReserveFilterBytes() / LiveSegments / sizeof(ulong))];
        foreach (var key in keys)
            Add(segment, key);
    }

    public void RemoveBefore(long oldest)
    {
        foreach (var segment in _emptyReads.Keys)
        {
            if (segment >= oldest)
                continue;
            _emptyReads.Remove(segment);
            _filters.Remove(segment);
        }
    }

    // The three bits of a key are in one word, so that a lookup touches one cache line.
    private (int Word, ulong Bits) PlaceOf(ReadOnlySpan<byte> key, ulong[] filter)
    {
        var hash = (uint)ByteOrder.Instance.GetHashCode(key[..^windowLength]);
        var mixed = (int)BitOperations.Crc32C(0, hash);
        return ((int)(hash % (uint)filter.Length), (1UL << mixed) | (1UL << (mixed >> 6)) | (1UL << (mixed >> 12)));
    }
}
