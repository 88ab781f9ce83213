using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Memory;
using Barnabas.Client.Producer;
using Barnabas.Client.Stores;
using Barnabas.Configuration;

namespace Barnabas.Registry.Store;

/// <summary>The schemas topic and its clients, from the <c>kafkastore.*</c> settings.</summary>
internal sealed record StoreOptions(StoreTopic Log, ProducerOptions Producer, AdminClientOptions Admin)
{
    public const string MaxBytesKey = "barnabas.kafkastore.max.bytes";
    public const string Remedy = "Save the schemas with GET /schemas?deleted=true before you restart the registry, and then import them.";

    private const string Prefix = "kafkastore.";
    private const string ServersKey = Prefix + "bootstrap.servers";

    // Files written for Confluent's registry often have 500 ms, which is too short to take over from another instance.
    private const int MinWriteTimeoutMs = 5_000;

    public string Topic => Log.Topic.Name;

    /// <summary>The group in which other registries would elect their writer.</summary>
    public required string GroupId { get; init; }

    public required bool MayWrite { get; init; }

    public required TimeSpan WriteTimeout { get; init; }

    public required long MaxBytes { get; init; }

    public static StoreOptions Read(RegistrySettings settings, int maxRecordBytes, MemoryBudget memory)
    {
        var clients = ReadClients(settings);
        var topic = ReadTopic(settings);
        var startTimeout = TimeSpan.FromMilliseconds(settings.Number(Prefix + "init.timeout.ms", 60_000));
        var consumer = ConsumerOptions.Parse(For(ConfigDefinitions.Consumer)) with
        {
            IsolationLevel = IsolationLevel.ReadCommitted,
            AutoOffsetReset = OffsetReset.Earliest,
            EnableAutoCommit = false,
            AllowAutoCreateTopics = false,
            MetadataMaxAge = TimeSpan.FromSeconds(10),
        };
        var producer = ProducerOptions.Parse(For(ConfigDefinitions.Producer)) with
        {
            // The ID is not configurable, because instances with different IDs would not fence each other.
            TransactionalId = settings.Flag("barnabas.kafkastore.transactions.enable", true) ? "schema-registry-" + topic.Name : null,
            EnableIdempotence = true,
            Linger = TimeSpan.Zero,
            MaxRequestSizeBytes = maxRecordBytes,
            DeliveryTimeout = TimeSpan.FromMilliseconds(int.MaxValue),
            AllowAutoCreateTopics = false,
        };
        var log = new StoreTopic(Prefix + "topic", topic, consumer, RegistryException.StoreFailed)
        {
            Service = "schema registry",
            Member = "registry instance",
            TopicSetting = Prefix + "topic",
            Remedy = Remedy,
            IsSinglePartition = true,
            LimitsReplicasToBrokers = true,
            RefreshesMetadata = false,
        };
        return new StoreOptions(log, producer, AdminClientOptions.Parse(clients) with { ApiTimeout = startTimeout })
        {
            GroupId = settings.Find("schema.registry.group.id") ?? "schema-registry",
            MayWrite = settings.Flag("leader.eligibility", settings.Flag("master.eligibility", true)),
            WriteTimeout = TimeSpan.FromMilliseconds(Math.Max(MinWriteTimeoutMs, settings.Number(Prefix + "timeout.ms", 30_000))),
            MaxBytes = settings.Number(MaxBytesKey, memory.MaxStoredBytes, long.MaxValue),
        };

        Dictionary<string, string> For(ConfigDefinition client) => clients.Where(pair => client.Contains(pair.Key)).ToDictionary();
    }

    private static NewTopic ReadTopic(RegistrySettings settings)
    {
        var configs = settings.TakeAll(Prefix + "topic.config.", name => name != "cleanup.policy").ToDictionary(pair => pair.Key, string? (pair) => pair.Value);
        configs["cleanup.policy"] = "compact";
        return new NewTopic
        {
            Name = settings.Find(Prefix + "topic") ?? "_schemas",
            PartitionCount = 1,
            ReplicationFactor = (short)settings.Number(Prefix + "topic.replication.factor", 3, short.MaxValue),
            Configs = configs,
        };
    }

    // The connection settings are those of the admin client. A server may have a prefix, as in SASL_SSL://kafka:9093.
    private static Dictionary<string, string> ReadClients(RegistrySettings settings)
    {
        var servers = settings.List(ServersKey).Select(server => server.Split("://", 2)).ToList();
        if (servers.Count == 0)
        {
            var hint = settings.Find(Prefix + "connection.url") is null ? "" : $" The registry cannot find brokers through ZooKeeper ({Prefix}connection.url).";
            throw new ConfigException($"Missing required configuration \"{ServersKey}\".{hint}");
        }
        var protocols = servers.Select(ProtocolOf).OfType<string>().Distinct().ToList();
        var protocol = settings.Find(Prefix + "security.protocol")?.ToUpperInvariant() ?? (protocols is [var only] ? only : "PLAINTEXT");
        var usable = servers.FindAll(server => (ProtocolOf(server) ?? protocol) == protocol);
        if (usable.Count == 0)
            throw new ConfigException($"No server in {ServersKey} has the protocol {protocol} of {Prefix}security.protocol.");
        var clients = settings.TakeAll(Prefix, ConfigDefinitions.Admin.Contains);
        clients["bootstrap.servers"] = string.Join(',', usable.Select(server => server[^1]));
        clients["security.protocol"] = protocol;
        clients.TryAdd("client.id", "schema-registry");
        return clients;

        static string? ProtocolOf(string[] server) =>
            server[0].ToUpperInvariant() is ("PLAINTEXT" or "SSL" or "SASL_PLAINTEXT" or "SASL_SSL") and var name ? name : null;
    }
}
