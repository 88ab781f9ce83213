using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Transport.Tls;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Connections;

/// <summary>The parsed connection keys. Parsing performs no I/O, and its errors never quote the connection string.</summary>
internal sealed class ConnectionConfig
{
    private const int PemProbeBytes = 8192;

    // Options that the driver would ignore or apply to its own TLS implementation.
    private static readonly string[] TlsOptions =
    [
        "tlsCAFile",
        "tlsCertificateKeyFile",
        "tlsCertificateKeyFilePassword",
        "tlsInsecure",
        "tlsAllowInvalidHostnames",
        "sslInvalidHostNameAllowed",
        "tlsAllowInvalidCertificates",
    ];

    private readonly Dictionary<string, string> _options = new(StringComparer.OrdinalIgnoreCase);
    private readonly (string Path, string Password) _trustStore;
    private readonly (string Path, string Password) _keyStore;

    /// <exception cref="ConfigException">A value is invalid or not supported.</exception>
    public ConnectionConfig(ConfigValues values, string defaultUri)
    {
        var uri = values.Originals.GetValueOrDefault(ConnectionKeys.Uri, defaultUri).Trim();
        var parts = uri.Split('?', 2);
        var driverOptions = new List<string>();
        foreach (var option in parts.Length == 1 ? [] : parts[1].Split(['&', ';'], StringSplitOptions.RemoveEmptyEntries))
        {
            var pair = option.Split('=', 2);
            if (option.Equals("authMechanism=DEFAULT", StringComparison.OrdinalIgnoreCase))
                continue;
            _options[pair[0]] = Uri.UnescapeDataString(pair[^1]);
            if (!TlsOptions.Contains(pair[0], StringComparer.OrdinalIgnoreCase))
                driverOptions.Add(option);
        }

        Url = Parse(driverOptions.Count == 0 ? parts[0] : $"{parts[0]}?{string.Join('&', driverOptions)}");
        var scheme = uri[..(uri.IndexOf("://", StringComparison.Ordinal) + 3)];
        var hosts = parts[0][scheme.Length..].Split('@')[^1].Split('/')[0];
        Address = scheme + string.Join(',', hosts.Split(',').Order(StringComparer.Ordinal));

        _trustStore = Store(values, "connection.ssl.truststore", "tlsCAFile");
        _keyStore = Store(values, "connection.ssl.keystore", "tlsCertificateKeyFile");
        if (values.GetString("server.api.version").Length > 0)
            ServerApi = new(ServerApiVersion.V1, values.GetBoolean("server.api.strict"), values.GetBoolean("server.api.deprecation.errors"));
        RejectUnsupported(values);
    }

    public MongoUrl Url { get; }

    /// <summary>The scheme and the sorted hosts, without credentials or options.</summary>
    public string Address { get; }

    public ServerApi? ServerApi { get; }

    public bool HasOption(string name) => _options.ContainsKey(name);

    /// <summary>Maps the stores to Kafka's <c>ssl.</c> keys. Reads the start of each file to detect PEM.</summary>
    public TlsSettings ReadTlsSettings() =>
        new(key =>
            key switch
            {
                "ssl.truststore.type" => TypeOf(_trustStore.Path),
                "ssl.truststore.location" => NullIfEmpty(_trustStore.Path),
                "ssl.truststore.password" => NullIfEmpty(_trustStore.Password),
                "ssl.keystore.type" => TypeOf(_keyStore.Path),
                "ssl.keystore.location" => NullIfEmpty(_keyStore.Path),
                "ssl.keystore.password" or "ssl.key.password" => NullIfEmpty(_keyStore.Password),
                // As in the Java driver, tlsInsecure disables only the host name check.
                "ssl.endpoint.identification.algorithm" when IsOn("tlsInsecure") || IsOn("tlsAllowInvalidHostnames") || IsOn("sslInvalidHostNameAllowed") => "",
                _ => null,
            }
        );

    private static MongoUrl Parse(string uri)
    {
        try
        {
            return new MongoUrl(uri);
        }
        catch (Exception error) when (error is MongoException or ArgumentException or FormatException or OverflowException)
        {
            throw Invalid("Expected mongodb://[user:password@]host[:port][,...][/database][?options]. Percent-encode @ : / ? % in credentials");
        }
    }

    private static ConfigException Invalid(string reason) => new(ConnectionKeys.Uri, ConfigValue.Hidden, reason);

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    private static string TypeOf(string path)
    {
        if (!File.Exists(path))
            return "JKS";
        using var file = File.OpenRead(path);
        var start = new byte[PemProbeBytes];
        return start.AsSpan(0, file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)).IndexOf("-----BEGIN"u8) >= 0 ? "PEM" : "JKS";
    }

    private (string Path, string Password) Store(ConfigValues values, string key, string option)
    {
        var (path, password) = values.GetString(key) is { Length: > 0 } configured
            ? (configured, values.Originals.GetValueOrDefault(key + "Password", ""))
            : (_options.GetValueOrDefault(option, ""), _options.GetValueOrDefault(option + "Password", ""));
        if (path.Length > 0 && !Url.UseTls)
            throw Invalid($"{key} or {option} is set, but the connection would not be encrypted. Add tls=true");
        return (path, password);
    }

    private bool IsOn(string option) => _options.GetValueOrDefault(option, "").Equals("true", StringComparison.OrdinalIgnoreCase);

    private void RejectUnsupported(ConfigValues values)
    {
        const string CustomAuthentication = "mongo.custom.auth.mechanism.enable";
        if (values.GetBoolean(CustomAuthentication))
            throw new ConfigException(CustomAuthentication, true, "Java credential providers are not supported");
        if (IsOn("tlsAllowInvalidCertificates"))
            throw Invalid("tlsAllowInvalidCertificates is not supported. Set connection.ssl.truststore instead");
        if (Url.AuthenticationMechanism?.ToUpperInvariant() is not (null or "SCRAM-SHA-1" or "SCRAM-SHA-256" or "MONGODB-X509" or "PLAIN"))
            throw Invalid("The authMechanism is not supported. Use SCRAM-SHA-256, SCRAM-SHA-1, MONGODB-X509 or PLAIN");
    }
}
