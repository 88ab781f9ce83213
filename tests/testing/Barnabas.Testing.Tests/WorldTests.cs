using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;
using Barnabas.Transport;

namespace Barnabas.Testing.Tests;

public sealed class WorldTests
{
    [Fact]
    public void Same_seed_produces_the_same_trace()
    {
        var (first, second, other) = (Run(1), Run(1), Run(2));
        Assert.Equal(first, second);
        Assert.NotEqual(first.Trace, other.Trace);
    }

    [Fact]
    public void Hashes_are_the_same_in_every_process() =>
        Assert.Equal((68505532, 1412674086), ("abc".GetHashCode(StringComparison.Ordinal), HashCode.Combine(1, 2)));

    [Fact]
    public void Leaving_the_simulation_thread_throws_an_exception_that_names_the_process()
    {
        var world = new World(1);
        var process = world.NewProcess("app");
        using var waits = new ManualResetEventSlim();
        // The task completes on the thread pool, which posts the continuation back to the process.
        var left = process.RunAsync(async () => await Task.Run(waits.Wait));
        world.Run(() => false, TimeSpan.Zero);
        waits.Set();
        var told = Assert.Throws<InvalidOperationException>(() =>
        {
            while (!left.IsCompleted)
                world.Run(() => left.IsCompleted, TimeSpan.FromSeconds(1));
        });
        Assert.StartsWith("app left the simulation's thread", told.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Killed_broker_is_detected_even_if_nodes_cannot_reach_its_client_address()
    {
        var world = new World(1);
        var properties = new Dictionary<string, string> { ["broker.session.timeout.ms"] = "60000" };
        var cluster = new SimulatedCluster(world, 3, properties, ["one.example:9092", "two.example:9092", "three.example:9092"]);
        cluster.Begin(new Dictionary<string, int> { ["words"] = 1 }, world.NewProcess("admin"), cluster.Network.Add("admin"));
        var leader = cluster.LeaderOf("words", 0)!.Value;
        cluster.Nodes[leader - 1].Kill();
        Assert.True(world.Run(() => cluster.LeaderOf("words", 0) is not null, TimeSpan.FromSeconds(5)));
        Assert.NotEqual(leader, cluster.LeaderOf("words", 0));
    }

    [Fact]
    public void CommittedAsync_throws_when_the_topic_is_deleted()
    {
        var world = new World(1);
        var cluster = new SimulatedCluster(world, 1, new Dictionary<string, string>());
        var (app, machine) = (world.NewProcess("app"), cluster.Network.Add("app"));
        cluster.Begin(new Dictionary<string, int> { ["words"] = 1 }, app, machine);
        var partition = cluster.Nodes[0].Node!.Replicas.Find(new TopicPartition("words", 0))!;
        var refused = cluster
            .Nodes[0]
            .Process.RunAsync(async () => await Assert.ThrowsAsync<KafkaException>(async () => await partition.WaitForCommitAsync(1, 1)));
        var deleted = app.RunAsync(async () =>
        {
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = cluster.BootstrapServers }, cluster.Environment(app, machine));
            Assert.True((await admin.DeleteTopicsAsync(["words"]))["words"].IsSuccess);
        });
        Assert.True(world.Run(() => deleted.IsCompleted && refused.IsCompleted, TimeSpan.FromSeconds(30)));
        Assert.True(deleted.IsCompletedSuccessfully && refused.IsCompletedSuccessfully, $"{deleted.Exception} {refused.Exception}");
    }

    [Fact]
    public void Writing_to_a_rebooted_machine_resets_the_connection()
    {
        var world = new World(1);
        var network = new Network(world);
        var (here, there) = (network.Add("here"), network.Add("there"));
        var reset = world
            .NewProcess("app")
            .RunAsync(async () =>
            {
                await using var listener = await there.ListenAsync("there", 9092);
                await using var connection = await here.ConnectAsync("there", 9092, CancellationToken.None);
                there.IsUp = false;
                there.EndProcess();
                there.IsUp = true;
                var answer = connection.ReceiveAsync(new byte[1], CancellationToken.None).AsTask();
                await connection.SendAsync([new byte[1]], CancellationToken.None);
                await Assert.ThrowsAsync<TransportException>(() => answer);
            });
        Assert.True(world.Run(() => reset.IsCompleted, TimeSpan.FromSeconds(1)));
        Assert.True(reset.IsCompletedSuccessfully, reset.Exception?.ToString());
    }

    private static (ulong Trace, long Steps, long Now) Run(int seed)
    {
        var world = new World(seed);
        var cluster = new SimulatedCluster(world, 3, new Dictionary<string, string>());
        foreach (var node in cluster.Nodes)
            node.Start();
        Assert.True(world.Run(() => cluster.Nodes.All(node => node.Started.IsCompletedSuccessfully), TimeSpan.FromSeconds(30)));
        var app = world.NewProcess("app");
        var environment = cluster.Environment(app, cluster.Network.Add("app"));
        var done = app.RunAsync(async () =>
        {
            await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = cluster.BootstrapServers }, environment);
            Assert.True((await admin.CreateTopicsAsync([new NewTopic { Name = "words", PartitionCount = 3 }]))["words"].IsSuccess);
            await using var producer = new Producer<string?, string?>(
                new ProducerOptions { BootstrapServers = cluster.BootstrapServers },
                Serializers.Utf8,
                Serializers.Utf8,
                environment
            );
            await Task.WhenAll(Enumerable.Range(0, 100).Select(number => producer.ProduceAsync(new("words", null, $"{number}"))));
        });
        Assert.True(world.Run(() => done.IsCompleted, TimeSpan.FromSeconds(60)));
        Assert.True(done.IsCompletedSuccessfully, done.Exception?.ToString());
        return (world.Trace, world.Steps, world.Now);
    }
}
