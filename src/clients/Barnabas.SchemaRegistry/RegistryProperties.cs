using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Configuration.Security;
using Barnabas.Transport.Sasl.OAuth;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.SchemaRegistry;

/// <summary>Reads the connection properties of Confluent's registry clients. Each key may have the prefix <c>schema.registry.</c>.</summary>
internal sealed class RegistryProperties(IReadOnlyDictionary<string, string> properties)
{
    public const string UrlKey = Prefix + "url";

    private const string Prefix = "schema.registry.";
    private const string HostVerificationKey = "ssl.endpoint.identification.algorithm";

    private static readonly string[] s_keys =
    [
        "basic.auth.credentials.source",
        "basic.auth.user.info",
        "bearer.auth.credentials.source",
        "bearer.auth.token",
        "bearer.auth.issuer.endpoint.url",
        "bearer.auth.client.id",
        "bearer.auth.client.secret",
        "bearer.auth.scope",
        "bearer.auth.logical.cluster",
        "bearer.auth.identity.pool.id",
        "http.connect.timeout.ms",
        "http.read.timeout.ms",
        "max.retries",
        "max.schemas.per.subject",
        "proxy.host",
        "proxy.port",
        "ssl.cipher.suites",
        "ssl.client.auth",
        "ssl.enabled.protocols",
        HostVerificationKey,
        "ssl.engine.factory.class",
        "ssl.key.password",
        "ssl.keymanager.algorithm",
        "ssl.keystore.certificate.chain",
        "ssl.keystore.key",
        "ssl.keystore.location",
        "ssl.keystore.password",
        "ssl.keystore.type",
        "ssl.protocol",
        "ssl.provider",
        "ssl.secure.random.implementation",
        "ssl.trustmanager.algorithm",
        "ssl.truststore.certificates",
        "ssl.truststore.location",
        "ssl.truststore.password",
        "ssl.truststore.type",
    ];

    /// <summary>The keys other than <see cref="UrlKey"/>, without a prefix.</summary>
    public static IReadOnlyList<string> Keys => s_keys;

    /// <summary>Whether <see cref="Parse"/> reads the key.</summary>
    public static bool IsKnown(string key) => key == UrlKey || s_keys.Contains(WithoutPrefix(key));

    /// <exception cref="ArgumentException">A property is missing or invalid. The message contains no secret.</exception>
    public static SchemaRegistryOptions Parse(IReadOnlyDictionary<string, string> properties) => new RegistryProperties(properties).ToOptions();

    private static string WithoutPrefix(string key) => key.StartsWith(Prefix, StringComparison.Ordinal) ? key[Prefix.Length..] : key;

    private static bool IsTlsKey(string key) => WithoutPrefix(key).StartsWith("ssl.", StringComparison.Ordinal);

    private SchemaRegistryOptions ToOptions()
    {
        var defaults = new SchemaRegistryOptions { Url = Require(UrlKey) };
        var (basic, (bearer, tokenEndpoint)) = (ReadBasic(), ReadBearer());
        if (basic is not null && (bearer is not null || tokenEndpoint is not null))
            throw new ArgumentException("Set either basic.auth.* or bearer.auth.*, not both.");
        var (tls, proxy, connectTimeout) = (ReadTls(defaults.Time), ReadProxy(), FindTimeout("http.connect.timeout.ms"));
        return defaults with
        {
            Credentials = basic ?? bearer,
            TokenEndpoint = tokenEndpoint,
            Headers = ReadHeader("target-sr-cluster", "bearer.auth.logical.cluster")
                .Concat(ReadHeader("Confluent-Identity-Pool-Id", "bearer.auth.identity.pool.id"))
                .ToDictionary(),
            RequestTimeout = FindTimeout("http.read.timeout.ms") ?? defaults.RequestTimeout,
            MaxRetries = FindNumber("max.retries", 0) ?? defaults.MaxRetries,
            MaxCachedSchemas = FindNumber("max.schemas.per.subject", 1) ?? defaults.MaxCachedSchemas,
            ConfigureHandler = handler =>
            {
                tls?.Configure(handler);
                handler.Proxy = proxy;
                handler.ConnectTimeout = connectTimeout ?? handler.ConnectTimeout;
            },
        };
    }

    private RegistryCredentials? ReadBasic() =>
        Find("basic.auth.credentials.source")?.ToUpperInvariant() switch
        {
            "URL" => null,
            null when Find("basic.auth.user.info") is null => null,
            null or "USER_INFO" => Require("basic.auth.user.info").Split(':', 2) is [var user, var password]
                ? RegistryCredentials.Basic(user, password)
                : throw new ArgumentException("basic.auth.user.info must have the form USER:PASSWORD."),
            _ => throw new ArgumentException("basic.auth.credentials.source must be URL or USER_INFO."),
        };

    private (RegistryCredentials? Token, TokenEndpointOptions? Endpoint) ReadBearer() =>
        Find("bearer.auth.credentials.source")?.ToUpperInvariant() switch
        {
            null when Find("bearer.auth.issuer.endpoint.url") is not null => (null, ReadTokenEndpoint()),
            null when Find("bearer.auth.token") is null => (null, null),
            null or "STATIC_TOKEN" => (RegistryCredentials.Bearer(RequireHeaderValue("bearer.auth.token")), null),
            "OAUTHBEARER" => (null, ReadTokenEndpoint()),
            _ => throw new ArgumentException("bearer.auth.credentials.source must be STATIC_TOKEN or OAUTHBEARER."),
        };

    private TokenEndpointOptions ReadTokenEndpoint() =>
        new()
        {
            Address = RequireAllowedUrl("bearer.auth.issuer.endpoint.url"),
            ClientId = Require("bearer.auth.client.id"),
            ClientSecret = Require("bearer.auth.client.secret"),
            Scope = Find("bearer.auth.scope"),
            Tls = new(s_keys.Where(key => IsTlsKey(key) && key != HostVerificationKey && Find(key) is not null).ToDictionary(key => key, Require)),
        };

    private Uri RequireAllowedUrl(string key)
    {
        if (!Uri.TryCreate(Require(key), UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new ArgumentException($"{key} must be an http or https URL.");
        try
        {
            OAuthAllowList.OfProcess.Check(key, Require(key), url);
            return url;
        }
        catch (ConfigException e)
        {
            throw new ArgumentException(e.Message, e);
        }
    }

    private TlsContext? ReadTls(TimeProvider time)
    {
        if (!properties.Keys.Any(IsTlsKey))
            return null;
        try
        {
            // An empty value means unset, except that it disables host name verification.
            return new(new(key => key == HostVerificationKey ? FindRaw(key) : Find(key)), time, NullLogger.Instance);
        }
        catch (TlsException e)
        {
            throw new ArgumentException($"Invalid {Prefix}ssl.* configuration: {e.Message}", e);
        }
    }

    private System.Net.WebProxy? ReadProxy()
    {
        if (Find("proxy.host") is not { } host)
            return null;
        return Uri.TryCreate($"http://{host}:{Require("proxy.port")}", UriKind.Absolute, out var url) && url.AbsolutePath == "/"
            ? new(url)
            : throw new ArgumentException("proxy.host and proxy.port must be a host name and a port number.");
    }

    private (string, string)[] ReadHeader(string name, string key) => Find(key) is null ? [] : [(name, RequireHeaderValue(key))];

    private string RequireHeaderValue(string key) =>
        Require(key).AsSpan().ContainsAnyExceptInRange(' ', '~') ? throw new ArgumentException($"{key} must be printable ASCII.") : Require(key);

    private TimeSpan? FindTimeout(string key) =>
        FindNumber(key, 0) switch
        {
            null => null,
            0 => Timeout.InfiniteTimeSpan,
            { } milliseconds => TimeSpan.FromMilliseconds(milliseconds),
        };

    private int? FindNumber(string key, int min)
    {
        if (Find(key) is not { } text)
            return null;
        return int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= min
            ? number
            : throw new ArgumentException($"{key} must be an integer of at least {min}.");
    }

    private string Require(string key) => Find(key) ?? throw new ArgumentException($"Missing required configuration \"{key}\".");

    private string? Find(string key) => FindRaw(key) is { Length: > 0 } value ? value : null;

    private string? FindRaw(string key) => (properties.GetValueOrDefault(Prefix + key) ?? properties.GetValueOrDefault(key))?.Trim();
}
