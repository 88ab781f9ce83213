using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests;

/// <summary>"Restoring the only controller" in docs/recovery.md. Node 1 is a broker and the only controller.</summary>
public sealed class OnlyControllerTests
{
    [Theory]
    [InlineData(true)]
    [LongScenarioData(false)]
    public async Task The_only_controller_is_restored_from_a_broker_after_it_was_formatted_by_mistake(bool isQuorumDynamic)
    {
        await using var cluster = new Cluster();
        var (controller, broker) = (cluster.Add(1), cluster.Add(2));
        cluster.Add(3);
        foreach (var node in cluster.Brokers)
        {
            Setups.Shipped(node).Settings.Remove("controller.quorum.bootstrap.servers");
            if (isQuorumDynamic)
                node.Settings["controller.quorum.bootstrap.servers"] = controller.ControllerAddress;
            else
                node.Settings["controller.quorum.voters"] = $"1@{controller.ControllerAddress}";
            if (node != controller)
                Setups.MakeBrokerOnly(node);
        }
        var directory = controller.LogDirs[0];
        await FormatAsync();
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);
        await orders.StopAsync();

        await Task.WhenAll(cluster.Brokers.Select(node => node.KillAsync()));
        ClusterNode.Wipe(directory);
        await FormatAsync();
        await controller.StartAsync();
        await broker.FailToStartAsync();
        Assert.Contains(broker.Output, line => line.Contains("is not the log that this node has replicated", StringComparison.Ordinal));
        await controller.KillAsync();
        ClusterNode.Wipe(directory);

        await Manual.RunAsync(cluster, "restore-controller", controller, ("DIR", directory), ("COPY", Path.Combine(broker.LogDirs[0], "__cluster_metadata-0")));
        if (isQuorumDynamic)
        {
            var directoryId = (await controller.FailToStartAsync()).Split("voter with directory ")[1].Split(',')[0];
            await Manual.RunAsync(cluster, "restore-directory-id", controller, ("DIR", directory), ("DIRECTORY_ID", directoryId));
        }
        await controller.StartAsync();
        await cluster.StartAsync();

        await orders.AssertSurvivesFailureOfAsync(broker);

        async Task FormatAsync()
        {
            string[] quorum = isQuorumDynamic ? ["--standalone"] : [];
            (await controller.Distribution.RunAsync("kafka-storage", ["format", "-t", cluster.Id, "-c", controller.WriteConfig(), .. quorum])).EnsureSuccess();
        }
    }
}
