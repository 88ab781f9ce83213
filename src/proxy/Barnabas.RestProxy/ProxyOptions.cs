using System.Text.RegularExpressions;
using Barnabas.Client.Memory;
using Barnabas.Configuration;
using Barnabas.Registry;
using Barnabas.Registry.Rest;
using Barnabas.Registry.Security;
using Barnabas.RestProxy.Records;
using Barnabas.Web;
using Barnabas.Web.Rest;
using Microsoft.Extensions.Logging;

namespace Barnabas.RestProxy;

/// <summary>The validated configuration of a proxy.</summary>
/// <param name="Rest">The listeners and their security.</param>
/// <param name="Limits">The limits of the HTTP server.</param>
/// <param name="Client">The properties of the Kafka clients.</param>
/// <param name="Schemas">The schema registry, or null if there is none.</param>
/// <param name="MaxCallers">The maximum number of Kafka users that have clients at the same time.</param>
/// <param name="SharesCredentials">Whether anonymous callers may act with the proxy's own credentials.</param>
internal sealed record ProxyOptions(
    RestOptions Rest,
    HttpLimits Limits,
    IReadOnlyDictionary<string, string> Client,
    SchemaOptions? Schemas,
    int MaxCallers,
    bool SharesCredentials
)
{
    public const string ShareKey = "barnabas.rest.use.proxy.credentials";
    public const string BufferKey = "barnabas.rest.buffer.bytes";

    private const string RequestKey = "barnabas.rest.max.request.bytes";
    private const string ServersKey = "bootstrap.servers";

    // A request is held as its body, its decompressed body, its records and the producer's batches.
    private const int BufferPerRequest = 8;

    // Ignoring one of these would give callers more access than the operator intended.
    private static readonly string[] UnsupportedRestrictions = ["api.endpoints.allowlist", "api.endpoints.blocklist", PermissionsFile.Key];

    // The proxy always waits for all in-sync replicas, preserves the order of records, and serializes them itself.
    private static readonly string[] FixedClientKeys =
    [
        "acks",
        "enable.idempotence",
        "retries",
        "max.in.flight.requests.per.connection",
        "transactional.id",
        "key.serializer",
        "value.serializer",
    ];

    /// <exception cref="ConfigException">A setting is invalid, or a file that it names cannot be read.</exception>
    public static ProxyOptions Parse(IReadOnlyDictionary<string, string> properties, MemoryBudget memory, TimeProvider time, ILogger logger)
    {
        var settings = new RegistrySettings(properties);
        if (Array.Find(UnsupportedRestrictions, key => settings.Find(key) is not null) is { } restriction)
            throw new ConfigException($"The REST Proxy does not support {restriction}. Remove it, and restrict access with ACLs.");
        var options = new ProxyOptions(
            RestOptions.Read(settings, 8082, ReadOrigins(settings), time, logger),
            ReadLimits(settings, memory),
            ReadClient(settings),
            SchemaOptions.Read(settings),
            (int)settings.Number("barnabas.rest.max.principals", 100),
            settings.Flag(ShareKey, false)
        );
        if (settings.DescribeUnread() is { Length: > 0 } unread)
            ProxyLogMessages.IgnoredSettings(logger, unread);
        return options;
    }

    /// <summary>Whether the TLS settings with a prefix include a client certificate.</summary>
    public static bool HasKeyStore(IReadOnlyDictionary<string, string> properties, string prefix) =>
        properties.ContainsKey(prefix + "ssl.keystore.location") || properties.ContainsKey(prefix + "ssl.keystore.key");

    // An allowed origin may write, so a dot must not match any character.
    private static CorsPolicy? ReadOrigins(RegistrySettings settings) =>
        CorsPolicy.Of(
            string.Join(',', settings.List(CorsPolicy.OriginsKey).Select(origin => origin == "*" ? origin : ToPattern(origin))),
            settings.Find(CorsPolicy.MethodsKey) ?? "",
            string.Join(',', settings.List("access.control.allow.headers").DefaultIfEmpty("Authorization,Content-Encoding,Content-Type"))
        );

    private static string ToPattern(string origin) => Regex.Escape(origin.TrimEnd('/')).Replace(@"\*", ".*", StringComparison.Ordinal);

    private static HttpLimits ReadLimits(RegistrySettings settings, MemoryBudget memory)
    {
        var request = settings.Number(RequestKey, 4 << 20, 256 << 20);
        var buffer = settings.Number(BufferKey, Math.Max(64 << 20, BufferPerRequest * request), long.MaxValue);
        if (buffer < BufferPerRequest * request)
            throw new ConfigException($"{BufferKey} must be at least {BufferPerRequest} times {RequestKey}.");
        return new HttpLimits
        {
            BodyBytes = (int)request,
            HeaderBytes = 16 * 1024,
            Connections = (int)settings.Number("barnabas.rest.max.connections", 2_000),
            SpareConnections = 200,
            Budget = new RequestBudget(memory, buffer),
            Transfer = TimeSpan.FromMilliseconds(settings.Number("barnabas.rest.transfer.timeout.ms", 30_000)),
            Stop = ProxyServer.DrainTimeout + TimeSpan.FromSeconds(2),
        };
    }

    private static Dictionary<string, string> ReadClient(RegistrySettings settings)
    {
        var client = settings.TakeAll("client.", IsClientKey);
        foreach (var (key, value) in settings.TakeAll("producer.", IsClientKey))
            client[key] = value;
        if (settings.Find(ServersKey) is { } servers)
            client.TryAdd(ServersKey, servers);
        if (!client.ContainsKey(ServersKey))
        {
            var hint = settings.Find("zookeeper.connect") is null ? "" : " The proxy cannot find brokers through ZooKeeper (zookeeper.connect).";
            throw new ConfigException($"Missing required configuration \"{ServersKey}\".{hint}");
        }
        client.TryAdd("client.id", "rest-proxy");
        client.TryAdd("linger.ms", "0");
        client.TryAdd("max.block.ms", "10000");
        client.TryAdd("request.timeout.ms", "10000");
        return client;

        static bool IsClientKey(string key) => ConfigDefinitions.Producer.Contains(key) && !FixedClientKeys.Contains(key);
    }
}
