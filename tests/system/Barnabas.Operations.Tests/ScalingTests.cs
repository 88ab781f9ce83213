using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests;

/// <summary>Growing and shrinking a cluster with the commands of docs/operate.md. A failed write fails the test.</summary>
public sealed class ScalingTests
{
    [Fact]
    [LongScenario]
    public async Task A_cluster_grows_from_one_node_to_four_and_shrinks_to_three_under_load()
    {
        await using var cluster = new Cluster();
        var nodes = Enumerable.Range(1, 4).Select(id => Setups.Shipped(cluster.Add(id))).ToList();
        nodes.ForEach(node => Manual.Configure(node, "three-machines", nodes));
        await Manual.RunAsync(cluster, "format-first-node", nodes[0]);
        // The command, not the brokers, must replicate this internal topic.
        nodes.ForEach(node => node.Settings["offsets.topic.replication.factor"] = "1");
        await nodes[0].StartAsync();
        await using var table = new KeyedTable(cluster, "table", seed: 1);
        await cluster.CreateTopicAsync(table.Topic, KeyedTable.Partitions, 1, ("cleanup.policy", "compact"));
        table.Start();
        await using var orders = await EventStream.StartAsync(cluster, replicationFactor: 1);

        await Task.WhenAll(nodes[1].StartAsync(), nodes[2].StartAsync());
        await cluster.WaitForVotersAsync(1, 2, 3);
        await Manual.RunAsync(cluster, "set-replication");
        await nodes[3].StartAsync();
        await cluster.WaitForVotersAsync(1, 2, 3, 4);
        await Manual.RunAsync(cluster, "rebalance");
        Assert.Contains(await cluster.DescribeAsync(orders.Topic), partition => partition.Replicas.Any(node => node.Id == 4));
        Assert.DoesNotContain("reassign", await Manual.RunAsync(cluster, "rebalance"), StringComparison.OrdinalIgnoreCase);

        // The active controller leaves while it is running and has auto-join enabled.
        var leaving = cluster[(await cluster.Admin.DescribeMetadataQuorumAsync()).LeaderId];
        await Manual.RunAsync(cluster, "decommission", leaving);
        await leaving.StopAsync();
        nodes.Remove(leaving);

        Assert.Contains("The cluster is healthy: 3 brokers, 3 voters", await Manual.RunAsync(cluster, "health"));
        await Manual.RunAsync(cluster, "can-stop", nodes[0]);
        foreach (var topic in (string[])[orders.Topic, "__consumer_offsets", "__transaction_state"])
            Assert.All(await cluster.DescribeAsync(topic), partition => Assert.Equal(3, partition.InSyncReplicas.Count));
        await table.StopAsync();
        table.AssertTable(await Replicas.ReadAsync(cluster, table.Topic));
        await orders.AssertSurvivesFailureOfAsync(nodes[0]);
        await table.AssertCommittedOffsetAsync();
    }
}
