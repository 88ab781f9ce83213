using System.Buffers.Binary;
using Barnabas.Operations.Tests.Support;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests;

/// <summary>The procedures of docs/recovery.md, under load. Each ends with one more node failure.</summary>
public sealed class RecoveryTests
{
    [Theory]
    [LongScenarioData(true, true)]
    [LongScenarioData(true, false)]
    [InlineData(false, true)]
    [LongScenarioData(false, false)]
    public async Task The_only_disk_of_every_node_is_replaced_in_turn(bool isQuorumDynamic, bool formatsAutomatically)
    {
        await using var cluster = new Cluster();
        await (isQuorumDynamic ? Setups.RecipeAsync(cluster) : Setups.StandardAsync(cluster));
        await cluster.StartAsync();
        await cluster.WaitForVotersAsync(1, 2, 3);
        var clusterId = ("CLUSTER_ID", (await cluster.Admin.DescribeClusterAsync()).ClusterId);
        await using var orders = await EventStream.StartAsync(cluster);

        foreach (var node in cluster.Brokers)
        {
            await node.KillAsync();
            ClusterNode.Wipe(node.LogDirs[0]);
            await orders.WaitForProgressAsync();
            node.Settings["barnabas.format.empty.directories"] = formatsAutomatically ? "true" : "false";
            if (isQuorumDynamic)
                node.Settings["controller.quorum.auto.join.enable"] = formatsAutomatically ? "true" : "false";
            if (!formatsAutomatically)
                await Manual.RunAsync(cluster, "format-new-disk", node, clusterId);
            await node.StartAsync();
            if (isQuorumDynamic && !formatsAutomatically)
            {
                await Manual.RunAsync(cluster, "remove-voter", node);
                await Manual.RunAsync(cluster, "add-voter", node);
            }
            await Manual.RunAsync(cluster, "wait-for-isr");
            await Manual.RunAsync(cluster, "wait-for-voter", node, ("DIR", node.LogDirs[0]));
        }

        await orders.AssertSurvivesFailureOfAsync(cluster[1]);
    }

    [Fact]
    public async Task One_of_two_disks_is_first_unmounted_and_then_replaced()
    {
        await using var cluster = new Cluster();
        await Setups.StandardAsync(cluster, customize: node => node.Settings["log.dirs"] += $",{node.Disk("disk2")}");
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);
        var (node, disk) = (cluster[2], cluster[2].LogDirs[1]);
        Assert.NotEmpty(Directory.GetDirectories(disk, "orders-*"));

        await node.StopAsync();
        Directory.Move(disk, $"{disk}.unmounted");
        Directory.CreateDirectory(disk);
        Assert.Contains(disk, await node.FailToStartAsync(), StringComparison.Ordinal);
        Directory.Delete(disk);
        Directory.Move($"{disk}.unmounted", disk);
        await node.StartAsync();
        await cluster.WaitUntilHealthyAsync();

        await node.KillAsync();
        ClusterNode.Wipe(disk);
        await Manual.RunAsync(cluster, "format-new-disk", node);
        await node.StartAsync();

        await orders.AssertSurvivesFailureOfAsync(cluster[1]);
    }

    [Fact]
    public async Task An_unclean_election_recovers_a_partition_whose_last_in_sync_replica_lost_its_disk()
    {
        await using var cluster = new Cluster();
        await Setups.StandardAsync(cluster, brokers: 5, node => node.Settings["min.insync.replicas"] = "1");
        await cluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 1, 2);
        await cluster.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new("orders", 0)] = [4, 5] });
        await cluster.WaitUntilHealthyAsync();
        await using var orders = new EventStream(cluster, "orders", partitions: 1);
        orders.Start();
        await orders.WaitForProgressAsync();
        await orders.StopAsync();

        await cluster[5].StopAsync();
        await cluster[4].KillAsync();
        ClusterNode.Wipe(cluster[4].LogDirs[0]);
        await Manual.RunAsync(cluster, "format-each-node", cluster[4]);
        await cluster[4].StartAsync();
        await cluster[5].StartAsync();
        await Manual.RunAsync(cluster, "unclean-election");

        await orders.AssertSurvivesFailureOfAsync(cluster[5]);
    }

    [Fact]
    public async Task A_corrupt_replica_is_fetched_again_from_the_leader()
    {
        await using var cluster = new Cluster();
        await Setups.StandardAsync(cluster);
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);

        await cluster[2].StopAsync();
        await CorruptFirstBatchAsync(cluster[2]);
        await cluster[2].StartAsync();

        await orders.AssertSurvivesFailureOfAsync(cluster[1]);
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(cluster[2].LogDirs[0], "orders-0"), "*.damaged"));
    }

    [Fact]
    public async Task The_only_copy_of_a_corrupt_log_stays_offline_until_its_corrupt_batches_are_skipped()
    {
        await using var cluster = new Cluster();
        var node = Setups.Shipped(cluster.Add(1));
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster, replicationFactor: 1);
        await orders.WaitForProgressAsync();
        await orders.StopAsync();
        var before = await Replicas.ReadAsync(cluster, orders.Topic);

        await node.StopAsync();
        var firstValidOffset = await CorruptFirstBatchAsync(node);
        await node.StartAsync();
        await Eventually.NoProblemAsync(async () =>
            (await cluster.DescribeAsync(orders.Topic)).Select(partition => partition.Leader?.Id).SequenceEqual([null, 1, 1]) ? null : node.OutputTail()
        );
        await node.StopAsync();
        await Manual.RunAsync(cluster, "skip-corrupt-batches", node, ("DIR", node.LogDirs[0]));
        await cluster.StartAsync();
        await node.KillAsync();
        await cluster.StartAsync();

        var after = await Replicas.ReadAsync(cluster, orders.Topic);
        Assert.Equal(
            before.Where(record => record.Partition != 0 || record.Offset >= firstValidOffset).OrderBy(record => record.Partition),
            after.OrderBy(record => record.Partition)
        );
    }

    [Fact]
    public async Task A_broker_with_a_full_disk_hands_over_leadership_and_catches_up_when_space_is_freed()
    {
        Assert.SkipUnless(Environment.UserName == "root", "Only root can mount a small file system.");
        await using var cluster = new Cluster();
        await Setups.RecipeAsync(cluster);
        var (node, disk) = (cluster[3], Directory.CreateDirectory(cluster[3].LogDirs[0]).FullName);
        node.Wrapper = ["unshare", "--mount", "sh", "-c", "mount -t tmpfs -o size=64m none \"$0\" && exec \"$@\"", disk];
        await cluster.StartAsync();
        await cluster.WaitForVotersAsync(1, 2, 3);
        await using var orders = await EventStream.StartAsync(cluster);
        var ballast = $"/proc/{node.ProcessId}/root{disk}/ballast";

        Assert.Contains("No space left", (await Command.RunAsync("dd", ["if=/dev/zero", $"of={ballast}", "bs=64K"])).Error, StringComparison.Ordinal);
        await Eventually.TrueAsync(
            () => node.Output.Any(line => line.Contains("is full", StringComparison.Ordinal)),
            "The broker does not report its full disk."
        );
        await orders.WaitForProgressAsync();
        File.Delete(ballast);

        await cluster.WaitForVotersAsync(1, 2, 3);
        await orders.AssertSurvivesFailureOfAsync(cluster[1]);
    }

    [Fact]
    public async Task The_records_of_a_stray_directory_are_recovered_on_a_temporary_node()
    {
        await using var cluster = new Cluster();
        await Setups.StandardAsync(cluster);
        await cluster.StartAsync();
        await using var orders = await EventStream.StartAsync(cluster);
        // The restart raises the leader epoch above that of a new topic.
        var node = cluster[(await cluster.DescribeAsync(orders.Topic))[0].Leader!.Id];
        await node.StopAsync();
        await orders.WaitForProgressAsync();
        await orders.StopAsync();
        await node.StartAsync();
        await cluster.WaitUntilHealthyAsync();
        var expected = (await Replicas.ReadAsync(cluster, orders.Topic)).Where(record => record.Partition == 0).ToList();
        await node.KillAsync();
        var servers = string.Join(',', cluster.Brokers.Where(broker => broker != node).Select(broker => broker.Address));
        (await Distribution.Barnabas.RunAsync("kafka-topics", "--bootstrap-server", servers, "--delete", "--topic", orders.Topic)).EnsureSuccess();
        await node.StartAsync();

        var stray = Assert.Single(Directory.GetDirectories(node.LogDirs[0], "orders-0.*-stray"));
        var listing = await Manual.RunAsync(cluster, "inspect-strays", node, ("DIR", node.LogDirs[0]));
        Assert.Matches($@"orders-0\.\w+-stray\ntopic_id: .*\n.* lastOffset: {expected[^1].Offset} ", listing);

        await using var rescue = new Cluster();
        var temporary = Setups.Shipped(rescue.Add(1));
        await rescue.StartAsync();
        await Manual.RunAsync(rescue, "create-rescue-topic");
        Assert.Empty(await Replicas.ReadAsync(rescue, "recovered"));
        await temporary.StopAsync();
        await Manual.RunAsync(rescue, "copy-stray", temporary, ("DIR", temporary.LogDirs[0]), ("STRAY", stray));
        await rescue.StartAsync();
        Assert.Equal(string.Concat(expected.Select(record => $"{record.Value}\n")), await Manual.RunAsync(rescue, "read-stray"));
        await temporary.KillAsync();
        await rescue.StartAsync();
        Assert.Equal(expected, await Replicas.ReadAsync(rescue, "recovered"));
    }

    /// <summary>Flips a bit in the first batch of orders-0, and returns the base offset of the second batch.</summary>
    private static async Task<long> CorruptFirstBatchAsync(ClusterNode node)
    {
        var file = Path.Combine(node.LogDirs[0], "orders-0", "00000000000000000000.log");
        var bytes = await File.ReadAllBytesAsync(file);
        var secondBatch = sizeof(long) + sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(sizeof(long)));
        bytes[secondBatch - 10] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        // A clean start verifies only the end of a log.
        File.Delete(Path.Combine(node.LogDirs[0], ".kafka_cleanshutdown"));
        return BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(secondBatch));
    }
}
