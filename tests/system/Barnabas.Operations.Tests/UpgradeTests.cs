using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests;

/// <summary>Upgrades from the installation in BARNABAS_PREVIOUS_RELEASE, which <c>./test.sh --release upgrade</c> builds.</summary>
public sealed class UpgradeTests
{
    [Fact]
    [LongScenario]
    public async Task A_cluster_of_the_previous_release_upgrades_under_load_and_a_node_rolls_back()
    {
        var home = Environment.GetEnvironmentVariable("BARNABAS_PREVIOUS_RELEASE");
        Assert.SkipWhen(string.IsNullOrEmpty(home), "BARNABAS_PREVIOUS_RELEASE is not set.");
        var previous = new Distribution(home!);
        await using var cluster = new Cluster();
        await Setups.StandardAsync(cluster, customize: node => node.Distribution = previous);
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);
        await using var table = new KeyedTable(cluster, "table", seed: 1);
        await cluster.CreateTopicAsync(table.Topic, KeyedTable.Partitions, 3, ("cleanup.policy", "compact"));
        table.Start();

        foreach (var (node, distribution) in cluster.Brokers.Select(node => (node, Distribution.Barnabas)).Append((cluster[2], previous)))
        {
            await WaitForProgressAsync();
            await node.StopAsync();
            node.Distribution = distribution;
            await node.StartAsync();
            await cluster.WaitUntilHealthyAsync();
        }
        await WaitForProgressAsync();
        await table.StopAsync();

        await Replicas.CheckEachAsync(cluster, table.Topic, table.AssertTable);
        await table.AssertCommittedOffsetAsync();
        await orders.AssertSurvivesFailureOfAsync(cluster[1]);

        async Task WaitForProgressAsync()
        {
            var committed = table.Committed;
            await orders.WaitForProgressAsync();
            await Eventually.TrueAsync(() => table.Committed > committed, "No transaction commits.");
        }
    }
}
