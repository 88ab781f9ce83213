using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Memory;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Configuration;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol;
using static Barnabas.Connect.Worker.ConnectorClientSettings;

namespace Barnabas.Connect.Worker;

/// <summary>
/// Creates the Kafka clients that act for one connector; the caller closes them. Methods throw <see cref="ConnectException"/> if the
/// policy does not allow an override, or if the client has no SASL login. Not thread-safe.
/// </summary>
/// <param name="connector">The connector's configuration, resolved.</param>
/// <param name="settings">Decides the settings of each client.</param>
/// <param name="environment">The environment of the clients.</param>
internal sealed class ConnectorClients(IReadOnlyDictionary<string, string> connector, ConnectorClientSettings settings, ClientEnvironment environment)
{
    private const string ServersOverride = "override.bootstrap.servers";
    private const string MaxInFlight = "max.in.flight.requests.per.connection";
    private const int BatchBytes = 128 * 1024;
    private const int FetchBytes = 8 * 1024 * 1024;

    // With one request in flight, large batches spread the cost of a request over more records.
    // A sink that commits after each put commits more records at once.
    // fetch.max.bytes also limits the decompressed bytes of one poll, and therefore of one put.
    private static readonly Dictionary<string, string> ProducerDefaults = new() { ["batch.size"] = $"{BatchBytes}" };
    private static readonly Dictionary<string, string> ConsumerDefaults = new() { ["max.poll.records"] = "3000", ["fetch.max.bytes"] = $"{FetchBytes}" };
    private static readonly string[] Prefixes = [Producer, Consumer, Admin];

    private readonly List<ClientSettings> _withoutCertificate = [];

    public ClientEnvironment Environment => environment;

    /// <summary>The task's share of the memory budget; null for the clients of a request.</summary>
    public MemoryShare? Memory { get; init; }

    /// <summary>Whether the producer's <c>bootstrap.servers</c> differ from the worker's. They may still belong to the same cluster.</summary>
    public bool WritesToOtherCluster => ServersOf(Producer) != Normalize(settings.WorkerServers);

    /// <summary>
    /// Checks that the brokers accept each client that has been created so far without the worker's client certificate. A listener that requires a certificate
    /// may just close the connection. The client would then retry indefinitely while its task is reported as running.
    /// </summary>
    public async Task VerifyAccessAsync(CancellationToken cancellationToken)
    {
        foreach (var client in _withoutCertificate)
        {
            var values = client.Values.Where(pair => ConfigDefinitions.Admin.Contains(pair.Key)).ToDictionary();
            values.TryAdd("request.timeout.ms", "10000");
            values["default.api.timeout.ms"] = values["request.timeout.ms"];
            await using var admin = new AdminClient(AdminClientOptions.Parse(values), environment);
            try
            {
                _ = await admin.DescribeClusterAsync(cancellationToken: cancellationToken);
            }
            catch (Exception error) when (error is KafkaException or TimeoutException)
            {
                throw new ConnectException($"Failed to connect to Kafka without a client certificate. {client.CredentialsHint}", error);
            }
        }
    }

    public string GroupId(string name) => settings.For(Consumer, connector).Values.GetValueOrDefault("group.id", "connect-" + name);

    public Producer<byte[]?, byte[]?> CreateProducer(
        string clientId,
        string? transactionalId,
        bool isolatesInvalidRecords = false,
        bool copiesRecords = false,
        bool writesDeadLetters = false
    )
    {
        var preferred = new Dictionary<string, string>
        {
            ["client.id"] = clientId,
            ["acks"] = "all",
            ["delivery.timeout.ms"] = "2147483647",
            ["max.block.ms"] = "2147483647",
        };
        if (!copiesRecords)
            preferred[MaxInFlight] = "1";
        if (writesDeadLetters && !copiesRecords)
            preferred["max.request.size"] = $"{DeadLetterQueue.MaxBytes}";
        var values = Use(settings.For(Producer, connector, preferred, ProducerDefaults));
        if (transactionalId is not null)
        {
            values["enable.idempotence"] = "true";
            values["transactional.id"] = transactionalId;
        }

        var options = ProducerOptions.Parse(values) with
        {
            IsolatesInvalidRecords = isolatesInvalidRecords,
            AcceptsAnyRecordSize = copiesRecords && !values.ContainsKey("max.request.size"),
            KeepsCompression = copiesRecords && !values.ContainsKey("compression.type"),
            SendsOneBatchPerPartition = !values.ContainsKey(MaxInFlight),
            Share = values.ContainsKey("buffer.memory") ? null : Memory,
            ScalesBatchSize = values["batch.size"] == ProducerDefaults["batch.size"],
        };
        return new Producer<byte[]?, byte[]?>(options, Serializers.ByteArray, Serializers.ByteArray, environment);
    }

    public ConsumerOptions ConsumerOptionsOf(ConnectorTaskId task)
    {
        var preferred = new Dictionary<string, string> { ["client.id"] = $"connector-consumer-{task}", ["auto.offset.reset"] = "earliest" };
        var values = Use(settings.For(Consumer, connector, preferred, ConsumerDefaults));
        values["group.id"] = GroupId(task.Connector);
        values.TryAdd("isolation.level", "read_committed");

        // Only the task knows which records the sink has written.
        values["enable.auto.commit"] = "false";
        var options = ConsumerOptions.Parse(values);
        return Memory is null ? options : options.Within(Memory, FetchBytes);
    }

    /// <summary>The options of a source that reads a topic. Its admin client uses the consumer's connection, and so needs no further credentials.</summary>
    public (ConsumerOptions, AdminClientOptions) ReaderOptionsOf(ConnectorTaskId task) =>
        (ConsumerOptionsOf(task), AdminClientOptions.Parse(ConnectionOf(Consumer)));

    public AdminClientOptions AdminOptionsOf(string clientId) => AdminClientOptions.Parse(Use(AdminSettings(clientId)));

    public AdminClient CreateAdmin(string clientId) => new(AdminOptionsOf(clientId), environment);

    /// <summary>
    /// Creates the helper that creates missing topics. Admin client credentials are required only if the connector has <c>topic.creation.*</c> settings.
    /// </summary>
    public TopicCreation CreateTopicCreation(string clientId, bool isEnabled)
    {
        var admin = AdminSettings(clientId);
        var creation = new TopicCreation(connector, isEnabled, AdminClientOptions.Parse(admin.Values), environment)
        {
            ProducerConnection = () => AdminClientOptions.Parse(ConnectionOf(Producer)),
        };
        if (creation.IsConfigured)
            _ = Use(admin);
        return creation;
    }

    /// <summary>An admin client for the cluster that the connector's producer writes to, and that holds its transactions.</summary>
    public AdminClient CreateTransactionAdmin(string clientId)
    {
        var values = InProducerCluster(Admin);
        if (!connector.ContainsKey(Admin + "override.client.id"))
            values["client.id"] = clientId;
        return new AdminClient(AdminClientOptions.Parse(values), environment);
    }

    /// <summary>
    /// Creates an admin client for the cluster of a sink's consumer group. It uses the consumer's connection settings if the connector points the consumer at
    /// other bootstrap servers and has no such override for the admin client.
    /// </summary>
    public AdminClient CreateGroupAdmin(string clientId) =>
        connector.ContainsKey(Consumer + ServersOverride) && !connector.ContainsKey(Admin + ServersOverride) && ServersOf(Consumer) != ServersOf(Admin)
            ? new AdminClient(AdminClientOptions.Parse(ConnectionOf(Consumer)), environment)
            : CreateAdmin(clientId);

    /// <summary>Returns the options for the connector's own offsets topic, with the connector's client settings in place of the worker's (KIP-618).</summary>
    /// <param name="ofWorker">The topic with the worker's clients.</param>
    /// <param name="isTransactional">Whether the tasks write their offsets with their own producers.</param>
    /// <returns>The options, and an identity string that is equal for connectors that can share the clients. The string contains secrets.</returns>
    public (KafkaLogOptions Options, string Identity) OffsetsTopic(KafkaLogOptions ofWorker, bool isTransactional)
    {
        // The three clients must use one cluster. If only some are redirected, that is the cluster of the transactions, or else the worker's.
        var isOneCluster = Prefixes.Select(ServersOf).Distinct().Count() == 1;
        var followsProducer = isTransactional && WritesToOtherCluster;
        var (producer, consumer, admin) = (SettingsOf(Producer), SettingsOf(Consumer), SettingsOf(Admin));
        producer["acks"] = "all";
        producer[MaxInFlight] = "1";
        producer["delivery.timeout.ms"] = "2147483647";
        producer.Remove("transactional.id");
        consumer["enable.auto.commit"] = "false";
        consumer["auto.offset.reset"] = "earliest";
        consumer["isolation.level"] = "read_committed";
        consumer.Remove("group.id");
        var options = ofWorker with
        {
            Producer = ProducerOptions.Parse(producer),
            Consumer = ConsumerOptions.Parse(consumer),
            Admin = AdminClientOptions.Parse(admin),
            TopicSetting = connector.ContainsKey("offsets.storage.topic") ? "offsets.storage.topic" : ofWorker.TopicSetting,
            Remedy = "Restart the connector's tasks.",
        };
        return (options, string.Join('\0', ofWorker.Topic.Name, string.Join('\0', producer), string.Join('\0', consumer), string.Join('\0', admin)));

        Dictionary<string, string> SettingsOf(string prefix)
        {
            if (followsProducer)
                return InProducerCluster(prefix);
            var isRedirected = !isOneCluster && connector.ContainsKey(prefix + ServersOverride);
            var values = Use(settings.For(prefix, isRedirected ? new Dictionary<string, string>() : connector));
            if (!isOneCluster)
                values["bootstrap.servers"] = settings.WorkerServers;
            return values;
        }
    }

    /// <summary>The clients for a request that concerns a connector, such as reading its offsets. Their log messages mask its passwords.</summary>
    public static ConnectorClients ForRequest(IReadOnlyDictionary<string, string> connector, ConnectorClientSettings settings, ClientEnvironment environment) =>
        new(connector, settings, MaskingLoggerFactory.Wrap(environment, new SecretMask(SecretPatterns.Passwords(connector, null))));

    public static string AdminClientId(string connector) => $"connector-adminclient-{connector}";

    private static string Normalize(string servers) =>
        string.Join(',', servers.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));

    private string ServersOf(string prefix) => Normalize(settings.For(prefix, connector).Values["bootstrap.servers"]);

    // A client that is configured for another cluster than the producer uses the producer's connection settings instead of its own.
    private Dictionary<string, string> InProducerCluster(string prefix) =>
        ServersOf(prefix) == ServersOf(Producer) ? Use(settings.For(prefix, connector)) : ConnectionOf(Producer);

    private Dictionary<string, string> ConnectionOf(string prefix) =>
        Use(settings.For(prefix, connector)).Where(pair => ConfigDefinitions.Admin.Contains(pair.Key)).ToDictionary();

    private Dictionary<string, string> Use(ClientSettings client)
    {
        var values = client.RequireLogin();
        if (client.CredentialsHint is not null)
            _withoutCertificate.Add(client);
        return values;
    }

    private ClientSettings AdminSettings(string clientId) => settings.For(Admin, connector, new() { ["client.id"] = clientId });
}
