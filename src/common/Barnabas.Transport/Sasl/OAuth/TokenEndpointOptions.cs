namespace Barnabas.Transport.Sasl.OAuth;

/// <summary>Options for an OAuth token endpoint, from Kafka's <c>sasl.</c> keys. It holds a secret, so it does not override ToString.</summary>
public sealed class TokenEndpointOptions
{
    /// <summary>sasl.oauthbearer.token.endpoint.url. Only http and https are allowed.</summary>
    public required Uri Address { get; init; }

    /// <summary>sasl.oauthbearer.client.credentials.client.id.</summary>
    public required string ClientId { get; init; }

    /// <summary>sasl.oauthbearer.client.credentials.client.secret.</summary>
    public required string ClientSecret { get; init; }

    /// <summary>sasl.oauthbearer.scope: the requested scope, or null.</summary>
    public string? Scope { get; init; }

    /// <summary>sasl.oauthbearer.header.urlencode: whether id and secret are URL-encoded in the header, as RFC 6749 specifies.</summary>
    public bool EncodesHeader { get; init; }

    /// <summary>sasl.login.read.timeout.ms: the timeout of one request.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>sasl.login.refresh.window.factor: the fraction of a token's lifetime after which it is refreshed.</summary>
    public double RenewalShare { get; init; } = 0.8;

    /// <summary>sasl.login.retry.backoff.ms: the initial backoff, which doubles after each failure.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>sasl.login.retry.backoff.max.ms: the maximum backoff, and the total retry time if there is no valid token.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(10);

    internal ProviderTls Tls { get; init; } = ProviderTls.Default;
}
