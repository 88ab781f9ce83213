using System.Collections.Frozen;
using System.Globalization;
using Barnabas.Configuration;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>
/// The parameters of PostgreSQL's JDBC driver, from the URL's query or from separate settings. Parameters that affect the target or security are applied, or
/// rejected if unsupported. Driver tuning parameters are ignored.
/// </summary>
internal sealed class PostgreSqlParameters(NpgsqlConnectionStringBuilder builder)
{
    // Npgsql's limit.
    private const int MaxLoginSeconds = 1024;

    private static readonly FrozenSet<string> Tuning = FrozenSet.Create(
        "adaptiveFetch",
        "adaptiveFetchMaximum",
        "adaptiveFetchMinimum",
        "allowEncodingChanges",
        "assumeMinServerVersion",
        "autosave",
        "binaryTransfer",
        "binaryTransferDisable",
        "binaryTransferEnable",
        "cancelSignalTimeout",
        "classLoaderStrategy",
        "cleanupSavepoints",
        "connectExecutor",
        "connectExecutorArg",
        "convertBooleanToNumeric",
        "databaseMetadataCacheFields",
        "databaseMetadataCacheFieldsMiB",
        "defaultRowFetchSize",
        "disableColumnSanitiser",
        "escapeSyntaxCallMode",
        "flushCacheOnDdl",
        "groupStartupParameters",
        "gsslib",
        "gssResponseTimeout",
        "gssUseDefaultCreds",
        "hideUnprivilegedObjects",
        "jaasApplicationName",
        "jaasLogin",
        "loggerFile",
        "loggerLevel",
        "logServerErrorDetail",
        "logUnclosedConnections",
        "maxResultBuffer",
        "maxSendBufferSize",
        "pemKeyAlgorithm",
        "preferQueryMode",
        "preparedStatementCacheQueries",
        "preparedStatementCacheSizeMiB",
        "prepareThreshold",
        "protocolVersion",
        "quoteReturningIdentifiers",
        "readOnlyMode",
        "reWriteBatchedInserts",
        "reWriteBatchedInsertsSize",
        "scramMaxIterations",
        "sslfactoryarg",
        "sslResponseTimeout",
        "sspiServiceClass",
        "stringtype",
        "tcpNoDelay",
        "unknownLength",
        "useSpnego",
        "xmlFactoryFactory"
    );

    private static readonly Dictionary<string, SslMode> SslModes = new(StringComparer.OrdinalIgnoreCase)
    {
        ["disable"] = SslMode.Disable,
        ["allow"] = SslMode.Allow,
        ["prefer"] = SslMode.Prefer,
        ["require"] = SslMode.Require,
        ["verify-ca"] = SslMode.VerifyCA,
        ["verify-full"] = SslMode.VerifyFull,
    };

    private static readonly FrozenDictionary<string, string> Refused = new Dictionary<string, string>
    {
        ["authenticationPluginClassName"] = "a Java class cannot run here; give the password as connection.password",
        ["localSocketAddress"] = "the operating system chooses the local address",
        ["replication"] = "the connector uses queries, not the write-ahead log",
        ["service"] = "pg_service.conf is not read; write its settings into the URL",
        ["socketFactory"] = "a Java class cannot run here; name a host that is reached directly",
        ["socketFactoryArg"] = "a Java class cannot run here; name a host that is reached directly",
        ["sslhostnameverifier"] = "a Java class cannot run here; sslmode=verify-full compares the host's name",
        ["sslpasswordcallback"] = "a Java class cannot run here; give the key's password as sslpassword",
    }.ToFrozenDictionary();

    private static readonly FrozenDictionary<string, Action<PostgreSqlParameters, string>> Followed = new Dictionary<
        string,
        Action<PostgreSqlParameters, string>
    >
    {
        ["user"] = (to, value) => to.Builder.Username = value,
        ["password"] = (to, value) => to.Builder.Password = value,
        ["PGHOST"] = (to, value) => to.Builder.Host = value,
        ["PGPORT"] = (to, value) => to.Builder.Port = Number(value),
        ["PGDBNAME"] = (to, value) => to.Builder.Database = value,
        ["ApplicationName"] = (to, value) => to.Builder.ApplicationName = value,
        ["currentSchema"] = (to, value) => to.Builder.SearchPath = value,
        ["options"] = (to, value) => to.AddOptions(value),
        ["readOnly"] = (to, value) => to.AddOptions(IsTrue(value) ? "-c default_transaction_read_only=on" : ""),
        ["ssl"] = (to, value) => to._tls = to._tls with { IsRequested = value.Length == 0 || IsTrue(value) },
        ["sslmode"] = (to, value) =>
            to._tls = to._tls with { Mode = SslModes.TryGetValue(value, out var mode) ? mode : throw Wrong(string.Join(", ", SslModes.Keys)) },
        ["sslfactory"] = (to, value) => to._tls = to._tls with { Factory = value },
        ["sslrootcert"] = (to, value) => to._tls = to._tls with { RootCertificate = value },
        ["sslcert"] = (to, value) => to._tls = to._tls with { Certificate = value },
        ["sslkey"] = (to, value) => to._tls = to._tls with { Key = value },
        ["sslpassword"] = (to, value) => to._tls = to._tls with { Password = value },
        ["sslNegotiation"] = (to, value) => to.Builder.SslNegotiation = OneOf<SslNegotiation>(value),
        ["channelBinding"] = (to, value) => to.Builder.ChannelBinding = OneOf<ChannelBinding>(value),
        ["gssEncMode"] = (to, value) => to.Builder.GssEncryptionMode = value == "allow" ? GssEncryptionMode.Disable : OneOf<GssEncryptionMode>(value),
        ["kerberosServerName"] = (to, value) => to.Builder.KerberosServiceName = value,
        ["requireAuth"] = (to, value) => to.Builder.RequireAuth = string.Join(',', value.Split(',', StringSplitOptions.TrimEntries).Select(Method)),
        ["targetServerType"] = (to, value) => to.Builder.TargetSessionAttributes = ServerType(value),
        ["loadBalanceHosts"] = (to, value) => to.Builder.LoadBalanceHosts = IsTrue(value),
        ["hostRecheckSeconds"] = (to, value) => to.Builder.HostRecheckSeconds = Number(value),
        // Npgsql has a single timeout for both, so the smaller one applies.
        ["connectTimeout"] = (to, value) => to.LimitLogin(Number(value)),
        ["loginTimeout"] = (to, value) => to.LimitLogin(Number(value)),
        ["socketTimeout"] = (to, value) => to.SetSocketTimeout(Number(value)),
        ["queryTimeout"] = (to, value) => to.SetSocketTimeout(Number(value)),
        ["tcpKeepAlive"] = (to, value) => to.Builder.TcpKeepAlive = IsTrue(value),
        ["receiveBufferSize"] = (to, value) => to.Builder.SocketReceiveBufferSize = Math.Max(0, Number(value)),
        ["sendBufferSize"] = (to, value) => to.Builder.SocketSendBufferSize = Math.Max(0, Number(value)),
    }.ToFrozenDictionary();

    private readonly List<string> _remarks = [];
    private PostgreSqlTlsSettings _tls = new();

    /// <summary>The connection string built so far.</summary>
    public NpgsqlConnectionStringBuilder Builder { get; } = builder;

    /// <summary>Warnings about unknown parameters.</summary>
    public IReadOnlyList<string> Remarks => _remarks;

    /// <exception cref="FormatException">The value is invalid, or the parameter is unsupported and cannot be ignored.</exception>
    public void Set(string name, string value)
    {
        if (name.ToUpperInvariant() is "HOST" or "PORT" or "DBNAME")
            name = "PG" + name.ToUpperInvariant();
        if (Refused.TryGetValue(name, out var reason))
            throw new FormatException($"the parameter {name} is not supported: {reason}");
        if (Tuning.Contains(name))
            return;
        if (!Followed.TryGetValue(name, out var follow))
        {
            var nearest = UnknownKeys.Nearest(name, Followed.Keys.Concat(Tuning).Concat(Refused.Keys));
            _remarks.Add($"The connection parameter {name} is unknown and has no effect.{(nearest is null ? "" : $" Did you mean {nearest}?")}");
            return;
        }

        try
        {
            follow(this, value);
        }
        catch (Exception error) when (error is ArgumentException or FormatException or OverflowException)
        {
            throw new FormatException($"the parameter {name} is not valid: {error.Message}", error);
        }
    }

    /// <summary>Resolves the TLS settings after all parameters are read. Returns null if the connection string covers them.</summary>
    /// <exception cref="FormatException">A file is missing, or an unsupported Java class is named.</exception>
    public PostgreSqlTls? Tls() => _tls == new PostgreSqlTlsSettings() ? null : PostgreSqlTls.Apply(_tls, Builder);

    private static bool IsTrue(string value) => value.Equals("true", StringComparison.OrdinalIgnoreCase);

    private static int Number(string value) => int.Parse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    private static T OneOf<T>(string value)
        where T : struct, Enum =>
        Enum.TryParse<T>(value, ignoreCase: true, out var known) && !int.TryParse(value, out _)
            ? known
            : throw Wrong(string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant());

    private static FormatException Wrong(string known) => new("it must be one of " + known);

    private static string ServerType(string value) =>
        value.ToUpperInvariant() switch
        {
            "ANY" => "any",
            "PRIMARY" or "MASTER" => "primary",
            "SECONDARY" or "SLAVE" => "standby",
            "PREFERPRIMARY" => "prefer-primary",
            "PREFERSECONDARY" or "PREFERSLAVE" => "prefer-standby",
            _ => throw Wrong("any, primary, secondary, preferPrimary, preferSecondary"),
        };

    private static string Method(string value) =>
        (value.StartsWith('!') ? "!" : "")
        + value.TrimStart('!') switch
        {
            "password" => "Password",
            "md5" => "MD5",
            "gss" => "GSS",
            "sspi" => "SSPI",
            "scram-sha-256" => "ScramSHA256",
            "none" => "None",
            _ => throw Wrong("password, md5, gss, sspi, scram-sha-256, none"),
        };

    private void AddOptions(string options) => Builder.Options = $"{Builder.Options} {options}".Trim();

    private void LimitLogin(int seconds)
    {
        if (seconds <= 0)
            return;
        var limit = Math.Min(seconds, MaxLoginSeconds);
        Builder.Timeout = Builder.ShouldSerialize("Timeout") ? Math.Min(limit, Builder.Timeout) : limit;
    }

    private void SetSocketTimeout(int seconds)
    {
        if (seconds > 0)
            Builder.CommandTimeout =
                Builder.CommandTimeout > 0 && Builder.ShouldSerialize("Command Timeout") ? Math.Min(seconds, Builder.CommandTimeout) : seconds;
    }
}
