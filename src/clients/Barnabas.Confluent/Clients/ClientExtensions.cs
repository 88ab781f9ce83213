namespace Confluent.Kafka;

/// <summary>Supplies tokens to clients that authenticate with OAUTHBEARER.</summary>
public static class ClientExtensions
{
    /// <summary>Sets the client's token, from the refresh handler or at any other time.</summary>
    /// <param name="client">The client.</param>
    /// <param name="tokenValue">The token that is sent to brokers.</param>
    /// <param name="lifetimeMs">The token's expiry time in Unix epoch milliseconds.</param>
    /// <param name="principalName">Not used: brokers read the principal from the token.</param>
    /// <param name="extensions">The SASL extensions.</param>
    /// <exception cref="KafkaException">The client does not use tokens from the application, or the token has expired.</exception>
    public static void OAuthBearerSetToken(
        this IClient client,
        string tokenValue,
        long lifetimeMs,
        string principalName,
        IDictionary<string, string> extensions = null
    ) => TokensOf(client).Set(new BearerToken(tokenValue, extensions?.ToDictionary() ?? []), lifetimeMs);

    /// <summary>Reports that no token could be acquired. The refresh handler is called again after a backoff of 1 to 10 seconds.</summary>
    /// <exception cref="KafkaException">The client does not use tokens from the application.</exception>
    public static void OAuthBearerSetTokenFailure(this IClient client, string error)
    {
        TokensOf(client);
        client.Handle.Events.OnTokenFailed(error);
    }

    private static TokenSource TokensOf(IClient client) =>
        client.Handle.Events?.Login?.Tokens
        ?? throw new KafkaException(new Error(ErrorCode.Local_State, "The client is not configured for OAUTHBEARER with a token refresh handler."));
}
