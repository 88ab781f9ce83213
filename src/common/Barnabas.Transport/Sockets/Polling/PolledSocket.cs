using System.Buffers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace Barnabas.Transport.Sockets.Polling;

/// <summary>
/// Reads and writes a non-blocking socket. An operation that has to wait continues on one of the <see cref="RequestThreads"/>. One receive and one send at
/// a time. A broken connection causes an <see cref="IOException"/>, and a closed one an <see cref="ObjectDisposedException"/>.
/// </summary>
internal sealed partial class PolledSocket
{
    private const int Interrupted = 4;
    private const int TryAgain = 11;
    private const int Peek = 2;
    private const int MaxSegmentsPerWrite = 128;
    private const int WouldBlock = -1;

    // A client that waits for each response has sent nothing when the next receive starts. After one such receive, this many wait for an event without
    // reading first. That loses no data, because arming a readable socket reports it at once.
    private const int SkippedProbes = 15;

    private readonly SafeSocketHandle _handle;
    private readonly RequestThreads _threads;
    private readonly Epoll _epoll;
    private readonly long _id;
    private readonly Lock _lock = new();
    private readonly Waiter _reader = new(SocketEvents.Readable);
    private readonly Waiter _writer = new(SocketEvents.Writable);
    private SocketEvents _awaited;
    private bool _wasArmed;
    private bool _isClosed;

    // Whether the last receive returned less than it could hold.
    private bool _isDrained;
    private int _probesToSkip;

    public PolledSocket(SafeSocketHandle handle, RequestThreads threads)
    {
        (_handle, _threads) = (handle, threads);
        (_epoll, _id) = threads.Register(this);
    }

    /// <summary>
    /// The number of upcoming socket events for which <see cref="RequestThreads"/> expects this connection's handler to be slow. The value is only a hint,
    /// so it needs no lock.
    /// </summary>
    public int SlowEvents { get; set; }

    /// <inheritdoc cref="ITransportConnection.ReceiveAsync"/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var received = WouldBlock;
        if (_isDrained && _probesToSkip > 0)
            _probesToSkip--;
        else if ((received = Receive(buffer.Span)) == WouldBlock && _isDrained)
            _probesToSkip = SkippedProbes;
        while (received == WouldBlock)
        {
            var ready = WaitAsync(_reader);
            using (cancellationToken.UnsafeRegister(static socket => ((PolledSocket)socket!).Interrupt(SocketEvents.Readable), this))
                await ready;
            cancellationToken.ThrowIfCancellationRequested();
            received = Receive(buffer.Span);
        }
        _isDrained = received < buffer.Length;
        return received;
    }

    /// <summary>Sends all segments in order.</summary>
    public async ValueTask SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments, CancellationToken cancellationToken)
    {
        // The position of the first unsent byte.
        var (index, offset) = (0, 0L);
        while (true)
        {
            for (; index < segments.Count && offset >= segments[index].Length; index++)
                offset -= segments[index].Length;
            if (index == segments.Count)
                return;
            cancellationToken.ThrowIfCancellationRequested();
            if (Write(segments, index, (int)offset) is not WouldBlock and var sent)
                offset += sent;
            else
                await WaitUntilWritableAsync(cancellationToken);
        }
    }

    /// <summary>Completes when the socket may be writable again, or when the token is cancelled.</summary>
    public async ValueTask WaitUntilWritableAsync(CancellationToken cancellationToken)
    {
        var ready = WaitAsync(_writer);
        using (cancellationToken.UnsafeRegister(static socket => ((PolledSocket)socket!).Interrupt(SocketEvents.Writable), this))
            await ready;
    }

    /// <summary>Fails the pending operations, and any later operation that would have to wait. The caller closes the file descriptor.</summary>
    public void Close()
    {
        lock (_lock)
            _isClosed = true;
        _threads.Unregister(_id);
        Interrupt(SocketEvents.Readable | SocketEvents.Writable);
    }

    /// <summary>Continues one waiting operation on the calling thread.</summary>
    public void OnEvents(SocketEvents events)
    {
        Waiter? next;
        lock (_lock)
        {
            next = (_awaited & events) switch
            {
                SocketEvents.None => null,
                SocketEvents.Readable => _reader,
                _ => _writer,
            };
            _awaited &= ~(next?.Event ?? SocketEvents.None);
            // The event has disarmed the socket for both directions. If this fails, the other operation retries and reports the error.
            if (_awaited != SocketEvents.None && !TryRearm())
                Interrupt(_awaited);
        }
        next?.Execute();
    }

    private ValueTask WaitAsync(Waiter waiter)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _epoll.Arm(_handle, _id, _awaited | waiter.Event, isFirst: !_wasArmed);
            (_wasArmed, _awaited) = (true, _awaited | waiter.Event);
            return waiter.Reset();
        }
    }

    private bool TryRearm()
    {
        try
        {
            _epoll.Arm(_handle, _id, _awaited, isFirst: false);
            return true;
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            return false;
        }
    }

    // On the thread pool, because the caller may hold locks.
    private void Interrupt(SocketEvents events)
    {
        lock (_lock)
            (events, _awaited) = (_awaited & events, _awaited & ~events);
        if (events.HasFlag(SocketEvents.Readable))
            ThreadPool.UnsafeQueueUserWorkItem(_reader, preferLocal: false);
        if (events.HasFlag(SocketEvents.Writable))
            ThreadPool.UnsafeQueueUserWorkItem(_writer, preferLocal: false);
    }

    private unsafe int Receive(Span<byte> buffer)
    {
        byte peeked;
        if (buffer.IsEmpty)
            return Math.Min(0, ResultOf(Receive(_handle, &peeked, 1, Peek)));
        fixed (byte* start = buffer)
            return ResultOf(Receive(_handle, start, buffer.Length, 0));
    }

    private unsafe int Write(IReadOnlyList<ReadOnlyMemory<byte>> segments, int first, int offset)
    {
        var count = Math.Min(segments.Count - first, MaxSegmentsPerWrite);
        var vectors = stackalloc IoVector[count];
        var pins = ArrayPool<MemoryHandle>.Shared.Rent(count);
        try
        {
            for (var i = 0; i < count; i++)
            {
                var segment = segments[first + i][(i == 0 ? offset : 0)..];
                pins[i] = segment.Pin();
                vectors[i] = new((nint)pins[i].Pointer, segment.Length);
            }
            return ResultOf(WriteVectors(_handle, vectors, count));
        }
        finally
        {
            foreach (ref var pin in pins.AsSpan(0, count))
                pin.Dispose();
            ArrayPool<MemoryHandle>.Shared.Return(pins);
        }
    }

    private static int ResultOf(nint result) =>
        result >= 0 ? (int)result
        : Marshal.GetLastPInvokeError() is TryAgain or Interrupted ? WouldBlock
        : throw new IOException(Marshal.GetLastPInvokeErrorMessage());

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static unsafe partial nint Receive(SafeHandle socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "writev", SetLastError = true)]
    private static unsafe partial nint WriteVectors(SafeHandle socket, IoVector* vectors, int count);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct IoVector(nint Start, nint Length);

    private sealed class Waiter(SocketEvents awaited) : IValueTaskSource, IThreadPoolWorkItem
    {
        private ManualResetValueTaskSourceCore<bool> _source;

        public SocketEvents Event => awaited;

        public ValueTask Reset()
        {
            _source.Reset();
            return new(this, _source.Version);
        }

        public void Execute() => _source.SetResult(true);

        public void GetResult(short token) => _source.GetResult(token);

        public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _source.OnCompleted(continuation, state, token, flags);
    }
}
