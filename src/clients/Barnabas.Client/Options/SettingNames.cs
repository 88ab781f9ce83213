using Barnabas.Configuration;

namespace Barnabas.Client.Options;

/// <summary>
/// Finds a key by any of its names in .NET configuration: the Kafka property name, the option name or the Confluent.Kafka name. Case and separators are
/// ignored, so <c>group.id</c>, <c>GroupId</c> and <c>GROUP_ID</c> are the same name.
/// </summary>
internal sealed class SettingNames
{
    private const string MillisecondsSuffix = ".ms";

    private static readonly (string Alias, string Key)[] Aliases =
    [
        // Options whose name differs from Kafka's.
        ("MetadataRecovery", "metadata.recovery.strategy"),
        ("MetadataRebootstrapTrigger", "metadata.recovery.rebootstrap.trigger.ms"),
        ("ConnectionSetupTimeout", "socket.connection.setup.timeout.ms"),
        ("ConnectionSetupTimeoutMax", "socket.connection.setup.timeout.max.ms"),
        ("AssignmentStrategies", "partition.assignment.strategy"),
        ("ApiTimeout", "default.api.timeout.ms"),
        ("BatchSizeBytes", "batch.size"),
        ("BufferMemoryBytes", "buffer.memory"),
        ("MaxInFlightRequests", "max.in.flight.requests.per.connection"),
        ("MaxRequestSizeBytes", "max.request.size"),
        ("Compression", "compression.type"),
        ("Partitioner", "partitioner.class"),
        ("IgnoreKeys", "partitioner.ignore.keys"),
        ("AdaptivePartitioning", "partitioner.adaptive.partitioning.enable"),
        ("Sasl:TokenEndpoint", SecuritySettings.TokenEndpoint),
        ("Sasl:ClientId", SecuritySettings.ClientId),
        ("Sasl:ClientSecret", SecuritySettings.ClientSecret),
        ("Sasl:Scope", SecuritySettings.Scope),
        ("ThreadCount", "num.stream.threads"),
        ("StandbyReplicas", "num.standby.replicas"),
        ("CacheMaxBytes", "statestore.cache.max.bytes"),
        ("DeadLetterTopic", "errors.dead.letter.queue.topic.name"),
        ("AdditionalChangelogRetention", "windowstore.changelog.additional.retention.ms"),
        // Names of Confluent.Kafka that have the same meaning as a key here.
        ("SaslMechanisms", SecuritySettings.Mechanism),
        ("SaslOauthbearerClientId", SecuritySettings.ClientId),
        ("SaslOauthbearerClientSecret", SecuritySettings.ClientSecret),
        ("SslCaPem", "ssl.truststore.certificates"),
        ("SslCertificatePem", "ssl.keystore.certificate.chain"),
        ("SslKeyPem", "ssl.keystore.key"),
        ("FetchWaitMaxMs", "fetch.max.wait.ms"),
        ("MaxInFlight", "max.in.flight.requests.per.connection"),
        ("MessageMaxBytes", "max.request.size"),
        ("MessageSendMaxRetries", "retries"),
        ("MessageTimeoutMs", "delivery.timeout.ms"),
        ("CompressionCodec", "compression.type"),
        ("FetchMessageMaxBytes", "max.partition.fetch.bytes"),
        ("MetadataBrokerList", "bootstrap.servers"),
        ("QueueBufferingMaxMs", "linger.ms"),
        ("RequestRequiredAcks", "acks"),
        ("SocketReceiveBufferBytes", "receive.buffer.bytes"),
        ("SocketSendBufferBytes", "send.buffer.bytes"),
    ];

    private static readonly Lazy<SettingNames> s_all = new(() =>
        new([
            .. ConfigDefinitions.Producer.Keys,
            .. ConfigDefinitions.Consumer.Keys,
            .. ConfigDefinitions.Admin.Keys,
            .. ConfigDefinitions.Streams.Keys,
            OptionKeys.CloseTimeout,
            OptionKeys.CompressionLevel,
            OptionKeys.StopOnDeserializationError,
            OptionKeys.UseControllers,
            .. SecuritySettings.Keys,
            .. LibrdkafkaKeys.All,
        ])
    );

    private readonly Dictionary<string, ConfigKey> _keys = new(StringComparer.Ordinal);

    public SettingNames(IEnumerable<ConfigKey> keys)
    {
        foreach (var key in keys)
        {
            _keys.TryAdd(Normalize(key.Name), key);
            if (key.Name.EndsWith(MillisecondsSuffix, StringComparison.Ordinal))
                _keys.TryAdd(Normalize(key.Name[..^MillisecondsSuffix.Length]), key);
        }

        foreach (var (alias, name) in Aliases)
        {
            if (Find(name) is { } key)
                _keys.TryAdd(Normalize(alias), key);
        }
    }

    /// <summary>The setting names of all client types.</summary>
    public static SettingNames All => s_all.Value;

    /// <summary>The name in lowercase and without separators.</summary>
    public static string Normalize(string name) => string.Concat(name.Where(c => c is not ('.' or '_' or '-' or ':'))).ToLowerInvariant();

    public ConfigKey? Find(string name) => _keys.GetValueOrDefault(Normalize(name));

    /// <summary>The key that an unknown name is probably a misspelling or abbreviation of, or null.</summary>
    public ConfigKey? FindSimilar(string name)
    {
        const int ShortestAbbreviation = 11;
        var normalized = Normalize(name);
        var similar = UnknownKeys.Nearest(normalized, _keys.Keys)
            ?? _keys.Keys.FirstOrDefault(known => normalized.Length >= ShortestAbbreviation && known.EndsWith(normalized, StringComparison.Ordinal));
        return similar is null ? null : _keys[similar];
    }
}
