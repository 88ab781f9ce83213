using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Tests.Support;

namespace Barnabas.Bench.Rows;

/// <summary>Measures the cost of metadata with a real controller, <see cref="MockBrokers"/> with 20,000 topics, and one real broker without replicas.</summary>
internal sealed class ScaleRow : IRow
{
    private const string Startup = "startup: broker CPU";
    private const string Listing = "list all topics: broker CPU";
    private const string ControllerFencing = "fence and unfence: controller CPU";
    private const string BrokerFencing = "fence and unfence: broker CPU";
    private const string StartupMemory = "broker memory after startup";
    private const string PeakMemory = "broker peak memory";
    private const int BrokerId = 2;
    private const int FencedId = 105;
    private const short MetadataVersion = 12;

    // Allows for work that a node finishes after the change has become visible.
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(200);

    public string Name => "scale/200000-partitions";

    public IReadOnlyList<Figure> Figures { get; } =
    [
        new(Startup, "s", Goal.Max(0.5)),
        new(Listing, "ms", Goal.Max(0.5)),
        new(ControllerFencing, "ms", Goal.Max(0.5)),
        new(BrokerFencing, "ms", Goal.Max(0.5)),
        new(StartupMemory, "MB", Goal.Max(0.5)),
        new(PeakMemory, "MB", Goal.Max(0.5)),
    ];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        var topics = context.Options.Scale(20_000);
        var clusterId = Uuid.Random(Random.Shared).ToString();
        var port = FreePorts.Next();
        string[] controllerSettings =
        [
            "process.roles=controller",
            "node.id=1",
            $"listeners=CONTROLLER://localhost:{port}",
            $"advertised.listeners=CONTROLLER://localhost:{port}",
            "broker.session.timeout.ms=3600000",
            "auto.leader.rebalance.enable=false",
        ];
        await using var controller = await FormatAsync(port, controllerSettings);
        await controller.RunAsync(context.Cancellation);
        await using var controllerClient = new NodeClient(port, context.Cancellation);
        await Poll.UntilAsync("an active controller", () => IsActiveAsync(controllerClient), context.Cancellation);
        using var mocks = new MockBrokers(controllerClient);
        await mocks.RegisterAsync(clusterId);
        await mocks.CreateTopicsAsync(topics);

        var brokerPort = FreePorts.Next();
        var listener = $"PLAINTEXT://localhost:{brokerPort}";
        await using var broker = await FormatAsync(
            brokerPort,
            ["process.roles=broker", $"node.id={BrokerId}", $"listeners={listener}", $"advertised.listeners={listener}"]
        );
        await broker.RunAsync(context.Cancellation);
        await using var client = new NodeClient(brokerPort, context.Cancellation);
        await AwaitListedAsync(context, client, BrokerId, isListed: true);
        await Task.Delay(Settling, context.Cancellation);
        context.Report(Startup, broker.CpuSeconds);
        context.Report(StartupMemory, broker.ResidentMegabytes);

        await SteadyRun.WarmUpAsync(context, pass => ListAsync(pass, broker, client, topics), "listing");
        await ListAsync(context, broker, client, topics);
        await SteadyRun.WarmUpAsync(context, pass => FenceAsync(pass, controller, broker, client, mocks, topics), "fencing");
        await FenceAsync(context, controller, broker, client, mocks, topics);
        context.Report(PeakMemory, broker.PeakMegabytes);

        async Task<BrokerProcess> FormatAsync(int nodePort, string[] settings)
        {
            var folder = BrokerProcess.NewFolder(context.Options.WorkFolder);
            string[] properties = [$"controller.quorum.voters=1@localhost:{port}", .. settings];
            var node = await BrokerProcess.FormatAsync(context.System, folder, nodePort, properties, ["-t", clusterId], context.Cancellation);
            // The heap starts at its default size, so that the higher limit costs memory only if the JVM uses it.
            node.HeapOptions = context.System.Side == Side.Kafka ? "-Xms1G -Xmx2G" : null;
            return node;
        }
    }

    private static async Task<bool> IsActiveAsync(NodeClient controller) =>
        (await controller.SendAsync(new ApiVersionsRequest { ClientSoftwareName = "bench", ClientSoftwareVersion = "1" }, version: 4)).FinalizedFeatures.Count
        > 0;

    private static async Task<double> ListAsync(RowContext context, BrokerProcess broker, NodeClient client, int topics)
    {
        var requests = context.Options.Scale(32);
        var cpu = broker.CpuSeconds;
        for (var i = 0; i < requests; i++)
        {
            var response = await client.SendAsync(new MetadataRequest { Topics = null }, MetadataVersion);
            var partitions = response.Topics.Sum(topic => topic.Partitions.Count(IsHealthy));
            if (response.Brokers.Count != MockBrokers.Count + 1 || partitions != topics * MockBrokers.PartitionsPerTopic)
                throw new BenchException($"the broker listed {response.Brokers.Count} brokers and {partitions} healthy partitions for {topics} topics");
        }
        cpu = (broker.CpuSeconds - cpu) / requests;
        context.Report(Listing, cpu * 1000);
        return cpu;
    }

    private static async Task<double> FenceAsync(
        RowContext context,
        BrokerProcess controller,
        BrokerProcess broker,
        NodeClient client,
        MockBrokers mocks,
        int topics
    )
    {
        var cycles = context.Options.Scale(16);
        var affected = new MetadataRequest { AllowAutoTopicCreation = false, Topics = [] };
        for (var topic = 0; topic < topics; topic++)
        {
            if (Enumerable.Range(0, MockBrokers.PartitionsPerTopic).Any(partition => MockBrokers.ReplicasOf(topic, partition).Contains(FencedId)))
                affected.Topics.Add(new() { Name = MockBrokers.TopicName(topic) });
        }
        var (controllerCpu, brokerCpu) = (0.0, 0.0);
        for (var i = 0; i < cycles; i++)
        {
            var (controllerBefore, brokerBefore) = (controller.CpuSeconds, broker.CpuSeconds);
            foreach (var isFenced in (bool[])[true, false])
            {
                await mocks.SetFencedAsync(FencedId, isFenced);
                await AwaitListedAsync(context, client, FencedId, isListed: !isFenced);
            }
            await Task.Delay(Settling, context.Cancellation);
            controllerCpu += controller.CpuSeconds - controllerBefore;
            brokerCpu += broker.CpuSeconds - brokerBefore;

            var changed = (await client.SendAsync(affected, MetadataVersion)).Topics;
            if (changed.SelectMany(topic => topic.Partitions).Any(p => p.IsrNodes.Contains(FencedId) || !p.IsrNodes.Contains(p.LeaderId)))
                throw new BenchException($"after broker {FencedId} was fenced, it is still in an ISR or a partition has no leader");
            // Without this step, the next fencing would have no partitions to change.
            await mocks.RestoreAsync(changed);
            await Poll.UntilAsync("the restored partitions", IsRestoredAsync, context.Cancellation);
            await Task.Delay(Settling, context.Cancellation);
        }
        context.Report(ControllerFencing, controllerCpu * 1000 / cycles);
        context.Report(BrokerFencing, brokerCpu * 1000 / cycles);
        return (controllerCpu + brokerCpu) / cycles;

        async Task<bool> IsRestoredAsync() => (await client.SendAsync(affected, MetadataVersion)).Topics.SelectMany(topic => topic.Partitions).All(IsHealthy);
    }

    private static bool IsHealthy(MetadataResponse.MetadataResponsePartition partition) =>
        partition.IsrNodes.Count == MockBrokers.Replicas && partition.LeaderId == partition.ReplicaNodes[0];

    /// <summary>Waits until the real broker has applied a fencing or unfencing. Metadata responses list only unfenced brokers.</summary>
    private static Task AwaitListedAsync(RowContext context, NodeClient client, int id, bool isListed) =>
        Poll.UntilAsync(
            $"broker {id} to be {(isListed ? "unfenced" : "fenced")}",
            async () =>
                (await client.SendAsync(new MetadataRequest { Topics = [] }, MetadataVersion)).Brokers.Exists(broker => broker.NodeId == id) == isListed,
            context.Cancellation
        );
}
