using System.Buffers;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace Barnabas.Transport.Sockets.Polling;

/// <summary>
/// Reads and writes a non-blocking socket. An operation that has to wait continues on one of the <see cref="RequestThreads"/>. One receive and one send at
/// a time. A send fails with an <see cref="IOException"/> if the connection is broken, and with an <see cref="ObjectDisposedException"/> if it is closed.
/// </summary>
internal sealed partial class PolledSocket
{
    private const int Interrupted = 4;
    private const int TryAgain = 11;
    private const int Peek = 2;
    private const int MaxSegmentsPerWrite = 128;
    private const int WouldBlock = -1;

    private readonly SafeSocketHandle _handle;
    private readonly RequestThreads _threads;
    private readonly Epoll _epoll;
    private readonly long _id;
    private readonly Lock _lock = new();
    private readonly Receiver _reader;
    private readonly WriteWaiter _writer = new();
    private SocketEvents _awaited;
    private bool _wasArmed;
    private bool _isClosed;

    // Whether the socket is registered for every arrival of data, so that a receive can wait without a system call. That pays only while events are
    // coalesced. Otherwise, data that arrives during a request would wake another thread for nothing.
    private bool _staysArmed;

    // A connection passes the same token to every receive, so its registration is kept. Cancelling the token of an earlier receive only causes a retry.
    private CancellationTokenRegistration _receiveCancellation;

    /// <param name="handle">The socket.</param>
    /// <param name="threads">The threads that deliver its events.</param>
    /// <param name="mapReceiveError">Returns the exception with which a receive fails.</param>
    public PolledSocket(SafeSocketHandle handle, RequestThreads threads, Func<Exception, Exception> mapReceiveError)
    {
        (_handle, _threads, _reader) = (handle, threads, new Receiver(this, mapReceiveError));
        (_epoll, _id) = threads.Register(this);
    }

    /// <summary>
    /// The number of upcoming socket events for which <see cref="RequestThreads"/> expects this connection's handler to be slow. The value is only a hint,
    /// so it needs no lock.
    /// </summary>
    public int SlowEvents { get; set; }

    /// <summary>The number that <see cref="CoalescingPolicy.CountEvent"/> gave to the last event. It is also only a hint.</summary>
    public long LastEvent { get; set; }

    /// <inheritdoc cref="ITransportConnection.ReceiveAsync"/>
    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) => _reader.Start(buffer, cancellationToken);

    /// <summary>Sends as many bytes as the socket accepts without waiting, and returns their number.</summary>
    public unsafe int TrySend(ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
            return Math.Max(0, ResultOf(Send(_handle, start, bytes.Length, 0)));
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
        var ready = _writer.Reset();
        lock (_lock)
            Await(SocketEvents.Writable);
        using (cancellationToken.UnsafeRegister(static socket => ((PolledSocket)socket!).Interrupt(SocketEvents.Writable), this))
            await ready;
    }

    /// <summary>Fails the pending operations, and any later operation that would have to wait. The caller closes the file descriptor.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _receiveCancellation.Unregister();
        }
        _threads.Unregister(_id);
        Interrupt(SocketEvents.Readable | SocketEvents.Writable);
    }

    /// <summary>Continues one waiting operation on the calling thread.</summary>
    public void OnEvents(SocketEvents events)
    {
        SocketEvents next;
        lock (_lock)
        {
            if (_staysArmed && (_awaited == SocketEvents.None || events.HasFlag(SocketEvents.Ended)))
            {
                // The event will not be repeated, but the next registration reports the socket's state again.
                _staysArmed = false;
                if (_awaited == SocketEvents.None)
                    TryRearm();
            }
            next = _awaited & events;
            if (next == (SocketEvents.Readable | SocketEvents.Writable))
                next = SocketEvents.Writable;
            _awaited &= ~next;
            // The event has disarmed the socket for both directions. If this fails, the other operation retries and reports the error.
            if (_awaited != SocketEvents.None && !TryRearm())
                Interrupt(_awaited);
        }
        if (next == SocketEvents.Readable)
            _reader.OnReadable();
        else if (next == SocketEvents.Writable)
            _writer.Execute();
    }

    /// <param name="isDrained">Whether the last read has emptied the socket, so that any unread data causes a new event.</param>
    /// <param name="cancellationToken">Interrupts the wait.</param>
    private void AwaitReadable(bool isDrained, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Await(SocketEvents.Readable, staysArmed: isDrained && _threads.IsCoalescing && _awaited == SocketEvents.None);
            if (_receiveCancellation.Token == cancellationToken)
                return;
            _receiveCancellation.Unregister();
            _receiveCancellation = cancellationToken.UnsafeRegister(static socket => ((PolledSocket)socket!).Interrupt(SocketEvents.Readable), this);
        }
    }

    // The caller holds the lock.
    private void Await(SocketEvents events, bool staysArmed = false)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (!(staysArmed && _staysArmed))
            _epoll.Arm(_handle, _id, _awaited | events, isFirst: !_wasArmed, staysArmed);
        (_wasArmed, _staysArmed, _awaited) = (true, staysArmed, _awaited | events);
    }

    private bool TryRearm()
    {
        try
        {
            _staysArmed = false;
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

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static unsafe partial nint Send(SafeHandle socket, byte* buffer, nint length, int flags);

    [LibraryImport("libc", EntryPoint = "writev", SetLastError = true)]
    private static unsafe partial nint WriteVectors(SafeHandle socket, IoVector* vectors, int count);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct IoVector(nint Start, nint Length);

    private sealed class WriteWaiter : IValueTaskSource, IThreadPoolWorkItem
    {
        private ManualResetValueTaskSourceCore<bool> _source;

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
