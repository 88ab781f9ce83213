using System.Text.Json;
using Barnabas.Cli.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using Barnabas.Storage.Disks;
using Barnabas.Testing;
using static Barnabas.Cli.Tests.Maintenance.ModelClusters;

namespace Barnabas.Cli.Tests.Maintenance;

public sealed class TieredHealthTests
{
    private static readonly PartitionState History = PartitionOf("history", 0, [1]) with { IsTiered = true };
    private static readonly PartitionState Metadata = PartitionOf(TierReader.MetadataTopic, 0, [1]);

    [Fact]
    public async Task Health_shows_both_tiers_and_the_lag_while_an_upload_hangs()
    {
        using var released = new ManualResetEventSlim();
        var disk = new ObservedDisk(new MemoryDisk(TimeProvider.System));
        var properties = new Dictionary<string, string>
        {
            ["barnabas.tiered.storage"] = "/remote",
            ["remote.log.manager.task.interval.ms"] = "50",
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
        };
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { Disk = disk, Properties = properties });
        disk.Before = (operation, path) =>
        {
            if (operation == "Write" && path.Contains("remote" + Path.DirectorySeparatorChar, StringComparison.Ordinal))
                released.Wait(TimeSpan.FromMinutes(2));
        };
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
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [broker.BootstrapServers] });
        for (var i = 0; i < 4; i++)
            await producer.ProduceAsync(new("history", "key", new string('x', 800)));

        await AwaitMetricAsync("remotecopyrequests_total", value => value > 0);
        await AwaitMetricAsync("upload_stall_seconds", value => value > 0);
        var hanging = await ReadAsync();
        var segmentBytes = hanging.Local / 4;
        Assert.Equal((0, 3 * segmentBytes), (hanging.Remote, hanging.Lag));
        var text = await VerbRun.RunAsync("cluster", "health", "--bootstrap-server", broker.BootstrapServers);
        Assert.Matches(@"history +0\.0 MB +0\.0 MB +0\.0 MB in 3 segments", text.Out);
        // Only a request with the tag receives the status.
        Assert.All((await admin.DescribeLogDirsAsync([1]))[1].Value.Values.SelectMany(directory => directory.Replicas.Values), one => Assert.Null(one.Tiers));

        released.Set();
        await AwaitMetricAsync("remotecopylagsegments", value => value == 0);
        Assert.Equal((4 * segmentBytes, 3 * segmentBytes, 0), await ReadAsync());
        // The offsets, which are all that Apache Kafka reports, count the record in the active segment.
        var snapshot = await new TierReader(admin, null).AddOffsetsAsync(ClusterOf(1, History), CancellationToken.None);
        Assert.Equal(1, snapshot.Partitions[0].LocalOnlyRecords);

        async Task<(long Local, long Remote, long Lag)> ReadAsync()
        {
            var health = await VerbRun.RunAsync("cluster", "health", "--json", "--bootstrap-server", broker.BootstrapServers);
            Assert.True(health.Status == 0, health.Out);
            var topic = Assert.Single(JsonElement.Parse(health.Out).GetProperty("tieredTopics").EnumerateArray());
            return (topic.GetProperty("localBytes").GetInt64(), topic.GetProperty("remoteBytes").GetInt64(), topic.GetProperty("uploadLagBytes").GetInt64());
        }

        async Task AwaitMetricAsync(string suffix, Func<double, bool> condition)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while (!broker.ReadMetrics().Any(sample => sample.Name.EndsWith(suffix, StringComparison.Ordinal) && condition(sample.Value)))
                await Task.Delay(20, timeout.Token);
        }
    }

    [Theory]
    [InlineData(nameof(UploadState.Active), 899, null)]
    [InlineData(nameof(UploadState.Active), 900, "uploads-stuck")]
    [InlineData(nameof(UploadState.Failing), 59, null)]
    [InlineData(nameof(UploadState.Failing), 60, "uploads-stuck")]
    [InlineData(nameof(UploadState.Loading), 59, null)]
    [InlineData(nameof(UploadState.Loading), 60, "remote-metadata-not-loaded")]
    [InlineData(nameof(UploadState.NoMetadataTopic), 59, null)]
    [InlineData(nameof(UploadState.NoMetadataTopic), 60, "tiering-not-started")]
    [InlineData(nameof(UploadState.NoRemoteStorage), 0, "tiering-not-enabled")]
    public void A_state_is_a_problem_only_after_its_grace_period(string state, int stalledSeconds, string? code)
    {
        var status = new TierStatus(Enum.Parse<UploadState>(state), StalledMs: stalledSeconds * 1000L);

        Assert.Equal(code, HealthChecks.FindProblems(ClusterOf(1, History with { Tiers = status })).SingleOrDefault()?.Code);
    }

    [Fact]
    public void Failing_reads_are_a_problem_although_nothing_awaits_upload()
    {
        var partition = History with { Tiers = new(UploadState.Active, AreReadsFailing: true) };

        Assert.Equal("remote-reads-failing", Assert.Single(HealthChecks.FindProblems(ClusterOf(1, partition))).Code);
    }

    [Theory]
    [InlineData(2, "history-0 (offsets 0-9, 20-29)", "at offset 30 for history-0")]
    [InlineData(50, "120-129, 140-149, ... 989)", "at offset 990 for history-0")]
    public void Lost_offsets_are_listed_with_the_offset_that_skips_them(int ranges, string problem, string remedy)
    {
        var status = new TierStatus(UploadState.Active) { Loss = OffsetLoss.Of([.. Enumerable.Range(0, ranges).Select(i => (i * 20L, (i * 20L) + 10))]) };

        var finding = Assert.Single(HealthChecks.FindProblems(ClusterOf(1, History with { Tiers = TierStatus.Read(status.ToTags()) })));

        Assert.Equal("remote-records-lost", finding.Code);
        Assert.Contains(problem, finding.Problem, StringComparison.Ordinal);
        Assert.Contains(remedy, finding.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_status_only_a_missing_metadata_topic_is_a_problem()
    {
        Assert.Equal("tiering-not-started", Assert.Single(HealthChecks.FindProblems(ClusterOf(1, History))).Code);
        Assert.Empty(HealthChecks.FindProblems(ClusterOf(1, History with { IsCopyDisabled = true })));
        Assert.Empty(HealthChecks.FindProblems(ClusterOf(1, History with { LocalOnlyRecords = 1_000_000 }, Metadata)));
    }

    [Fact]
    public void A_total_is_unknown_unless_every_partition_reports_it()
    {
        var reported = PartitionOf("history", 1, [1]) with { SizeBytes = 7, Tiers = new(UploadState.Active, RemoteBytes: 5) };

        var topics = TieredTopic.List(ClusterOf(1, History with { Tiers = new(UploadState.Loading) }, reported, Metadata));

        Assert.Equal([new TieredTopic("history", 7, null, null, null, null)], topics);
        Assert.Matches("unknown +unknown$", TieredTopic.ToText(topics).Last());
    }

    [Fact]
    public void A_status_ignores_additional_tags_and_is_absent_if_a_tag_is_missing_or_has_another_size()
    {
        var status = new TierStatus(UploadState.Failing, 1L << 40, 2, 3, 4, AreReadsFailing: true);
        var tags = status.ToTags();

        Assert.Equal(status, TierStatus.Read([new RawTaggedField(0, new byte[1]), .. tags]));
        Assert.Null(TierStatus.Read(tags[1..]));
        Assert.Null(TierStatus.Read([tags[0] with { Data = new byte[4] }, .. tags[1..]]));
    }

    [Fact]
    public void The_metadata_topic_counts_as_internal_although_brokers_do_not_mark_it()
    {
        var topic = new TopicDescription
        {
            Name = TierReader.MetadataTopic,
            TopicId = Uuid.Zero,
            IsInternal = false,
            Partitions = [],
        };
        var partition = new PartitionDescription(0, null, [], [], null, null, 0);

        Assert.True(TopicReader.ToState(topic, partition, 1, []).IsInternal);
    }
}
