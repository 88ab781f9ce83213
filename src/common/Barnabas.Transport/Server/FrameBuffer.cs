using Barnabas.Protocol.Buffers;

namespace Barnabas.Transport.Server;

/// <summary>
/// A reference-counted receive buffer that frames share: a pooled array, or a native block if it is large. The reader holds one reference while it fills the
/// buffer, and each undisposed frame holds one. The last release frees the memory. Filled bytes never change owner.
/// </summary>
internal sealed class FrameBuffer
{
    private readonly NativeBlock? _block;
    private int _references = 1;
    private byte[] _array = [];
    private (RequestMemory? Memory, int Bytes) _reservation;

    public FrameBuffer(int minimumBytes)
    {
        // The pool retains dozens of arrays per size, so a few large requests would retain hundreds of MB.
        if (minimumBytes <= ByteArrayPool.LargestBytes)
        {
            Memory = _array = ByteArrayPool.Instance.Rent(minimumBytes);
        }
        else
        {
            _block = NativeBlockPool.Instance.Rent(minimumBytes);
            Memory = _block.Memory;
        }
    }

    public int Capacity => Memory.Length;

    public Memory<byte> Memory { get; private set; }

    public Span<byte> Span => Memory.Span;

    /// <summary>Whether the reader holds the only reference to the buffer, and may therefore refill the buffer from the start.</summary>
    public bool IsExclusive => Volatile.Read(ref _references) == 1;

    public void AddReference() => Interlocked.Increment(ref _references);

    /// <summary>Takes ownership of a request memory reservation. The last call to <see cref="Release"/> frees the reservation.</summary>
    public void Own(RequestMemory memory, int reservedBytes) => _reservation = (memory, reservedBytes);

    /// <summary>Grows the buffer in place. Returns false if that is not possible.</summary>
    public bool TryGrow(int bytes)
    {
        if (_block is null || !IsExclusive)
            return false;
        _block.Resize(bytes);
        Memory = _block.Memory;
        return true;
    }

    public void Release()
    {
        var left = Interlocked.Decrement(ref _references);
        if (left == 0)
        {
            Memory = default;
            _reservation.Memory?.Release(_reservation.Bytes);
            if (_block is not null)
            {
                NativeBlockPool.Instance.Return(_block);
                return;
            }

            var array = _array;
            _array = [];
            ByteArrayPool.Instance.Return(array);
        }
        else if (left < 0)
        {
            throw new InvalidOperationException("A frame was disposed twice.");
        }
    }
}
