using System.Buffers;

namespace Barnabas.Transport.Server;

/// <summary>Unmanaged memory for one large request at a time. Unlike an array, it can be returned to the OS immediately and grown without copying.</summary>
internal sealed unsafe class NativeBlock : MemoryManager<byte>
{
    private byte* _bytes;
    private int _length;

    /// <exception cref="OutOfMemoryException">The allocation fails.</exception>
    public NativeBlock(int length)
    {
        _bytes = NativePages.Allocate((nuint)length);
        Capacity = _length = length;
    }

    /// <summary>The allocated size in bytes, which is the largest length so far.</summary>
    public int Capacity { get; private set; }

    public override Memory<byte> Memory => CreateMemory(_length);

    /// <summary>Changes the length, which invalidates existing slices.</summary>
    /// <exception cref="OutOfMemoryException">The allocation fails. The block is unchanged.</exception>
    public void Resize(int length)
    {
        ObjectDisposedException.ThrowIf(_bytes is null, this);
        if (length > Capacity)
        {
            _bytes = NativePages.Enlarge(_bytes, (nuint)Capacity, (nuint)length);
            Capacity = length;
        }

        _length = length;
    }

    public override Span<byte> GetSpan()
    {
        ObjectDisposedException.ThrowIf(_bytes is null, this);
        return new Span<byte>(_bytes, _length);
    }

    public override MemoryHandle Pin(int elementIndex = 0)
    {
        ObjectDisposedException.ThrowIf(_bytes is null, this);
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)elementIndex, (uint)_length);
        return new MemoryHandle(_bytes + elementIndex, default, this);
    }

    public override void Unpin() { }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        NativePages.Free(_bytes, (nuint)Capacity);
        _bytes = null;
        Capacity = _length = 0;
    }
}
