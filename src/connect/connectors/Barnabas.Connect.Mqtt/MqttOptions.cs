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
using TlsContext = Barnabas.Transport.Tls.TlsContext;

namespace Barnabas.Connect.Mqtt;

/// <summary>The options that the source and sink share: servers, credentials and TLS. Immutable.</summary>
internal sealed record MqttOptions
{
    /// <summary>The maximum number of unacknowledged messages in each direction.</summary>
    public const ushort MaxInFlight = 1_000;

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
        new ConfigDef().DefineTable(typeof(MqttOptions).Assembly, "connection.txt").WithValidator("mqtt.server.uri", MqttAddress.Validator);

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
            // Without it, MQTT 5 ends a session with its connection. The maximum means indefinitely.
            SessionExpiryInterval = IsVersion5 && !isClean ? uint.MaxValue : 0,
            ReceiveMaximum = IsVersion5 ? MaxInFlight : (ushort)0,
            KeepAlivePeriod = TimeSpan.FromSeconds(KeepAliveSeconds),
            ProtocolVersion = IsVersion5 ? MqttProtocolVersion.V500 : MqttProtocolVersion.V311,
            Timeout = ConnectTimeout,
        };
    }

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
