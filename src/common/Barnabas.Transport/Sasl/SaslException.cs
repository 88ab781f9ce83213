namespace Barnabas.Transport.Sasl;

/// <summary>A SASL authentication failure.</summary>
/// <param name="message">The reason, for the local log.</param>
/// <param name="peerMessage">The message to send to the peer; null for a generic invalid-credentials error.</param>
public sealed class SaslException(string message, string? peerMessage = null) : Exception(message)
{
    /// <summary>The message that is safe to send to the peer.</summary>
    public string? PeerMessage { get; } = peerMessage;

    /// <summary>Whether an OAuth provider rejected the client's credentials or scope.</summary>
    internal bool IsTokenDenied { get; init; }

    /// <summary>Creates an exception whose message is also sent to the peer.</summary>
    public static SaslException Told(string message) => new(message, message);
}
