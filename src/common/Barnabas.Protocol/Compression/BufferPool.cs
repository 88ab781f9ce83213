using System.Buffers;
using System.Numerics;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Protocol.Compression;

/// <summary>Pools arrays for decompressed records, with a per-batch limit and a total limit. Thread-safe.</summary>
public sealed class BufferPool
{
    private const int MaxWaitMs = 5000;

    private readonly ArrayPool<byte> _arrays;
    private readonly Budget _budget;
    private readonly bool _isUnrefused;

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
        _budget = new Budget(maxRentedBytes);
        MaxDecompressedBytes = Math.Min(maxDecompressedBytes, Array.MaxLength);
        Unrefused = maxRentedBytes == long.MaxValue ? this : new BufferPool(this, Math.Min(maxDecompressedBytes, Array.MaxLength));
    }

    private BufferPool(BufferPool counted, int maxDecompressedBytes)
    {
        MaxRentedBytes = long.MaxValue;
        _arrays = counted._arrays;
        _budget = counted._budget;
        _isUnrefused = true;
        MaxDecompressedBytes = maxDecompressedBytes;
        Unrefused = this;
    }

    /// <summary>The process-wide arrays with <see cref="DefaultMaxDecompressedBytes"/>.</summary>
    public static BufferPool Shared { get; } = new(ByteArrayPool.Instance, DefaultMaxDecompressedBytes);

    /// <summary>128 MiB, about 100 times a broker's default maximum batch size.</summary>
    public const int DefaultMaxDecompressedBytes = 128 * 1024 * 1024;

    /// <summary>The maximum decompressed size of one batch.</summary>
    public int MaxDecompressedBytes { get; }

    /// <summary>The maximum number of bytes rented at one time. An array counts with its full size, which can be almost twice the requested one.</summary>
    public long MaxRentedBytes { get; }

    /// <summary>The number of bytes currently rented.</summary>
    public long RentedBytes => Interlocked.Read(ref _budget.RefusableBytes) + Interlocked.Read(ref _budget.UnrefusedBytes);

    /// <summary>
    /// A view of this pool whose rentals count toward the total limit but are never rejected. Used for reads that must succeed even when incoming requests have
    /// exhausted the pool. A rental that exceeds the limit first waits for those requests to return their arrays.
    /// </summary>
    public BufferPool Unrefused { get; }

    /// <summary>The largest size that is guaranteed to fit into the total limit, for each of an operation's buffers.</summary>
    internal int GetMaxBufferBytes(int buffers = 1) => (int)Math.Min(MaxDecompressedBytes, _budget.LargestBufferBytes / buffers);

    internal byte[] Rent(int minimumBytes)
    {
        // Array pools round sizes up to a power of two.
        var reserved = (long)BitOperations.RoundUpToPowerOf2((uint)minimumBytes);
        Charge(reserved);
        try
        {
            // Requests hold their arrays only while they compute, and can rent no large ones until the total is below the limit again.
            if (_isUnrefused && !_budget.IsAvailable())
                SpinWait.SpinUntil(_budget.IsAvailable, MaxWaitMs);
            var array = _arrays.Rent(minimumBytes);
            reserved -= array.Length;
            return array;
        }
        catch (OutOfMemoryException) when (MaxRentedBytes != long.MaxValue)
        {
            // Nothing has changed yet, so the client can retry.
            throw new BufferPoolExhaustedException(MaxRentedBytes);
        }
        finally
        {
            if (reserved != 0)
                Count(-reserved);
        }
    }

    internal void Return(byte[] array)
    {
        Count(-array.Length);
        _arrays.Return(array);
    }

    /// <summary>Counts memory that a library allocates outside the pool, until the result is disposed.</summary>
    /// <exception cref="BufferPoolExhaustedException">The total limit would be exceeded.</exception>
    internal Reservation Reserve(long bytes)
    {
        Charge(bytes);
        return new(this, bytes);
    }

    private void Charge(long bytes)
    {
        var total = Count(bytes);
        if (_isUnrefused || _budget.Allows(bytes, total))
            return;
        Count(-bytes);
        throw new BufferPoolExhaustedException(MaxRentedBytes);
    }

    private long Count(long bytes) => Interlocked.Add(ref _isUnrefused ? ref _budget.UnrefusedBytes : ref _budget.RefusableBytes, bytes);

    internal readonly struct Reservation(BufferPool pool, long bytes) : IDisposable
    {
        public void Dispose() => pool.Count(-bytes);
    }

    /// <summary>The total limit. Its last eighth is reserved for small arrays, so that a few huge batches cannot cause ordinary ones to be rejected.</summary>
    private sealed class Budget(long maxBytes)
    {
        public long RefusableBytes;
        public long UnrefusedBytes;

        // A buffer that grows to this size also holds its previous array, of half the size, and both must fit into the limit for large arrays.
        public long LargestBufferBytes { get; } = 1L << BitOperations.Log2((ulong)(maxBytes / 12 * 7));

        private long ReservedBytes => maxBytes / 8;

        public bool Allows(long arrayBytes, long refusableBytes) =>
            arrayBytes <= ReservedBytes / 4 ? refusableBytes <= maxBytes : refusableBytes + Interlocked.Read(ref UnrefusedBytes) <= maxBytes - ReservedBytes;

        public bool IsAvailable() => Interlocked.Read(ref RefusableBytes) <= Math.Max(ReservedBytes, maxBytes - Interlocked.Read(ref UnrefusedBytes));
    }
}
