using System.Globalization;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>How the source reads <c>0000-00-00</c> (<c>zeroDateTimeBehavior</c>).</summary>
internal enum ZeroDateBehavior
{
    Text,
    Exception,
    ConvertToNull,
    Round,
}

/// <summary>The parameters of MySQL's and MariaDB's Connector/J. Each is applied, harmless, reported in <see cref="Remarks"/> or rejected.</summary>
internal sealed class MySqlOptions
{
    // These tune the Java driver or request behavior that this dialect always has.
    private static readonly string[] Harmless =
    [
        "useCursorFetch",
        "defaultFetchSize",
        "rewriteBatchedStatements",
        "useServerPrepStmts",
        "cachePrepStmts",
        "prepStmtCacheSize",
        "prepStmtCacheSqlLimit",
        "useUnicode",
        "autoReconnect",
        "autoReconnectForPools",
        "maxReconnects",
        "initialTimeout",
        "tcpKeepAlive",
        "tcpNoDelay",
        "useLocalSessionState",
        "useLocalTransactionState",
        "cacheResultSetMetadata",
        "cacheServerConfiguration",
        "elideSetAutoCommits",
        "maintainTimeStats",
        "allowMultiQueries",
        "useLegacyDatetimeCode",
        "useJDBCCompliantTimezoneShift",
        "useInformationSchema",
        "nullCatalogMeansCurrent",
        "nullDatabaseMeansCurrent",
        "nullNamePatternMatchesAll",
        "useAffectedRows",
        "useBulkStmts",
        "useBatchMultiSend",
        "usePipelineAuth",
        "permitMysqlScheme",
        "maxAllowedPacket",
        "netTimeoutForStreamingResults",
        "autoDeserialize",
        "tinyInt1isBit",
        "characterSetResults",
    ];

    // An unknown parameter with one of these in its name could protect the connection or change its target.
    private static readonly string[] Sensitive = ["ssl", "tls", "cert", "store", "cipher", "auth", "socket", "socks", "pipe", "interceptor", "credential"];

    private static readonly (string Name, bool Value)[] Unsupported =
    [
        ("noDatetimeStringSync", true),
        ("padCharsWithSpace", true),
        ("blobsAreStrings", true),
        ("functionsNeverReturnBlobs", true),
        ("useOldAliasMetadataBehavior", true),
        ("sendFractionalSeconds", false),
        ("treatMysqlDatetimeAsTimestamp", false),
    ];

    private readonly Dictionary<string, string> _unread;

    /// <exception cref="FormatException">A parameter is invalid or unsupported.</exception>
    public MySqlOptions(Dictionary<string, string> parameters, bool isMariaDb)
    {
        _unread = parameters;
        User = Take("user") ?? "";
        Password = Take("password") ?? "";
        ConnectTimeoutSeconds = TakeSeconds("connectTimeout") ?? 30;
        SocketTimeoutSeconds = TakeSeconds("socketTimeout") ?? 0;
        Compresses = TakeFlag("useCompression") ?? false;
        AllowsPublicKeyRetrieval = TakeFlag("allowPublicKeyRetrieval") ?? false;
        ServerPublicKeyFile = Take("serverRSAPublicKeyFile") ?? "";
        CreatesDatabase = TakeFlag("createDatabaseIfNotExist") ?? false;
        IsFailoverReadOnly = TakeFlag("failOverReadOnly") ?? !isMariaDb;
        ReadsYearAsDate = TakeFlag("yearIsDateType") ?? true;
        ReadsTinyIntAsBoolean = (TakeFlag("transformedBitIsBoolean") ?? false) && TakeFlag("tinyInt1isBit") != false;
        ZeroDates = Take("zeroDateTimeBehavior")?.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant() switch
        {
            null => ZeroDateBehavior.Text,
            "EXCEPTION" => ZeroDateBehavior.Exception,
            "CONVERTTONULL" => ZeroDateBehavior.ConvertToNull,
            "ROUND" => ZeroDateBehavior.Round,
            _ => throw new FormatException("zeroDateTimeBehavior must be EXCEPTION, CONVERT_TO_NULL or ROUND"),
        };
        SessionVariables = ReadSessionVariables();
        SessionTimeZone = ReadTimeZone();
        Tls = new MySqlTls(this, isMariaDb);
        CheckRemaining();
    }

    public string User { get; }

    public string Password { get; }

    public uint ConnectTimeoutSeconds { get; }

    public uint SocketTimeoutSeconds { get; }

    public bool Compresses { get; }

    public bool AllowsPublicKeyRetrieval { get; }

    public string ServerPublicKeyFile { get; }

    public bool CreatesDatabase { get; }

    /// <summary>Whether sessions on any host but the first are read-only.</summary>
    public bool IsFailoverReadOnly { get; }

    public bool ReadsYearAsDate { get; }

    public bool ReadsTinyIntAsBoolean { get; }

    public ZeroDateBehavior ZeroDates { get; }

    /// <summary>Comma-separated assignments for a SET statement, or null.</summary>
    public string? SessionVariables { get; }

    /// <summary>The session's time zone, or null for the server's default.</summary>
    public string? SessionTimeZone { get; }

    public MySqlTls Tls { get; }

    /// <summary>Warnings about parameters that have no effect.</summary>
    public List<string> Remarks { get; } = [];

    /// <summary>Consumes a parameter under all of its names and returns the first value, or null.</summary>
    public string? Take(params string[] names)
    {
        string? first = null;
        foreach (var name in names)
            if (_unread.Remove(name, out var value))
                first ??= value;
        return first;
    }

    /// <summary>Consumes a Boolean parameter.</summary>
    public bool? TakeFlag(string name) =>
        Take(name)?.Trim().ToUpperInvariant() switch
        {
            null => null,
            "TRUE" or "YES" or "1" => true,
            "FALSE" or "NO" or "0" => false,
            _ => throw new FormatException($"{name} must be true or false"),
        };

    private uint? TakeSeconds(string name) =>
        Take(name) is not { } text ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds) ? (uint)(((long)milliseconds + 999) / 1000)
        : throw new FormatException($"{name} must be a number of milliseconds");

    private string? ReadSessionVariables()
    {
        if (Take("sessionVariables") is not { Length: > 0 } text)
            return null;
        if (text.Contains("sql_mode", StringComparison.OrdinalIgnoreCase))
            Remarks.Add("The sql_mode in sessionVariables applies only to a source. A sink always uses strict mode.");

        // Semicolons outside of quotes separate assignments too.
        return string.Join('\'', text.Split('\'').Select((part, index) => index % 2 == 0 ? part.Replace(';', ',') : part)).TrimEnd(',');
    }

    private string? ReadTimeZone()
    {
        var zone = Take("connectionTimeZone", "serverTimezone", "timezone");
        var isForced = TakeFlag("forceConnectionTimeZoneToSession") ?? false;
        if (zone is null || zone.Equals("SERVER", StringComparison.OrdinalIgnoreCase))
            return null;
        if (isForced && zone.Equals("LOCAL", StringComparison.OrdinalIgnoreCase))
            throw new FormatException("forceConnectionTimeZoneToSession requires a named time zone instead of LOCAL");
        if (isForced)
            return zone is "UTC" or "GMT" ? "+00:00" : zone;
        Remarks.Add("The time zone in connection.url has no effect: DATETIME values are in db.timezone, and TIMESTAMP values are instants.");
        return null;
    }

    private void CheckRemaining()
    {
        foreach (var (name, value) in Unsupported)
            if (TakeFlag(name) == value)
                throw new FormatException($"{name}={(value ? "true" : "false")} is not supported");
        foreach (var name in (string[])["allowLoadLocalInfile", "allowLocalInfile", "allowUrlInLocalInfile"])
            if (TakeFlag(name) == true)
                Remarks.Add($"The parameter {name} has no effect: LOAD DATA LOCAL is always disabled.");
        if (
            Take("characterEncoding") is { } encoding
            && !encoding.Replace("-", "", StringComparison.Ordinal).StartsWith("utf8", StringComparison.OrdinalIgnoreCase)
        )
            Remarks.Add("The parameter characterEncoding has no effect: the connection uses utf8mb4, and the server converts text for each column.");
        foreach (var name in _unread.Keys.Except(Harmless, StringComparer.OrdinalIgnoreCase))
        {
            if (Sensitive.Any(word => name.Contains(word, StringComparison.OrdinalIgnoreCase)))
                throw new FormatException($"the parameter {name} is not supported, and ignoring it could make the connection less secure");
            Remarks.Add($"The parameter {name} is unknown and has no effect.");
        }
    }
}
