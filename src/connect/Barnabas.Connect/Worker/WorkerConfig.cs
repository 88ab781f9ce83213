using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Rest;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Worker;

/// <summary>A worker's configuration. Immutable.</summary>
public sealed class WorkerConfig
{
    private static readonly ConfigDef Common = new ConfigDef()
        .Define(new("bootstrap.servers", ConfigType.List) { Importance = ConfigImportance.High, Documentation = "The Kafka cluster's addresses." })
        .Define(new("key.converter", ConfigType.Class) { Importance = ConfigImportance.High, Documentation = "The default converter for record keys." })
        .Define(new("value.converter", ConfigType.Class) { Importance = ConfigImportance.High, Documentation = "The default converter for record values." })
        .Define(
            new("header.converter", ConfigType.Class)
            {
                Default = "org.apache.kafka.connect.storage.SimpleHeaderConverter",
                Documentation = "The default converter for record headers.",
            }
        )
        .Define(new("offset.flush.interval.ms", ConfigType.Long) { Default = "60000", Documentation = "How often offsets are committed." })
        .Define(new("offset.flush.timeout.ms", ConfigType.Long) { Default = "5000", Documentation = "The timeout for an offset commit." })
        .Define(new("task.shutdown.graceful.timeout.ms", ConfigType.Long) { Default = "5000", Documentation = "How long tasks may take to stop." })
        .Define(new("listeners", ConfigType.List) { Default = "http://:8083", Documentation = "The listener URLs of the REST API." })
        .Define(
            new("admin.listeners", ConfigType.List)
            {
                Default = null,
                Importance = ConfigImportance.Low,
                Documentation = "Separate listener URLs for the /admin endpoints. An empty list disables these endpoints.",
            }
        )
        .Define(
            new(CorsPolicy.OriginsKey, ConfigType.String)
            {
                Default = "",
                Importance = ConfigImportance.Low,
                Documentation = "The origins allowed to send cross-origin (CORS) requests to the REST API: * for all, or regular expressions.",
            }
        )
        .Define(
            new(CorsPolicy.MethodsKey, ConfigType.String)
            {
                Default = "",
                Importance = ConfigImportance.Low,
                Documentation = "The methods allowed in cross-origin requests. Defaults to GET, POST and HEAD if empty.",
            }
        )
        .Define(
            new(ResponseHeaders.Key, ConfigType.String)
            {
                Default = "",
                Importance = ConfigImportance.Low,
                Documentation =
                    "Rules for REST response headers, as ACTION NAME: VALUE. The actions are set, add, setDate and addDate; dates are milliseconds from now.",
            }
        )
        .Define(
            new(BasicAuthentication.ExtensionsKey, ConfigType.List)
            {
                Default = "",
                Importance = ConfigImportance.Low,
                Documentation = "Set to Kafka Connect's BasicAuthSecurityRestExtension to require HTTP Basic authentication for the REST API.",
            }
        )
        .Define(
            new(HostPolicy.Key, ConfigType.List)
            {
                Default = "",
                Importance = ConfigImportance.Low,
                Documentation = "Additional host names that REST requests may use, or * for all. If empty, only HTTP listeners on loopback check the name.",
            }
        )
        .Define(
            new(BasicAuthentication.LoginKey, ConfigType.Password)
            {
                Default = null,
                Importance = ConfigImportance.Low,
                Documentation = "The JAAS entry that names the REST API's credentials file. Usually taken from the KafkaConnect entry of the JAAS file.",
            }
        )
        .Define(
            new(ClientOverridePolicy.Key, ConfigType.String)
            {
                Default = "All",
                Documentation = "The policy that controls which client settings connectors may override: All, Allowlist, None or Principal.",
            }
        )
        .Define(
            new(ClientOverridePolicy.AllowlistKey, ConfigType.List)
            {
                Default = "",
                Documentation = "The client settings that the Allowlist policy lets connectors override.",
            }
        )
        .Define(
            new(ConnectorClientSettings.InheritKey, ConfigType.Boolean)
            {
                Default = "false",
                Documentation = "Whether the clients of connectors use the worker's unprefixed sasl.*, ssl.keystore.* and ssl.key.* settings.",
            }
        )
        .Define(new("rest.advertised.host.name", ConfigType.String) { Default = null, Documentation = "The host name advertised to other workers." })
        .Define(new("rest.advertised.port", ConfigType.Int) { Default = null, Documentation = "The port advertised to other workers." })
        .Define(
            new("rest.advertised.listener", ConfigType.String)
            {
                Default = null,
                Importance = ConfigImportance.Low,
                Documentation = "The listener protocol advertised to other workers: http or https.",
            }
        )
        .Define(
            new("plugin.path", ConfigType.List)
            {
                Default = null,
                Documentation = "Directories that contain plugins as .NET assemblies. JAR files are ignored with a log message.",
            }
        )
        .Define(
            new("config.providers", ConfigType.List)
            {
                Default = "",
                Documentation = "Aliases of the config providers that resolve ${provider:path:key} variables.",
            }
        )
        .Define(
            new("topic.creation.enable", ConfigType.Boolean)
            {
                Default = "true",
                Documentation = "Whether source connectors may create topics using topic.creation.* settings.",
            }
        )
        .Define(new("topic.tracking.enable", ConfigType.Boolean) { Default = "true", Documentation = "Whether to track the topics that each connector uses." })
        .Define(
            new("topic.tracking.allow.reset", ConfigType.Boolean)
            {
                Default = "true",
                Documentation = "Whether a connector's tracked topics can be reset through the REST API.",
            }
        )
        .Define(
            new("barnabas.metrics.listener", ConfigType.String)
            {
                Default = "",
                Documentation =
                    "The host and port on which the worker serves connector and task metrics in the Prometheus format, when started from the command line.",
            }
        )
        .Define(
            new("barnabas.otlp.endpoint", ConfigType.String)
            {
                Default = "",
                Documentation =
                    "The OpenTelemetry collector (OTLP over HTTP) that receives connector and task metrics when the worker is started from the command line.",
            }
        )
        .Define(
            new("barnabas.otlp.interval.ms", ConfigType.Int)
            {
                Default = "60000",
                Validator = ConfigValidators.AtLeast("100"),
                Documentation = "The interval between exports to the OpenTelemetry collector.",
            }
        );

    private static readonly ConfigDef StandaloneKeys = new ConfigDef()
        .Embed(Common)
        .Define(
            new("offset.storage.file.filename", ConfigType.String)
            {
                Importance = ConfigImportance.High,
                Validator = ConfigValidators.NonEmptyText,
                Documentation = "The file for source offsets.",
            }
        );

    private static readonly ConfigDef DistributedKeys = new ConfigDef()
        .Embed(Common)
        .Define(
            new("group.id", ConfigType.String)
            {
                Importance = ConfigImportance.High,
                Documentation = "The ID of the Connect cluster that this worker belongs to.",
            }
        )
        .Define(Topic("offset.storage", "source offsets"))
        .Define(Topic("config.storage", "configurations"))
        .Define(Topic("status.storage", "statuses"))
        .Define(Replication("offset.storage"))
        .Define(Replication("config.storage"))
        .Define(Replication("status.storage"))
        .Define(Partitions("offset.storage", "25"))
        .Define(Partitions("status.storage", "5"))
        .Define(
            new("session.timeout.ms", ConfigType.Int)
            {
                Default = "10000",
                Importance = ConfigImportance.High,
                Documentation = "A worker that sends no heartbeat within this timeout is removed from the group.",
            }
        )
        .Define(
            new("rebalance.timeout.ms", ConfigType.Int)
            {
                Default = "60000",
                Importance = ConfigImportance.High,
                Documentation = "The maximum time for workers to rejoin the group once a rebalance has begun.",
            }
        )
        .Define(
            new("heartbeat.interval.ms", ConfigType.Int)
            {
                Default = "3000",
                Importance = ConfigImportance.High,
                Documentation = "The time between heartbeats.",
            }
        )
        .Define(
            new("worker.sync.timeout.ms", ConfigType.Int) { Default = "3000", Documentation = "The timeout for a worker to catch up with the config topic." }
        )
        .Define(
            new("worker.unsync.backoff.ms", ConfigType.Int)
            {
                Default = "300000",
                Documentation = "How long a worker stays out of the group after it has failed to catch up with the config topic.",
            }
        )
        .Define(
            new("connect.protocol", ConfigType.String)
            {
                Default = "sessioned",
                Importance = ConfigImportance.Low,
                Validator = ConfigValidators.OneOfIgnoringCase("eager", "compatible", "sessioned"),
                Documentation = "The highest rebalance protocol that the worker offers: eager, compatible or sessioned.",
            }
        )
        .Define(
            new("scheduled.rebalance.max.delay.ms", ConfigType.Int)
            {
                Default = "300000",
                Importance = ConfigImportance.Low,
                Validator = ConfigValidators.AtLeast("0"),
                Documentation = "How long to wait for a departed worker to return before reassigning its connectors and tasks.",
            }
        )
        .Define(
            new("inter.worker.key.generation.algorithm", ConfigType.String)
            {
                Default = "HmacSHA256",
                Importance = ConfigImportance.Low,
                Validator = HmacNames(),
                Documentation = "The algorithm for generating the session keys that sign requests between workers.",
            }
        )
        .Define(
            new("inter.worker.key.size", ConfigType.Int)
            {
                Default = null,
                Importance = ConfigImportance.Low,
                Documentation = "The session key size in bits. Defaults to the algorithm's key size.",
            }
        )
        .Define(
            new("inter.worker.key.ttl.ms", ConfigType.Int)
            {
                Default = "3600000",
                Importance = ConfigImportance.Low,
                Validator = ConfigValidators.AtLeast("0"),
                Documentation = "How long a session key is used before it is rotated.",
            }
        )
        .Define(
            new("inter.worker.signature.algorithm", ConfigType.String)
            {
                Default = "HmacSHA256",
                Importance = ConfigImportance.Low,
                Validator = HmacNames(),
                Documentation = "The algorithm for signing requests between workers.",
            }
        )
        .Define(
            new("inter.worker.verification.algorithms", ConfigType.List)
            {
                Default = "HmacSHA256",
                Importance = ConfigImportance.Low,
                Documentation = "The signature algorithms accepted in requests from other workers.",
            }
        )
        .Define(
            new("exactly.once.source.support", ConfigType.String)
            {
                Default = "disabled",
                Importance = ConfigImportance.High,
                Validator = ConfigValidators.OneOfIgnoringCase("disabled", "preparing", "enabled"),
                Documentation = "Whether source tasks write in transactions and earlier task generations are fenced.",
            }
        );

    // Clients do not inherit these keys: the worker group differs from a sink's consumer group, and variables are resolved before clients see them.
    private static readonly HashSet<string> WorkerOnlyKeys = ["group.id", "session.timeout.ms", "heartbeat.interval.ms", ConfigVariables.Key];

    /// <summary>The settings prefix and configuration definition of each client type.</summary>
    internal static IReadOnlyList<(string Prefix, ConfigDefinition Definition)> Clients { get; } =
    [("producer.", ConfigDefinitions.Producer), ("consumer.", ConfigDefinitions.Consumer), ("admin.", ConfigDefinitions.Admin)];

    /// <summary>The keys that a distributed worker defines.</summary>
    internal static IReadOnlySet<string> DistributedKeyNames { get; } = DistributedKeys.Keys.Select(key => key.Name).ToHashSet();

    private WorkerConfig(ConfigValues values, bool isDistributed, SecretMask startupMask)
    {
        StartupMask = startupMask;
        PasswordMask = new SecretMask(SecretPatterns.Passwords(values.Originals, Common).Concat(SecretPatterns.BasicCredentials(values.Originals, Common)));
        Values = values;
        IsDistributed = isDistributed;
    }

    /// <summary>The parsed values; <see cref="ConfigValues.Originals"/> has the clients' keys too.</summary>
    public ConfigValues Values { get; }

    /// <summary>Whether the worker runs in distributed mode, which stores connectors in Kafka topics.</summary>
    public bool IsDistributed { get; }

    /// <summary>Masks the worker's passwords, in logs and statuses.</summary>
    internal SecretMask PasswordMask { get; }

    /// <summary>Masks the resolved values of variables in addition to the worker's passwords. Used for errors that quote an invalid setting.</summary>
    internal SecretMask StartupMask { get; }

    /// <summary>A standalone worker's configuration.</summary>
    /// <exception cref="ConfigException">A value is missing or not valid.</exception>
    public static WorkerConfig Standalone(IReadOnlyDictionary<string, string> properties) => Parse(StandaloneKeys, properties, isDistributed: false);

    /// <summary>A distributed worker's configuration.</summary>
    /// <exception cref="ConfigException">A value is missing or not valid.</exception>
    public static WorkerConfig Distributed(IReadOnlyDictionary<string, string> properties) => Parse(DistributedKeys, properties, isDistributed: true);

    /// <summary>
    /// Builds a client's configuration. In ascending precedence: the given defaults, the worker settings that the client recognizes, the prefixed settings, and
    /// <paramref name="own"/>.
    /// </summary>
    public Dictionary<string, string> Client(
        ConfigDefinition definition,
        string prefix,
        IReadOnlyDictionary<string, string> own,
        IReadOnlyDictionary<string, string>? usual = null
    )
    {
        var all = usual is null ? [] : usual.ToDictionary();
        foreach (var (name, value) in Values.Originals.Where(pair => definition.Contains(pair.Key) && !WorkerOnlyKeys.Contains(pair.Key)))
            all[name] = value;
        // An empty prefix means one of the worker's own clients. It gets only the keys that it recognizes, to avoid unknown-key warnings.
        foreach (var (name, value) in TransformationChain.Below(Values.Originals, prefix))
            if (prefix.Length > 0 || (definition.Contains(name) && name != ConfigVariables.Key))
                all[name] = value;
        foreach (var (name, value) in own)
            all[name] = value;
        return all;
    }

    /// <summary>Formats the unknown keys with suggested corrections. Returns an empty string if all keys are known.</summary>
    public string DescribeUnknownKeys() =>
        UnknownWorkerKeys.Describe(Values.Originals.Keys, StandaloneKeys.Keys.Concat(DistributedKeys.Keys).Select(key => key.Name));

    /// <summary>Whether source tasks write in transactions.</summary>
    public bool IsExactlyOnce => IsDistributed && Values.GetString("exactly.once.source.support").Equals("enabled", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the leader writes the configuration topic in transactions.</summary>
    public bool HasTransactionalLeader =>
        IsDistributed && !Values.GetString("exactly.once.source.support").Equals("disabled", StringComparison.OrdinalIgnoreCase);

    /// <summary>The value of <c>exactly.once.source.support</c> in a standalone worker, which cannot honor it; null if it is unset or disabled.</summary>
    internal string? IgnoredExactlyOnceSupport =>
        !IsDistributed
        && Values.Originals.GetValueOrDefault("exactly.once.source.support")?.Trim() is { } value
        && !value.Equals("disabled", StringComparison.OrdinalIgnoreCase)
            ? value
            : null;

    /// <summary>Whether a setting applies only to the worker, even though Kafka clients have a setting of the same name.</summary>
    internal static bool IsWorkerOnly(string name) => WorkerOnlyKeys.Contains(name);

    private static WorkerConfig Parse(ConfigDef keys, IReadOnlyDictionary<string, string> properties, bool isDistributed)
    {
        IneffectiveWorkerKeys.Check(properties);
        var secrets = new ConnectorSecrets(properties, ConfigVariables.Of(properties), keys);
        try
        {
            var values = keys.Parse(secrets.Resolved);

            // Validate client settings at startup. Kafka Connect reports an invalid value only when a connector first creates that client.
            foreach (var (prefix, definition) in Clients)
            foreach (var name in TransformationChain.Below(values.Originals, prefix).Keys.Where(definition.Contains))
                _ = definition.TextOf(values.Originals, prefix, name);
            return new WorkerConfig(values, isDistributed, secrets.Mask);
        }
        catch (ConfigException error) when (secrets.MaskFor(error.Key ?? "", error.Message) is var masked && masked != error.Message)
        {
            throw new ConfigException(masked);
        }
    }

    private static ConfigValidator HmacNames() => ConfigValidators.OneOf([.. Barnabas.Connect.Distributed.Hmac.Names]);

    private static ConnectKey Topic(string prefix, string what) =>
        new(prefix + ".topic", ConfigType.String)
        {
            Importance = ConfigImportance.High,
            Validator = ConfigValidators.NonEmptyText,
            Documentation = $"The topic for {what}.",
        };

    private static ConnectKey Replication(string prefix) =>
        new(prefix + ".replication.factor", ConfigType.Short)
        {
            Default = "3",
            Importance = ConfigImportance.Low,
            Documentation = "The replication factor used to create this internal topic; -1 for the cluster's default.",
        };

    private static ConnectKey Partitions(string prefix, string standard) =>
        new(prefix + ".partitions", ConfigType.Int)
        {
            Default = standard,
            Importance = ConfigImportance.Low,
            Documentation = "The number of partitions used to create this internal topic; -1 for the cluster's default.",
        };
}
