using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Security;
using Barnabas.Connect.Config;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Worker;

/// <summary>Creates source tasks with their clients and offset stores. Thread-safe.</summary>
internal sealed class SourceTaskFactory(
    WorkerConfig config,
    PluginCatalog plugins,
    IOffsetStore offsets,
    ConnectorClientSettings clientSettings,
    ClientEnvironment environment
) : IAsyncDisposable
{
    private const string LogCategory = "Barnabas.Connect.Stores";

    private readonly ConnectorOffsetTopics _offsetTopics = new(environment.Time, environment.LoggerFactory.CreateLogger(LogCategory));

    private string WorkerTopic => config.Values.GetString("offset.storage.topic");

    /// <summary>Creates an unstarted task.</summary>
    public WorkerTask Create(
        ConnectorTaskId id,
        SourceTask task,
        ConnectorSecrets secrets,
        IReadOnlyDictionary<string, string> configs,
        ConnectorClients clients,
        SecretMask mask,
        TaskPreflight? preflight,
        ITaskListener listener,
        ILogger logger
    )
    {
        var setup = SourceSetup(id, task, secrets, configs, clients, mask, preflight);
        return setup.Transactions is { } transactions
            ? new ExactlyOnceWorkerSourceTask(id, task, setup, transactions, listener, environment.Time, logger)
            : new WorkerSourceTask(id, task, setup, listener, environment.Time, logger);
    }

    /// <summary>Fences the producers of a connector's tasks, in the cluster that they write to.</summary>
    public async Task FenceAsync(string name, IReadOnlyDictionary<string, string> connector, int tasks, CancellationToken cancellationToken)
    {
        var clients = ClientsOf(connector);
        await using var admin = clients.CreateTransactionAdmin(ConnectorClients.AdminClientId(name));
        await clients.VerifyAccessAsync(cancellationToken);
        List<string> ids = [.. Enumerable.Range(0, tasks).Select(task => TransactionalId(new ConnectorTaskId(name, task)))];
        var outcomes = await admin.FenceProducersAsync(ids, cancellationToken: cancellationToken);
        foreach (var (id, outcome) in outcomes)
        {
            if (outcome.Error is not { } error)
                continue;
            var reason = new Denials(environment.Time).Explain(error, admin.Cluster.Options, $"Write on transactional ID {id}");
            throw new ConnectException($"Failed to fence the tasks of connector {name}: {reason}", error);
        }
    }

    /// <summary>The store with a connector's offsets. It opens a connector-specific topic on demand, so the caller need not start or stop it.</summary>
    public ValueTask<IOffsetStore> OffsetsForAsync(IReadOnlyDictionary<string, string> connector, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<IOffsetStore>(cancellationToken) : new(StoreOf(connector));

    /// <summary>Returns a connector's offset store, which keeps the values of config provider variables out of the stored offsets.</summary>
    public async ValueTask<ProtectedOffsetStore> OffsetsForAsync(string name, ConnectorSecrets secrets, CancellationToken cancellationToken) =>
        new(await OffsetsForAsync(secrets.Resolved, cancellationToken), name, secrets);

    /// <summary>Closes the clients of the connector-specific offsets topics.</summary>
    public ValueTask DisposeAsync() => _offsetTopics.DisposeAsync();

    // Transactions can only commit offsets in the producer's cluster, so an exactly-once connector that writes to another one always has a topic there.
    private IOffsetStore StoreOf(IReadOnlyDictionary<string, string> connector)
    {
        var clients = ClientsOf(connector);
        var topic = OffsetsTopicOf(connector);
        if (topic is null && !config.IsExactlyOnce)
            return offsets;
        topic ??= WorkerTopic;
        if (topic == WorkerTopic && !clients.WritesToOtherCluster)
            return offsets;
        var (options, identity) = clients.OffsetsTopic(WorkerComponentFactory.OffsetTopic(config, topic), config.IsExactlyOnce);
        var logger = clients.Environment.LoggerFactory.CreateLogger(LogCategory);
        var mirror = new OffsetMirror(offsets, reason => SourceTaskLogMessages.MirrorFailed(logger, topic, reason));
        return new ConnectorOffsetStore(Acquire, offsets, mirror, environment.Time);

        ConnectorOffsetTopics.Lease Acquire() => _offsetTopics.Acquire(topic, identity, cancellationToken => OpenAsync(options, clients, cancellationToken));
    }

    private async ValueTask<IOffsetStore> OpenForTaskAsync(string name, ConnectorSecrets secrets, CancellationToken cancellationToken)
    {
        var store = await OffsetsForAsync(name, secrets, cancellationToken);
        if (store.Inner is ConnectorOffsetStore topic)
            await topic.StartAsync(cancellationToken);
        return store;
    }

    private async Task<OpenOffsetTopic> OpenAsync(KafkaLogOptions options, ConnectorClients clients, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        await Task.Yield();
        await clients.VerifyAccessAsync(cancellationToken);
        var store = new KafkaOffsetStore(options, clients.Environment);
        try
        {
            await store.StartAsync(cancellationToken);

            // Copies written to the same topic would overwrite newer offsets.
            var isWorkerTopic =
                options.Topic.Name == WorkerTopic
                && await IdentifyAsync(options.Admin, clients.Environment, cancellationToken)
                    == await IdentifyAsync(WorkerComponentFactory.AdminOptions(config), environment, cancellationToken);
            return new OpenOffsetTopic(store, isWorkerTopic);
        }
        catch (Exception error)
        {
            await store.StopAsync();
            if (error.GetBaseException() is not KafkaException { ErrorCode: ErrorCode.TopicAuthorizationFailed } denial)
                throw;
            var denials = new Denials(environment.Time);
            throw new ConnectException(
                $"Failed to open the connector's offsets topic: {denials.OfCreation(denial, options.Admin, options.Topic.Name)} Its consumer needs Read on it, "
                    + $"as {ClientPrincipal.Describe(options.Consumer, environment.Time)}.",
                error
            );
        }
    }

    // Neither id suffices alone: clusters formatted from one template share their id, and old brokers have no topic ids.
    private async Task<(string Cluster, Uuid Topic)> IdentifyAsync(AdminClientOptions options, ClientEnvironment clients, CancellationToken cancellationToken)
    {
        await using var admin = new AdminClient(options, clients);
        var cluster = await admin.DescribeClusterAsync(cancellationToken: cancellationToken);
        var topic = (await admin.DescribeTopicsAsync([WorkerTopic], cancellationToken: cancellationToken))[WorkerTopic];
        if (topic.Error is { } error)
            throw new ConnectException($"Failed to describe the offsets topic {WorkerTopic}: {error.Message}", error);
        return (cluster.ClusterId, topic.Value.TopicId);
    }

    private string? OffsetsTopicOf(IReadOnlyDictionary<string, string> connector) =>
        config.IsDistributed && connector.TryGetValue("offsets.storage.topic", out var topic) && topic.Trim().Length > 0 ? topic.Trim() : null;

    private string TransactionalId(ConnectorTaskId task) => $"{config.Values.GetString("group.id")}-{task.Connector}-{task.Task}";

    private SourceTaskSetup SourceSetup(
        ConnectorTaskId id,
        SourceTask task,
        ConnectorSecrets secrets,
        IReadOnlyDictionary<string, string> configs,
        ConnectorClients clients,
        SecretMask mask,
        TaskPreflight? preflight
    )
    {
        var connector = secrets.Resolved;
        var values = ConnectorKeys.Source.Parse(connector);
        var errors = ErrorOptions.Of(values);
        var flushInterval = config.Values.GetMilliseconds("offset.flush.interval.ms");
        var transactions = preflight is null
            ? null
            : new TransactionSetup
            {
                Preflight = preflight,
                Boundary = Enum.Parse<TransactionBoundary>(values.GetString("transaction.boundary"), ignoreCase: true),
                Interval = values.IsGiven("transaction.boundary.interval.ms") ? values.GetMilliseconds("transaction.boundary.interval.ms") : flushInterval,
                OffsetsTopic = OffsetsTopicOf(connector) ?? WorkerTopic,
            };
        var topics = clients.CreateTopicCreation($"connector-adminclient-{id}", config.Values.GetBoolean("topic.creation.enable"));
        var defects = task.FindDefectHandling(configs);
        var hasDeadLetters = (errors.IsTolerant || defects is not null) && (defects?.Topic ?? DeadLetterQueues.TopicOf(values)).Length > 0;
        var producer = clients.CreateProducer(
            $"connector-producer-{id}",
            preflight is null ? null : TransactionalId(id),
            isolatesInvalidRecords: preflight is null && errors.IsTolerant,
            copiesRecords: task.ProducesBytes,
            writesDeadLetters: preflight is not null && hasDeadLetters
        );
        DeadLetterQueue? deadLetters = null;
        try
        {
            // With exactly-once delivery, dead letters belong to the task's transactions.
            var limits = preflight is null ? null : CreateLimits(producer, topics, clients);
            if (hasDeadLetters)
            {
                var pluginTopic = defects?.Topic is { } name ? (name, topics) : default((string, TopicCreation)?);
                deadLetters = DeadLetterQueues.Create(id, values, clients, mask, preflight is null ? null : producer, limits, pluginTopic);
            }

            return new SourceTaskSetup
            {
                TaskConfigs = configs,
                Errors = errors,
                Tolerance = new ToleranceOperator(errors, environment.Time, environment.Random),
                Topics = topics,
                Producer = producer,
                DeadLetters = deadLetters,
                Limits = errors.IsTolerant && deadLetters is not null ? limits : null,
                Admin = () => new AdminClient(topics.ProducerConnection!(), clients.Environment),
                ReaderOptions = () => clients.ReaderOptionsOf(id),
                ToleratesDefects = defects is not null,
                Offsets = cancellationToken => OpenForTaskAsync(id.Connector, secrets, cancellationToken),
                Transactions = transactions,
                FlushInterval = flushInterval,
                AdaptsFlushInterval = !config.Values.IsGiven("offset.flush.interval.ms"),
                FlushTimeout = config.Values.GetMilliseconds("offset.flush.timeout.ms"),
                Pipeline = TaskPipeline.Create(
                    task.ProducesBytes ? WithByteArrayConverters(connector) : connector,
                    config,
                    plugins,
                    task.InfersSchemas(configs)
                ),
            };
        }
        catch
        {
            _ = producer.CloseAsync(TimeSpan.Zero);
            _ = deadLetters?.AbortAsync();
            throw;
        }
    }

    private TopicLimits CreateLimits(Producer<byte[]?, byte[]?> producer, TopicCreation topics, ConnectorClients clients)
    {
        var (connection, logger) = (topics.ProducerConnection!(), clients.Environment.LoggerFactory.CreateLogger("Barnabas.Connect"));
        return new(producer, () => new AdminClient(connection, clients.Environment), environment.Time, logger);
    }

    private static Dictionary<string, string> WithByteArrayConverters(IReadOnlyDictionary<string, string> connector)
    {
        var settings = connector.ToDictionary();
        foreach (var key in (string[])["key.converter", "value.converter", "header.converter"])
            settings.TryAdd(key, "org.apache.kafka.connect.converters.ByteArrayConverter");
        return settings;
    }

    private ConnectorClients ClientsOf(IReadOnlyDictionary<string, string> connector) => ConnectorClients.ForRequest(connector, clientSettings, environment);
}
