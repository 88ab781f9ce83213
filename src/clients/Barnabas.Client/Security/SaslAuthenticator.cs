using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Transport.Requests;
using Barnabas.Transport.Sasl;

namespace Barnabas.Client.Security;

/// <summary>Performs SASL authentication (KIP-43, KIP-152), and returns when re-authentication is due (KIP-368).</summary>
internal sealed class SaslAuthenticator(SaslClients clients, TimeProvider time) : IConnectionAuthenticator
{
    // Kafka re-authenticates after 85 to 95% of the session lifetime.
    private const double RenewalShare = 0.85;
    private const int MaxSteps = 16;

    public async ValueTask<long?> AuthenticateAsync(RequestConnection connection, ApiVersionTable versions, Node node, CancellationToken cancellationToken)
    {
        var handshake = await connection.SendAsync(
            new SaslHandshakeRequest { Mechanism = clients.Mechanism },
            versions.Choose(ApiKey.SaslHandshake, lowest: 1),
            cancellationToken
        );
        if (handshake.ErrorCode == ErrorCode.UnsupportedSaslMechanism)
            throw new KafkaException(
                handshake.ErrorCode,
                $"Client SASL mechanism '{clients.Mechanism}' not enabled in the server, enabled mechanisms are [{string.Join(", ", handshake.Mechanisms)}]"
            );
        if (handshake.ErrorCode != ErrorCode.None)
            throw handshake.ErrorCode.ToException();
        var version = versions.Choose(ApiKey.SaslAuthenticate);
        using var client = clients.NewExchange(node.Host);
        try
        {
            return await ExchangeAsync(connection, client, version, cancellationToken);
        }
        catch (SaslException e)
        {
            throw new KafkaException(ErrorCode.SaslAuthenticationFailed, e.Message, e);
        }
    }

    private async ValueTask<long?> ExchangeAsync(RequestConnection connection, ISaslClient client, short version, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var token = await client.EvaluateAsync(ReadOnlyMemory<byte>.Empty, cancellationToken);
        for (var step = 0; token is not null; step++)
        {
            if (step == MaxSteps)
                throw new SaslException("SASL authentication exceeded the maximum number of steps");
            var response = await connection.SendAsync(new SaslAuthenticateRequest { AuthBytes = token }, version, cancellationToken);
            if (response.ErrorCode != ErrorCode.None)
                throw response.ErrorCode.ToException(response.ErrorMessage);
            token = client.IsComplete ? null : await client.EvaluateAsync(response.AuthBytes.ToArray(), cancellationToken);
            if (token is null && response.SessionLifetimeMs > 0)
                return began + (long)(Math.Min(response.SessionLifetimeMs, int.MaxValue) / 1000.0 * RenewalShare * time.TimestampFrequency);
        }
        return client.IsComplete ? null : throw new SaslException("The SASL exchange ended before the server was authenticated");
    }
}
