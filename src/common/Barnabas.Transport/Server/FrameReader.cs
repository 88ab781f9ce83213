using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Barnabas.Transport.Server;

/// <summary>
/// Splits a stream into length-prefixed frames, parsing each byte once and without copying frames that fit the receive buffer. Allocation is based on the bytes
/// received, not the declared length: a frame's buffer grows fourfold as data arrives, or directly to the size of a complete frame that this connection sent
/// earlier. A frame that exceeds the receive buffer gets a dedicated buffer, which is reserved in <see cref="RequestMemory"/>. Used only by the connection's
/// read loop.
/// </summary>
internal sealed class FrameReader(ITransportConnection connection, int maxFrameBytes, RequestMemory memory, TimeProvider time)
{
    private const int PrefixBytes = sizeof(int);
    private const int MinReceiveBytes = 4 * 1024;
    private const int MaxReceiveBytes = RequestMemory.LargestExemptBytes;
    private const int MinGrowthBytes = 16 * 1024;
    private const int GrowthFactor = 4;
    private const long NotReserved = long.MinValue;

    // Frames up to this size, which covers the clients' default limits, are reserved in one step. Otherwise slow uploads would fill the memory with
    // partial reservations and then complete one at a time.
    private const int MaxSingleReservationBytes = 2 * 1024 * 1024;

    private readonly int _listenerMaxFrameBytes = maxFrameBytes;
    private FrameBuffer? _buffer;
    private int _start;
    private int _end;
    private int _receiveBytes = MinReceiveBytes;
    private int _offeredBytes;
    private int _provenBytes;
    private bool _anyFrame;
    private int _reservedBytes;
    private long _reservedAt = NotReserved;
    private long _firstRequestedAt = NotReserved;
    private long _receivingSince = NotReserved;

    /// <summary>The maximum frame size.</summary>
    public int MaxFrameBytes { get; set; } = maxFrameBytes;

    /// <summary>Whether part of a frame has arrived.</summary>
    public bool HasPartialFrame => _end > _start;

    /// <summary>
    /// The time since memory was last reserved for the current frame, which remains current until the next read. Zero if the frame has no reservation or the
    /// reader is waiting for memory. Thread-safe.
    /// </summary>
    public TimeSpan ReservationAge => Since(ref _reservedAt);

    /// <summary>
    /// The time since the reader first requested memory for the most recent large frame, including any time spent waiting for that memory. Thread-safe.
    /// </summary>
    public TimeSpan RequestAge => Since(ref _firstRequestedAt);

    /// <summary>
    /// How long the reader has been waiting for the peer to send more of a frame for which memory is reserved. Zero if the reader is not waiting for such data.
    /// Thread-safe.
    /// </summary>
    public TimeSpan ReceiveWaitTime => Since(ref _receivingSince);

    /// <summary>Reads the next complete frame from the buffered data.</summary>
    /// <exception cref="FrameException">The length prefix is invalid or too large. The stream is then unusable.</exception>
    public bool TryRead(out Frame frame)
    {
        frame = default;
        if (_reservedBytes == 0)
            Volatile.Write(ref _reservedAt, NotReserved);
        if (!TryReadLength(out var length) || _end - _start - PrefixBytes < length)
            return false;
        frame = new Frame(_buffer!, _start + PrefixBytes, length);
        _start += PrefixBytes + length;
        _provenBytes = Math.Max(_provenBytes, PrefixBytes + length);
        _anyFrame = true;
        if (_reservedBytes > 0)
            Release();
        return true;
    }

    /// <summary>Receives at least one byte more. The caller must pass the result to <see cref="Advance"/>.</summary>
    /// <returns>The number of bytes, or 0 at the end of the stream.</returns>
    /// <exception cref="TransportException">The connection is broken.</exception>
    public ValueTask<int> ReceiveAsync(CancellationToken cancellationToken) =>
        HasPartialFrame || _receiveBytes > MinReceiveBytes
            ? PrepareAndReceiveAsync(cancellationToken)
            : connection.ReceiveAsync(EnsureFreeSpace(growth: 0), cancellationToken);

    /// <summary>Adds received bytes to the buffered data.</summary>
    /// <returns>False at the end of the stream.</returns>
    public bool Advance(int received)
    {
        _end += received;
        if (received == _offeredBytes)
            _receiveBytes = Math.Min(MaxReceiveBytes, _receiveBytes * 2);
        else if (received < _receiveBytes / 4)
            _receiveBytes = Math.Max(MinReceiveBytes, _receiveBytes / 2);
        return received > 0;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> PrepareAndReceiveAsync(CancellationToken cancellationToken)
    {
        if (_end == _start && _receiveBytes > MinReceiveBytes)
        {
            // Do not hold a large buffer while the connection is idle.
            Release();
            await connection.ReceiveAsync(Memory<byte>.Empty, cancellationToken);
        }
        var growth = GrowthSize();
        // A peer that has not authenticated has a lower frame limit instead, so that it cannot make other clients wait for memory.
        if (growth > Math.Max(MaxReceiveBytes, _reservedBytes) && MaxFrameBytes >= _listenerMaxFrameBytes)
            await ReserveAsync(growth, cancellationToken);
        var freeSpace = EnsureFreeSpace(growth);
        if (_reservedBytes > 0)
            Volatile.Write(ref _receivingSince, time.GetTimestamp());
        var received = await connection.ReceiveAsync(freeSpace, cancellationToken);
        Volatile.Write(ref _receivingSince, NotReserved);
        return received;
    }

    /// <summary>Releases the receive buffer. Frames already returned stay valid.</summary>
    public void Release()
    {
        if (_reservedBytes > 0)
        {
            _buffer!.Own(memory, _reservedBytes);
            _reservedBytes = 0;
            memory.EndRequest(this);
        }
        _buffer?.Release();
        _buffer = null;
        _start = _end = 0;
    }

    private TimeSpan Since(ref long timestamp) => Interlocked.Read(ref timestamp) is var at and not NotReserved ? time.GetElapsedTime(at) : TimeSpan.Zero;

    private bool TryReadLength(out int length)
    {
        length = 0;
        if (_end - _start < PrefixBytes)
            return false;
        var unread = _buffer!.Span[_start.._end];
        length = BinaryPrimitives.ReadInt32BigEndian(unread);
        if (length < 0 || length > MaxFrameBytes)
            throw ForeignProtocol.ToException(unread, _anyFrame, MaxFrameBytes);
        return true;
    }

    private async ValueTask ReserveAsync(int totalBytes, CancellationToken cancellationToken)
    {
        Volatile.Write(ref _reservedAt, NotReserved);
        if (TryReadLength(out var length) && length <= MaxSingleReservationBytes)
            totalBytes = PrefixBytes + length;
        if (_reservedBytes == 0)
            Volatile.Write(ref _firstRequestedAt, time.GetTimestamp());
        await memory.ReserveAsync(this, totalBytes - _reservedBytes, cancellationToken);
        _reservedBytes = totalBytes;
        Volatile.Write(ref _reservedAt, time.GetTimestamp());
    }

    // The size of the buffer that the partial frame needs next; 0 if it can stay where it is.
    private int GrowthSize()
    {
        if (!HasPartialFrame)
            return 0;
        var requiredBytes = TryReadLength(out var length) ? (long)PrefixBytes + length : MinReceiveBytes;
        return _buffer!.Capacity - _start >= requiredBytes || (_start == 0 && _end < _buffer.Capacity)
            ? 0
            : (int)Math.Min(requiredBytes, Math.Max(Math.Max(MinGrowthBytes, _provenBytes), (long)(_end - _start) * GrowthFactor));
    }

    private Memory<byte> EnsureFreeSpace(int growth)
    {
        if (!HasPartialFrame)
        {
            if (_buffer is not null && _buffer.IsExclusive && _buffer.Capacity >= _receiveBytes)
                _start = _end = 0;
            else
                Release();
            _buffer ??= new FrameBuffer(_receiveBytes);
        }
        else if (growth > 0 && (_start > 0 || !_buffer!.TryGrow(growth)))
        {
            MoveTo(new FrameBuffer(growth));
        }
        var freeSpace = _buffer!.Memory[_end..];
        // The next frame stays out of a reserved buffer, so that the reservation ends with its frame.
        _offeredBytes = _reservedBytes > 0 && TryReadLength(out var length) ? Math.Min(freeSpace.Length, length - (_end - PrefixBytes)) : freeSpace.Length;
        return freeSpace[.._offeredBytes];
    }

    private void MoveTo(FrameBuffer larger)
    {
        var held = _end - _start;
        _buffer!.Span[_start.._end].CopyTo(larger.Span);
        _buffer.Release();
        _buffer = larger;
        _start = 0;
        _end = held;
    }
}
