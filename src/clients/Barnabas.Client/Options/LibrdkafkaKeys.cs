using Barnabas.Configuration;

namespace Barnabas.Client.Options;

/// <summary>
/// The librdkafka properties without a Java equivalent that hosted services recommend. Every client accepts them, and logs those that have no effect.
/// Properties that change what is delivered or trusted are not listed, so that a configuration section with one of them is rejected.
/// </summary>
internal static class LibrdkafkaKeys
{
    public const string AddressFamily = "broker.address.family";
    public const string ApiVersionsTimeout = "api.version.request.timeout.ms";
    public const string MetadataRefreshInterval = "topic.metadata.refresh.interval.ms";
    public const string SocketTimeout = "socket.timeout.ms";

    private static readonly string[] Durations = [ApiVersionsTimeout, MetadataRefreshInterval, SocketTimeout];
    private static readonly string[] Switches = ["api.version.request", "log.connection.close", "socket.keepalive.enable", "socket.nagle.disable"];

    private static readonly string[] Texts =
    [
        AddressFamily,
        "api.version.fallback.ms",
        "batch.num.messages",
        "broker.address.ttl",
        "broker.version.fallback",
        "debug",
        "metadata.request.timeout.ms",
        "queue.buffering.max.kbytes",
        "queue.buffering.max.messages",
        "queued.max.messages.kbytes",
        "queued.min.messages",
        "socket.max.fails",
        "topic.metadata.refresh.fast.interval.ms",
    ];

    /// <summary>The settings that describe what the client always does, and are therefore not logged as having no effect.</summary>
    public static IReadOnlyList<(string Name, string Value)> AlwaysInEffect { get; } =
    [("api.version.request", "true"), ("client.dns.lookup", "use_all_dns_ips"), ("socket.keepalive.enable", "true"), ("socket.nagle.disable", "true")];

    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        .. Durations.Select(name => OptionKeys.Like("connections.max.idle.ms", name)),
        .. Switches.Select(name => OptionKeys.Like("enable.idempotence", name)),
        .. Texts.Select(name => OptionKeys.Like("client.id", name)),
    ];

    public static ConfigKey? Find(string name) => All.FirstOrDefault(key => key.Name == name);

    /// <exception cref="ConfigException">The value is invalid.</exception>
    public static IPFamily ParseAddressFamily(string? text) =>
        text?.ToLowerInvariant() switch
        {
            null or "" or "any" => IPFamily.Any,
            "v4" => IPFamily.V4,
            "v6" => IPFamily.V6,
            _ => throw new ConfigException(AddressFamily, text, "String must be one of: any, v4, v6"),
        };
}
