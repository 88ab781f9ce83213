using System.Globalization;
using Barnabas.Broker.Cache;
using Barnabas.Broker.Security.OAuth;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Configuration.Security;
using Barnabas.Metadata.Security;
using Barnabas.Transport;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.OAuth;
using Barnabas.Transport.Sasl.Scram;
using Barnabas.Transport.Server;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging;
using ListenerCertificate = Barnabas.Client.Admin.ListenerCertificate;

namespace Barnabas.Broker.Security;

/// <summary>
/// The TLS and client authentication of one listener. Configuration changes are applied on the metadata publisher's thread and affect new connections.
/// </summary>
internal sealed class ListenerSecurity
{
    private readonly Endpoint _endpoint;
    private readonly MetadataCache _metadata;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly TlsContext? _tls;
    private readonly SslPrincipalMapper? _mapper;
    private volatile SaslListener? _sasl;
    private volatile string? _changeError;
    private string _dynamic = "";

    /// <exception cref="ConfigException">The configuration is invalid or unsupported.</exception>
    public ListenerSecurity(Endpoint endpoint, BrokerConfig config, MetadataCache metadata, TimeProvider time, ILogger logger)
    {
        _endpoint = endpoint;
        _metadata = metadata;
        _time = time;
        _logger = logger;
        var own = new ListenerConfig(config, endpoint.ListenerName);
        SaslClasses.Check(SaslClasses.PrincipalBuilder, own.Text(SaslClasses.PrincipalBuilder));
        if (endpoint.SecurityProtocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl)
        {
            _tls = Guarded(() => new TlsContext(TlsSettingsOf(own), time, logger));
            if (!_tls.HasCertificate)
                throw new ConfigException(
                    $"Listener {endpoint} needs a certificate: "
                        + $"set ssl.keystore.location, or ssl.keystore.type=PEM with ssl.keystore.certificate.chain and ssl.keystore.key"
                );
            _mapper = new SslPrincipalMapper(own.Text("ssl.principal.mapping.rules") ?? "DEFAULT");
        }
        if (endpoint.SecurityProtocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl)
            _sasl = Guarded(() => SaslOf(own));
    }

    public string ListenerName => _endpoint.ListenerName;

    /// <summary>Why the last change could not be applied, or null if it was.</summary>
    public string? ChangeError => _changeError;

    /// <summary>The certificate in use, or null if the listener has no TLS.</summary>
    public ListenerCertificate? Certificate => _tls?.CertificateExpiry is { } expiry ? new(ListenerName, expiry, _tls.ReloadError ?? "") : null;

    /// <summary>The transport to listen on.</summary>
    public ITransport WrapTransport(ITransport transport) => _tls is null ? transport : new TlsTransport(transport, _tls, _logger);

    /// <summary>Wraps the request handler with this listener's authentication.</summary>
    public IFrameHandler WrapHandler(IFrameHandler handler, TimeProvider time) =>
        _sasl is not null ? new SaslFrameHandler(handler, () => _sasl, time, _logger)
        : _mapper is not null ? new TlsFrameHandler(handler, _mapper)
        : handler;

    /// <summary>Starts refreshing the keys of an OAuth provider.</summary>
    public void Start() => _sasl?.Jwks?.Start();

    /// <summary>Stops refreshing the OAuth provider's keys.</summary>
    public void Stop() => _sasl?.Jwks?.Dispose();

    /// <summary>
    /// Applies a dynamic configuration change to this listener. A security setting is reloaded even if it is set to its current value, because the file or
    /// variable that it refers to may have changed.
    /// </summary>
    public void Change(BrokerConfig config, IReadOnlyCollection<string> altered)
    {
        var own = new ListenerConfig(config, _endpoint.ListenerName);
        var dynamic = DynamicOf(config);
        if (dynamic == _dynamic && !own.HasSecurityKey(altered))
            return;
        _dynamic = dynamic;
        // Separately, so that an unreadable store does not keep a removed user.
        var tlsError = TryChange(() => _tls?.Change(TlsSettingsOf(own)));
        var saslError = _sasl is null ? null : TryChange(() => Replace(SaslOf(own)));
        _changeError = tlsError ?? saslError;
    }

    /// <summary>
    /// Validates a configuration change without applying it. Key and trust stores are read even if their paths are unchanged, because setting the same path
    /// again triggers a reload.
    /// </summary>
    /// <exception cref="ConfigException">The listener could not apply the change.</exception>
    public void Validate(BrokerConfig config, IReadOnlyCollection<string> altered)
    {
        var own = new ListenerConfig(config, _endpoint.ListenerName);
        var prefix = $"listener.name.{own.ListenerName}.";
        List<string> keys = [.. altered.Where(key => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Select(key => key[prefix.Length..])];
        try
        {
            if (_tls is not null && keys.Exists(key => key.StartsWith("ssl.", StringComparison.Ordinal)))
                _tls.ValidateChange(TlsSettingsOf(own), ChangeRulesOf(own));
        }
        catch (TlsException e)
        {
            throw new ConfigException($"Validation of dynamic config update of listener {own.ListenerName} failed: {e.Message}");
        }
        if (_sasl is null || !keys.Concat(altered.Where(key => key.StartsWith("sasl.", StringComparison.Ordinal))).Any(IsSaslKey))
            return;
        if (Guarded(() => SaslOf(own)).Jwks is { } unused && unused != _sasl.Jwks)
            unused.Dispose();

        static bool IsSaslKey(string key) => key.Contains("sasl.", StringComparison.Ordinal);
    }

    private static TlsChangeRules ChangeRulesOf(ListenerConfig own) =>
        new(
            AllowsDnChanges: own.Text("ssl.allow.dn.changes") == "true",
            AllowsSanChanges: own.Text("ssl.allow.san.changes") == "true",
            IsUsedBetweenNodes: own.ListenerName == own.Broker.InterBrokerListenerName || own.ListenerName == own.Broker.ControllerListenerNames[0]
        );

    /// <summary>Returns the dynamic settings that may affect this listener, as one string.</summary>
    private static string DynamicOf(BrokerConfig config) =>
        string.Join(
            '\n',
            config
                .DynamicDefaultProperties.Concat(config.DynamicBrokerProperties)
                .Where(property =>
                    property.Key.Contains("ssl.", StringComparison.Ordinal)
                    || property.Key.Contains("sasl.", StringComparison.Ordinal)
                    || property.Key.Contains("reauth", StringComparison.Ordinal)
                )
                .OrderBy(property => property.Key, StringComparer.Ordinal)
                .Select(property => $"{property.Key}={property.Value}")
        );

    private TlsSettings TlsSettingsOf(ListenerConfig own) =>
        new TlsSettings(key =>
            // On SASL_SSL listeners, only the listener-prefixed ssl.client.auth applies (KIP-684).
            key == "ssl.client.auth"
            && _endpoint.SecurityProtocol == SecurityProtocol.SaslSsl
                ? own.OwnText(key)
                : own.Text(key)
        ).ForListener();

    private string? TryChange(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception e)
        {
            SecurityLogMessages.ChangeFailed(_logger, _endpoint.ListenerName, e.Message);
            return e.Message;
        }
    }

    private void Replace(SaslListener next)
    {
        var previous = _sasl?.Jwks;
        _sasl = next;
        Start();
        if (previous != next.Jwks)
            previous?.Dispose();
    }

    private SaslListener SaslOf(ListenerConfig own) =>
        new()
        {
            Mechanisms = [.. own.List("sasl.enabled.mechanisms").Select(mechanism => FactoryOf(own, mechanism))],
            MaxReceiveBytes = Number(own.Text("sasl.server.max.receive.size")),
            MaxRequestBytes = own.Broker.SocketRequestMaxBytes,
            FailureDelay = TimeSpan.FromMilliseconds(own.Broker.GetInt("connection.failed.authentication.delay.ms")),
        };

    private SaslServerFactory FactoryOf(ListenerConfig own, string mechanism)
    {
        var maxReauthMs = long.Parse(
            own.MechanismText(mechanism, "connections.max.reauth.ms") ?? own.Text("connections.max.reauth.ms") ?? "0",
            CultureInfo.InvariantCulture
        );
        TimeSpan? maxReauth = maxReauthMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(maxReauthMs, int.MaxValue * 1000L)) : null;
        SaslClasses.Check(SaslClasses.ServerHandler, own.MechanismText(mechanism, SaslClasses.ServerHandler) ?? own.Text(SaslClasses.ServerHandler));
        var tokenSecret = DelegationTokenHmac.SecretOf(own.Broker);
        if (ScramMechanism.Find(mechanism) is { } scram)
            return new SaslServerFactory(
                mechanism,
                maxReauth,
                () => new ScramServer(scram, (user, isToken) => ScramCredentials.Find(_metadata.Image, scram, user, isToken, tokenSecret)),
                name => name
            )
            {
                HasLogin = (name, isToken) => ScramCredentials.Exists(_metadata.Image, scram, name, isToken),
            };
        return mechanism switch
        {
            SaslMechanisms.Plain => PlainOf(own, maxReauth),
            SaslMechanisms.OAuthBearer => OAuthOf(own, maxReauth),
            SaslMechanisms.Gssapi => KerberosListener.Create(own, LoginOf(own, SaslMechanisms.Gssapi), maxReauth),
            _ => throw new ConfigException("sasl.enabled.mechanisms", mechanism, $"the mechanism is not supported on listener {own.ListenerName}"),
        };
    }

    private SaslServerFactory PlainOf(ListenerConfig own, TimeSpan? maxReauth)
    {
        var users = LoginOf(own, SaslMechanisms.Plain)
            .Options.Where(option => option.Key.StartsWith("user_", StringComparison.Ordinal))
            .ToDictionary(option => option.Key["user_".Length..], option => option.Value, StringComparer.Ordinal);
        if (users.Count == 0)
            BrokerLogMessages.ConfigurationNote(
                _logger,
                $"Listener {own.ListenerName} rejects every PLAIN login: it has no PlainLoginModule with user_NAME options"
            );
        return new SaslServerFactory(SaslMechanisms.Plain, maxReauth, () => new PlainServer(user => users.GetValueOrDefault(user)), name => name)
        {
            HasLogin = (name, _) => users.ContainsKey(name),
        };
    }

    private SaslServerFactory OAuthOf(ListenerConfig own, TimeSpan? maxReauth)
    {
        var validator = OAuthValidators.Create(own, LoginOf(own, SaslMechanisms.OAuthBearer), _sasl?.Jwks, OAuthAllowList.OfProcess, _time, _logger);
        return new SaslServerFactory(SaslMechanisms.OAuthBearer, maxReauth, () => new OAuthBearerServer(validator), name => name)
        {
            Jwks = validator as JwksValidator,
        };
    }

    private static JaasEntry LoginOf(ListenerConfig own, string mechanism)
    {
        const string Key = "sasl.jaas.config";
        var name = $"listener.name.{own.ListenerName.ToLowerInvariant()}.{mechanism.ToLowerInvariant()}.{Key}";
        var text = own.MechanismText(mechanism, Key)
            ?? throw new ConfigException(
                $"Could not find a 'KafkaServer' or '{own.ListenerName.ToLowerInvariant()}.KafkaServer' entry in the JAAS configuration "
                    + $"with the login module {LoginModules.ModuleOf(mechanism)}, which {mechanism} requires. "
                    + $"Set {name}, or add the module to the file named by {LoginModules.FileProperty}FILE in KAFKA_OPTS"
            );
        var entry = JaasConfig.ParseSingle(name, text);
        return LoginModules.SpeaksFor(entry, mechanism) ? entry : throw new ConfigException($"{name}: {entry.Module} does not support {mechanism}");
    }

    private static int Number(string? text) => int.Parse(text!, CultureInfo.InvariantCulture);

    private static T Guarded<T>(Func<T> create)
    {
        try
        {
            return create();
        }
        catch (TlsException e)
        {
            throw new ConfigException(e.Message);
        }
    }
}
