using System.Buffers;

namespace Barnabas.Protocol.Compression;

/// <summary>A growable byte buffer backed by a pooled array. Its single owner must dispose it. Not thread-safe.</summary>
public sealed class PooledBuffer : IBufferWriter<byte>, IDisposable
{
    private const int SmallestArrayBytes = 256;
    private byte[] _array;
    private int _written;

    /// <summary>A buffer that may grow to <paramref name="limitBytes"/>.</summary>
    public PooledBuffer(BufferPool pool, int initialBytes, int limitBytes)
    {
        ArgumentNullException.ThrowIfNull(pool);
        Pool = pool;
        LimitBytes = limitBytes;
        _array = pool.Rent(Math.Max(Math.Min(initialBytes, limitBytes), SmallestArrayBytes));
    }

    /// <summary>The maximum size in bytes.</summary>
    public int LimitBytes { get; }

    /// <summary>The number of bytes written.</summary>
    public int WrittenBytes => _written;

    /// <summary>The number of bytes that can be written without growing.</summary>
    public int FreeBytes => Math.Min(_array.Length, LimitBytes) - _written;

    /// <summary>The written bytes, valid until the next write or disposal.</summary>
    public Memory<byte> WrittenMemory => _array.AsMemory(0, _written);

    /// <summary>The written bytes, valid until the next write or disposal.</summary>
    public Span<byte> WrittenSpan => _array.AsSpan(0, _written);

    internal BufferPool Pool { get; }

    /// <inheritdoc/>
    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, FreeBytes);
        _written += count;
    }

    /// <inheritdoc/>
    /// <exception cref="DecompressedSizeExceededException">The limit would be exceeded.</exception>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureFree(Math.Max(1, sizeHint));
        return _array.AsMemory(_written, FreeBytes);
    }

    /// <inheritdoc/>
    /// <exception cref="DecompressedSizeExceededException">The limit would be exceeded.</exception>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureFree(Math.Max(1, sizeHint));
        return _array.AsSpan(_written, FreeBytes);
    }

    /// <summary>Appends <paramref name="bytes"/>.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        EnsureFree(bytes.Length);
        bytes.CopyTo(_array.AsSpan(_written));
        _written += bytes.Length;
    }

    /// <summary>Discards the content and keeps the array.</summary>
    public void Clear() => _written = 0;

    /// <summary>Ensures capacity for <paramref name="bytes"/> more bytes.</summary>
    /// <exception cref="DecompressedSizeExceededException">The limit would be exceeded.</exception>
    public void EnsureFree(int bytes)
    {
        if (bytes > FreeBytes)
            Grow(bytes);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        var array = _array;
        _array = [];
        _written = 0;
        if (array.Length > 0)
            Pool.Return(array);
    }

    /// <summary>Returns the last <paramref name="writtenBytes"/> of the content, followed by <paramref name="freeBytes"/> of free space.</summary>
    internal Span<byte> GetWindow(int writtenBytes, int freeBytes)
    {
        EnsureFree(freeBytes);
        return _array.AsSpan(_written - writtenBytes, writtenBytes + freeBytes);
    }

    /// <summary>Transfers the array to the caller, who must return it to the pool. Leaves the buffer empty.</summary>
    internal byte[] Detach()
    {
        var array = _array;
        _array = [];
        _written = 0;
        return array;
    }

    private void Grow(int bytes)
    {
        var needed = (long)_written + bytes;
        if (needed > LimitBytes)
            throw new DecompressedSizeExceededException(LimitBytes);
        var larger = Pool.Rent((int)Math.Min(Math.Max(needed, _array.Length * 2L), Math.Max(needed, LimitBytes)));
        _array.AsSpan(0, _written).CopyTo(larger);
        var old = _array;
        _array = larger;
        if (old.Length > 0)
            Pool.Return(old);
    }
}
