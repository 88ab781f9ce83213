using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Fms.Demo;

/// <summary>The stores that the demo writes to in addition to its SQL database.</summary>
/// <param name="ParquetDirectory">The local directory for Parquet files; null for the default.</param>
/// <param name="RemoteTargets">The other stores, at most one of each kind.</param>
public sealed record SinkOptions(string? ParquetDirectory, IReadOnlyList<SinkTarget> RemoteTargets);

/// <summary>A store, and the settings that point a sink connector of <c>samples/fms</c> to it. Errors never quote a URL, which can have a password.</summary>
public sealed partial class SinkTarget
{
    private const string DefaultDatabase = "fms";

    private SinkTarget(string kind, string address, Dictionary<string, string?> settings)
    {
        (Kind, Address, Settings) = (kind, address, settings);

        // One group per destination, so that a new destination receives the whole topic of a reused data directory.
        GroupId = $"connect-{ConnectorOf(kind)}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(address)), 0, 4)}";
        settings["consumer.override.group.id"] = GroupId;
    }

    /// <summary>The connector names of all kinds of store.</summary>
    internal static IEnumerable<string> Connectors => ((string[])["Parquet", "HDFS", "S3", "MongoDB"]).Select(ConnectorOf);

    internal string Kind { get; }

    /// <summary>The location of the readings, without credentials.</summary>
    internal string Address { get; }

    internal IReadOnlyDictionary<string, string?> Settings { get; }

    internal string GroupId { get; }

    internal string Connector => ConnectorOf(Kind);

    internal string ExampleFile => $"{Kind.ToLowerInvariant()}-sink.json";

    /// <summary>Whether the demo succeeds even if this store fails.</summary>
    internal bool IsOptional { get; private init; }

    /// <summary>Parquet files in HDFS.</summary>
    /// <param name="url">An <c>hdfs</c>, <c>webhdfs</c> or <c>swebhdfs</c> URL.</param>
    /// <param name="httpPort">The NameNode's HTTP port; null for the default.</param>
    /// <exception cref="FormatException">The URL is invalid.</exception>
    public static SinkTarget Hdfs(string url, int? httpPort)
    {
        if (ParsePlainUrl(url) is not { Scheme: "hdfs" or "webhdfs" or "swebhdfs" } parsed)
            throw new FormatException("expected hdfs://HOST:PORT/PATH, without a user, a query or a fragment");
        if (httpPort is not null && parsed is { Scheme: not "hdfs", Port: >= 0 })
            throw new FormatException($"the port of a {parsed.Scheme} URL is the HTTP port, so a separate HTTP port cannot be set");
        Dictionary<string, string?> settings = new()
        {
            ["store.url"] = parsed.AbsoluteUri,
            ["hdfs.http.port"] = httpPort?.ToString(CultureInfo.InvariantCulture),
        };
        return new SinkTarget("HDFS", parsed.AbsoluteUri.TrimEnd('/'), settings);
    }

    /// <summary>Parquet files in S3. The worker finds its credentials through the AWS SDK's default chain.</summary>
    /// <param name="url">The bucket and an optional prefix, as <c>s3://bucket/prefix</c>.</param>
    /// <param name="endpoint">The URL of an S3-compatible server; null for Amazon S3.</param>
    /// <param name="region">The bucket's region.</param>
    /// <exception cref="FormatException">An argument is invalid.</exception>
    public static SinkTarget S3(string url, string? endpoint, string region)
    {
        if (S3Url().Match(url) is not { Success: true } match)
            throw new FormatException("expected s3://BUCKET/PREFIX, without credentials or a port");
        if (endpoint is not null && ParsePlainUrl(endpoint) is not { Scheme: "http" or "https" })
            throw new FormatException("the endpoint must be http://HOST:PORT or https://HOST:PORT, without credentials");
        if (region is "" || !region.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw new FormatException("the region must be a name such as us-east-1");
        var (bucket, prefix) = (match.Groups["bucket"].Value, match.Groups["prefix"].Value.Split('/', StringSplitOptions.RemoveEmptyEntries));
        Dictionary<string, string?> settings = new()
        {
            ["store.url"] = endpoint,
            ["s3.bucket.name"] = bucket,
            ["s3.region"] = region,
            ["topics.dir"] = string.Join('/', prefix.Append("topics")),
        };
        var address = "s3://" + string.Join('/', prefix.Prepend(bucket));
        return new SinkTarget("S3", endpoint is null ? address : $"{address} at {endpoint.TrimEnd('/')}", settings);
    }

    /// <summary>The collection <c>sensor_data</c> in the connection string's database, or else in <c>fms</c>.</summary>
    /// <exception cref="FormatException">The connection string is invalid.</exception>
    public static SinkTarget MongoDb(string uri)
    {
        if (MongoDbUri().Match(uri) is not { Success: true } match)
            throw new FormatException("expected mongodb://[USER:PASSWORD@]HOST[:PORT][/DATABASE][?OPTIONS], with @ : / ? % percent-encoded in credentials");

        // In a connection string, admin selects the authentication database. It is not meant for application data.
        var database = Uri.UnescapeDataString(match.Groups["database"].Value) is not ("" or "admin") and var named ? named : DefaultDatabase;
        var address = $"{match.Groups["scheme"].Value}{match.Groups["hosts"].Value}/{database}";
        return new SinkTarget("MongoDB", address, new() { ["connection.uri"] = uri, ["database"] = database });
    }

    /// <summary>Parquet files in a local directory, given its absolute path.</summary>
    internal static SinkTarget Local(string directory, bool isOptional)
    {
        var segments = directory.Split(Path.DirectorySeparatorChar, StringSplitOptions.RemoveEmptyEntries).Select(Uri.EscapeDataString);
        var url = OperatingSystem.IsWindows() ? new Uri(directory).AbsoluteUri : "file:///" + string.Join('/', segments);
        return new SinkTarget("Parquet", directory, new() { ["store.url"] = url }) { IsOptional = isOptional };
    }

    private static string ConnectorOf(string kind) => $"fms-{kind.ToLowerInvariant()}";

    private static Uri? ParsePlainUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Host.Length: > 0, UserInfo: "", Query: "", Fragment: "" } ? url : null;

    [GeneratedRegex(@"^s3a?://(?<bucket>[A-Za-z0-9._-]+)(?<prefix>/.*)?\z")]
    private static partial Regex S3Url();

    // Without user information, an @ in the options probably ends a password that is not percent-encoded.
    [GeneratedRegex(
        @"^(?<scheme>mongodb(\+srv)?://)(?<user>[^@/?]+@)?(?<hosts>((\[[0-9A-Fa-f:.]+\]|[\w.%-]+)(:[0-9]{1,5})?(,|(?=[/?]|\z)))+)"
            + @"(/(?<database>[^@/?]*))?(\?(?(user).*|[^@]*))?\z"
    )]
    private static partial Regex MongoDbUri();
}
