using Barnabas.Broker.Node;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage.Simulation;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>Machines in virtual time whose nodes start on empty disks and format automatically.</summary>
internal sealed class FormationWorld
{
    private readonly World _world;
    private readonly Network.Machine _client;

    public FormationWorld(int seed)
    {
        _world = new World(seed, eventsKept: 20_000);
        Network = new Network(_world);
        _client = Network.Add("client");
    }

    public Network Network { get; }

    // Each machine has its own controller port, so that no node asks the real resolver whether an address is its own.
    public static string ControllerOf(int machine) => $"node-{machine}:{9190 + machine}";

    /// <summary>Adds a machine with a node that is a broker and a controller, unless <paramref name="lines"/> overrides that.</summary>
    public Host Add(int number, string lines) =>
        new(
            _world,
            Network.Add($"node-{number}"),
            BrokerConfig.Create(
                PropertiesFile.Parse(
                    $"""
                    process.roles=broker,controller
                    node.id={number}
                    listeners=PLAINTEXT://node-{number}:9092,CONTROLLER://{ControllerOf(number)}
                    controller.listener.names=CONTROLLER
                    log.dirs=/data
                    log.index.size.max.bytes=4096
                    barnabas.format.empty.directories=true
                    barnabas.membership.dir=/logs
                    offsets.topic.num.partitions=4
                    transaction.state.log.num.partitions=2
                    {lines}
                    """
                )
            )
        );

    public void Until(Func<bool> condition) =>
        Assert.True(_world.Run(condition, TimeSpan.FromMinutes(2)), $"Seed {_world.Seed}:\n{string.Join('\n', _world.LastEvents.TakeLast(80))}");

    public void Advance(int seconds) => _world.Run(() => false, TimeSpan.FromSeconds(seconds));

    public int CountLogged(string text) => _world.LastEvents.Count(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Starts nodes and waits until they serve.</summary>
    public void Serve(params Host[] hosts)
    {
        foreach (var host in hosts)
            host.Start();
        Until(() => hosts.All(host => host.Node is not null));
    }

    public void Administer(Host host, Func<AdminClient, Task> action) =>
        RunClients(async environment =>
        {
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [$"{host.Machine.Host}:9092"] }, environment);
            await action(admin);
        });

    /// <summary>Runs a client process until its action has completed.</summary>
    public void RunClients(Func<ClientEnvironment, Task> action)
    {
        var process = _world.NewProcess("admin");
        var environment = new ClientEnvironment
        {
            Transport = _client,
            Time = process.Time,
            Random = _world.NewRandom(),
            LoggerFactory = new WorldLoggers(_world, process),
        };
        var task = process.RunAsync(() => action(environment));
        Until(() => task.IsCompleted);
        task.GetAwaiter().GetResult();
    }

    /// <summary>Sends a request to the active controller through a node.</summary>
    public TResponse Send<TResponse>(Host host, IRequest<TResponse> request)
        where TResponse : IResponse, new()
    {
        var response = host.Process.RunAsync(() => host.Node!.Core.Controller.SendAsync(request));
        Until(() => response.IsCompleted);
        return response.GetAwaiter().GetResult();
    }

    internal sealed class Host(World world, Network.Machine machine, BrokerConfig config)
    {
        public SimulatedProcess Process { get; private set; } = world.NewProcess(machine.Host);

        public Network.Machine Machine => machine;

        public SimulatedDisk Disk { get; } = new(world.NewRandom(), world.NewProcess("disk").Time);

        /// <summary>The node, while it serves.</summary>
        public BrokerNode? Node { get; private set; }

        /// <summary>Why the last process ended, or null.</summary>
        public Exception? Failure { get; private set; }

        public bool IsFormatted => Disk.FileExists("/data/meta.properties");

        public MetadataImage Image => Node!.Core.Metadata.Image;

        /// <summary>Whether the voters include this node with its current directory.</summary>
        public bool IsVoter => Node?.Core.Quorum.Raft is { } raft && raft.Describe().VoterNodes.IsVoter(raft.Self.Key);

        public BrokerConfig Config => config;

        public IReadOnlyList<string> RecordDirectories { get; set; } = [];

        /// <summary>Changes properties for the next start.</summary>
        public void Configure(string lines)
        {
            var properties = new Dictionary<string, string>(config.StaticProperties);
            foreach (var (key, value) in PropertiesFile.Parse(lines))
                properties[key] = value;
            config = BrokerConfig.Create(properties);
        }

        public void Start()
        {
            var (process, random) = (Process = world.NewProcess(machine.Host), world.NewRandom());
            Failure = null;
            process.Do(async () =>
            {
                try
                {
                    var loggers = new WorldLoggers(world, process);
                    var environment = new NodeEnvironment(machine, Disk, process.Time, random, loggers) { RecordDirectories = RecordDirectories };
                    if (!config.IsBroker)
                    {
                        await ControllerNode.StartInAsync(config, environment, default);
                        return;
                    }
                    Node = await BrokerNode.StartInAsync(config, environment, default);
                    Failure = await Node.Failed;
                }
                catch (Exception error) when (error is ConfigException or KafkaException)
                {
                    Failure = error;
                }
                Kill();
            });
        }

        public void Kill()
        {
            Process.Kill();
            machine.EndProcess();
            Disk.EndProcess();
            Node = null;
        }

        public void ReplaceDataDisk()
        {
            Kill();
            Disk.DeleteDirectory("/data");
        }

        /// <summary>Also loses the record of its formatting, as a container does.</summary>
        public void ReplaceMachine()
        {
            ReplaceDataDisk();
            Disk.DeleteDirectory("/logs");
        }
    }
}
