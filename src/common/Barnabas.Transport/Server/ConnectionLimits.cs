using System.Net;

namespace Barnabas.Transport.Server;

/// <summary>A node's connection count limits.</summary>
public sealed record ConnectionLimits
{
    /// <summary>The broker-wide limit (max.connections). At the limit, new connections wait until one closes.</summary>
    public int MaxConnections { get; init; } = int.MaxValue;

    /// <summary>
    /// The limits by listener name (listener.name.x.max.connections). At its limit, a listener stops accepting until one of its connections closes.
    /// </summary>
    public IReadOnlyDictionary<string, int> PerListener { get; init; } = new Dictionary<string, int>();

    /// <summary>The per-IP limit (max.connections.per.ip). Excess connections are closed immediately.</summary>
    public int MaxConnectionsPerIp { get; init; } = int.MaxValue;

    /// <summary>The limits for specific IP addresses (max.connections.per.ip.overrides).</summary>
    public IReadOnlyDictionary<IPAddress, int> PerIpOverrides { get; init; } = new Dictionary<IPAddress, int>();
}
