using Barnabas.Broker.Node;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Server.WebConsole;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.ZooKeeper;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>The background tasks of a broker in a container. Disposal cancels them.</summary>
internal sealed class ContainerServices(VerbContext context, ClientEnvironment environment) : IAsyncDisposable
{
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TopicTimeout = TimeSpan.FromMinutes(10);

    private readonly ILogger _logger = environment.LoggerFactory.CreateLogger("kafka.server.KafkaServer");
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _tasks = [];

    /// <summary>Starts creating the initial topics, and logs the lines that signal readiness.</summary>
    public void Start(BrokerNode node, BrokerConfig config, IReadOnlyList<InitialTopic> topics)
    {
        if (topics.Count > 0)
            _tasks.Add(CreateTopicsAsync(AdminClientOptions.Parse(NodeConsole.ClientPropertiesOf(node, NodeConsoleAccess.OfNode(config))), topics));
        ContainerLogMessages.Running(_logger, config.NodeId);
        ContainerLogMessages.BrokerStarted(_logger, config.NodeId);
        ContainerLogMessages.ServerStarted(_logger, config.NodeId);
    }

    /// <summary>Listens on ZooKeeper's port too, because a container without settings may have been meant as a ZooKeeper server.</summary>
    public void OfferZooKeeper(ContainerSetup setup) => _tasks.Add(RunStandInAsync(setup));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        try
        {
            await Task.WhenAll(_tasks);
        }
        catch (OperationCanceledException)
        {
            // The node is shutting down.
        }
        _stopping.Dispose();
    }

    private async Task RunStandInAsync(ContainerSetup setup)
    {
        // The node's logger owns the standard output writer and server.log.
        var own = new HostContext
        {
            Error = context.Error,
            Out = context.Error,
            Home = context.Home,
            LogDirectory = Path.Combine(context.LogDirectory, "zookeeper"),
            IsTerminal = context.IsTerminal,
            Stop = _stopping.Token,
            Time = context.Time,
        };
        try
        {
            await ZooKeeperStandIn.RunInContainerAsync(own, setup, onDemand: true, ContainerStart.ListBrokersAsync);
        }
        catch (Exception error) when (error is TransportException or HostException or ConfigException)
        {
            ContainerLogMessages.StandInFailed(_logger, error.Message);
        }
    }

    private async Task CreateTopicsAsync(AdminClientOptions options, IReadOnlyList<InitialTopic> topics)
    {
        await using var admin = new AdminClient(options, environment);
        await Task.WhenAll(topics.Select(topic => CreateTopicAsync(admin, topic)));
    }

    // The replication factor is invalid until enough brokers have started.
    private async Task CreateTopicAsync(AdminClient admin, InitialTopic topic)
    {
        var request = new NewTopic
        {
            Name = topic.Name,
            PartitionCount = topic.Partitions,
            ReplicationFactor = topic.Replicas,
        };
        if (topic.CleanupPolicy is { } policy)
            request = request with { Configs = new Dictionary<string, string?> { ["cleanup.policy"] = policy } };
        for (var (startedAt, isFirst) = (context.Time.GetTimestamp(), true); await TryCreateAsync(admin, request) is { } error; isFirst = false)
        {
            var isRetriable = error is not KafkaException { ErrorCode: not (ErrorCode.InvalidReplicationFactor or ErrorCode.RequestTimedOut) };
            if (!isRetriable || context.Time.GetElapsedTime(startedAt) > TopicTimeout)
            {
                ContainerLogMessages.TopicFailed(_logger, topic.Name, error.Message);
                return;
            }
            if (isFirst)
                ContainerLogMessages.TopicDelayed(_logger, topic.Name, error.Message);
            await Task.Delay(Backoff, context.Time, _stopping.Token);
        }
    }

    /// <returns>The error, or null if the topic now exists.</returns>
    private async Task<Exception?> TryCreateAsync(AdminClient admin, NewTopic topic)
    {
        try
        {
            var error = (await admin.CreateTopicsAsync([topic], cancellationToken: _stopping.Token))[topic.Name].Error;
            return error?.ErrorCode == ErrorCode.TopicAlreadyExists ? null : error;
        }
        catch (Exception error) when (error is KafkaException or TimeoutException)
        {
            return error;
        }
    }
}
