using System.Buffers;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Client.Memory;

/// <summary>
/// Pools the fetch responses of consumers that have a memory limit. The shared pool retains an array for each thread, so it gets only the sizes that
/// <see cref="ByteArrayPool"/> does not retain, which need a large limit. Thread-safe.
/// </summary>
internal sealed class FramePool : ArrayPool<byte>
{
    public static FramePool Instance { get; } = new();

    public override byte[] Rent(int minimumLength) => PoolOf(minimumLength).Rent(minimumLength);

    public override void Return(byte[] array, bool clearArray = false) => PoolOf(array.Length).Return(array, clearArray);

    private static ArrayPool<byte> PoolOf(int length) => length > ByteArrayPool.LargestBytes ? Shared : ByteArrayPool.Instance;
}
