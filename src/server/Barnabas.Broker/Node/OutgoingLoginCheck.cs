using Barnabas.Broker.Cluster;
using Barnabas.Broker.Security;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol.Acls;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.Scram;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>Checks at startup that a node has what it needs to connect to other nodes. Reads key stores, but opens no connection.</summary>
internal static class OutgoingLoginCheck
{
    private const string JaasKey = "sasl.jaas.config";
    private const string TokenUrlKey = "sasl.oauthbearer.token.endpoint.url";

    /// <exception cref="ConfigException">A login or key store is missing or malformed, and the node has peers.</exception>
    public static async Task RunAsync(BrokerConfig config, NodeEnvironment environment, ILogger logger)
    {
        await CheckAsync(config, OutgoingLogin.ToControllers(config), "controllers", environment, logger);
        if (config.IsBroker)
            await CheckAsync(config, OutgoingLogin.ToBrokers(config), "brokers", environment, logger);
        WarnIfQuorumCannotForm(config, logger);
    }

    private static async Task CheckAsync(BrokerConfig config, OutgoingLogin login, string peers, NodeEnvironment environment, ILogger logger)
    {
        if (!login.UsesSasl && !login.UsesTls)
            return;
        try
        {
            if (login.UsesSasl)
                CheckSasl(login);
            await login.CreateClient(environment).DisposeAsync();
            if (login.UsesTls)
                CheckClientCertificate(config, login, environment.Time);
        }
        catch (ConfigException error)
        {
            var settings =
                !login.UsesSasl ? login.TlsSettings
                : login.UsesTls ? $"{login.SaslSettings}, and {login.TlsSettings}"
                : login.SaslSettings;
            var reason = config.Resolved.Redact(error).Message.TrimEnd('.');
            var problem = $"This node cannot connect to other {peers} through listener {login.Listener}: {reason}. Check {settings}";
            // The only controller connects to no other node until a second one joins.
            if (!config.IsController || QuorumClusterId.Others(config).Count > 0)
                throw new ConfigException(problem);
            ClusterLogMessages.LoginUnusable(logger, problem);
        }
    }

    private static void CheckClientCertificate(BrokerConfig config, OutgoingLogin login, TimeProvider time)
    {
        const string Key = "ssl.client.auth";
        // The file of a broker-only node does not show whether its controllers request certificates.
        if (config.Listeners.All(listener => listener.ListenerName != login.Listener))
            return;
        var clientAuth = login.UsesSasl ? new ListenerConfig(config, login.Listener).OwnText(Key) : login.Text(Key);
        if (clientAuth is null or "none" || config.GetList(PasswordPlaceholders.UncheckedKeys).Contains(Key))
            return;
        var material = TlsMaterial.Read(new TlsSettings(login.Text), time);
        if (material.Certificate is { } certificate && material.Validator.TrustsOnlyAsServer(certificate))
        {
            throw new ConfigException(
                $"the extended key usage of its certificate lacks clientAuth, which {Key}={clientAuth} requires "
                    + $"(to skip this check, set {PasswordPlaceholders.UncheckedKeys}={Key})"
            );
        }
    }

    private static void CheckSasl(OutgoingLogin login)
    {
        foreach (var key in SaslClasses.LoginKeys)
            SaslClasses.Check(key, login.Text(key));
        var entry = JaasConfig.ParseSingle(
            JaasKey,
            login.Text(JaasKey)
                ?? throw new ConfigException(
                    $"Could not find a 'KafkaServer' or '{login.Listener.ToLowerInvariant()}.KafkaServer' entry in the JAAS configuration for {login.Mechanism}"
                )
        );
        var needsTokenEndpoint = login.Text(SaslClasses.LoginHandler)?.EndsWith(".OAuthBearerLoginCallbackHandler", StringComparison.Ordinal) == true;
        if (login.Mechanism == SaslMechanisms.OAuthBearer && needsTokenEndpoint && string.IsNullOrEmpty(login.Text(TokenUrlKey)))
            throw new ConfigException($"{SaslClasses.LoginHandler} requires {TokenUrlKey}");
        if (
            login.Mechanism == SaslMechanisms.Gssapi
            && KerberosLogin.Of(entry, login.Text("sasl.kerberos.service.name")) is { UsesKeyTab: true, UsesTicketCache: false, KeyTab: { } keytab }
            && !File.Exists(keytab)
        )
            throw new ConfigException($"The keytab {keytab} does not exist");
    }

    /// <summary>
    /// Warns if connections between controllers depend on SCRAM or ACLs. The ACLs and SCRAM credentials are in the metadata log, which no controller can
    /// load before a quorum has formed.
    /// </summary>
    public static void WarnIfQuorumCannotForm(BrokerConfig config, ILogger logger)
    {
        if (!config.IsController || (config.QuorumVoters.Count <= 1 && config.QuorumBootstrapServers.Count <= 1))
            return;
        var login = OutgoingLogin.ToControllers(config);
        if (login.UsesSasl && ScramMechanism.Find(login.Mechanism) is not null)
            ClusterLogMessages.ScramBetweenControllers(logger, login.Mechanism);
        if (AuthorizerOptions.Read(config) is not { } authorizer)
            return;
        var principal = PrincipalOf(login)?.ToString();
        if (principal is null ? authorizer.SuperUsers.Count == 0 : !authorizer.SuperUsers.Contains(principal))
            ClusterLogMessages.ControllerNotSuperUser(logger, principal ?? "the principal of this controller");
    }

    /// <returns>Null if the principal depends on a certificate, a ticket or a token.</returns>
    private static KafkaPrincipal? PrincipalOf(OutgoingLogin login)
    {
        if (!login.UsesSasl)
            return login.UsesTls && login.Text("ssl.client.auth") is not (null or "none") ? null : KafkaPrincipal.Anonymous;
        return login.Text(JaasKey) is { } jaas && JaasConfig.ParseSingle(JaasKey, jaas)["username"] is { } user ? KafkaPrincipal.User(user) : null;
    }
}
