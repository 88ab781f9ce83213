using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Storage.Disks;
using Barnabas.Testing;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class TieredTopicTests
{
    [Fact]
    public async Task A_topic_shows_the_size_of_each_tier_and_other_topics_show_none()
    {
        await using var broker = await StartAsync(("barnabas.tiered.storage", "/remote"), ("remote.log.manager.task.interval.ms", "50"));
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] });
        await producer.ProduceAsync(new("local", "key", "value"));
        for (var i = 0; i < 4; i++)
            await producer.ProduceAsync(new("history", "key", new string('x', 800)));
        await using var console = await StandaloneConsole.StartAsync(broker.BootstrapServers, ConsoleAddress.Default);

        var detail = await console.WaitForAsync("topics/history", ConsoleJson.Default.TopicDetail, one => one.Topic.Tiers is { RemoteBytes: > 0, LagBytes: 0 });

        Assert.Equal(new TierRow(detail.Topic.Bytes / 4 * 3, 0, null), detail.Topic.Tiers);
        Assert.Equal(detail.Topic.Tiers, detail.Partitions[0].Tiers);
        await console.WaitForAsync("topics/local", ConsoleJson.Default.TopicDetail, one => one.Topic.Tiers is null);
        await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now => now is { Problems: [], Topics: 2 });
    }

    [Fact]
    public async Task Overview_reports_a_tiered_topic_on_a_broker_without_tiered_storage()
    {
        await using var broker = await StartAsync(("remote.log.storage.system.enable", "true"), ("remote.log.storage.manager.class.name", "example.Plugin"));
        await using var console = await StandaloneConsole.StartAsync(broker.BootstrapServers, ConsoleAddress.Default);

        var overview = await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now => now.Problems.Count > 0);

        Assert.Equal([new Problem(ProblemKind.TieringNotEnabled, "history", null, 1)], overview.Problems);
    }

    [Fact]
    public async Task Overview_lists_the_offsets_that_are_lost_from_remote_storage()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        await using var broker = await StartAsync(
            disk,
            ("barnabas.tiered.storage", "/remote"),
            ("remote.log.manager.task.interval.ms", "50"),
            ("log.initial.task.delay.ms", "0"),
            ("log.retention.check.interval.ms", "50"),
            ("log.local.retention.bytes", "1")
        );
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] });
        for (var i = 0; i < 3; i++)
            await producer.ProduceAsync(new("history", "key", new string('x', 800)));
        await using var console = await StandaloneConsole.StartAsync(broker.BootstrapServers, ConsoleAddress.Default);
        await console.WaitForAsync("topics/history", ConsoleJson.Default.TopicDetail, one => one.Topic is { Tiers.RemoteBytes: > 1600, Bytes: < 1024 });

        var root = Path.GetFullPath("/remote");
        var directory = Path.Combine(root, disk.List(root).Single(entry => entry.Name.StartsWith("history", StringComparison.Ordinal)).Name, "0");
        disk.DeleteFile(Path.Combine(directory, disk.List(directory).Select(entry => entry.Name).Order(StringComparer.Ordinal).Last()));

        var overview = await console.WaitForAsync("cluster", ConsoleJson.Default.ClusterNow, now => now.Problems.Count > 0);
        Assert.Equal([new Problem(ProblemKind.RemoteRecordsLost, "history", null, 1) { Offsets = "history-0 (1-1)" }], overview.Problems);
    }

    [Fact]
    public void Totals_are_marked_if_they_omit_a_partition_and_use_records_if_no_size_is_reported()
    {
        var partial = TierSample.Total([new(new(UploadState.Active, RemoteBytes: 5000, LagBytes: 20), 0, null), null]);
        var ofKafka = TierSample.Total([new(null, 0, 3), new(null, 0, 4)]);

        Assert.Equal(("≥ 4.9 KiB", "≥ 20 B"), (Wording.RemoteSize(partial), Wording.UploadLag(partial, isKorean: false)));
        Assert.Equal(("?", "7 records only local"), (Wording.RemoteSize(ofKafka), Wording.UploadLag(ofKafka, isKorean: false)));
    }

    private static Task<TestBroker> StartAsync(params (string Key, string Value)[] properties) => StartAsync(disk: null, properties);

    private static async Task<TestBroker> StartAsync(MemoryDisk? disk, params (string Key, string Value)[] properties)
    {
        var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Disk = disk, Properties = properties.ToDictionary() });
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] });
        var configs = new Dictionary<string, string?> { ["remote.storage.enable"] = "true", ["internal.segment.bytes"] = "1024" };
        Assert.True(
            (
                await admin.CreateTopicsAsync([
                    new NewTopic
                    {
                        Name = "history",
                        PartitionCount = 1,
                        Configs = configs,
                    },
                ])
            )["history"].IsSuccess
        );
        return broker;
    }
}
