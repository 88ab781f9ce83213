using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Interop.Tests;

/// <summary>Barnabas and Apache Kafka serve each other's remote segments.</summary>
[Collection(Alone.Name)]
public sealed class TieredInterchangeTests : IDisposable
{
    private const int Records = 4000;
    private const long FirstTimestamp = 1_713_763_500_000;

    // The keys 1000 to 1499 are aborted.
    private static readonly int[] Committed = [.. Enumerable.Range(0, Records).Where(key => key / 500 != 2)];

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-tiered-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [LongScenario]
    public async Task In_a_mixed_cluster_a_new_replica_of_each_product_serves_the_segments_that_the_other_uploaded()
    {
        var remote = Path.Combine(_directory, "remote");
        await using var cluster = await NodeCluster.StartAsync(
            [await KafkaWithLocalTieredStorageAsync(), Distribution.Barnabas, Distribution.Barnabas],
            "remote.log.storage.system.enable=true",
            "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
            "remote.log.metadata.manager.listener.name=PLAINTEXT",
            $"rsm.config.dir={remote}",
            "rlmm.config.remote.log.metadata.topic.num.partitions=3",
            "remote.log.manager.task.interval.ms=500",
            "log.retention.check.interval.ms=500",
            "log.initial.task.delay.ms=500",
            "transaction.state.log.num.partitions=1"
        );
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = cluster.Bootstrap.Split(',') });
        await Wait.UntilAsync("three brokers are registered", async () => (await admin.DescribeClusterAsync()).Nodes.Count == 3);
        foreach (var (topic, uploader, reader) in new[] { ("from-kafka", 1, 2), ("from-barnabas", 2, 1) })
        {
            var partition = new TopicPartition(topic, 0);
            var configs = new Dictionary<string, string?>
            {
                ["remote.storage.enable"] = "true",
                ["segment.bytes"] = "1048576",
                ["retention.ms"] = "-1",
                ["local.retention.bytes"] = "1",
                ["min.insync.replicas"] = "1",
            };
            var assignments = new Dictionary<int, IReadOnlyList<int>> { [0] = [uploader] };
            Assert.Null(
                (
                    await admin.CreateTopicsAsync([
                        new()
                        {
                            Name = topic,
                            Assignments = assignments,
                            Configs = configs,
                        },
                    ])
                )[topic].Error
            );
            await ProduceAsync(cluster.Bootstrap, topic);
            await Wait.UntilAsync("local retention has deleted segments", async () =>
                await OffsetAsync(admin, partition, OffsetSpec.EarliestLocal) > Records / 2
            );

            Assert.Null(
                (await admin.AlterPartitionReassignmentsAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = [reader] }))[partition].Error
            );
            await Wait.UntilAsync("the reassignment is complete", async () => (await admin.ListPartitionReassignmentsAsync([partition])).Count == 0);

            Assert.InRange(await OffsetAsync(admin, partition, OffsetSpec.EarliestLocal), Records / 2, long.MaxValue);
            await VerifyAsync(cluster.Bootstrap, topic);
            Assert.Equal(123, await OffsetAsync(admin, partition, OffsetSpec.ForTimestamp(FirstTimestamp + 123_000)));
            Assert.Null((await admin.DeleteTopicsAsync([topic]))[topic].Error);
            await Wait.UntilAsync("the objects are deleted", () =>
                Task.FromResult(Directory.GetFiles(remote, "*.log", SearchOption.AllDirectories).Length == 0)
            );
        }
    }

    [Fact]
    [LongScenario]
    public async Task A_node_that_Apache_Kafka_tiered_with_Aivens_plugin_opens_whole()
    {
        var sample = Environment.GetEnvironmentVariable("BARNABAS_AIVEN_SAMPLE");
        Assert.SkipWhen(string.IsNullOrEmpty(sample), "BARNABAS_AIVEN_SAMPLE is not set. See tools/README.md.");
        await using (var archive = new GZipStream(File.OpenRead(sample!), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(archive, _directory, overwriteFiles: true);
        var tiering = (await File.ReadAllLinesAsync(Path.Combine(_directory, "server.properties"))).Where(line => line.StartsWith('r'));
        using var folder = new DataFolder([.. tiering, $"rsm.config.storage.root={_directory}/remote"]);
        Directory.Move(Path.Combine(_directory, "logs"), folder.LogDirectory);

        await using var server = await ServerProcess.StartAsync(Distribution.Barnabas, folder);

        await VerifyAsync(server.Bootstrap, "plain");
        await VerifyAsync(server.Bootstrap, "lz4");
    }

    private static async Task ProduceAsync(string bootstrap, string topic)
    {
        await using var producer = new Producer<string, byte[]>(
            new ProducerOptions
            {
                BootstrapServers = bootstrap.Split(','),
                TransactionalId = topic,
                BatchSizeBytes = 16384,
            }
        );
        await producer.InitTransactionsAsync();
        foreach (var keys in Enumerable.Range(0, Records).Chunk(500))
        {
            producer.BeginTransaction();
            foreach (var key in keys)
                await producer.EnqueueAsync(new(topic, $"{key}", new byte[1000]) { Timestamp = FirstTimestamp + (1000L * key) });
            await producer.FlushAsync();
            await (Committed.Contains(keys[0]) ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }
    }

    private static async Task VerifyAsync(string bootstrap, string topic)
    {
        foreach (
            var (isolation, expected) in new[]
            {
                (IsolationLevel.ReadCommitted, Committed),
                (IsolationLevel.ReadUncommitted, [.. Enumerable.Range(0, Records)]),
            }
        )
        {
            await using var consumer = new Consumer<string, byte[]>(
                new ConsumerOptions { BootstrapServers = bootstrap.Split(','), IsolationLevel = isolation }
            );
            consumer.Assign([new(topic, 0)]);
            consumer.Seek(new(topic, 0), 0);
            List<string> keys = [];
            await Wait.UntilAsync($"the records of {topic} are readable", async () =>
            {
                keys.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(record => record.Key));
                return keys.Count > 0 && keys[^1] == $"{Records - 1}";
            });
            Assert.Equal(expected.Select(key => $"{key}"), keys);
        }
    }

    private static async Task<long> OffsetAsync(AdminClient admin, TopicPartition partition, OffsetSpec spec) =>
        (await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = spec }))[partition].Value.Offset;

    // LocalTieredStorage is in Apache Kafka's test jar.
    private async Task<Distribution> KafkaWithLocalTieredStorageAsync()
    {
        var kafka = Distribution.ApacheKafka();
        var jar = Path.Combine(Peers.Folder(), "kafka-suites", "libs", "kafka-storage-4.3.1-test.jar");
        Assert.SkipUnless(File.Exists(jar), $"{jar} is missing. See tools/README.md.");
        var wrapped = new Distribution(Directory.CreateDirectory(Path.Combine(_directory, "kafka", "bin")).Parent!.FullName);
        foreach (var tool in (string[])["kafka-storage", "kafka-server-start"])
        {
            await File.WriteAllTextAsync(wrapped.Tool(tool), $"#!/bin/sh\nCLASSPATH='{jar}' exec '{kafka.Tool(tool)}' \"$@\"\n");
            (await Command.RunAsync("chmod", ["+x", wrapped.Tool(tool)])).EnsureSuccess();
        }
        return wrapped;
    }
}
