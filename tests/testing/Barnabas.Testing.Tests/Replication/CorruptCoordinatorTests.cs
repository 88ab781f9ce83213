using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Testing.Tests.Replication;

public sealed class CorruptCoordinatorTests
{
    private const string Offsets = "__consumer_offsets";
    private const string SegmentPath = $"/data/{Offsets}-0/00000000000000000000.log";
    private static readonly TopicPartition Words = new("words", 0);

    [Fact]
    public void A_coordinator_with_a_corrupt_log_hands_over_to_an_intact_replica_and_is_repaired_without_a_restart()
    {
        var scenario = new ReplicationScenario(3, "offsets.topic.num.partitions=1", "log.index.interval.bytes=1");
        scenario.Create("words", [1]);
        for (var offset = 1; offset <= 10; offset++)
            scenario.Admin(admin => admin.AlterGroupOffsetsAsync("group", new Dictionary<TopicPartition, OffsetAndMetadata> { [Words] = new(offset) }));
        var node = scenario.Cluster.Nodes[scenario.Registration(Offsets).Replicas[0] - 1];
        scenario.Stop(node);
        var bytes = node.Disk.ReadAllBytes(SegmentPath);
        bytes[70] ^= 1;
        node.Disk.WriteAtomically(SegmentPath, bytes);
        node.Start();
        scenario.Await(() => scenario.Registration(Offsets).Isr.Length == 3);

        scenario.Admin(admin => admin.ElectLeadersAsync(ElectionType.Preferred, [new TopicPartition(Offsets, 0)]));

        scenario.Await(() => !scenario.Registration(Offsets).Isr.Contains(node.Id));
        scenario.Await(
            scenario.StartAdmin(async admin =>
            {
                var groups = await admin.ListGroupOffsetsAsync(new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { ["group"] = null });
                Assert.Equal(10, groups["group"].Value[Words]!.Offset);
            })
        );
        scenario.Await(() => scenario.Registration(Offsets).Isr.Length == 3, seconds: 60);
        Assert.NotEqual(bytes[70], node.Disk.ReadAllBytes(SegmentPath)[70]);
    }
}
