namespace Barnabas.Client.Security;

/// <summary>An access token that <see cref="SaslOptions.TokenProvider"/> returns.</summary>
/// <param name="value">The token, without the prefix <c>Bearer</c>.</param>
/// <param name="expiresAt">The time at which the token expires.</param>
public sealed class OAuthBearerToken(string value, DateTimeOffset expiresAt)
{
    /// <summary>The token, without the prefix <c>Bearer</c>.</summary>
    public string Value { get; } = value;

    /// <summary>The time at which the token expires.</summary>
    public DateTimeOffset ExpiresAt { get; } = expiresAt;
}
