using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests;

/// <summary>"Rebuilding the quorum" in docs/recovery.md.</summary>
public sealed class LostQuorumTests
{
    [Fact]
    public async Task The_quorum_is_rebuilt_after_two_of_three_voters_have_lost_their_metadata_logs()
    {
        await using var cluster = new Cluster();
        await Setups.RecipeAsync(cluster);
        await cluster.StartAsync();
        await cluster.WaitForVotersAsync(1, 2, 3);
        await using var orders = await EventStream.StartAsync(cluster);
        await orders.StopAsync();
        await cluster.WaitForVotersAsync(1, 2, 3);

        await Task.WhenAll(cluster.Brokers.Select(node => node.KillAsync()));
        var survivor = cluster[2];
        foreach (var node in cluster.Brokers.Where(node => node != survivor))
        {
            ClusterNode.Wipe(node.LogDirs[0]);
            node.Settings["barnabas.format.empty.directories"] = "true";
        }
        Assert.Contains("epoch", await Manual.RunAsync(cluster, "inspect-quorum", survivor), StringComparison.Ordinal);
        var barnabas = Path.Combine(survivor.Distribution.Home, "bin", "barnabas");
        (await Command.RunAsync(barnabas, ["storage", "rebuild-quorum", "--config", survivor.WriteConfig()])).EnsureSuccess();
        await survivor.StartAsync();
        await Task.WhenAll(cluster.Brokers.Where(node => node != survivor).Select(node => node.StartAsync()));
        await cluster.WaitForVotersAsync(1, 2, 3);
        string[] election = ["--bootstrap-server", survivor.Address, "--election-type", "unclean", "--all-topic-partitions"];
        (await survivor.Distribution.RunAsync("kafka-leader-election", election)).EnsureSuccess();

        await orders.AssertSurvivesFailureOfAsync(survivor);
    }
}
