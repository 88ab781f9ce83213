namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>The claims of a validated bearer token.</summary>
/// <param name="Principal">The principal name.</param>
/// <param name="ExpiresAt">The expiry time.</param>
/// <param name="Scopes">The granted scopes.</param>
public sealed record OAuthToken(string Principal, DateTimeOffset ExpiresAt, IReadOnlyList<string> Scopes);

/// <summary>Validates bearer tokens. Implementations are thread-safe.</summary>
public interface IJwtValidator
{
    /// <summary>Checks a token.</summary>
    /// <exception cref="SaslException">It is not valid.</exception>
    ValueTask<OAuthToken> ValidateAsync(string token, CancellationToken cancellationToken);
}
