using Barnabas.Testing.Tests.Replication;

namespace Barnabas.Testing.Tests.Monitoring;

public sealed class QuorumMetricsTests
{
    [Fact]
    public void Rates_match_the_growth_of_the_metadata_log_and_decay_when_it_is_idle()
    {
        var scenario = new ReplicationScenario(3, "metadata.max.idle.interval.ms=0");
        var leader = scenario.Cluster.Controller!.Value;
        var follower = (leader % 3) + 1;
        double Raft(int id, string name) => scenario.Metric(id, "_raftmetrics_" + name);
        double Channel(string name) => scenario.Metric(follower, $"_raftchannelmetrics_{name}_total");
        scenario.Advance(70);
        Assert.Equal((0, 0), (Raft(leader, "append_records_rate"), Raft(follower, "fetch_records_rate")));
        var (offset, bytes) = (Raft(leader, "log_end_offset"), Channel("incoming_byte"));

        scenario.Create("words", [1], partitions: 60);

        var records = Raft(leader, "log_end_offset") - offset;
        Assert.InRange(Raft(leader, "append_records_rate"), records / 60, records / 30);
        Assert.InRange(Raft(follower, "fetch_records_rate"), records / 60, records / 30);
        Assert.Equal((0, 0), (Raft(follower, "append_records_rate"), Raft(leader, "fetch_records_rate")));
        Assert.InRange(Raft(leader, "commit_latency_avg"), 0.1, Raft(leader, "commit_latency_max"));
        Assert.InRange(Channel("incoming_byte") - bytes, records * 50, records * 200);
        Assert.InRange(Channel("request") - Channel("response"), 0, 3);
    }
}
