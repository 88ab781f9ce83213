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
        scenario.Cluster.Nodes[1].Disk.IsFullAt = path => path == "/data" || path.EndsWith(".room.tmp", StringComparison.Ordinal);
        scenario.Await(() => scenario.Registration("words").Isr is [1]);

        _ = scenario.StartAdmin(admin => admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("words", 0)] = offset }));

        scenario.Await(() => log.LogStartOffset == offset && log.FirstSegmentBaseOffset == (offset == 10 ? 10 : 0), seconds: 5);
    }
}
