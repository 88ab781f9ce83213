using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>
/// A seed in which an operator runs routine procedures on a cluster with random settings, while clients write and background jobs interleave. Failures
/// stay within the guarantees of replication, so every acknowledged record must survive unless retention, compaction or DeleteRecords removes it.
/// </summary>
internal sealed class OperationsTrial : Trial
{
    private static readonly TimeSpan ProceduresTimeout = TimeSpan.FromMinutes(10);

    private readonly NodeHealthInvariant _nodeHealth;
    private readonly List<RecoveryInvariant> _recovery;

    internal OperationsTrial(int seed)
        : base(new World(seed, eventsKept: 2000, interleavesJobs: true))
    {
        Cluster = ClusterSettings.NewCluster(World, Random);
        Topics = [.. Enumerable.Range(1, Random.Pick(1, 2)).Select(number => new TrackedTopic(this, $"table{number}"))];
        Watch.ComparesBytesOf = topic => topic == Topic;
        _nodeHealth = new NodeHealthInvariant(this);
        _recovery = [.. Cluster.Nodes.Select(node => new RecoveryInvariant(this, node))];
    }

    internal override SimulatedCluster Cluster { get; }

    internal IReadOnlyList<TrackedTopic> Topics { get; }

    /// <summary>The node that was started with an unmounted disk, if any. It may log errors and fail to start.</summary>
    internal SimulatedNode? NodeWithUnmountedDisk { get; set; }

    protected override void CheckInvariants()
    {
        base.CheckInvariants();
        _nodeHealth.Check();
        foreach (var invariant in _recovery)
            invariant.Check();
    }

    protected override void RunScenario()
    {
        foreach (var node in Cluster.AllNodes)
            node.Start();
        Wait(() => Cluster.AllNodes.All(node => node.Started.IsCompleted), Start, "startup");
        // Transactions and groups exercise the coordinators, whose logs are compacted after a clock jump.
        var clients = Random.OneIn(8) ? CreateCoordinatorClients() : [];
        Operate("topic creation", Start, async session =>
        {
            foreach (var topic in Topics)
            {
                var replicationFactor = Random.Pick(1, 2, 3, 3, 3);
                await session.CreateTopicAsync(topic, () => session.PickBrokers(replicationFactor));
            }
            if (clients.Count > 0)
                await session.CreateTopicAsync(
                    new()
                    {
                        Name = Topic,
                        PartitionCount = Partitions,
                        Configs = KeepAllRecords,
                    }
                );
        });
        List<Actor> actors = [.. clients, .. CreateActors()];
        foreach (var actor in actors)
            actor.Start();
        Cluster.Network.FaultRate = Random.Pick(0, 0, 0.001);
        Operate("the procedures", ProceduresTimeout, session => new Operator(session).RunAsync());
        Cluster.Network.FaultRate = 0;
        IsOver = IsInSync = true;
        WaitForActors(actors);
        Operate("the final checks", ProceduresTimeout, CheckFinalStateAsync);
        if (clients.Count == 0)
            return;
        Await("reading all records", Finish, async environment =>
        {
            var stored = await Stored.ReadAsync(Cluster.BootstrapServers, Topic, environment);
            foreach (var client in clients)
                client.Check(stored);
        });
    }

    private static Dictionary<string, string?> KeepAllRecords => new() { ["retention.ms"] = "-1" };

    private static async Task CheckFinalStateAsync(OperatorSession session)
    {
        await session.WaitUntilHealthyAsync();
        await session.RequireAsync("Replicas did not converge", session.Trial.Watch.FindReplicaDifference);
        DurabilityInvariant.Check(session.Trial);
        TableInvariant.Check(session.Trial);
        await LeadershipInvariant.CheckAsync(session);
        await LatencyInvariant.CheckAsync(session);
    }

    private List<Actor> CreateCoordinatorClients()
    {
        var writer = new TransactionalWriter(this, "teller");
        var hasConsumerProtocol = Cluster.Image!.Features.Level("group.version") > 0;
        return hasConsumerProtocol && Random.OneIn(2) ? [writer, new GroupReaders(this, "group", [writer])] : [writer];
    }

    private IEnumerable<Actor> CreateActors()
    {
        foreach (var topic in Topics)
            yield return new TableWriter(this, topic, isTransactional: Random.OneIn(8));
        if (!Random.OneIn(3))
            yield return new TopicConfigChanger(this);
        if (Random.OneIn(3))
            yield return new BrokerConfigChanger(this);
        if (Random.OneIn(4))
            yield return new QuotaChanger(this);
        if (Random.OneIn(3))
            yield return new RecordDeleter(this);
        if (Cluster.Nodes[0].Config.LogDirs.Count > 1 && Random.OneIn(2))
            yield return new LogDirMover(this);
    }

    private void Operate(string what, TimeSpan limit, Func<OperatorSession, Task> work) => Await(what, limit, async environment =>
        {
            await using var admin = Admin(environment);
            await work(new OperatorSession(this, admin, environment));
        });
}
