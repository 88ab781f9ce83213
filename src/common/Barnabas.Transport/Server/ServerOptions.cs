namespace Barnabas.Transport.Server;

/// <summary>Limits of each connection of a listener.</summary>
public sealed record ServerOptions
{
    /// <summary>The largest frame accepted, in bytes (socket.request.max.bytes).</summary>
    public required int MaxRequestBytes { get; init; }

    /// <summary>The time after which a connection with no traffic and no request in progress is closed (connections.max.idle.ms).</summary>
    public required TimeSpan MaxIdle { get; init; }

    /// <summary>The memory for large requests, which listeners can share. Unlimited by default.</summary>
    internal RequestMemory RequestMemory { get; init; } = new(long.MaxValue);

    /// <summary>Receives the connections whose login or TLS handshake has failed.</summary>
    internal Action<ServerConnection, LoginFailure>? OnLoginFailed { get; init; }
}

/// <summary>The reason why a peer could not start a session.</summary>
/// <param name="Reason">The reason. Unless it is a mismatch, it may name a user or a certificate.</param>
/// <param name="IsMismatch">Whether the peer uses another security protocol than the listener.</param>
internal sealed record LoginFailure(string Reason, bool IsMismatch);
