using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet;
using MQTTnet.Formatter;

namespace Barnabas.Connect.Mqtt;

/// <summary>The options that the source and sink share: servers, credentials and TLS. Immutable.</summary>
internal sealed record MqttOptions
{
    /// <summary>The maximum number of unacknowledged messages in each direction.</summary>
    public const ushort MaxInFlight = 1_000;

    private const string Connection = "Connection";

    public required IReadOnlyList<MqttAddress> Servers { get; init; }

    public required string? User { get; init; }

    public required string? Password { get; init; }

    public required string ClientId { get; init; }

    public required bool IsVersion5 { get; init; }

    public required TimeSpan ConnectTimeout { get; init; }

    public required int KeepAliveSeconds { get; init; }

    public required int Qos { get; init; }

    public required int MaxMessageBytes { get; init; }

    public required string? CaFile { get; init; }

    public required string? CertificateFile { get; init; }

    public required string? KeyFile { get; init; }

    /// <summary>The Java key and trust stores of Confluent's connector, or null if neither is set.</summary>
    public required TlsSettings? Stores { get; init; }

    public static ConfigDef Define() =>
        new ConfigDef()
            .Define(
                new("mqtt.server.uri", ConfigType.List)
                {
                    Validator = MqttAddress.Validator,
                    Importance = ConfigImportance.High,
                    Group = Connection,
                    Order = 1,
                    Width = "LONG",
                    DisplayName = "Servers",
                    Documentation =
                        "The MQTT servers: tcp://host:1883, ssl://host:8883 with TLS, ws://host/mqtt and wss://host/mqtt over WebSockets. "
                        + "The first server that responds is used.",
                }
            )
            .Define(
                new("mqtt.username", ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.High,
                    Group = Connection,
                    Order = 2,
                    DisplayName = "User",
                    Documentation = "The user.",
                }
            )
            .Define(
                new("mqtt.password", ConfigType.Password)
                {
                    Default = null,
                    Importance = ConfigImportance.High,
                    Group = Connection,
                    Order = 3,
                    DisplayName = "Password",
                    Documentation = "The user's password.",
                }
            )
            .Define(
                new("mqtt.client.id", ConfigType.String)
                {
                    Default = null,
                    Group = Connection,
                    Order = 4,
                    DisplayName = "Client id",
                    Documentation = "The client id, to which -TASK (the task number) is appended. Defaults to the connector's name.",
                }
            )
            .Define(
                new("mqtt.version", ConfigType.String)
                {
                    Default = "5",
                    Validator = ConfigValidators.OneOf("5", "3.1.1"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 5,
                    DisplayName = "Version",
                    Documentation = "The version of MQTT: 5 or 3.1.1, which has no properties.",
                }
            )
            .Define(
                new("mqtt.qos", ConfigType.Int)
                {
                    Default = "1",
                    Validator = ConfigValidators.Between("0", "2"),
                    Importance = ConfigImportance.High,
                    Group = Connection,
                    Order = 6,
                    DisplayName = "Quality of service",
                    Documentation = "0 for at most once, 1 for at least once, 2 for exactly once within one connection.",
                }
            )
            .Define(
                new("mqtt.connect.timeout.seconds", ConfigType.Int)
                {
                    Default = "30",
                    Validator = ConfigValidators.AtLeast("1"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 7,
                    DisplayName = "Connect timeout",
                    Documentation = "The connection timeout, in seconds.",
                }
            )
            .Define(
                new("mqtt.keepalive.interval.seconds", ConfigType.Int)
                {
                    Default = "60",
                    Validator = ConfigValidators.Between("5", "65535"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 8,
                    DisplayName = "Keep-alive",
                    Documentation = "The keep-alive interval of an idle connection, in seconds.",
                }
            )
            .Define(
                new("mqtt.max.message.bytes", ConfigType.Int)
                {
                    Default = "268435455",
                    Validator = ConfigValidators.Between("1024", "268435455"),
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 9,
                    DisplayName = "Maximum message size",
                    Documentation =
                        "The maximum message size in bytes, up to MQTT's limit of 256 MiB. "
                        + "A larger message fails a source task, or is skipped with errors.tolerance=all.",
                }
            )
            .Define(
                new("mqtt.ssl.ca.location", ConfigType.String)
                {
                    Default = null,
                    Group = Connection,
                    Order = 10,
                    DisplayName = "CA certificates",
                    Documentation = "A PEM file with the trusted CA certificates. Defaults to the system's CA certificates.",
                }
            )
            .Define(
                new("mqtt.ssl.certificate.location", ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 11,
                    DisplayName = "Client certificate",
                    Documentation = "A PEM file with the client's certificate.",
                }
            )
            .Define(
                new("mqtt.ssl.key.location", ConfigType.String)
                {
                    Default = null,
                    Importance = ConfigImportance.Low,
                    Group = Connection,
                    Order = 12,
                    DisplayName = "Client key",
                    Documentation = "A PEM file with the client certificate's unencrypted private key.",
                }
            )
            .Define(StoreKey("trust.store.path", ConfigType.String, 13, "A JKS or PKCS12 file with the trusted CA certificates, instead of a PEM file."))
            .Define(StoreKey("trust.store.password", ConfigType.Password, 14, "The trust store's password."))
            .Define(StoreKey("key.store.path", ConfigType.String, 15, "A JKS or PKCS12 file with the client's certificate and key, instead of PEM files."))
            .Define(StoreKey("key.store.password", ConfigType.Password, 16, "The key store's password."))
            .Define(StoreKey("key.password", ConfigType.Password, 17, "The password of the key in the key store."));

    public static string ClientIdOf(ConfigValues values, string connector, int task) => $"{values.FindString("mqtt.client.id") ?? connector}-{task}";

    public static MqttOptions Of(ConfigValues values, string connector, int task) =>
        new()
        {
            Servers = [.. values.GetList("mqtt.server.uri").Select(text => MqttAddress.TryParse(text)!)],
            User = values.FindString("mqtt.username"),
            Password = values.FindString("mqtt.password"),
            ClientId = ClientIdOf(values, connector, task),
            IsVersion5 = values.GetString("mqtt.version") == "5",
            ConnectTimeout = TimeSpan.FromSeconds(values.GetInt("mqtt.connect.timeout.seconds")),
            KeepAliveSeconds = values.GetInt("mqtt.keepalive.interval.seconds"),
            Qos = values.GetInt("mqtt.qos"),
            MaxMessageBytes = values.GetInt("mqtt.max.message.bytes"),
            CaFile = values.FindString("mqtt.ssl.ca.location"),
            CertificateFile = values.FindString("mqtt.ssl.certificate.location"),
            KeyFile = values.FindString("mqtt.ssl.key.location"),
            Stores = StoresOf(values),
        };

    /// <summary>Builds the MQTTnet client options for a server.</summary>
    /// <exception cref="IOException">A file of certificates cannot be read.</exception>
    /// <exception cref="System.Security.Cryptography.CryptographicException">The file contains no certificate.</exception>
    public MqttClientOptions ForClient(MqttAddress server, bool isClean)
    {
        return new MqttClientOptions
        {
            ChannelOptions =
                server.WebPath is null || server.IsTls
                    ? new MqttClientTcpOptions
                    {
                        RemoteEndpoint = new DnsEndPoint(server.Host, server.Port),
                        StreamProvider = server.IsTls ? TlsFor(server) : null,
                        BufferSize = 64 * 1024,
                        // Pending data is still sent after the socket is closed.
                        LingerState = new LingerOption(false, 0),
                    }
                    : new MqttClientWebSocketOptions { Uri = server.ToUrl() },
            ClientId = ClientId,
            Credentials = User is null ? null : new MqttClientCredentials(User, Password is null ? null : Encoding.UTF8.GetBytes(Password)),
            CleanSession = isClean,
            // Without it, MQTT 5 ends a session with its connection.
            SessionExpiryInterval = IsVersion5 && !isClean ? uint.MaxValue : 0,
            ReceiveMaximum = IsVersion5 ? MaxInFlight : (ushort)0,
            KeepAlivePeriod = TimeSpan.FromSeconds(KeepAliveSeconds),
            ProtocolVersion = IsVersion5 ? MqttProtocolVersion.V500 : MqttProtocolVersion.V311,
            Timeout = ConnectTimeout,
        };
    }

    private static ConnectKey StoreKey(string name, ConfigType type, int order, string documentation) =>
        new("mqtt.ssl." + name, type)
        {
            Default = null,
            Importance = ConfigImportance.Low,
            Group = Connection,
            Order = order,
            Documentation = documentation,
        };

    // The PEM settings take precedence.
    private static TlsSettings? StoresOf(ConfigValues values)
    {
        var trustStore = Find("ca.location") is null ? Find("trust.store.path") : null;
        var keyStore = Find("certificate.location") is null ? Find("key.store.path") : null;
        return (trustStore ?? keyStore) is null
            ? null
            : new(key =>
                key switch
                {
                    "ssl.truststore.location" => trustStore,
                    "ssl.truststore.password" when trustStore is not null => Find("trust.store.password"),
                    "ssl.keystore.location" => keyStore,
                    "ssl.keystore.password" when keyStore is not null => Find("key.store.password"),
                    "ssl.key.password" when keyStore is not null => Find("key.password"),
                    _ => null,
                }
            );

        string? Find(string name) => values.FindString("mqtt.ssl." + name) is { Length: > 0 } value ? value : null;
    }

    private MqttTlsStreams TlsFor(MqttAddress server)
    {
        var stores = Stores is null ? null : new TlsContext(Stores, TimeProvider.System, NullLogger.Instance);
        var certificate = Certificates() is { } own
            ? SslStreamCertificateContext.Create(own[0], own, offline: true)
            : stores?.ClientOptions(null).ClientCertificateContext;
        return new(
            server,
            CaFile is not { Length: > 0 } && stores is not null ? stores.Validator : new CertificateValidator(Authorities(), TimeProvider.System),
            certificate
        );
    }

    private X509Certificate2Collection? Authorities()
    {
        if (CaFile is not { Length: > 0 })
            return null;
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(CaFile);
        return authorities;
    }

    // The client certificate with its key, followed by the intermediate CA certificates.
    private X509Certificate2Collection? Certificates()
    {
        if (CertificateFile is not { Length: > 0 })
            return null;
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPemFile(CertificateFile);
        certificates[0] = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile is { Length: > 0 } ? KeyFile : CertificateFile);
        return certificates;
    }
}
