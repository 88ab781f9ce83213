using System.Globalization;
using Barnabas.Broker.Node;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Protocol;
using Barnabas.Storage;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Support;

/// <summary>Three in-process combined nodes with in-memory disks and network, replication factor 3 and min.insync.replicas=2.</summary>
internal sealed class BrokerCluster : IAsyncDisposable
{
    private const string ClusterId = "AAAAAAAAAAEAAAAAAAAAAg";
    private const string Voters = "1@localhost:9191,2@localhost:9192,3@localhost:9193";

    private readonly MemoryTransport _transport = new(TimeProvider.System);
    private readonly Dictionary<int, MemoryDisk> _disks = [];
    private readonly Dictionary<int, BrokerNode> _nodes = [];

    private readonly IReadOnlyDictionary<string, string> _properties;
    private readonly Func<int, IDisk, IDisk>? _wrapDisk;

    // Each start gets a different random seed, so that the controller sees a new incarnation id.
    private int _starts;

    private BrokerCluster(IReadOnlyDictionary<string, string> properties, Func<int, IDisk, IDisk>? wrapDisk)
    {
        (_properties, _wrapDisk) = (properties, wrapDisk);
        Environment = new ClientEnvironment
        {
            Transport = _transport,
            Time = TimeProvider.System,
            Random = new Random(1),
            LoggerFactory = NullLoggerFactory.Instance,
        };
    }

    public ClientEnvironment Environment { get; }

    public IReadOnlyList<string> BootstrapServers { get; } = ["localhost:9091", "localhost:9092", "localhost:9093"];

    public static Task<BrokerCluster> StartAsync() => StartAsync(new Dictionary<string, string>(), []);

    /// <param name="properties">Additional or overriding settings for all nodes.</param>
    /// <param name="users">SCRAM users, as kafka-storage.sh format --add-scram takes them.</param>
    /// <param name="wrapDisk">Returns the disk that a node uses, given its ID and its memory disk.</param>
    public static async Task<BrokerCluster> StartAsync(
        IReadOnlyDictionary<string, string> properties,
        IReadOnlyList<string> users,
        Func<int, IDisk, IDisk>? wrapDisk = null
    )
    {
        var cluster = new BrokerCluster(properties, wrapDisk);
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(async id =>
                {
                    var disk = new MemoryDisk(TimeProvider.System);
                    new StorageFormatter(disk, TimeProvider.System, new Random(id), TextWriter.Null).Run(
                        new StorageFormatOptions
                        {
                            Config = cluster.Config(id),
                            ClusterId = ClusterId,
                            ScramCredentials = users,
                        }
                    );
                    lock (cluster._disks)
                        cluster._disks[id] = disk;
                    await cluster.StartAsync(id);
                })
        );
        return cluster;
    }

    public Task StartAsync(int id) => StartAsync(id, new Dictionary<string, string>(), NullLoggerFactory.Instance);

    /// <summary>Starts a node with node-specific settings.</summary>
    public async Task StartAsync(int id, IReadOnlyDictionary<string, string> own, ILoggerFactory loggers, CancellationToken cancellation = default)
    {
        var disk = _wrapDisk?.Invoke(id, _disks[id]) ?? _disks[id];
        var node = await BrokerNode.StartAsync(
            Config(id, own),
            _transport,
            disk,
            TimeProvider.System,
            new Random(Interlocked.Increment(ref _starts)),
            loggers,
            cancellation
        );
        lock (_nodes)
            _nodes[id] = node;
    }

    public async Task StopAsync(int id)
    {
        _nodes.Remove(id, out var node);
        await node!.DisposeAsync();
    }

    public IDisk DiskOf(int id) => _disks[id];

    /// <summary>Sets the free space of a node's disk.</summary>
    public void SetFreeSpace(int id, long bytes) => _disks[id].CapacityBytes += bytes - _disks[id].Space("/").UsableBytes;

    /// <summary>Returns the raw bytes of a replica's log.</summary>
    public byte[] LogOf(int id, TopicPartition partition)
    {
        var folder = $"/data/{partition.Topic}-{partition.Partition}";
        return
        [
            .. _disks[id]
                .List(folder)
                .Where(file => file.Name.EndsWith(".log", StringComparison.Ordinal))
                .SelectMany(file => _disks[id].ReadAllBytes($"{folder}/{file.Name}")),
        ];
    }

    public AdminClient Admin() => new(new AdminClientOptions { BootstrapServers = BootstrapServers }, Environment);

    public Producer<string?, string?> Producer(string? transactionalId = null) =>
        new(
            new ProducerOptions
            {
                BootstrapServers = BootstrapServers,
                Linger = TimeSpan.Zero,
                TransactionalId = transactionalId,
            },
            Serializers.Utf8,
            Serializers.Utf8,
            Environment
        );

    /// <summary>Returns a broker's bytes-out metric for a topic.</summary>
    public double BytesOut(int id, string topic) =>
        _nodes[id]
            .ReadMetrics()
            .Single(sample => sample.Name == "kafka_server_brokertopicmetrics_bytesout_total" && sample.Labels.Contains(("topic", topic)))
            .Value;

    public static string RackOf(int id) => $"rack-{id}";

    public Consumer<string?, string?> Consumer(string? group, string rack = "") =>
        new(
            new ConsumerOptions
            {
                BootstrapServers = BootstrapServers,
                GroupId = group,
                ClientRack = rack,
                IsolationLevel = IsolationLevel.ReadCommitted,
                AutoOffsetReset = OffsetReset.Earliest,
                EnableAutoCommit = false,
            },
            Deserializers.Utf8,
            Deserializers.Utf8,
            Environment
        );

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.DisposeAsync().AsTask()));
    }

    private BrokerConfig Config(int id, IReadOnlyDictionary<string, string>? own = null)
    {
        var properties = new Dictionary<string, string>
        {
            ["process.roles"] = "broker,controller",
            ["node.id"] = id.ToString(CultureInfo.InvariantCulture),
            ["listeners"] = $"CLIENTS://localhost:{9090 + id},CONTROLLER://localhost:{9190 + id}",
            ["listener.security.protocol.map"] = "CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT",
            ["inter.broker.listener.name"] = "CLIENTS",
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = Voters,
            ["log.dirs"] = "/data",
            ["broker.rack"] = RackOf(id),
            ["default.replication.factor"] = "3",
            ["min.insync.replicas"] = "2",
            ["barnabas.disk.reserve.max.bytes"] = "1048576",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "3",
            ["share.coordinator.state.topic.num.partitions"] = "3",
            ["group.initial.rebalance.delay.ms"] = "0",
        };
        foreach (var (key, value) in _properties.Concat(own ?? new Dictionary<string, string>()))
            properties[key] = value;
        return BrokerConfig.Create(properties);
    }
}
