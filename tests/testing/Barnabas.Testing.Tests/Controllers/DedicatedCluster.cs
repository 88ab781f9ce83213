using System.Globalization;
using Barnabas.Broker.Node;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Simulation;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Controllers;

/// <summary>Dedicated controllers (101, 102, ...) and brokers (1, 2, ...) in virtual time, driven step by step, with one partition: orders-0.</summary>
internal sealed class DedicatedCluster
{
    public static readonly TopicPartition Orders = new("orders", 0);
    private const int Seed = 7;
    private const int FirstController = 101;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    private readonly World _world = new(Seed);
    private readonly SortedDictionary<int, Member> _members = [];
    private readonly Network.Machine _clientMachine;
    private readonly string? _release;

    /// <summary>Formats all nodes without starting them. <c>{host}</c> in a broker property stands for the broker's host name.</summary>
    public DedicatedCluster(int brokers, int controllers = 1, string? release = null, params (string Key, string Value)[] brokerProperties)
    {
        _release = release;
        Network = new Network(_world);
        _clientMachine = Network.Add("client");
        var controllerIds = Enumerable.Range(FirstController, controllers).ToList();
        foreach (var id in controllerIds.Concat(Enumerable.Range(1, brokers)))
        {
            var (host, isController) = ($"node-{id}", id >= FirstController);
            var properties = new Dictionary<string, string>
            {
                ["process.roles"] = isController ? "controller" : "broker",
                ["node.id"] = id.ToString(CultureInfo.InvariantCulture),
                ["listeners"] = isController ? $"CONTROLLER://{host}:9093" : $"PLAINTEXT://{host}:9092",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.voters"] = string.Join(',', controllerIds.Select(voter => $"{voter}@node-{voter}:9093")),
                ["log.dirs"] = "/data",
                ["log.index.size.max.bytes"] = "4096",
            };
            foreach (var (key, value) in isController ? [] : brokerProperties)
                properties[key] = value.Replace("{host}", host, StringComparison.Ordinal);
            _members[id] = new Member(properties, Network.Add(host));
            ReplaceDisk(id);
        }
    }

    public Network Network { get; }

    /// <summary>The newest metadata of any running broker.</summary>
    public MetadataImage Image => Brokers.Select(broker => broker.Core.Metadata.Image).MaxBy(image => image.Provenance.LastContainedOffset)!;

    public PartitionRegistration Partition => Image.Topics.FindPartition(Orders.Topic, Orders.Partition)!;

    private IEnumerable<BrokerNode> Brokers => _members.Values.Select(member => member.Broker).OfType<BrokerNode>();

    public Member this[int id] => _members[id];

    /// <summary>Starts all nodes and creates the partition on all brokers, led by broker 1.</summary>
    public DedicatedCluster Begin(int minIsr = 1)
    {
        Start([.. _members.Keys]);
        var replicas = _members.Keys.Where(id => id < FirstController).ToList();
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = Orders.Topic,
            NumPartitions = -1,
            ReplicationFactor = -1,
        };
        topic.Assignments.Add(new() { PartitionIndex = 0, BrokerIds = replicas });
        topic.Configs.Add(new() { Name = "min.insync.replicas", Value = minIsr.ToString(CultureInfo.InvariantCulture) });
        Assert.Equal(ErrorCode.None, Send(new CreateTopicsRequest { Topics = [topic], TimeoutMs = 30_000 }).Topics[0].ErrorCode);
        RunUntil(() => Brokers.All(broker => broker.Replicas.Find(Orders) is not null));
        RunFor(TimeSpan.FromSeconds(1));
        return this;
    }

    public void Start(params int[] ids) => Await(Task.WhenAll([.. ids.Select(BeginStart)]));

    public Task BeginStart(int id)
    {
        var member = _members[id];
        var (process, random) = (member.Process = _world.NewProcess($"node {id}"), _world.NewRandom());
        var loggers = new WorldLoggers(_world, process);
        return process.RunAsync(async () =>
        {
            if (member.Config.IsBroker)
                member.Broker = await BrokerNode.StartAsync(member.Config, member.Machine, member.Disk, process.Time, random, loggers);
            else
                member.Controller = await ControllerNode.StartAsync(member.Config, member.Machine, member.Disk, process.Time, random, loggers);
        });
    }

    /// <summary>Stops brokers cleanly, one after the other.</summary>
    public void Stop(params int[] ids)
    {
        foreach (var id in ids)
        {
            var member = _members[id];
            Await(member.Process!.RunAsync(async () => await member.Broker!.DisposeAsync()));
            Kill(id);
        }
    }

    public void Kill(int id)
    {
        var member = _members[id];
        member.Process!.Kill();
        member.Machine.EndProcess();
        member.Disk.EndProcess();
        (member.Broker, member.Controller) = (null, null);
    }

    /// <summary>Gives a stopped node a newly formatted disk, and returns the previous one.</summary>
    public SimulatedDisk ReplaceDisk(int id)
    {
        var (member, time) = (_members[id], _world.NewProcess($"disk {id}").Time);
        var previous = member.Disk;
        member.Disk = new SimulatedDisk(_world.NewRandom(), time);
        new StorageFormatter(member.Disk, time, _world.NewRandom(), TextWriter.Null).Run(
            new StorageFormatOptions
            {
                Config = member.Config,
                ClusterId = "AAAAAAAAAAEAAAAAAAAAAg",
                ReleaseVersion = _release,
            }
        );
        return previous;
    }

    /// <summary>Takes the log directory that holds the broker's replica offline.</summary>
    public void FailDirectory(int id)
    {
        var state = _members[id].Broker!.Replicas.Find(Orders)!.Log.LogDirectory;
        _members[id].Process!.Do(() => state.Fail("Injected failure", new IOException("Input/output error")));
        RunUntil(() => state.IsOffline);
    }

    public long EndOffset(int id) => _members[id].Broker!.Replicas.Find(Orders)!.Log.LogEndOffset;

    public void Produce(int count, Acks acks = Acks.All)
    {
        var process = _world.NewProcess("producer");
        var loggers = new WorldLoggers(_world, process);
        var environment = new ClientEnvironment
        {
            Transport = _clientMachine,
            Time = process.Time,
            Random = _world.NewRandom(),
            LoggerFactory = loggers,
        };
        var options = new ProducerOptions
        {
            BootstrapServers = [$"node-{Partition.Leader}:9092"],
            Acks = acks,
            EnableIdempotence = acks == Acks.All,
        };
        Await(
            process.RunAsync(async () =>
            {
                await using var producer = new Producer<string?, string?>(options, Serializers.Utf8, Serializers.Utf8, environment);
                for (var i = 0; i < count; i++)
                    await producer.ProduceAsync(new(Orders.Topic, null, "record"), CancellationToken.None);
            })
        );
    }

    /// <summary>Sends a request to the active controller through the first running broker.</summary>
    public TResponse Send<TResponse>(IRequest<TResponse> request)
        where TResponse : IResponse, new()
    {
        var member = _members.Values.First(member => member.Broker is not null);
        var response = member.Process!.RunAsync(() => member.Broker!.Core.Controller.SendAsync(request));
        Await(response);
        return response.GetAwaiter().GetResult();
    }

    public void SetFeature(string name, short level, bool isDowngrade = false)
    {
        var request = new UpdateFeaturesRequest { TimeoutMs = 30_000 };
        request.FeatureUpdates.Add(
            new()
            {
                Feature = name,
                MaxVersionLevel = level,
                UpgradeType = (sbyte)(isDowngrade ? 2 : 1),
            }
        );
        Assert.Equal(ErrorCode.None, Send(request).ErrorCode);
    }

    public void ElectUncleanly() =>
        Assert.Equal(
            ErrorCode.None,
            Send(
                new ElectLeadersRequest
                {
                    ElectionType = 1,
                    TopicPartitions = null,
                    TimeoutMs = 30_000,
                }
            )
                .ReplicaElectionResults[0]
                .PartitionResult[0]
                .ErrorCode
        );

    public void RunUntil(Func<bool> condition, TimeSpan? limit = null)
    {
        if (!_world.Run(condition, limit ?? Limit))
            Assert.Fail($"Timed out with seed {Seed}:\n{string.Join('\n', _world.LastEvents.TakeLast(60))}");
    }

    public void RunFor(TimeSpan duration) => _world.Run(static () => false, duration);

    private void Await(Task task)
    {
        RunUntil(() => task.IsCompleted);
        task.GetAwaiter().GetResult();
    }

    internal sealed class Member(Dictionary<string, string> properties, Network.Machine machine)
    {
        public BrokerConfig Config { get; private set; } = BrokerConfig.Create(properties);

        public Network.Machine Machine => machine;

        public SimulatedDisk Disk { get; set; } = null!;

        public SimulatedProcess? Process { get; set; }

        public BrokerNode? Broker { get; set; }

        public ControllerNode? Controller { get; set; }

        /// <summary>Changes a property for the next start.</summary>
        public void Configure(string key, string value)
        {
            properties[key] = value;
            Config = BrokerConfig.Create(properties);
        }
    }
}
