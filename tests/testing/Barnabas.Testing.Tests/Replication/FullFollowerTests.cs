using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Replication;

public sealed class FullFollowerTests
{
    [Theory]
    [InlineData(7)]
    [InlineData(10)]
    public void DeleteRecords_advances_the_log_start_offset_of_a_follower_whose_disk_is_full(long offset)
    {
        var scenario = new ReplicationScenario(2, "metadata.log.dir=/metadata");
        scenario.Create("words", [1, 2]);
        scenario.Produce("words", 10);
        var log = scenario.Replica(2, "words")!.Log;
        scenario.Await(() => log.HighWatermark == 10);
        Fill(scenario, 2);
        scenario.Await(() => scenario.Registration("words").Isr is [1]);

        _ = scenario.StartAdmin(admin => admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("words", 0)] = offset }));

        scenario.Await(() => log.LogStartOffset == offset && log.FirstSegmentBaseOffset == (offset == 10 ? 10 : 0), seconds: 5);
    }

    [Fact]
    public void Retention_frees_full_replicas_whose_last_records_cannot_be_committed()
    {
        var scenario = new ReplicationScenario(2, "metadata.log.dir=/metadata");
        scenario.Create("words", [1, 2], partitions: 1, "min.insync.replicas=2");
        scenario.Produce("words", 10);
        var (leader, follower) = (scenario.Replica(1, "words")!.Log, scenario.Replica(2, "words")!.Log);
        Fill(scenario, 2);
        scenario.Await(() => scenario.Registration("words").Isr is [1]);
        scenario.Produce("words", 3, acks: Acks.Leader);
        Fill(scenario, 1);

        scenario.ConfigureTopic("words", "retention.ms=1000");

        scenario.Await(() => (leader.FirstSegmentBaseOffset, follower.FirstSegmentBaseOffset) == (13, 10), seconds: 5);
        foreach (var node in scenario.Cluster.Nodes)
            node.Disk.IsFullAt = null;
        scenario.Await(() => scenario.Registration("words").Isr.Length == 2);
        scenario.Produce("words", 1);
        Assert.Equal(14, follower.LogEndOffset);
    }

    /// <summary>The directory reports no free space and fails the test write, but has space for its checkpoints.</summary>
    private static void Fill(ReplicationScenario scenario, int id) =>
        scenario.Cluster.Nodes[id - 1].Disk.IsFullAt = path => path == "/data" || path.EndsWith(".room.tmp", StringComparison.Ordinal);
}
