using System.Numerics;

namespace Barnabas.Storage.Segments;

/// <summary>
/// A pool of power-of-two buffers for tail chunks. Unlike the shared pool, it can release all its buffers to the GC. Called under the shard's lock.
/// </summary>
/// <param name="maxFreeBytes">The maximum size of the free buffers whenever a new buffer is allocated.</param>
internal sealed class TailBuffers(long maxFreeBytes)
{
    private const int SmallestBytes = 4 * 1024;

    private readonly List<Stack<byte[]>> _free = [];
    private bool _isRented;

    public long FreeBytes { get; private set; }

    /// <summary>Rents a buffer of at least the given size. It is pinned because it lives for seconds, and the GC would otherwise copy it.</summary>
    public byte[] Rent(int bytes)
    {
        _isRented = true;
        var size = SizeOf(bytes);
        if (size < _free.Count && _free[size].TryPop(out var buffer))
        {
            FreeBytes -= buffer.Length;
            return buffer;
        }

        // Chunk sizes follow the load, so the buffers of other sizes may never be needed again.
        for (var other = _free.Count - 1; other >= 0; other--)
        {
            while (FreeBytes > maxFreeBytes && _free[other].TryPop(out var unused))
                FreeBytes -= unused.Length;
        }

        return GC.AllocateUninitializedArray<byte>(SmallestBytes << size, pinned: true);
    }

    public void Return(byte[] buffer)
    {
        var size = SizeOf(buffer.Length);
        while (_free.Count <= size)
            _free.Add(new Stack<byte[]>());
        _free[size].Push(buffer);
        FreeBytes += buffer.Length;
    }

    /// <summary>Releases all free buffers if none was rented since the last call.</summary>
    public void Trim()
    {
        if (!_isRented)
        {
            _free.Clear();
            FreeBytes = 0;
        }

        _isRented = false;
    }

    private static int SizeOf(int bytes) => BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)Math.Max(bytes, SmallestBytes)) / SmallestBytes);
}
