using System.Net;
using Barnabas.Transport.Quotas;

namespace Barnabas.Transport.Server;

/// <summary>Counts connections of all listeners of a node against max.connections and max.connections.per.ip. Thread-safe.</summary>
public sealed class ConnectionQuotas
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ConnectionSource, int> _perAddress = [];
    private readonly Dictionary<string, int> _perListener = new(StringComparer.Ordinal);
    private ConnectionLimits _limits;
    private TaskCompletionSource? _capacityAvailable;
    private int _total;
    private int _unprotected;
    private long _lastId;

    /// <summary>Creates counters at zero.</summary>
    /// <param name="limits">The connection count limits.</param>
    /// <param name="rates">The connection rate quotas; null for unlimited.</param>
    public ConnectionQuotas(ConnectionLimits limits, ConnectionRates? rates = null)
    {
        _limits = limits;
        Rates = rates;
    }

    /// <summary>The connection rate quotas; null for unlimited.</summary>
    public ConnectionRates? Rates { get; }

    /// <summary>The limits. They can change at run time, which does not close existing connections.</summary>
    public ConnectionLimits Limits
    {
        get
        {
            lock (_lock)
                return _limits;
        }
        set
        {
            lock (_lock)
            {
                _limits = value;
                WakeLocked();
            }
        }
    }

    /// <summary>The current number of connections.</summary>
    public int Total
    {
        get
        {
            lock (_lock)
                return _total;
        }
    }

    /// <summary>
    /// The listeners that other nodes use (KIP-402). Their connections are exempt from the node-wide count and rate, and have separate per-IP counts.
    /// Set before any listener starts.
    /// </summary>
    internal IReadOnlySet<string> ProtectedListeners { get; set; } = new HashSet<string>();

    internal bool IsProtected(string listener) => ProtectedListeners.Contains(listener);

    internal ConnectionSource SourceOf(string listener, IPAddress address) => new(address, IsProtected(listener) ? listener : null);

    /// <summary>The lowest limit that applies to a listener.</summary>
    internal int MaxConnectionsOf(string listener) =>
        Math.Min(Limits.PerListener.GetValueOrDefault(listener, int.MaxValue), IsProtected(listener) ? int.MaxValue : Limits.MaxConnections);

    /// <summary>Returns a connection id that is unique in this node and never reused.</summary>
    internal long NextId() => Interlocked.Increment(ref _lastId);

    /// <summary>Completes when the listener may have a free connection slot. The caller must re-check.</summary>
    internal Task WaitForCapacityAsync(string listener)
    {
        lock (_lock)
        {
            if (HasCapacityLocked(listener))
                return Task.CompletedTask;
            _capacityAvailable ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _capacityAvailable.Task;
        }
    }

    /// <summary>Counts a connection unless its address has too many.</summary>
    internal bool TryAdd(string listener, IPAddress address, out int limit)
    {
        lock (_lock)
        {
            limit = _limits.PerIpOverrides.TryGetValue(address, out var special) ? special : _limits.MaxConnectionsPerIp;
            var source = SourceOf(listener, address);
            var count = _perAddress.GetValueOrDefault(source);
            if (count >= limit)
                return false;
            _perAddress[source] = count + 1;
            _perListener[listener] = _perListener.GetValueOrDefault(listener) + 1;
            _total++;
            if (!IsProtected(listener))
                _unprotected++;
            return true;
        }
    }

    internal void Remove(string listener, IPAddress address)
    {
        lock (_lock)
        {
            _perListener[listener]--;
            var source = SourceOf(listener, address);
            var count = _perAddress[source] - 1;
            if (count == 0)
                _perAddress.Remove(source);
            else
                _perAddress[source] = count;
            _total--;
            if (!IsProtected(listener))
                _unprotected--;
            WakeLocked();
        }
    }

    private void WakeLocked()
    {
        _capacityAvailable?.TrySetResult();
        _capacityAvailable = null;
    }

    private bool HasCapacityLocked(string listener) =>
        (IsProtected(listener) || _unprotected < _limits.MaxConnections)
        && (!_limits.PerListener.TryGetValue(listener, out var limit) || _perListener.GetValueOrDefault(listener) < limit);
}
