using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Tls;

namespace Barnabas.Client.Security;

/// <summary>Names a client's principal in messages. Brokers do not report it, so a principal that they derive is described by its credential.</summary>
internal static class ClientPrincipal
{
    private const string Anonymous = "User:ANONYMOUS";

    /// <summary>Describes the principal of a client that has logged in. Reads its key store if it has no SASL login.</summary>
    public static string Describe(ClientOptions options, TimeProvider time) =>
        options.SecurityProtocol switch
        {
            SecurityProtocol.Plaintext => Anonymous,
            SecurityProtocol.Ssl => OfCertificate(options, time),
            _ => OfLogin(options.Sasl),
        };

    private static string OfLogin(SaslOptions sasl)
    {
        if (sasl.Mechanism == SaslMechanisms.OAuthBearer)
            return sasl.ClientId is { } id ? $"the subject of the OAuth token of {id}" : "the subject of its OAuth token";
        var login = SaslClients.LoginOf(sasl);
        if (sasl.Mechanism == SaslMechanisms.Gssapi)
            return $"the user of the Kerberos principal {login["principal"] ?? "in its ticket cache"}";
        return SaslClients.IsToken(login) ? $"the owner of the delegation token {login["username"]}" : $"User:{login["username"]}";
    }

    private static string OfCertificate(ClientOptions options, TimeProvider time)
    {
        try
        {
            var own = TlsMaterial.Read(new TlsSettings(name => options.SslProperties.GetValueOrDefault(name)), time).Certificate;
            return own is null ? Anonymous : $"the user of the certificate {own.TargetCertificate.Subject}";
        }
        catch (TlsException error)
        {
            return $"the user of its certificate, which is now unreadable ({error.Message})";
        }
    }
}
