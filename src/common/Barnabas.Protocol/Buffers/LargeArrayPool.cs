using System.Buffers;
using System.Numerics;

namespace Barnabas.Protocol.Buffers;

/// <summary>
/// Pools the large arrays of <see cref="ByteArrayPool"/>. With more than two processors, each has a lock-free cache of one array per size, in front of a common
/// pool that has a lock per size. Thread-safe.
/// </summary>
internal sealed class LargeArrayPool
{
    private const int SmallestBytes = 128 * 1024;
    private const int ArraysOfASizePerProcessor = 8;

    // Six sizes, and padding so that no two caches share a cache line.
    private const int SlotsPerCache = 16;

    private readonly ArrayPool<byte> _common;
    private readonly CacheSlot[] _slots;
    private readonly int _cacheCount;

    /// <summary>Creates a pool whose idle arrays take at most an eighth of the available memory, or one array of each size.</summary>
    public LargeArrayPool(long availableBytes, int processors)
    {
        // One array of each size adds up to twice the largest size.
        var arraysPerSize = (int)Math.Clamp(availableBytes / 8 / (2 * ByteArrayPool.LargestBytes), 1, ArraysOfASizePerProcessor * processors);
        _cacheCount = processors > 2 ? Math.Min(processors, arraysPerSize / 2) : 0;
        _slots = new CacheSlot[_cacheCount * SlotsPerCache];
        _common = ArrayPool<byte>.Create(ByteArrayPool.LargestBytes, arraysPerSize - _cacheCount);
    }

    public byte[] Rent(int minimumLength) =>
        IsCached(minimumLength) && Interlocked.Exchange(ref SlotOf(minimumLength).Array, null) is { } array ? array : _common.Rent(minimumLength);

    public void Return(byte[] array, bool clearArray)
    {
        if (clearArray)
            Array.Clear(array);
        if (!IsCached(array.Length) || !BitOperations.IsPow2(array.Length) || Interlocked.CompareExchange(ref SlotOf(array.Length).Array, array, null) != null)
            _common.Return(array);
    }

    private bool IsCached(int length) => _cacheCount > 0 && length <= ByteArrayPool.LargestBytes;

    private ref CacheSlot SlotOf(int length)
    {
        var cache = (int)((uint)Thread.GetCurrentProcessorId() % (uint)_cacheCount);
        return ref _slots[(cache * SlotsPerCache) + BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)length) / SmallestBytes)];
    }

    // A struct avoids the covariance check for a reference to an array element.
    private struct CacheSlot
    {
        public byte[]? Array;
    }
}
