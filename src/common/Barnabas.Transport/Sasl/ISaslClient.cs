namespace Barnabas.Transport.Sasl;

/// <summary>The client side of one SASL exchange. Calls must not overlap.</summary>
public interface ISaslClient : IDisposable
{
    /// <summary>Whether the exchange is complete, including server authentication if the mechanism requires it.</summary>
    bool IsComplete { get; }

    /// <summary>The next token; the first call gets an empty challenge.</summary>
    /// <returns>Null if there is no token to send.</returns>
    /// <exception cref="SaslException">Server authentication fails, or the challenge is malformed.</exception>
    ValueTask<byte[]?> EvaluateAsync(ReadOnlyMemory<byte> challenge, CancellationToken cancellationToken);
}
