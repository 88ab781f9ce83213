using System.Net;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Server;

/// <summary>
/// An accepted connection. A read loop dispatches requests in order, a write loop sends responses in order, and the first close reason is recorded. A request
/// is dispatched when the earlier ones have responses, unless both are pipelined (<see cref="IFrameHandler.IsPipelined"/>). The loops share only the
/// <see cref="ResponseQueue"/>. <see cref="Close"/> is thread-safe.
/// </summary>
public sealed class ServerConnection
{
    private const long MaxGatheredBytes = 256 * 1024;

    private readonly ITransportConnection _connection;
    private readonly IFrameHandler _handler;
    private readonly FrameReader _reader;
    private readonly ResponseQueue _responses = new();
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action<ServerConnection, LoginFailure>? _onLoginFailed;
    private readonly CancellationTokenSource _closed = new();
    private readonly AfterResponse.WorkList _deferred = new();
    private readonly Queue<Task> _pauses = new();
    private readonly List<IOutgoingFrame> _sending = [];
    private long _lastActivity;
    private long _mutedUntil = long.MinValue;
    private bool _lastIsPipelined;
    private volatile bool _isReceiving;
    private string? _closeReason;

    internal ServerConnection(
        long id,
        string listenerName,
        ITransportConnection connection,
        IFrameHandler handler,
        ServerOptions options,
        TimeProvider time,
        ILogger logger
    )
    {
        Id = id;
        ListenerName = listenerName;
        _connection = connection;
        _handler = handler;
        _reader = new FrameReader(connection, options.MaxRequestBytes, options.RequestMemory, time);
        _time = time;
        _logger = logger;
        _onLoginFailed = options.OnLoginFailed;
        _lastActivity = time.GetTimestamp();
        Closed = _closed.Token;
    }

    /// <summary>The connection id, unique in this node.</summary>
    public long Id { get; }

    /// <summary>The name of the listener that accepted the connection.</summary>
    public string ListenerName { get; }

    /// <summary>The peer's address.</summary>
    public IPEndPoint RemoteEndPoint => _connection.RemoteEndPoint;

    /// <summary>The local address.</summary>
    public IPEndPoint LocalEndPoint => _connection.LocalEndPoint;

    /// <summary>Cancelled when the connection closes, so that waiting handlers can stop.</summary>
    public CancellationToken Closed { get; }

    /// <summary>The close reason, or null while the connection is open.</summary>
    public string? CloseReason => Volatile.Read(ref _closeReason);

    /// <summary>The number of in-flight requests.</summary>
    public int InFlight => _responses.InFlight;

    /// <summary>Whether the request being dispatched is the only outstanding one, which suggests that the peer is waiting for its response.</summary>
    public bool IsWaitedFor => !_reader.HasPartialFrame && InFlight == 1;

    /// <summary>The client software name (KIP-511); "unknown" until the client reports it.</summary>
    public string SoftwareName { get; set; } = "unknown";

    /// <summary>The client software version.</summary>
    public string SoftwareVersion { get; set; } = "unknown";

    /// <summary>The handler's per-connection state.</summary>
    public object? Session { get; set; }

    /// <summary>The peer's validated certificate, or null.</summary>
    public X509Certificate2? PeerCertificate => _connection.PeerCertificate;

    /// <summary>The maximum size of subsequent frames in bytes. It is kept small until the peer authenticates.</summary>
    public int MaxRequestBytes
    {
        get => _reader.MaxFrameBytes;
        set => _reader.MaxFrameBytes = value;
    }

    /// <summary>Closes the connection. Only the first reason is kept. Never throws.</summary>
    public void Close(string reason)
    {
        if (Interlocked.CompareExchange(ref _closeReason, reason, null) is not null)
            return;
        Disconnect(isGraceful: false);
    }

    /// <summary>Like <see cref="Close"/>, but graceful, so that a final error response still reaches the peer.</summary>
    public void CloseSent(string reason)
    {
        if (Interlocked.CompareExchange(ref _closeReason, reason, null) is not null)
            return;
        Disconnect(isGraceful: true);
    }

    /// <summary>
    /// Throttles a client that exceeded its quota (KIP-219): after the current request, no request is processed for the given duration. A longer mute replaces
    /// a shorter one.
    /// </summary>
    public void Mute(TimeSpan duration)
    {
        var until = _time.GetTimestamp() + (long)(duration.TotalSeconds * _time.TimestampFrequency);
        var current = Interlocked.Read(ref _mutedUntil);
        while (current < until && Interlocked.CompareExchange(ref _mutedUntil, until, current) is var seen && seen != current)
            current = seen;
    }

    /// <summary>
    /// Stops reading requests until the task has completed. A pipelined handler that must wait to preserve the request order calls this method before
    /// returning, or before the task of an earlier call has completed.
    /// </summary>
    internal void PauseUntil(Task task)
    {
        lock (_pauses)
            _pauses.Enqueue(task);
    }

    /// <summary>
    /// Whether the connection has been idle for the given time. A pending request normally keeps the connection from being idle. The exception is when the read
    /// loop has stopped receiving, because a disconnect would then go unnoticed.
    /// </summary>
    internal bool IsIdleFor(TimeSpan maxIdle) =>
        (InFlight == 0 || _responses.HasUnsent || !_isReceiving)
        && MutedFor() <= TimeSpan.Zero
        // Read last, because the loops record activity before they change the state above.
        && _time.GetElapsedTime(Interlocked.Read(ref _lastActivity)) >= maxIdle;

    /// <summary>
    /// Whether the peer has held request memory for too long, by not finishing its request or not reading earlier responses. If a request has already used up
    /// the timeout waiting for memory, the peer gets only the grace period to send more data. This keeps each stalled request in the queue from holding memory
    /// for a full timeout. Always false while the connection is throttled.
    /// </summary>
    internal bool HasStalledRequest(TimeSpan timeout, TimeSpan gracePeriod) =>
        (_reader.ReservationAge >= timeout || (_reader.ReceiveWaitTime >= gracePeriod && _reader.RequestAge >= timeout)) && MutedFor() <= TimeSpan.Zero;

    /// <summary>Runs both loops to the end. Never throws.</summary>
    internal async Task RunAsync()
    {
        var writing = WriteAsync();
        try
        {
            _handler.OnOpened(this);
            await ReadAsync();
        }
        catch (Exception e)
        {
            CloseFor(e);
        }
        try
        {
            try
            {
                await writing;
                _deferred.Execute();
            }
            finally
            {
                _reader.Release();
                _handler.OnClosed(this);
            }
            await _connection.DisposeAsync();
            TransportLogMessages.Closed(_logger, RemoteEndPoint, ListenerName, CloseReason!);
        }
        catch (Exception e)
        {
            TransportLogMessages.CleanUpFailed(_logger, RemoteEndPoint, ListenerName, e);
        }
    }

    /// <summary>Limits the warnings about a client that reconnects after each rejected frame.</summary>
    internal LogLimiter<(IPAddress, string)>? BadFrames { get; init; }

    private void Disconnect(bool isGraceful)
    {
        try
        {
            if (isGraceful)
                _ = _connection.DisposeAsync().AsTask();
            else
                _connection.Abort(_closeReason!);
            _responses.Close();
            _ = _closed.CancelLaterAsync();
        }
        catch (OutOfMemoryException e)
        {
            FatalError.Exit("Failed to close a connection, because the process ran out of memory.", e);
        }
    }

    /// <summary>Reports to the listener's owner that the peer could not start a session.</summary>
    internal void Report(LoginFailure failure) => _onLoginFailed?.Invoke(this, failure);

    private void CloseFor(Exception exception)
    {
        var reason = "an internal error";
        try
        {
            if (((exception as FrameException)?.Login ?? (exception as TransportException)?.Login) is { } login)
                Report(login);
            switch (exception)
            {
                case FrameException:
                    reason = exception.Message;
                    if (BadFrames?.TryAcquire((RemoteEndPoint.Address, reason)) != false)
                        TransportLogMessages.BadFrame(_logger, RemoteEndPoint, ListenerName, reason);
                    break;
                case TransportException:
                    reason = exception.Message;
                    break;
                case OperationCanceledException when Closed.IsCancellationRequested:
                    reason = "closed";
                    break;
                default:
                    TransportLogMessages.Failed(_logger, RemoteEndPoint, ListenerName, exception);
                    break;
            }
        }
        catch (OutOfMemoryException)
        {
            reason = "the process ran out of memory";
        }
        Close(reason);
    }

    private async Task ReadAsync()
    {
        do
        {
            while (_reader.TryRead(out var frame))
            {
                long place;
                try
                {
                    FailurePoint.Reach("connection.read.frame");
                    var isPipelined = _handler.IsPipelined(this, frame);
                    if (_responses.IsProcessing && !(isPipelined && _lastIsPipelined))
                    {
                        Respond();
                        await _responses.WaitUntilIdleAsync();
                    }
                    _lastIsPipelined = isPipelined;
                    if (!_responses.HasCapacity)
                    {
                        Respond();
                        await _responses.WaitForCapacityAsync();
                    }
                    if (Interlocked.Read(ref _mutedUntil) != long.MinValue)
                        await WaitWhileMutedAsync();
                    place = CloseReason is null ? _responses.Enter() : -1;
                }
                catch
                {
                    frame.Dispose();
                    throw;
                }
                if (place < 0)
                {
                    frame.Dispose();
                    return;
                }
                EnterRequest(place, frame);
                while (_pauses.Count > 0)
                {
                    Task pause;
                    lock (_pauses)
                        pause = _pauses.Dequeue();
                    Respond();
                    await pause.Ended();
                }
            }
            Respond();
            if (CloseReason is not null)
                return;
            _isReceiving = true;
            if (!_reader.Advance(await _reader.ReceiveAsync(Closed)))
            {
                Close(_reader.HasPartialFrame ? "the peer closed in the middle of a frame" : "the peer closed");
                return;
            }
            Touch();
            _isReceiving = false;
        } while (true);
    }

    private async ValueTask WaitWhileMutedAsync()
    {
        // Send the completed responses now, because they report the throttle time to the client.
        Respond();
        while (CloseReason is null && MutedFor() is var left && left > TimeSpan.Zero)
        {
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), _time, Closed);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
        var until = Interlocked.Read(ref _mutedUntil);
        if (until <= _time.GetTimestamp())
            Interlocked.CompareExchange(ref _mutedUntil, long.MinValue, until);
    }

    private TimeSpan MutedFor()
    {
        var until = Interlocked.Read(ref _mutedUntil);
        return until == long.MinValue ? TimeSpan.Zero : _time.GetElapsedTime(_time.GetTimestamp(), until);
    }

    private void EnterRequest(long place, Frame frame)
    {
        var outer = AfterResponse.Collect(_deferred);
        ValueTask<IOutgoingFrame?> handling;
        try
        {
            handling = _handler.HandleAsync(this, frame);
        }
        finally
        {
            AfterResponse.Collect(outer);
        }
        if (handling.IsCompletedSuccessfully)
            _responses.Complete(place, handling.Result);
        else
            _ = CompleteLaterAsync(place, handling);
    }

    private void Respond()
    {
        _responses.Signal();
        _deferred.Execute();
    }

    private async Task CompleteLaterAsync(long place, ValueTask<IOutgoingFrame?> handling)
    {
        try
        {
            var response = await handling;
            // The time that the request has waited does not count as idle time.
            Touch();
            _responses.Complete(place, response);
            _responses.Signal();
        }
        catch (Exception e)
        {
            CloseFor(e);
        }
    }

    private async Task WriteAsync()
    {
        try
        {
            List<ReadOnlyMemory<byte>> segments = [];
            while (await _responses.WaitForReadyAsync())
            {
                _responses.Dequeue(_sending, MaxGatheredBytes);
                if (_sending.Count == 0)
                    continue;
                var bytes = 0L;
                foreach (var frame in _sending)
                {
                    frame.AppendTo(segments);
                    bytes += frame.LengthInBytes;
                }
                await _connection.SendAsync(segments, CancellationToken.None);
                Touch();
                segments.Clear();
                DisposeSending();
                _responses.Sent(bytes);
            }
        }
        catch (IOException e)
        {
            // The connection is broken, or a file that was to be sent cannot be read.
            Close(e.Message);
        }
        catch (Exception e)
        {
            CloseFor(e);
        }
        DisposeSending();
    }

    // Removes each frame first, because a frame must not be disposed twice if a disposal fails.
    private void DisposeSending()
    {
        while (_sending is [.., var frame])
        {
            _sending.RemoveAt(_sending.Count - 1);
            frame.Dispose();
        }
    }

    private void Touch() => Interlocked.Exchange(ref _lastActivity, _time.GetTimestamp());
}
