namespace Barnabas.Testing.Tests.Monitoring;

public sealed class ConsumerLagTests
{
    private const string Offsets = "__consumer_offsets";
    private const string Commits = "kafka_server_group_coordinator_metrics_offset_commit_count";

    [Fact]
    public void Only_the_current_coordinator_reports_lag_although_it_does_not_host_the_partition()
    {
        var cluster = WithCoordinatorOnNode1();
        Assert.Equal(["6", null, null], LagOnEachNode(cluster));

        cluster.Scenario.Produce("words", 5);
        Assert.Equal(["11", null, null], LagOnEachNode(cluster));

        cluster.Scenario.Reassign(Offsets, 2);
        cluster.Scenario.Advance(2);
        Assert.Equal([null, "11", null], LagOnEachNode(cluster));
        Assert.Equal(("1", "0"), (cluster.Scrape(1)[Commits], cluster.Scrape(2)[Commits]));

        cluster.Commit("group", "words", 100);
        Assert.Equal([null, "0", null], LagOnEachNode(cluster));

        cluster.Scenario.Delete("words");
        Assert.Equal([null, null, null], LagOnEachNode(cluster));
    }

    [Fact]
    public void A_hung_leader_makes_its_lag_unknown_without_failing_the_scrape()
    {
        var cluster = WithCoordinatorOnNode1();
        Assert.Equal("6", cluster.Scrape(1)[Lag("group")]);
        cluster[3].Pause();

        var samples = cluster.Scrape(1);

        Assert.DoesNotContain(Lag("group"), samples.Keys);
        Assert.Equal("1", samples["barnabas_consumergroup_lag_unknown"]);
    }

    [Fact]
    public void Group_ids_are_escaped_and_their_series_are_limited()
    {
        var cluster = new MonitoredCluster(1, "barnabas.metrics.max.group.series=7", "offsets.topic.num.partitions=50");
        cluster.Scenario.Create("words", [1]);
        foreach (var group in (string[])["b\"}\\\nup", "c", "d", new('a', 513)])
            cluster.Commit(group, "words", 0);

        var samples = cluster.Scrape(1);

        Assert.Equal([Lag("""b\"}\\\nup"""), Lag("c")], samples.Keys.Where(series => series.StartsWith("kafka_consumergroup_lag", StringComparison.Ordinal)));
        Assert.Equal(("2", "4"), (samples["barnabas_consumergroup_omitted"], samples["kafka_coordinator_group_groupmetadatamanager_numgroups"]));
    }

    private static MonitoredCluster WithCoordinatorOnNode1()
    {
        var cluster = new MonitoredCluster(3, "min.insync.replicas=1");
        cluster.Scenario.Create(Offsets, [1]);
        cluster.Scenario.Create("words", [3]);
        cluster.Scenario.Produce("words", 10);
        cluster.Commit("group", "words", 4);
        return cluster;
    }

    private static List<string?> LagOnEachNode(MonitoredCluster cluster) =>
        [.. Enumerable.Range(1, 3).Select(id => cluster.Scrape(id).GetValueOrDefault(Lag("group")))];

    private static string Lag(string group) => $"kafka_consumergroup_lag{{consumergroup=\"{group}\",topic=\"words\",partition=\"0\"}}";
}
