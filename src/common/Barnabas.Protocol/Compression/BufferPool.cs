using System.Buffers;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Protocol.Compression;

/// <summary>Pools arrays for decompressed records, with a per-batch limit and a total limit. Thread-safe.</summary>
public sealed class BufferPool
{
    private readonly ArrayPool<byte> _arrays;
    private readonly Counter _rented;

    /// <summary>A pool over <paramref name="arrays"/>.</summary>
    /// <param name="arrays">The underlying array pool.</param>
    /// <param name="maxDecompressedBytes">The maximum decompressed size of one batch.</param>
    /// <param name="maxRentedBytes">The maximum number of bytes rented at one time.</param>
    public BufferPool(ArrayPool<byte> arrays, int maxDecompressedBytes, long maxRentedBytes = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(arrays);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxDecompressedBytes);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxRentedBytes);
        MaxRentedBytes = maxRentedBytes;
        _arrays = arrays;
        _rented = new Counter();
        MaxDecompressedBytes = Math.Min(maxDecompressedBytes, Array.MaxLength);
        Unrefused = maxRentedBytes == long.MaxValue ? this : new BufferPool(this, Math.Min(maxDecompressedBytes, Array.MaxLength));
    }

    private BufferPool(BufferPool counted, int maxDecompressedBytes)
    {
        MaxRentedBytes = long.MaxValue;
        _arrays = counted._arrays;
        _rented = counted._rented;
        MaxDecompressedBytes = maxDecompressedBytes;
        Unrefused = this;
    }

    /// <summary>The process-wide arrays with <see cref="DefaultMaxDecompressedBytes"/>.</summary>
    public static BufferPool Shared { get; } = new(ByteArrayPool.Instance, DefaultMaxDecompressedBytes);

    /// <summary>128 MiB, about 100 times a broker's default maximum batch size.</summary>
    public const int DefaultMaxDecompressedBytes = 128 * 1024 * 1024;

    /// <summary>The maximum decompressed size of one batch.</summary>
    public int MaxDecompressedBytes { get; }

    /// <summary>The maximum number of bytes rented at one time. An array can be almost twice the requested size.</summary>
    public long MaxRentedBytes { get; }

    /// <summary>The number of bytes currently rented.</summary>
    public long RentedBytes => Interlocked.Read(ref _rented.Bytes);

    /// <summary>
    /// A view of this pool whose rentals count toward the total limit but are never rejected. Used for reads that must succeed even when incoming requests have
    /// exhausted the pool.
    /// </summary>
    public BufferPool Unrefused { get; }

    internal byte[] Rent(int minimumBytes)
    {
        if (Interlocked.Add(ref _rented.Bytes, minimumBytes) > MaxRentedBytes)
        {
            Interlocked.Add(ref _rented.Bytes, -minimumBytes);
            throw new BufferPoolExhaustedException(MaxRentedBytes);
        }

        var array = _arrays.Rent(minimumBytes);
        Interlocked.Add(ref _rented.Bytes, array.Length - minimumBytes);
        return array;
    }

    internal void Return(byte[] array)
    {
        Interlocked.Add(ref _rented.Bytes, -array.Length);
        _arrays.Return(array);
    }

    private sealed class Counter
    {
        public long Bytes;
    }
}
