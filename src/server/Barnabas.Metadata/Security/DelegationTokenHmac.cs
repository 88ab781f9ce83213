using System.Security.Cryptography;
using System.Text;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Metadata.Security;

/// <summary>Computes a delegation token's password: the HMAC of the token id, keyed with the cluster's secret.</summary>
public static class DelegationTokenHmac
{
    /// <summary>Returns delegation.token.secret.key, or null if delegation tokens are disabled.</summary>
    public static string? SecretOf(BrokerConfig config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.GetOptionalString("delegation.token.secret.key") is { Length: > 0 } secret ? secret : null;
    }

    /// <summary>Computes the HMAC of a token id.</summary>
    public static byte[] Of(string secret, string tokenId) => HMACSHA512.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(tokenId));
}
