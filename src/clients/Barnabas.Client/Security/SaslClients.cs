using System.Globalization;
using Barnabas.Client.Options;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Transport.Sasl;
using Barnabas.Transport.Sasl.Gssapi;
using Barnabas.Transport.Sasl.OAuth;
using Barnabas.Transport.Sasl.Scram;

namespace Barnabas.Client.Security;

/// <summary>Creates SASL clients from Kafka's <c>sasl.</c> properties.</summary>
/// <param name="Mechanism">sasl.mechanism.</param>
/// <param name="NewExchange">Creates a SASL client for one exchange with the given host.</param>
internal sealed record SaslClients(string Mechanism, Func<string, ISaslClient> NewExchange)
{
    private const string JaasKey = SecuritySettings.Jaas;
    private const string ExtensionPrefix = SaslOptions.JaasExtensionPrefix;

    /// <exception cref="ConfigException">The mechanism is not known, or its login is missing or malformed.</exception>
    public static SaslClients Create(SaslOptions options, ClientEnvironment environment)
    {
        var mechanism = options.Mechanism;
        if (options.TokenProvider is not null && mechanism != SaslMechanisms.OAuthBearer)
            throw new ConfigException(SecuritySettings.Mechanism, mechanism, "Sasl.TokenProvider requires OAUTHBEARER");
        if (ScramMechanism.Find(mechanism) is { } scram)
        {
            var login = LoginOf(options);
            var isToken = IsToken(login);
            var (user, password) = (Required(login, "username"), Required(login, "password"));
            return new(mechanism, _ => new ScramClient(scram, user, password, isToken));
        }
        switch (mechanism)
        {
            case SaslMechanisms.Plain:
                var plain = LoginOf(options);
                var (name, secret) = (Required(plain, "username"), Required(plain, "password"));
                return new(mechanism, _ => new PlainClient(name, secret));
            case SaslMechanisms.OAuthBearer:
                var oauth = OAuthLoginOf(options);
                var (tokenOf, reject) = TokenSourceOf(options, oauth, environment);
                var extensions = oauth
                    .Options.Where(option => option.Key.StartsWith(ExtensionPrefix, StringComparison.Ordinal))
                    .ToDictionary(option => option.Key[ExtensionPrefix.Length..], option => option.Value);
                return new(mechanism, _ => new OAuthBearerClient(tokenOf, extensions) { OnRejected = reject });
            case SaslMechanisms.Gssapi:
                var kerberos = KerberosLogin.Of(LoginOf(options), options["sasl.kerberos.service.name"]);
                var tickets = TicketsOf(kerberos);
                return new(mechanism, host => new GssapiClient(tickets, kerberos.ServiceName, host));
            default:
                throw new ConfigException("sasl.mechanism", mechanism, "unsupported SASL mechanism");
        }
    }

    /// <summary>Returns the credentials of a PLAIN or SCRAM login, or null for another mechanism.</summary>
    /// <exception cref="ConfigException">The login is missing or malformed.</exception>
    public static (string User, string Password)? FindUser(SaslOptions options) =>
        options.Mechanism == SaslMechanisms.Plain || ScramMechanism.Find(options.Mechanism) is not null
            ? (Required(LoginOf(options), "username"), Required(LoginOf(options), "password"))
            : null;

    /// <summary>Creates a token source for an OAUTHBEARER login, or returns null for another mechanism.</summary>
    /// <exception cref="ConfigException">The login is missing or malformed.</exception>
    public static (Func<CancellationToken, ValueTask<string>> Get, Action<string>? Reject)? FindTokenSource(
        SaslOptions options,
        ClientEnvironment environment
    ) => options.Mechanism == SaslMechanisms.OAuthBearer ? TokenSourceOf(options, OAuthLoginOf(options), environment) : null;

    public static JaasEntry LoginOf(SaslOptions options)
    {
        var text = options[JaasKey]
            ?? throw new ConfigException(
                "Could not find a 'KafkaClient' entry in the JAAS configuration. Set sasl.jaas.config, or Sasl.Username and Sasl.Password in a .NET "
                    + $"application. The command-line tools also read a login file named by {LoginModules.FileProperty}FILE in KAFKA_OPTS"
            );
        var entry = JaasConfig.ParseSingle(JaasKey, text);
        return LoginModules.SpeaksFor(entry, options.Mechanism)
            ? entry
            : throw new ConfigException($"sasl.jaas.config: {entry.Module} does not support {options.Mechanism}").Because(FailureCause.MechanismOfOtherModule);
    }

    /// <summary>Whether a SCRAM login uses a delegation token.</summary>
    public static bool IsToken(JaasEntry login) => string.Equals(login["tokenauth"], "true", StringComparison.OrdinalIgnoreCase);

    private static JaasEntry OAuthLoginOf(SaslOptions options) =>
        options[JaasKey] is null ? new JaasEntry(LoginModules.ModuleOf(options.Mechanism), new Dictionary<string, string>()) : LoginOf(options);

    /// <summary>
    /// Selects the source of OAuth tokens. In order of preference: the token provider, the token endpoint, or unsigned tokens if the login specifies them.
    /// </summary>
    private static (Func<CancellationToken, ValueTask<string>> Get, Action<string>? Reject) TokenSourceOf(
        SaslOptions options,
        JaasEntry login,
        ClientEnvironment environment
    )
    {
        const string UrlKey = SecuritySettings.TokenEndpoint;
        if (options.TokenProvider is { } provider)
        {
            var tokens = new ProvidedTokens(provider, environment.Time, environment.LoggerFactory.CreateLogger("Barnabas.Client"));
            return (tokens.GetAsync, tokens.Reject);
        }
        if (options.TokenEndpoint is { } url)
        {
            if (!Uri.TryCreate(url, UriKind.Absolute, out var address) || address.Scheme is not ("https" or "http"))
                throw new ConfigException(UrlKey, UrlCredentials.Hide(url), "it must be an http or https URL; tokens cannot be read from a file");
            OAuthAllowList.OfProcess.Check(UrlKey, url, address);
            var id = options.ClientId ?? Credential(login, "clientId", $"Sasl.ClientId ({SecuritySettings.ClientId})");
            var secret = options.ClientSecret ?? Credential(login, "clientSecret", $"Sasl.ClientSecret ({SecuritySettings.ClientSecret})");
            var endpoint = new TokenEndpointOptions
            {
                Address = address,
                ClientId = id,
                ClientSecret = secret,
                Scope = options.Scope ?? login["scope"],
                EncodesHeader = options["sasl.oauthbearer.header.urlencode"] == "true",
                Timeout = Milliseconds(options, "sasl.login.read.timeout.ms", 10_000),
                RenewalShare = double.TryParse(options["sasl.login.refresh.window.factor"], CultureInfo.InvariantCulture, out var share) ? share : 0.8,
                RetryBackoff = Milliseconds(options, "sasl.login.retry.backoff.ms", 100),
                RetryBackoffMax = Milliseconds(options, "sasl.login.retry.backoff.max.ms", 10_000),
                Tls = new ProviderTls(login.Options),
            };
            var source = new TokenEndpoint(endpoint, environment.Time, environment.LoggerFactory.CreateLogger("Barnabas.Client"));
            return (source.GetAsync, source.Reject);
        }
        if (!UnsecuredTokens.AreAskedFor(login.Options))
            throw new ConfigException($"OAUTHBEARER needs {UrlKey} (Sasl.TokenEndpoint), Sasl.TokenProvider, or unsecuredLogin options in {JaasKey}");
        return (_ => new ValueTask<string>(UnsecuredTokens.Create(login.Options, environment.Time.GetUtcNow())), null);
    }

    private static TimeSpan Milliseconds(SaslOptions options, string key, long otherwise) =>
        TimeSpan.FromMilliseconds(
            options[key] is { Length: > 0 } text && long.TryParse(text, CultureInfo.InvariantCulture, out var value) && value > 0 ? value : otherwise
        );

    private static GssapiLogin TicketsOf(KerberosLogin login)
    {
        try
        {
            return new GssapiLogin(login.Principal, login.UsesKeyTab, login.KeyTab, login.UsesTicketCache, login.TicketCache);
        }
        catch (ArgumentException e)
        {
            throw new ConfigException($"{JaasKey}: {e.Message}");
        }
    }

    private static string Credential(JaasEntry login, string option, string setting) =>
        login[option] is { Length: > 0 } value ? value : throw new ConfigException($"The token endpoint needs {setting}, or the option {option} in {JaasKey}");

    private static string Required(JaasEntry login, string option) =>
        login[option] is { Length: > 0 } value ? value : throw new ConfigException($"sasl.jaas.config: the option {option} of {login.Module} is missing");
}
