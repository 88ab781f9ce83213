using Barnabas.Client.Admin;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using static Barnabas.Testing.Tests.Tiered.TieredScenario;

namespace Barnabas.Testing.Tests.Tiered;

/// <summary>Tests uploads, and the reads of consumers and lookups across both tiers.</summary>
public sealed class TieredReadTests
{
    [Theory]
    [InlineData(Location)]
    [InlineData("barnabas.tiered.storage=/tiered", LocalLayout)]
    public void Consumer_reads_offloaded_segments_before_and_after_a_restart(params string[] properties)
    {
        var scenario = new TieredScenario(1, properties);
        scenario.CreateOffloaded([1], 5);

        Assert.Equal(Range(0, 4), scenario.StoredOffsets);
        Assert.Equal(Range(0, 5), scenario.Consume());
        scenario.Restart(1);
        scenario.Append(2);
        scenario.AwaitLocalStart(6);
        Assert.Equal(Range(0, 6), scenario.StoredOffsets);
        Assert.Equal(Range(0, 7), scenario.Consume());
    }

    [Fact]
    public void Idle_active_segment_is_rolled_and_offloaded_after_the_local_retention_time()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateTiered([1], 1, "local.retention.bytes=-2", "local.retention.ms=1000");
        scenario.Append(3);

        scenario.AwaitLocalStart(3);

        Assert.Equal(0, scenario.Log(1).SizeInBytes);
        Assert.Equal(Range(0, 3), scenario.Consume());
    }

    [Fact]
    public void Added_partition_is_tiered()
    {
        var scenario = new TieredScenario(2);
        scenario.CreateOffloaded([1, 2], 3);

        scenario.Admin(admin => admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [Topic] = new(2) }));
        scenario.Append(4, partition: 1);

        scenario.AwaitLocalStart(3, partition: 1);
        Assert.Equal(Range(0, 3), scenario.Consume());
        Assert.Equal(Range(0, 4), scenario.Consume(partition: 1));
    }

    [Fact]
    public void ListOffsets_resolves_timestamps_and_special_values_in_both_tiers()
    {
        var scenario = new TieredScenario(3);
        var now = scenario.World.UtcNow.ToUnixTimeMilliseconds();
        scenario.CreateTiered([1]);
        Assert.Equal(-1, scenario.ListOffset(OffsetSpec.LatestTiered).Offset);
        scenario.Append(3, 0, now - 90, now - 70, now - 80);
        scenario.Reassign(Topic, 2);
        scenario.AwaitReplicas(2);
        scenario.Append(3, 0, now - 10, now - 50, now - 40);
        scenario.AwaitLocalStart(5);
        var epoch = scenario.Registration(Topic).LeaderEpoch;

        Assert.Equal(new(0, -1, 0), scenario.ListOffset(OffsetSpec.Earliest));
        Assert.Equal(new(6, -1, epoch), scenario.ListOffset(OffsetSpec.Latest));
        Assert.Equal(new(5, -1, epoch), scenario.ListOffset(OffsetSpec.EarliestLocal));
        Assert.Equal(new(4, -1, epoch), scenario.ListOffset(OffsetSpec.LatestTiered));
        Assert.Equal(new(5, -1, epoch), scenario.ListOffset(OffsetSpec.EarliestPendingUpload));
        Assert.Equal(new(3, now - 10, epoch), scenario.ListOffset(OffsetSpec.MaxTimestamp));
        Assert.Equal(new(1, now - 70, 0), scenario.ListOffset(OffsetSpec.ForTimestamp(now - 85)));
        Assert.Equal(new(3, now - 10, epoch), scenario.ListOffset(OffsetSpec.ForTimestamp(now - 45)));
        Assert.Equal(-1, scenario.ListOffset(OffsetSpec.ForTimestamp(now)).Offset);
        scenario.Append(1, 0, now + 1);
        Assert.Equal(new(6, now + 1, epoch), scenario.ListOffset(OffsetSpec.ForTimestamp(now)));
    }

    [Fact]
    public void Largest_timestamp_ignores_the_deleted_part_of_a_remote_segment()
    {
        var scenario = new TieredScenario(1);
        var now = scenario.World.UtcNow.ToUnixTimeMilliseconds();
        scenario.Create(Topic, [1], 1, "remote.storage.enable=true", "local.retention.bytes=1", $"internal.segment.bytes={4 * SegmentBytes}");
        scenario.Append(5, 0, now - 10, now - 40, now - 20, now - 20, now - 30);
        scenario.AwaitLocalStart(4);

        scenario.DeleteRecords(1);

        Assert.Equal(new(2, now - 20, 0), scenario.ListOffset(OffsetSpec.MaxTimestamp));
    }

    [Fact]
    public void Status_does_not_report_a_slow_read_that_makes_progress()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 3);
        var (reads, partition, start) = (scenario.Node(1).Replicas.Tiering!.Reads, scenario.Replica(1, Topic)!, scenario.World.Now);
        scenario.Store.DownloadTime = TimeSpan.FromSeconds(100);

        scenario.Fetch((0, 0));
        scenario.Await(() => scenario.World.Now - start >= TimeSpan.FromSeconds(70).Ticks, seconds: 71);

        Assert.Equal((1, false), (reads.Count, reads.AreFailing(partition)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Status_reports_reads_that_fail_or_hang(bool hangs)
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 3);
        Assert.False(AreReadsFailing());
        (scenario.Store.IsHung, scenario.Store.IsDown) = (hangs, !hangs);

        scenario.Fetch((0, 0));

        scenario.Await(AreReadsFailing, seconds: hangs ? 62 : 1);
        scenario.Store.Heal();
        scenario.Await(() => !AreReadsFailing(), seconds: 62);

        bool AreReadsFailing() => scenario.Node(1).Replicas.Tiering!.Reads.AreFailing(scenario.Replica(1, Topic)!);
    }

    [Fact]
    public void Aborted_records_stay_invisible_if_their_marker_is_in_a_later_segment_of_either_tier()
    {
        var scenario = new TieredScenario(3);
        scenario.CreateTiered([1]);
        scenario.Run(async environment =>
        {
            await using var producer = scenario.NewProducer(environment, "teller");
            await using var other = scenario.NewProducer(environment);
            await producer.InitTransactionsAsync();
            foreach (var commits in (bool[])[false, true, false])
            {
                producer.BeginTransaction();
                await producer.ProduceAsync(scenario.NextRecord());
                await other.ProduceAsync(scenario.NextRecord());
                await producer.ProduceAsync(scenario.NextRecord());
                await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
            }
        });
        scenario.Await(() => scenario.Log(1).FirstSegmentBaseOffset >= 10);

        Assert.Equal([1, 3, 4, 5, 7], scenario.Consume());
        scenario.Reassign(Topic, 2);
        scenario.AwaitReplicas(2);
        Assert.Equal([1, 3, 4, 5, 7], scenario.Consume());
    }

    [Fact]
    public void Segments_of_an_open_transaction_are_not_uploaded()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateTiered([1]);
        scenario.Append(2);
        scenario.Run(async environment =>
        {
            await using var producer = scenario.NewProducer(environment, "teller");
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            for (var i = 0; i < 3; i++)
                await producer.ProduceAsync(scenario.NextRecord());
            await Task.Delay(TimeSpan.FromSeconds(3), environment.Time);
            Assert.Equal(Range(0, 2), scenario.StoredOffsets);
            await producer.CommitTransactionAsync();
        });

        scenario.Await(() => scenario.Log(1).FirstSegmentBaseOffset >= 4);
        Assert.Equal(Range(0, 5), scenario.Consume());
    }

    [Fact]
    public void Corrupt_transaction_index_fails_the_fetch_instead_of_exposing_aborted_records()
    {
        var scenario = new TieredScenario(1, "barnabas.tiered.storage=/tiered", LocalLayout);
        scenario.CreateTiered([1]);
        scenario.Run(async environment =>
        {
            await using var producer = scenario.NewProducer(environment, "teller");
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.ProduceAsync(scenario.NextRecord());
            await producer.AbortTransactionAsync();
        });
        scenario.Append(2);
        scenario.AwaitLocalStart(3);
        var key = scenario.Store.SegmentKeys.Single(name => name.EndsWith(".txnindex", StringComparison.Ordinal));
        // The last byte of the producer ID.
        scenario.Store.Objects[key][9] ^= 1;
        scenario.Restart(1);
        scenario.Await(() => scenario.Replica(1, Topic) is { IsLeader: true } && scenario.Remote(1) is not null);

        scenario.Run(async environment =>
        {
            await using var client = new WireClient(scenario.Cluster, environment);
            var data = await client.FetchAsync(1, scenario.Replica(1, Topic)!.TopicId, [(0, 0)], readsCommitted: true);
            Assert.Equal(ErrorCode.CorruptMessage, data.Single().ErrorCode);
        });

        Assert.True(scenario.HasLogged(scenario.Store.NameOf(key)));
    }

    [Fact]
    public void Share_group_reads_remote_records()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 6);
        scenario.ConfigureGroup("workers", "share.auto.offset.reset=by_duration:pt1h");
        List<long> offsets = [];

        scenario.Run(async environment =>
        {
            await using var consumer = new ShareConsumer<string?, string?>(
                new() { BootstrapServers = scenario.Cluster.BootstrapServers, GroupId = "workers" },
                Deserializers.Utf8,
                Deserializers.Utf8,
                environment
            );
            consumer.Subscribe(Topic);
            while (offsets.Count < 6)
                offsets.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(delivery => delivery.Record.Offset));
        });

        Assert.Equal(Range(0, 6), offsets);
    }

    [Fact]
    public void Hung_store_delays_neither_a_producer_nor_a_local_partition_in_the_same_fetch()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateTiered([1], partitions: 2);
        scenario.Append(3);
        scenario.AwaitLocalStart(2);
        scenario.Store.IsHung = true;

        scenario.Append(3, partition: 1);
        scenario.Advance(1);
        Assert.InRange(scenario.Measure(() => scenario.Append(3)), 0, 0.1);
        var seconds = scenario.Measure(() => Assert.Equal([false, true], scenario.Fetch((0, 0), (1, 0)).Select(data => data.Records?.Length > 0)));

        Assert.InRange(seconds, 0, 0.1);
        scenario.Store.Heal();
        Assert.Equal(Range(0, 6), scenario.Consume());
    }

    [Fact]
    public void Read_that_is_slower_than_the_wait_of_a_fetch_still_advances()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 4);
        scenario.Store.Latency = TimeSpan.FromSeconds(4);

        Assert.Equal(Range(0, 4), scenario.Consume());
    }

    [Theory]
    [InlineData(false, ErrorCode.UnknownServerError)]
    [InlineData(true, ErrorCode.CorruptMessage)]
    public void Missing_or_corrupt_object_fails_the_fetch_and_is_named_until_it_is_repaired(bool isCorrupt, ErrorCode expected)
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 4);
        var (key, content) = scenario.Store.Objects.Where(entry => entry.Key.EndsWith(".log", StringComparison.Ordinal)).ElementAt(1);
        if (isCorrupt)
            scenario.Store.Objects[key] = [.. content[..^10], .. new byte[10]];
        else
            scenario.Store.Objects.Remove(key);

        Assert.Equal(expected, scenario.Fetch((0, 1)).Single().ErrorCode);

        Assert.True(scenario.HasLogged(scenario.Store.NameOf(key)));
        scenario.Advance(2);
        Assert.Equal(0, scenario.Log(1).LogStartOffset);
        scenario.Store.Objects[key] = content;
        Assert.Equal(Range(0, 4), scenario.Consume());
    }

    [Fact]
    public void Corrupt_object_is_reported_until_its_records_are_read()
    {
        var scenario = new TieredScenario(1);
        scenario.CreateOffloaded([1], 4);
        var (key, content) = scenario.Store.Objects.Where(entry => entry.Key.EndsWith(".log", StringComparison.Ordinal)).ElementAt(1);
        scenario.Store.Objects[key] = [.. content[..^10], .. new byte[10]];
        Assert.Equal(ErrorCode.CorruptMessage, scenario.Fetch((0, 1)).Single().ErrorCode);

        scenario.Advance(70);
        Assert.True(AreReadsFailing());

        scenario.Store.Objects[key] = content;
        Assert.Equal(Range(0, 4), scenario.Consume());
        Assert.False(AreReadsFailing());

        bool AreReadsFailing() => scenario.Node(1).Replicas.Tiering!.StatusOf(scenario.Replica(1, Topic)!)!.AreReadsFailing;
    }

    [Fact]
    public void Copy_quota_limits_the_upload_rate()
    {
        var scenario = new TieredScenario(1, "remote.log.manager.copy.quota.window.num=2", $"remote.log.manager.copy.max.bytes.per.second={SegmentBytes}");
        scenario.CreateTiered([1]);
        scenario.Append(21);

        scenario.Advance(10);

        Assert.InRange(scenario.StoredOffsets.Count, 7, 14);
        scenario.ConfigureBroker(1, "remote.log.manager.copy.max.bytes.per.second=1000000");
        scenario.Await(() => scenario.StoredOffsets.Count == 20, seconds: 2);
    }

    [Fact]
    public void Fetch_quota_limits_the_rate_of_remote_reads()
    {
        var scenario = new TieredScenario(1, "remote.log.manager.fetch.quota.window.num=2");
        scenario.CreateOffloaded([1], 21);
        Assert.InRange(scenario.Measure(() => scenario.Consume()), 0, 2);

        scenario.ConfigureBroker(1, $"remote.log.manager.fetch.max.bytes.per.second={SegmentBytes}");

        Assert.InRange(scenario.Measure(() => Assert.Equal(Range(0, 21), scenario.Consume())), 12, 45);
    }
}
