namespace Barnabas.Transport.Memory;

/// <summary>Fault injection for a <see cref="MemoryTransport"/>. Changes apply to subsequent deliveries. Thread-safe.</summary>
public sealed class MemoryNetworkFaults
{
    private readonly Lock _lock = new();
    private readonly List<WeakReference<ITransportConnection>> _connections = [];
    private long _delayTicks;
    private int _maxBytesPerReceive = int.MaxValue;
    private volatile bool _refusesConnections;
    private volatile bool _drops;

    /// <summary>New connections are refused.</summary>
    public bool RefusesConnections
    {
        get => _refusesConnections;
        set => _refusesConnections = value;
    }

    /// <summary>
    /// Whether sent bytes are silently dropped, as in a network partition. Streams that lost bytes stay broken, so abort them when the partition heals.
    /// </summary>
    public bool DropsBytes
    {
        get => _drops;
        set => _drops = value;
    }

    /// <summary>The delivery latency.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _delayTicks));
        set => Interlocked.Exchange(ref _delayTicks, value.Ticks);
    }

    /// <summary>A receive returns at most this many bytes: 1 makes every frame arrive in pieces.</summary>
    public int MaxBytesPerReceive
    {
        get => Volatile.Read(ref _maxBytesPerReceive);
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegativeOrZero(value);
            Volatile.Write(ref _maxBytesPerReceive, value);
        }
    }

    /// <summary>Aborts every open connection at both ends.</summary>
    /// <returns>The number of connections that were open.</returns>
    public int CutAll()
    {
        List<WeakReference<ITransportConnection>> connections;
        lock (_lock)
        {
            connections = [.. _connections];
            _connections.Clear();
        }
        var open = 0;
        foreach (var reference in connections)
        {
            if (reference.TryGetTarget(out var connection))
            {
                connection.Abort("aborted by an injected fault");
                open++;
            }
        }
        return open;
    }

    internal void Track(ITransportConnection connection)
    {
        lock (_lock)
        {
            if (_connections.Count > 64 && (_connections.Count & 63) == 0)
                _connections.RemoveAll(r => !r.TryGetTarget(out _));
            _connections.Add(new WeakReference<ITransportConnection>(connection));
        }
    }
}
