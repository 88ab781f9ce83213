using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing;

/// <summary>
/// An in-process cluster that starts in under a second and works with any Kafka client:
/// <code>await using var cluster = await TestCluster.StartAsync(nodes: 3);</code>
/// Its nodes are simulated on one thread, with their data in memory; their clock follows the real one and can be moved ahead by <see cref="AdvanceAsync"/>.
/// Thread-safe. Disposing it stops all nodes immediately.
/// </summary>
public sealed class TestCluster : ClusterControl, IAsyncDisposable
{
    private readonly WorldThread _thread;
    private readonly IReadOnlyList<NodePort> _ports;
    private readonly SimulatedCluster _cluster;
    private readonly SimulatedProcess _clients;

    private TestCluster(WorldThread thread, IReadOnlyList<NodePort> ports, SimulatedCluster cluster, SimulatedProcess clients)
    {
        _thread = thread;
        _ports = ports;
        _cluster = cluster;
        _clients = clients;
        BootstrapServers = string.Join(',', ports.Select(port => port.Address));
    }

    /// <summary>The comma-separated <c>127.0.0.1:port</c> addresses of the nodes. They do not change when nodes restart.</summary>
    public override string BootstrapServers { get; }

    /// <summary>Starts a cluster with the defaults.</summary>
    public static Task<TestCluster> StartAsync(int nodes = 3) => StartAsync(new TestClusterOptions { Nodes = nodes });

    /// <summary>Starts a cluster; all of its nodes serve clients when the task completes.</summary>
    /// <exception cref="Barnabas.Configuration.ConfigException">A property is not valid.</exception>
    /// <exception cref="KafkaException">A topic in the options could not be created.</exception>
    public static async Task<TestCluster> StartAsync(TestClusterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Nodes, 1);
        var thread = new WorldThread(TimeProvider.System);
        var ports = Enumerable.Range(1, options.Nodes).Select(id => new NodePort(thread, id)).ToList();
        try
        {
            // Each process starts its port search at a different port.
            var random = new Random(HashCode.Combine(Environment.ProcessId, TimeProvider.System.GetTimestamp()));
            foreach (var port in ports)
                await port.BindAsync(random);
            return await thread.CallAsync(world => Start(thread, ports, world, options));
        }
        catch
        {
            await EndAsync(thread, ports);
            throw;
        }
    }

    /// <summary>
    /// Advances the cluster's clock and immediately runs everything that becomes due, such as session expiry, transaction timeouts and retention. Client clocks
    /// do not move, and requests sent in the meantime arrive afterwards.
    /// </summary>
    public Task AdvanceAsync(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        return _thread.CallAsync(world => world.Run(() => false, by));
    }

    /// <summary>Stops the cluster immediately.</summary>
    /// <exception cref="InvalidOperationException">The test cluster had already failed with an internal error.</exception>
    public ValueTask DisposeAsync() => EndAsync(_thread, _ports);

    private protected override T Do<T>(Func<SimulatedCluster, T> work) => _thread.Call(_ => work(_cluster));

    private protected override Task<T> DoAsync<T>(Func<SimulatedCluster, TimeProvider, Task<T>> work) =>
        _thread.RunAsync(_clients, () => work(_cluster, _clients.Time));

    private static TestCluster Start(WorldThread thread, IReadOnlyList<NodePort> ports, World world, TestClusterOptions options)
    {
        var cluster = new SimulatedCluster(world, options.Nodes, options.Properties, [.. ports.Select(port => port.Address)]) { SlowestDisk = TimeSpan.Zero };
        cluster.Network.Latency = TimeSpan.Zero;
        var (clients, machine) = (world.NewProcess("clients"), cluster.Network.Add("clients"));
        cluster.Begin(options.Topics, clients, machine);
        foreach (var (port, node) in ports.Zip(cluster.Nodes))
        {
            port.Clients = (clients, machine);
            node.Changed = () => port.Follow(node);
        }
        return new TestCluster(thread, ports, cluster, clients);
    }

    private static async ValueTask EndAsync(WorldThread thread, IReadOnlyList<NodePort> ports)
    {
        try
        {
            await thread.DisposeAsync();
        }
        finally
        {
            foreach (var port in ports)
                port.Close();
        }
    }
}
