using Barnabas.Operations.Tests.Support;

namespace Barnabas.Operations.Tests;

/// <summary>The procedures of docs/cluster.md. Each ends with a node failure.</summary>
public sealed class SetupTests
{
    [Fact]
    public async Task The_three_node_recipe_forms_a_cluster_whose_groups_and_transactions_survive_losing_the_first_node()
    {
        await using var cluster = new Cluster();
        await Setups.RecipeAsync(cluster);
        await cluster.StartAsync();
        await Eventually.NoProblemAsync(async () =>
            await Manual.RunAsync(cluster, "list-voters") is var status && status.Split("\"id\"").Length == 4 && status.Contains("[]", StringComparison.Ordinal)
                ? null
                : status
        );
        await using var table = await StartTableAsync(cluster, replicationFactor: 3);
        await using var orders = await EventStream.StartAsync(cluster);

        await orders.AssertSurvivesFailureOfAsync(cluster[1]);

        await AssertTableWorksAsync(cluster, table);
    }

    [Fact]
    public async Task A_single_node_grows_to_three_under_load()
    {
        await using var cluster = new Cluster();
        ClusterNode[] nodes = [Setups.Shipped(cluster.Add(1)), Setups.Shipped(cluster.Add(2)), Setups.Shipped(cluster.Add(3))];
        await nodes[0].StartAsync();
        await using var table = await StartTableAsync(cluster, replicationFactor: 1);
        await using var orders = await EventStream.StartAsync(cluster, replicationFactor: 1);

        foreach (var node in nodes)
            Manual.Configure(node, "three-machines", nodes);
        await nodes[1].StartAsync();
        await nodes[2].StartAsync();
        await cluster.WaitForVotersAsync(1, 2, 3);
        await Manual.RunAsync(cluster, "replicate-all-partitions");
        await nodes[0].StopAsync();
        await nodes[0].StartAsync();

        await orders.AssertSurvivesFailureOfAsync(nodes[0]);
        await AssertTableWorksAsync(cluster, table);
    }

    [Fact]
    [LongScenario]
    public async Task A_first_node_with_only_itself_as_quorum_bootstrap_server_warns_and_can_be_reconfigured_in_a_rolling_restart()
    {
        await using var cluster = new Cluster();
        ClusterNode[] nodes = [Setups.Shipped(cluster.Add(1)), Setups.Shipped(cluster.Add(2)), Setups.Shipped(cluster.Add(3))];
        foreach (var node in nodes)
        {
            node.Settings["controller.quorum.bootstrap.servers"] = nodes[0].ControllerAddress;
            if (node.Id > 1)
                node.Settings["controller.quorum.auto.join.enable"] = "true";
            await node.StartAsync();
        }
        await cluster.WaitForVotersAsync(1, 2, 3);
        await Eventually.TrueAsync(
            () =>
                nodes[0].Output.Any(line => line.Contains(" WARN ", StringComparison.Ordinal) && line.Contains("bootstrap.servers", StringComparison.Ordinal)),
            "Node 1 does not warn about its bootstrap servers."
        );
        await using var orders = await EventStream.StartAsync(cluster);

        foreach (var node in nodes)
        {
            await node.StopAsync();
            Manual.Configure(node, "three-machines", nodes);
            await node.StartAsync();
            await cluster.WaitUntilHealthyAsync();
        }

        await orders.AssertSurvivesFailureOfAsync(nodes[0]);
    }

    [Theory]
    [LongScenarioData(1)]
    [InlineData(3)]
    public async Task Three_brokers_with_ZooKeeper_files_form_one_cluster(int zooKeeperServers)
    {
        await using var cluster = new Cluster();
        var servers = Enumerable.Range(1, zooKeeperServers).Select(id => cluster.Add(id, isBroker: false)).ToList();
        foreach (var server in servers)
        {
            server.StartScript = "zookeeper-server-start";
            server.Settings["dataDir"] = Directory.CreateDirectory(server.Disk("zookeeper")).FullName;
            server.Settings["clientPort"] = $"{server.Port}";
            if (zooKeeperServers == 1)
                continue;
            await File.WriteAllTextAsync(Path.Combine(server.Settings["dataDir"], "myid"), $"{server.Id}\n");
            foreach (var other in servers)
                server.Settings[$"server.{other.Id}"] = $"{other.ControllerAddress}:{other.Port + 1}";
        }
        foreach (var broker in Enumerable.Range(0, 3).Select(id => cluster.Add(id)))
        {
            broker.Settings["broker.id"] = $"{broker.Id}";
            broker.Settings["listeners"] = $"PLAINTEXT://{broker.Address}";
            broker.Settings["log.dirs"] = broker.Disk("disk1");
            broker.Settings["zookeeper.connect"] = string.Join(',', servers.Select(server => server.Address));
        }
        servers.ForEach(server => server.Launch());
        foreach (var server in servers)
            await server.WaitUntilServingAsync();
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);

        if (zooKeeperServers > 1)
        {
            // The last server formats only after the others have elected a leader, by when the brokers may already be serving.
            await cluster.WaitForVotersAsync(3001, 3002, 3003);
            await servers[0].KillAsync();
        }
        await orders.AssertSurvivesFailureOfAsync(cluster[0]);
    }

    [Fact]
    public async Task An_Apache_Kafka_cluster_migrates_node_by_node_and_a_node_rolls_back()
    {
        var kafka = Distribution.ApacheKafka();
        await using var cluster = new Cluster();
        await Setups.StandardAsync(cluster, customize: node => node.Distribution = kafka);
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);

        foreach (var (node, distribution) in cluster.Brokers.Select(node => (node, Distribution.Barnabas)).Append((cluster[2], kafka)))
        {
            await node.StopAsync();
            node.Distribution = distribution;
            await node.StartAsync();
            await Manual.RunAsync(cluster, "wait-for-isr");
            await orders.WaitForProgressAsync();
        }

        await orders.AssertSurvivesFailureOfAsync(cluster[1]);
    }

    /// <summary>Commits a transaction with a group offset, which creates the internal topics.</summary>
    private static async Task<KeyedTable> StartTableAsync(Cluster cluster, short replicationFactor)
    {
        var table = new KeyedTable(cluster, "table", seed: 1);
        await cluster.CreateTopicAsync(table.Topic, KeyedTable.Partitions, replicationFactor, ("cleanup.policy", "compact"));
        await AssertTableWorksAsync(cluster, table);
        return table;
    }

    private static async Task AssertTableWorksAsync(Cluster cluster, KeyedTable table)
    {
        table.Start();
        await table.StopAsync();
        table.AssertTable(await Replicas.ReadAsync(cluster, table.Topic));
        await table.AssertCommittedOffsetAsync();
        foreach (var topic in (string[])["__consumer_offsets", "__transaction_state"])
            Assert.DoesNotContain(await cluster.DescribeAsync(topic), partition => partition.Leader is null);
    }
}
