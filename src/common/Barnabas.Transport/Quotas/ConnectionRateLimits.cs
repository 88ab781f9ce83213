using System.Net;

namespace Barnabas.Transport.Quotas;

/// <summary>Connection creation rate limits, in connections per second (KIP-612). Immutable.</summary>
public sealed record ConnectionRateLimits
{
    /// <summary>No limits.</summary>
    public static ConnectionRateLimits None { get; } = new();

    /// <summary>The broker-wide limit (max.connection.creation.rate).</summary>
    public double Node { get; init; } = double.PositiveInfinity;

    /// <summary>The limits by listener name (listener.name.x.max.connection.creation.rate).</summary>
    public IReadOnlyDictionary<string, double> PerListener { get; init; } = new Dictionary<string, double>();

    /// <summary>The default per-IP limit.</summary>
    public double DefaultAddress { get; init; } = double.PositiveInfinity;

    /// <summary>The limits for specific IP addresses.</summary>
    public IReadOnlyDictionary<IPAddress, double> PerAddress { get; init; } = new Dictionary<IPAddress, double>();

    internal double Of(string listener) => PerListener.TryGetValue(listener, out var limit) ? limit : double.PositiveInfinity;

    internal double Of(IPAddress address) => PerAddress.TryGetValue(address, out var limit) ? limit : DefaultAddress;
}
