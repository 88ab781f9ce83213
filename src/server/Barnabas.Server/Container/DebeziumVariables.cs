using System.Text.RegularExpressions;

namespace Barnabas.Server.Container;

/// <summary>Translates the variables without a prefix that debezium/connect adds to the <c>CONNECT_</c> ones.</summary>
internal static partial class DebeziumVariables
{
    private const string JsonConverter = "org.apache.kafka.connect.json.JsonConverter";

    // The image's default commit interval is left out, because it would repeat a minute of records after a crash.
    private static readonly (string Variable, string Key, string? Default)[] Settings =
    [
        ("BOOTSTRAP_SERVERS", "bootstrap.servers", null),
        ("GROUP_ID", "group.id", "1"),
        ("CONFIG_STORAGE_TOPIC", "config.storage.topic", null),
        ("OFFSET_STORAGE_TOPIC", "offset.storage.topic", null),
        ("STATUS_STORAGE_TOPIC", "status.storage.topic", "connect-status"),
        ("KEY_CONVERTER", "key.converter", JsonConverter),
        ("VALUE_CONVERTER", "value.converter", JsonConverter),
        ("ADVERTISED_HOST_NAME", "rest.advertised.host.name", null),
        ("ADVERTISED_PORT", "rest.advertised.port", null),
        ("OFFSET_FLUSH_INTERVAL_MS", "offset.flush.interval.ms", null),
        ("OFFSET_FLUSH_TIMEOUT_MS", "offset.flush.timeout.ms", null),
        ("SHUTDOWN_TIMEOUT", "task.shutdown.graceful.timeout.ms", "10000"),
    ];

    /// <summary>Whether the service was written for that image, which requires this variable. Applications also have names such as <c>GROUP_ID</c>.</summary>
    public static bool AreUsed(ContainerHost host) => host.Settings.Any(pair => pair is { Key: "CONFIG_STORAGE_TOPIC", Value.Length: > 0 });

    /// <summary>Applies the variables, which take precedence over the <c>CONNECT_</c> ones, as in that image.</summary>
    public static void Apply(ContainerSetup setup)
    {
        var hostName = setup.Take("HOST_NAME");
        foreach (var (variable, key, fallback) in Settings)
        {
            if ((setup.Take(variable) ?? setup.Properties.GetValueOrDefault(key) ?? fallback) is { } value)
                setup.Properties[key] = value;
        }

        if (hostName is not (null or "0.0.0.0"))
            setup.Properties.TryAdd("rest.advertised.host.name", hostName);
        if (LinkedBrokers(setup.Host) is { Length: > 0 } linked)
            setup.Properties.TryAdd("bootstrap.servers", linked);
        var unsupported = setup.TakeAll(JavaVariable().IsMatch).Where(pair => pair.Value is not ("" or "false"));
        setup.WarnIgnored(unsupported.Select(pair => pair.Key), "the worker does not run Java");
        setup.WarnIgnored(setup.TakeAll(name => name == "LOG_LEVEL").Select(pair => pair.Key), "set CONNECT_LOG4J_ROOT_LOGLEVEL instead");
    }

    // Debezium's tutorial names the broker only with docker run --link.
    private static string LinkedBrokers(ContainerHost host) =>
        string.Join(
            ',',
            host.Variables.Where(pair => pair.Key.EndsWith("_PORT_9092_TCP", StringComparison.Ordinal))
                .Select(pair => pair.Value.Replace("tcp://", "", StringComparison.Ordinal))
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    [GeneratedRegex("^(ENABLE_(APICURIO_CONVERTERS|DEBEZIUM_.+|JOLOKIA|JMX_EXPORTER|JFR|OTEL)|HEAP_OPTS|JMXHOST|JMXPORT|KAFKA_CONNECT_PLUGINS_DIR)$")]
    private static partial Regex JavaVariable();
}
