using System.Buffers;
using System.Buffers.Binary;
using Barnabas.Protocol.Buffers;

namespace Barnabas.Protocol;

/// <summary>
/// Writes Kafka protocol primitives to a growable pooled buffer. Large records are spliced in as separate segments instead of copied, so their memory must not
/// change until the segments have been used. Not thread-safe. Disposal returns the buffer to the pool and invalidates all segments.
/// </summary>
public sealed partial class MessageWriter : IDisposable
{
    /// <summary>Records below this many bytes are cheaper to copy than to send as a segment.</summary>
    internal const int SpliceThreshold = 4096;

    /// <summary>A metered message splices even small records once its buffer holds this much, so that they are not held twice.</summary>
    private const int MaxMeteredCopyBytes = 2 * 1024 * 1024;

    private const int BytesPerSplice = 128;

    private readonly List<Splice> _splices = [];
    private readonly List<ReadOnlyMemory<byte>> _segments = [];
    private List<byte[]>? _chunks;
    private byte[] _buffer;
    private int _position;
    private int _splicedLength;

    /// <summary>Creates a writer with the given initial capacity in bytes.</summary>
    public MessageWriter(int initialCapacity = 512) => _buffer = ByteArrayPool.Instance.Rent(Math.Max(initialCapacity, 16));

    /// <summary>Bytes written, spliced ones included.</summary>
    public int WrittenLength => checked(_position + _splicedLength);

    /// <summary>The written segments, in order. Valid until the next write, reset or disposal.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Segments
    {
        get
        {
            _segments.Clear();
            var from = 0;
            foreach (var splice in _splices)
            {
                if (splice.At > from)
                    _segments.Add(_buffer.AsMemory(from, splice.At - from));
                _segments.Add(splice.Memory);
                from = splice.At;
            }
            if (_position > from)
                _segments.Add(_buffer.AsMemory(from, _position - from));
            return _segments;
        }
    }

    /// <summary>Counts the error codes that are written, at any depth of a message. Null disables counting.</summary>
    internal ErrorCounts? ErrorCounts { get; set; }

    /// <summary>
    /// Counts the memory by which the writer grows. A write throws <see cref="MemoryLimitException"/> if it is rejected. Null disables counting.
    /// </summary>
    internal MemoryMeter? Meter { get; set; }

    /// <summary>The size of the buffer that <see cref="Reset"/> keeps.</summary>
    internal int Capacity => _buffer.Length;

    /// <summary>Discards the content and keeps the buffer.</summary>
    public void Reset()
    {
        _position = 0;
        _splicedLength = 0;
        _splices.Clear();
        _segments.Clear();
        ReturnChunks();
    }

    /// <summary>Copies everything written.</summary>
    /// <exception cref="ArgumentException">The destination is smaller than <see cref="WrittenLength"/>.</exception>
    public void CopyTo(Span<byte> destination)
    {
        foreach (var segment in Segments)
        {
            segment.Span.CopyTo(destination);
            destination = destination[segment.Length..];
        }
    }

    /// <summary>Copies the content to a new array.</summary>
    public byte[] ToArray()
    {
        var copy = new byte[WrittenLength];
        CopyTo(copy);
        return copy;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Reset();
        if (_buffer.Length > 0)
            ByteArrayPool.Instance.Return(_buffer);
        _buffer = [];
    }

    /// <summary>Reserves a four-byte length prefix, which <see cref="EndFrame"/> fills in.</summary>
    /// <returns>The mark to end the frame with.</returns>
    public FrameMark BeginFrame()
    {
        var mark = new FrameMark(_position, WrittenLength + 4);
        WriteInt32(0);
        return mark;
    }

    /// <summary>Fills in the length of the frame.</summary>
    public void EndFrame(FrameMark mark) => BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(mark.At), WrittenLength - mark.Start);

    private Span<byte> Claim(int length)
    {
        if (_buffer.Length - _position < length)
            Grow(length);
        var claimed = _buffer.AsSpan(_position, length);
        _position += length;
        return claimed;
    }

    private void Grow(int length)
    {
        ObjectDisposedException.ThrowIf(_buffer.Length == 0, this);
        var needed = checked(_position + length);
        var doubled = (int)Math.Min((long)_buffer.Length * 2, Array.MaxLength);
        Meter?.Add(Math.Max(needed, doubled) - _buffer.Length);
        var larger = ByteArrayPool.Instance.Rent(Math.Max(needed, doubled));
        _buffer.AsSpan(0, _position).CopyTo(larger);
        ByteArrayPool.Instance.Return(_buffer);
        _buffer = larger;
    }

    private readonly record struct Splice(int At, ReadOnlyMemory<byte> Memory);
}
