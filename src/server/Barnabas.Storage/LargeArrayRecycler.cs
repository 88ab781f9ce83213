using System.Buffers;
using System.Numerics;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Storage;

/// <summary>
/// Pools arrays that are too large for <see cref="ByteArrayPool"/>. Returned arrays are held weakly and can be reused until they are garbage collected. Without
/// this reuse, decompressing large batches would allocate gigabytes between collections. Thread-safe.
/// </summary>
internal sealed class LargeArrayRecycler : ArrayPool<byte>
{
    private const int LargestRoundedBytes = 1 << 30;

    private readonly List<WeakReference<byte[]>> _returned = [];

    public override byte[] Rent(int minimumLength)
    {
        if (minimumLength <= ByteArrayPool.LargestBytes)
            return ByteArrayPool.Instance.Rent(minimumLength);
        var length = minimumLength > LargestRoundedBytes ? minimumLength : (int)BitOperations.RoundUpToPowerOf2((uint)minimumLength);
        lock (_returned)
        {
            for (var i = _returned.Count - 1; i >= 0; i--)
            {
                if (_returned[i].TryGetTarget(out var array) && array.Length != length)
                    continue;
                _returned.RemoveAt(i);
                if (array is not null)
                    return array;
            }
            return Allocate(length);
        }
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        if (array.Length <= ByteArrayPool.LargestBytes)
        {
            ByteArrayPool.Instance.Return(array, clearArray);
            return;
        }
        if (clearArray)
            Array.Clear(array);
        lock (_returned)
            _returned.Add(new(array));
    }

    // Near the heap limit, the runtime can fail to allocate a large part of it although most of the heap is garbage, or free memory that is still committed.
    private static byte[] Allocate(int length)
    {
        var heap = GC.GetGCMemoryInfo();
        var (limit, used) = (heap.TotalAvailableMemoryBytes, Math.Max(heap.TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false)));
        if (length >= limit / 16 && used + length > limit / 3 * 2)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return GC.AllocateUninitializedArray<byte>(length);
    }
}
