namespace Barnabas.Transport.Sasl;

/// <summary>The server side of one SASL exchange. Calls must not overlap.</summary>
public interface ISaslServer : IDisposable
{
    /// <summary>Whether the client has authenticated.</summary>
    bool IsComplete { get; }

    /// <summary>The client's identity, once the exchange is complete.</summary>
    string AuthorizationId { get; }

    /// <summary>The expiry time of the credentials, or null. The client must re-authenticate before then (KIP-368).</summary>
    DateTimeOffset? ExpiresAt { get; }

    /// <summary>Whether the client authenticated with a delegation token.</summary>
    bool IsTokenAuthenticated { get; }

    /// <summary>Processes a client token and returns the response, which may be empty.</summary>
    /// <exception cref="SaslException">Authentication fails.</exception>
    ValueTask<byte[]> EvaluateAsync(ReadOnlyMemory<byte> token, CancellationToken cancellationToken);
}
