using System.Collections.Concurrent;
using System.Net;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Transport.Server;

/// <summary>
/// One named, bound port and its connections. The acceptor loop owns the port; each connection runs its own two loops; a timer closes idle ones.
/// </summary>
public sealed class Listener : IAsyncDisposable
{
    private const int MaxHeld = 1000;
    private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromSeconds(10);

    // The default request.timeout.ms of clients, after which they have abandoned the request.
    private static readonly TimeSpan StalledRequestTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StalledRequestGracePeriod = TimeSpan.FromSeconds(1);

    private readonly ITransportListener _transport;
    private readonly IFrameHandler _handler;
    private readonly ServerOptions _options;
    private readonly ConnectionQuotas _quotas;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<long, Task> _running = new();
    private readonly ConcurrentDictionary<long, ServerConnection> _connections = new();
    private readonly CancellationTokenSource _stopping = new();
    private Task _accepting = Task.CompletedTask;
    private readonly ITimer _idleTimer;
    private readonly TimeSpan _checkInterval;
    private long? _memoryWarningAt;
    private int _held;
    private long? _descriptorsLoggedAt;

    private Listener(
        string name,
        ITransportListener transport,
        IFrameHandler handler,
        ServerOptions options,
        ConnectionQuotas quotas,
        TimeProvider time,
        ILogger logger
    )
    {
        Name = name;
        _transport = transport;
        _handler = handler;
        _options = options;
        _quotas = quotas;
        _time = time;
        _logger = logger;
        _checkInterval =
            options.MaxIdle > TimeSpan.Zero
                ? TimeSpan.FromTicks(Math.Clamp(options.MaxIdle.Ticks / 10, TimeSpan.FromMilliseconds(10).Ticks, MaxCheckInterval.Ticks))
                : MaxCheckInterval;
        _idleTimer = time.CreateTimer(static l => ((Listener)l!).OnTimer(), this, _checkInterval, _checkInterval);
    }

    /// <summary>The configured listener name, such as PLAINTEXT.</summary>
    public string Name { get; }

    /// <summary>The bound address with its port.</summary>
    public IPEndPoint LocalEndPoint => _transport.LocalEndPoint;

    /// <summary>Open connections.</summary>
    public int ConnectionCount => _connections.Count;

    /// <summary>Binds the port; connections wait in its queue until <see cref="Start"/>.</summary>
    /// <exception cref="TransportException">The address cannot be bound.</exception>
    public static async Task<Listener> BindAsync(
        string name,
        string host,
        int port,
        ITransport transport,
        IFrameHandler handler,
        ServerOptions options,
        ConnectionQuotas quotas,
        TimeProvider time,
        ILogger logger
    )
    {
        var bound = await transport.ListenAsync(host, port);
        return new Listener(name, bound, handler, options, quotas, time, logger);
    }

    /// <summary>Binds the port, which refuses connections until <see cref="Listen"/> or <see cref="Start"/>.</summary>
    /// <exception cref="TransportException">The address cannot be bound.</exception>
    internal static async Task<Listener> ReserveAsync(
        string name,
        string host,
        int port,
        ITransport transport,
        IFrameHandler handler,
        ServerOptions options,
        ConnectionQuotas quotas,
        TimeProvider time,
        ILogger logger
    ) => new(name, await transport.ReserveAsync(host, port), handler, options, quotas, time, logger);

    /// <summary>Queues new connections until <see cref="Start"/>.</summary>
    internal void Listen() => _transport.Listen();

    /// <summary>Starts accepting connections. Call it once.</summary>
    public void Start()
    {
        Listen();
        _accepting = AcceptAsync();
    }

    /// <summary>Stops accepting, closes every connection and waits for their loops to end.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAcceptingAsync();
        foreach (var connection in _connections.Values)
            connection.Close("this broker is stopping");
        await Task.WhenAll(_running.Values);
        await _idleTimer.DisposeAsync();
    }

    /// <summary>Closes the port but keeps existing connections open.</summary>
    public async Task StopAcceptingAsync()
    {
        await _stopping.CancelLaterAsync();
        await _transport.DisposeAsync();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        try
        {
            await AcceptUntilStoppedAsync();
        }
        catch (OutOfMemoryException e)
        {
            FatalError.Exit("A listener stopped accepting connections, because the process ran out of memory.", e);
        }
    }

    private async Task AcceptUntilStoppedAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            ITransportConnection? accepted = null;
            try
            {
                if (_quotas.WaitForCapacityAsync(Name) is { IsCompleted: false } capacityAvailable)
                {
                    TransportLogMessages.AtMaxConnections(_logger, Name, _quotas.MaxConnectionsOf(Name));
                    do await capacityAvailable.WaitAsync(_stopping.Token);
                    while (!(capacityAvailable = _quotas.WaitForCapacityAsync(Name)).IsCompleted);
                }
                accepted = await _transport.AcceptAsync(_stopping.Token);
                // First, so that the rejected connections of one address do not use up the rate of all others.
                if (_quotas.Rates?.Accepted(_quotas.SourceOf(Name, accepted.RemoteEndPoint.Address)) is { } delay && delay > TimeSpan.Zero)
                {
                    _ = CloseLaterAsync(accepted, delay);
                    continue;
                }
                if (_quotas.Rates?.Accepted(Name, _quotas.IsProtected(Name)) is { } wait && wait > TimeSpan.Zero)
                    await Task.Delay(wait, _time, _stopping.Token);
                Serve(accepted);
            }
            catch (Exception e)
            {
                accepted?.Abort(_stopping.IsCancellationRequested ? "this broker is stopping" : "an internal error");
                if (_stopping.IsCancellationRequested)
                    return;
                // Probably out of file descriptors. Back off instead of spinning, and keep the listener running in any case.
                TransportLogMessages.AcceptFailed(_logger, Name, e);
                await Task.Delay(TimeSpan.FromMilliseconds(100), _time);
            }
        }
    }

    private void Serve(ITransportConnection accepted)
    {
        if (accepted.UsesReservedDescriptor && !_quotas.IsProtected(Name))
        {
            if (_descriptorsLoggedAt is not { } loggedAt || _time.GetElapsedTime(loggedAt) > TimeSpan.FromMinutes(1))
            {
                _descriptorsLoggedAt = _time.GetTimestamp();
                TransportLogMessages.OutOfDescriptors(_logger, Name);
            }
            accepted.Abort("too many open files");
            return;
        }
        var address = accepted.RemoteEndPoint.Address;
        if (!_quotas.TryAdd(Name, address, out var limit))
        {
            TransportLogMessages.TooManyFromAddress(_logger, address, limit);
            accepted.Abort("too many connections from this address");
            return;
        }
        var id = _quotas.NextId();
        var running = RunAsync(id, accepted, address);
        _running[id] = running;
        if (running.IsCompleted)
            _running.TryRemove(id, out _);
    }

    /// <summary>Delays and then closes a connection that exceeds the rate quota, so that the client does not reconnect immediately.</summary>
    private async Task CloseLaterAsync(ITransportConnection accepted, TimeSpan delay)
    {
        var held = Interlocked.Increment(ref _held);
        TransportLogMessages.TooFastFromAddress(_logger, accepted.RemoteEndPoint.Address, Name);
        try
        {
            if (held <= MaxHeld)
                await Task.Delay(delay, _time, _stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The listener is stopping, so close the connection now.
        }
        Interlocked.Decrement(ref _held);
        accepted.Abort("this address exceeded its connection rate quota");
        await accepted.DisposeAsync();
    }

    /// <summary>Serves a connection until it closes, and always releases its quota slot.</summary>
    private async Task RunAsync(long id, ITransportConnection accepted, IPAddress address)
    {
        try
        {
            var connection = new ServerConnection(id, Name, accepted, _handler, _options, _time, _logger) { BadFrames = BadFrames };
            _connections[id] = connection;
            TransportLogMessages.Accepted(_logger, accepted.RemoteEndPoint, Name);
            // Let the accept loop continue. The first receive usually waits anyway.
            await Task.Yield();
            await connection.RunAsync();
        }
        catch (OutOfMemoryException e)
        {
            accepted.Abort("the process ran out of memory");
            TransportLogMessages.Failed(_logger, accepted.RemoteEndPoint, Name, e);
        }
        finally
        {
            _connections.TryRemove(id, out _);
            _running.TryRemove(id, out _);
            _quotas.Remove(Name, address);
        }
    }

    private void OnMemoryExhausted()
    {
        // The next requests in the queue may have stalled too.
        if (_checkInterval > StalledRequestGracePeriod)
            _idleTimer.Change(StalledRequestGracePeriod, _checkInterval);
        if (_memoryWarningAt is { } last && _time.GetElapsedTime(last) < MaxCheckInterval)
            return;
        _memoryWarningAt = _time.GetTimestamp();
        TransportLogMessages.RequestMemoryExhausted(_logger, Name, _options.RequestMemory.MaxBytes);
    }

    private void OnTimer()
    {
        try
        {
            CloseIdle();
        }
        catch (OutOfMemoryException)
        {
            // The check changes nothing but the connections that it closes, and the next one repeats it.
        }
    }

    private void CloseIdle()
    {
        var needsMemory = _options.RequestMemory.HasWaiters;
        if (needsMemory && !_connections.IsEmpty)
            OnMemoryExhausted();
        foreach (var (_, connection) in _connections)
        {
            if (_options.MaxIdle > TimeSpan.Zero && connection.IsIdleFor(_options.MaxIdle))
            {
                connection.Close("idle for longer than connections.max.idle.ms");
            }
            else if (needsMemory && connection.HasStalledRequest(StalledRequestTimeout, StalledRequestGracePeriod))
            {
                const string Reason = "its request has stalled while other requests wait for memory";
                TransportLogMessages.BadFrame(_logger, connection.RemoteEndPoint, Name, Reason);
                connection.Close(Reason);
            }
        }
    }

    private LogLimiter<(IPAddress, string)> BadFrames => LazyInitializer.EnsureInitialized(ref field, () => new(_time, maxPerMinute: 100));
}
