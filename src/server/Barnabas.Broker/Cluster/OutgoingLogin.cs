using System.Security.Authentication;
using Barnabas.Broker.Node;
using Barnabas.Broker.Security;
using Barnabas.Client;
using Barnabas.Client.Networking;
using Barnabas.Client.Security;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Protocol;
using Barnabas.Transport.Requests;
using Microsoft.Extensions.Logging.Abstractions;
using SecurityProtocol = Barnabas.Configuration.Brokers.SecurityProtocol;

namespace Barnabas.Broker.Cluster;

/// <summary>
/// The protocol, key stores and login with which this node connects to one listener of other nodes. Each <c>sasl.</c> and <c>ssl.</c> key is looked
/// up with the listener and mechanism prefix, then with the listener prefix, then without a prefix.
/// </summary>
internal sealed class OutgoingLogin(BrokerConfig config, string listener, string mechanismKey)
{
    private const string JaasKey = "sasl.jaas.config";
    private static readonly TimeSpan ReconnectBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReconnectBackoffMax = TimeSpan.FromMilliseconds(200);

    private readonly ListenerConfig _own = new(config, listener);

    public string Listener => listener;

    public bool UsesSasl => Security is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;

    public bool UsesTls => Security is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl;

    public string Mechanism => _own.Text(mechanismKey) ?? "GSSAPI";

    /// <summary>The settings that define the SASL login, for messages.</summary>
    public string SaslSettings => $"listener.name.{listener.ToLowerInvariant()}.{Mechanism.ToLowerInvariant()}.sasl.jaas.config and {mechanismKey}={Mechanism}";

    /// <summary>The settings that define the certificates, for messages.</summary>
    public string TlsSettings => $"ssl.keystore.* and ssl.truststore.* (or the same keys after listener.name.{listener.ToLowerInvariant()}.)";

    private SecurityProtocol Security => config.ListenerSecurityProtocolMap[listener];

    /// <summary>Returns the login for connections to controllers, which use the first controller listener.</summary>
    public static OutgoingLogin ToControllers(BrokerConfig config) => new(config, config.ControllerListenerNames[0], "sasl.mechanism.controller.protocol");

    /// <summary>Returns the login for connections to brokers, which use the inter-broker listener.</summary>
    public static OutgoingLogin ToBrokers(BrokerConfig config) => new(config, config.InterBrokerListenerName, "sasl.mechanism.inter.broker.protocol");

    /// <summary>Returns the login for the same listener, based on the changed configuration.</summary>
    public OutgoingLogin With(BrokerConfig changed) => new(changed, listener, mechanismKey);

    /// <summary>The effective text of a key, or null if it has no value.</summary>
    public string? Text(string key) => (UsesSasl ? _own.MechanismText(Mechanism, key) : null) ?? _own.Text(key);

    /// <summary>
    /// Whether the changed configuration has different SASL credentials for this login. Ignores the <c>user_*</c> options, which apply to the listener's
    /// incoming connections.
    /// </summary>
    public bool HasOtherCredentialsIn(BrokerConfig changed) => UsesSasl && !Credentials().ToHashSet().SetEquals(With(changed).Credentials());

    /// <summary>The settings to check if a connection failed during authentication; null if it failed for another reason.</summary>
    public string? SettingsAtFault(KafkaException error)
    {
        if (error.ErrorCode is ErrorCode.SaslAuthenticationFailed or ErrorCode.UnsupportedSaslMechanism)
            return SaslSettings;
        // With TLS 1.3, a rejected client certificate shows as a disconnect during the first request.
        return UsesTls && error.InnerException is DisconnectedException or { InnerException: AuthenticationException } ? TlsSettings : null;
    }

    /// <exception cref="ConfigException">A key store or the login is missing or cannot be read.</exception>
    public AddressClient CreateClient(NodeEnvironment environment, OutgoingTls? tls = null)
    {
        var sasl = Texts("sasl.");
        sasl["sasl.mechanism"] = Mechanism;
        var options = new ClientOptions
        {
            BootstrapServers = [],
            ClientId = $"node-{config.NodeId}",
            ReconnectBackoff = ReconnectBackoff,
            ReconnectBackoffMax = ReconnectBackoffMax,
            ConnectionSetupTimeout = config.GetInterval("socket.connection.setup.timeout.ms"),
            ConnectionSetupTimeoutMax = config.GetInterval("socket.connection.setup.timeout.max.ms"),
            SecurityProtocol = Enum.Parse<Client.SecurityProtocol>(Security.ToString()),
            SslProperties = Texts("ssl."),
            Sasl = new SaslOptions(sasl),
        };
        // The client would log every failed attempt; NodeNetwork logs only when the state of a peer changes.
        return new AddressClient(
            options,
            new ClientEnvironment
            {
                Transport = environment.Transport,
                Security = tls,
                Time = environment.Time,
                Random = environment.NewRandom(),
                LoggerFactory = NullLoggerFactory.Instance,
            }
        );
    }

    /// <summary>The effective values of all keys with a prefix.</summary>
    public Dictionary<string, string> Texts(string prefix)
    {
        var texts = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var key in ConfigDefinitions.Broker.Keys)
        {
            if (key.Name.StartsWith(prefix, StringComparison.Ordinal) && Text(key.Name) is { } text)
                texts[key.Name] = text;
        }
        return texts;
    }

    private IEnumerable<KeyValuePair<string, string>> Credentials() =>
        Text(JaasKey) is { } jaas
            ? JaasConfig.ParseSingle(JaasKey, jaas).Options.Where(option => !option.Key.StartsWith("user_", StringComparison.Ordinal))
            : [];
}
