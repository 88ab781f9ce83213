using System.Net.Sockets;

namespace Barnabas.Transport;

/// <summary>A connection or listener failed: it was refused, reset, closed or aborted.</summary>
public sealed class TransportException : IOException
{
    /// <summary>Creates an exception with a message.</summary>
    public TransportException(string message)
        : base(message) { }

    /// <summary>Creates an exception with a message and the underlying error.</summary>
    public TransportException(string message, Exception innerException)
        : base(message, innerException) => IsRefused = innerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };

    /// <summary>Whether the connection was refused.</summary>
    public bool IsRefused { get; init; }

    /// <summary>The host name that could not be resolved, or null for other errors.</summary>
    public string? UnresolvedHost { get; init; }

    /// <summary>Whether the TLS handshake failed.</summary>
    internal bool IsTlsHandshake { get; init; }

    /// <summary>Set if a server has rejected the peer's TLS handshake.</summary>
    internal Server.LoginFailure? Login { get; init; }
}
