using Barnabas.Client.Admin;
using Barnabas.Operations.Tests.Soak;
using Barnabas.Operations.Tests.Support;
using Barnabas.Protocol;

namespace Barnabas.Operations.Tests;

/// <summary>Three nodes that tier to MinIO while nodes and the store fail. BARNABAS_STRIKES sets the number of faults in the long test.</summary>
public sealed class TieredStorageTests
{
    private const int Partitions = 2;
    private const string Topic = "history";
    private const string Prefix = "cluster-a/";

    private static readonly TopicPartition[] AllPartitions = [.. Enumerable.Range(0, Partitions).Select(index => new TopicPartition(Topic, index))];

    private enum Fault
    {
        NodeKill,
        StoreKill,
        StorePause,
        NodeAndStoreKill,
    }

    [Fact]
    public Task Both_tiers_keep_the_history_when_a_node_and_the_store_are_killed() => RunAsync([Fault.NodeAndStoreKill]);

    [Fact(Timeout = int.MaxValue)]
    [LongScenario]
    public Task Both_tiers_keep_the_history_under_random_faults()
    {
        var (random, kinds) = (new Random(TestSeeds.First), Enum.GetValues<Fault>());
        return RunAsync([.. kinds.Concat(random.GetItems(kinds, 1000)).Take(SoakTests.Number("BARNABAS_STRIKES", kinds.Length))]);
    }

    private static async Task RunAsync(Fault[] faults)
    {
        var (random, output) = (new Random(TestSeeds.First), TestContext.Current.TestOutputHelper!);
        output.WriteLine($"BARNABAS_SEED={TestSeeds.First}");
        await using var store = new MinioServer();
        await using var cluster = new Cluster();
        await Task.WhenAll(store.StartAsync(), Setups.StandardAsync(cluster, customize: node => Configure(node, store)));
        await cluster.StartAsync();
        (string, string)[] configs = [("remote.storage.enable", "true"), ("local.retention.bytes", "1"), ("segment.ms", "500")];
        await cluster.CreateTopicAsync(Topic, Partitions, 3, configs);
        await using var history = new TransactionHistory(cluster, Topic, Partitions);
        history.Start();
        await WaitForTieringAsync(cluster, history);

        foreach (var fault in faults)
        {
            var leader = (await cluster.DescribeAsync(Topic))[random.Next(Partitions)].Leader;
            await InjectAsync(fault, cluster[leader?.Id ?? 1], store, history);
            await cluster.WaitUntilHealthyAsync();
            await WaitForTieringAsync(cluster, history);
            output.WriteLine($"{fault}: {history}; {store.ListKeys().Count} objects");
        }

        await history.StopAsync();
        await Replicas.CheckEachAsync(cluster, Topic, history.AssertComplete);
        Assert.Contains(store.ListKeys(), IsTopicObject);
        await cluster.Admin.DeleteTopicsAsync([Topic]);
        // The cleanup of an upload that the deletion interrupts can take more than a minute.
        await Eventually.NoProblemAsync(
            () => Task.FromResult(store.ListKeys().Find(IsTopicObject) is { } key ? $"The object {key} is left." : null),
            TimeSpan.FromMinutes(faults.Length > 1 ? 10 : 2)
        );
        cluster.AssertNoCrash();
        foreach (var node in cluster.Brokers)
        {
            Assert.Contains(node.Output, line => line.Contains("are ignored: rsm.config.fetch.chunk.cache.size.", StringComparison.Ordinal));
            Assert.DoesNotContain(node.Output, line => line.Contains(MinioServer.SecretKey, StringComparison.Ordinal));
        }
    }

    // The owner markers remain, and a node that is killed during its startup check can leave its test object.
    private static bool IsTopicObject(string key) => !key.StartsWith(Prefix + ".barnabas-", StringComparison.Ordinal);

    private static void Configure(ClusterNode node, MinioServer store)
    {
        node.Wrapper =
        [
            "env",
            "-u",
            "AWS_SESSION_TOKEN",
            "AWS_EC2_METADATA_DISABLED=true",
            "no_proxy=127.0.0.1",
            $"AWS_ENDPOINT_URL_S3={store.Url}",
            $"AWS_REGION={MinioServer.Region}",
            $"AWS_ACCESS_KEY_ID={MinioServer.AccessKey}",
            $"AWS_SECRET_ACCESS_KEY={MinioServer.SecretKey}",
        ];
        Manual.Configure(
            node,
            [
                $"barnabas.tiered.storage=s3://{MinioServer.Bucket}/{Prefix}",
                "rsm.config.fetch.chunk.cache.size=1048576",
                "rsm.config.storage.s3.api.call.attempt.timeout=10000",
                "rlmm.config.remote.log.metadata.topic.num.partitions=3",
                "transaction.state.log.num.partitions=1",
                "remote.log.manager.task.interval.ms=200",
                "remote.log.manager.task.retry.backoff.max.ms=1000",
                "log.retention.check.interval.ms=200",
                "log.initial.task.delay.ms=0",
            ]
        );
    }

    // Producers must make progress during each fault, and a node must start while the store is down.
    private static async Task InjectAsync(Fault fault, ClusterNode node, MinioServer store, TransactionHistory history)
    {
        var (killsNode, killsStore) = (fault is Fault.NodeKill or Fault.NodeAndStoreKill, fault is Fault.StoreKill or Fault.NodeAndStoreKill);
        if (fault == Fault.StorePause)
            await store.SignalAsync("STOP");
        if (killsNode)
            await node.KillAsync();
        if (killsStore)
            await store.KillAsync();
        for (var round = 0; round < 3; round++)
            await history.WaitForProgressAsync();
        if (killsNode)
            await node.StartAsync();
        if (killsStore)
            await store.StartAsync();
        if (fault == Fault.StorePause)
            await store.SignalAsync("CONT");
    }

    /// <summary>Waits until everything that has been written so far, including an aborted transaction, has left the leaders' local logs.</summary>
    private static async Task WaitForTieringAsync(Cluster cluster, TransactionHistory history)
    {
        await history.WaitForProgressAsync();
        var ends = await Eventually.ResultAsync(() => ListOffsetsAsync(OffsetSpec.Latest));
        await Eventually.NoProblemAsync(async () =>
        {
            var starts = await ListOffsetsAsync(OffsetSpec.EarliestLocal);
            return starts.Zip(ends).All(pair => pair.First >= pair.Second)
                ? null
                : $"The local logs start at {string.Join(", ", starts)}, before {string.Join(", ", ends)}.\n{cluster.Warnings()}";
        });

        async Task<long[]> ListOffsetsAsync(OffsetSpec spec)
        {
            var offsets = await cluster.Admin.ListOffsetsAsync(AllPartitions.ToDictionary(partition => partition, _ => spec));
            return [.. AllPartitions.Select(partition => offsets[partition].Value.Offset)];
        }
    }
}
