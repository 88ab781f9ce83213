using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Testing.Tests.Replication;

public sealed class CoordinatorAvailabilityTests
{
    private const string Offsets = "__consumer_offsets";
    private static readonly TopicPartition Words = new("words", 0);

    [Fact]
    public void A_coordinator_that_cannot_load_is_not_ready_until_a_retry_succeeds()
    {
        var scenario = CreateScenario(1);
        Assert.Null(scenario.Node(1).Health.NotReady);
        RunOutOfMemory(scenario, 1);
        scenario.Await(() => scenario.Node(1).Health.NotReady == $"coordinators that cannot serve: {Offsets}-0 (failed to load)");
        scenario.Advance(20);
        Assert.NotNull(scenario.Node(1).Health.NotReady);
        Assert.Equal(1, scenario.Registration(Offsets).Leader);

        FailurePoint.InjectIn(scenario.Cluster.Nodes[0].Process, null);
        scenario.Await(() => scenario.Node(1).Health.NotReady is null, 70);
        scenario.Admin(admin => Commit(admin, "group"));
    }

    [Fact]
    public void Coordinators_that_cannot_load_hand_over_until_a_replica_can_and_then_rejoin_the_isr()
    {
        var scenario = CreateScenario(3);
        var replicas = scenario.Registration(Offsets).Replicas;
        RunOutOfMemory(scenario, replicas[1]);
        RunOutOfMemory(scenario, replicas[0]);

        scenario.Await(() => scenario.Registration(Offsets).Leader == replicas[2]);
        scenario.Admin(admin => Commit(admin, "group"));
        scenario.Await(() => scenario.Registration(Offsets).Isr.Length == 3, 60);
        scenario.Await(() => replicas.All(id => scenario.Node(id).Health.NotReady is null));
    }

    [Fact]
    public void At_the_memory_limit_new_groups_are_rejected_and_counted_until_a_group_is_deleted()
    {
        var scenario = CreateScenario(1, "barnabas.coordinator.state.max.bytes=1048576");
        scenario.Await(
            scenario.StartAdmin(async admin =>
            {
                var count = 0;
                KafkaException? error = null;
                while (error is null && count < 100)
                    error = (await Commit(admin, LongId(count++)))[Words].Error;
                Assert.Equal(ErrorCode.PolicyViolation, error?.ErrorCode);
                Assert.Null((await Commit(admin, "group"))[Words].Error);
                await admin.DeleteGroupsAsync([LongId(0), LongId(1)]);
                Assert.Null((await Commit(admin, LongId(count)))[Words].Error);
            })
        );
        var rejections = scenario.Node(1).ReadMetrics().Where(sample => sample.Name == "barnabas_coordinator_state_rejections_total");
        Assert.Equal(1, rejections.Sum(sample => sample.Value));
        Assert.Null(scenario.Node(1).Health.NotReady);

        static string LongId(int number) => $"{number}".PadLeft(20_000, 'g');
    }

    private static ReplicationScenario CreateScenario(int nodes, params string[] properties)
    {
        var scenario = new ReplicationScenario(nodes, ["offsets.topic.num.partitions=1", .. properties]);
        scenario.Create("words", [1]);
        scenario.Admin(admin => Commit(admin, "group"));
        return scenario;
    }

    /// <summary>Makes the node's next write reload the shard, and all loads fail.</summary>
    private static void RunOutOfMemory(ReplicationScenario scenario, int id)
    {
        FailurePoint.InjectIn(scenario.Cluster.Nodes[id - 1].Process, step =>
        {
            if (step is "coordinator.write.replay" or "coordinator.load.replay")
                throw new InsufficientMemoryException();
        });
        if (scenario.Registration(Offsets).Leader == id)
            _ = scenario.StartAdmin(admin => Commit(admin, "group"));
    }

    private static Task<IReadOnlyDictionary<TopicPartition, Outcome<Done>>> Commit(AdminClient admin, string group) =>
        admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, OffsetAndMetadata> { [Words] = new(1) });
}
