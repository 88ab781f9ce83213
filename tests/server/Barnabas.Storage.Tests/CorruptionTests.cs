using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Damaged files of a log with 50 batches in three segments, which start at offsets 0, 20 and 40.</summary>
public sealed class CorruptionTests : IDisposable
{
    private const int BatchBytes = 100;
    private static readonly TopicPartition Partition = StorageFixture.Partition;
    private static readonly TopicPartition Other = new("other", 0);
    private readonly StorageFixture _fixture = new();
    private LogManager _manager = null!;

    public CorruptionTests()
    {
        Start();
        _manager.GetOrCreateLog(Other, StorageFixture.TopicId, StorageFixture.Small);
        var log = Log();
        for (var i = 0; i < 50; i++)
            Assert.Equal(BatchBytes, log.AppendAsLeader(Batches.At(_fixture.Time.NowMs + i, new string('v', 31)), 3).SizeInBytes);
    }

    private IDisk Disk => _fixture.Disk;

    private LogFaultCounters Faults => _fixture.Services.Faults;

    public void Dispose()
    {
        _manager.Dispose();
        _fixture.Dispose();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    [InlineData(90)]
    public void New_records_take_no_lost_offset_if_the_active_segment_was_truncated_after_a_clean_shutdown(int extraBytes)
    {
        _manager.Shutdown();
        Disk.SetLength(PathOf(40), (5 * BatchBytes) + extraBytes);
        Start();
        Log().AppendAsLeader(Batches.Of("new"), 4);
        Assert.Equal([.. Range(0, 45), 50], RecordOffsets());
        Assert.Equal(1, Faults.Corruptions);
        Assert.Equal(extraBytes, SavedBytes());
    }

    /// <summary>Each segment in turn is deleted or shortened at each batch, and the broker then crashes or stops cleanly.</summary>
    [Theory]
    [MemberData(nameof(Losses))]
    public void The_only_copy_names_its_lost_offsets_until_an_operator_deletes_the_file_and_reuses_none(int first, bool isClean)
    {
        var (baseOffset, end) = (first / 20 * 20, Math.Min((first / 20 * 20) + 20, 50));
        _manager.Shutdown();
        if (first == baseOffset)
            Disk.DeleteFile(PathOf(baseOffset));
        else
            Disk.SetLength(PathOf(baseOffset), ((first - baseOffset) * BatchBytes) + (first % 2 * 70));

        for (var start = 0; start < 2; start++)
        {
            Start();
            Assert.Equal([.. Range(0, first), .. Range(end, 50)], RecordOffsets());
            Assert.Equal((50, new LostOffsets(Partition, first, end)), (Log().LogEndOffset, Assert.Single(Faults.Lost.List())));
            Stop(isClean);
        }

        Start();
        Disk.DeleteFile("/data/t-0/lost-records");
        Assert.Empty(Faults.Lost.List());
        _manager.Shutdown();
        Start();
        Assert.Empty(Faults.Lost.List());
    }

    /// <summary>The active segment starts at 40. The records of a closed one may be in remote storage, after which the log then continues.</summary>
    [Theory]
    [InlineData(45, 50)]
    [InlineData(30, 30)]
    public void The_only_copy_of_a_tiered_log_reuses_no_offset_that_cannot_have_been_uploaded(int firstLost, long end)
    {
        _manager.Shutdown();
        if (firstLost < 40)
            Disk.DeleteFile(PathOf(40));
        Disk.SetLength(PathOf(firstLost / 20 * 20), firstLost % 20 * BatchBytes);

        Start(config: StorageFixture.Small with { Tiering = new(LocalRetentionMs: -1, LocalRetentionBytes: -1, IsCopyDisabled: false) });

        Assert.Equal((end, new LostOffsets(Partition, firstLost, 50)), (Log().LogEndOffset, Assert.Single(Faults.Lost.List())));
    }

    // A partial batch in a closed segment takes the replica offline instead.
    public static MatrixTheoryData<int, bool> Losses() => new(Enumerable.Range(0, 50).Where(first => first >= 40 || first % 2 == 0), [true, false]);

    /// <summary>The base offset is changed in the first, an inner and the last batch of a closed segment.</summary>
    [Theory]
    [InlineData(20)]
    [InlineData(24)]
    [InlineData(27)]
    [InlineData(39)]
    public void A_batch_with_a_corrupt_base_offset_is_neither_served_nor_skipped(int corrupt)
    {
        foreach (var baseOffset in (long[])[corrupt + 1, corrupt - 1, 0, corrupt + (1L << 40), -1])
        {
            var bytes = new byte[sizeof(long)];
            System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(bytes, baseOffset);
            Disk.Overwrite(PathOf(20), (corrupt - 20) * BatchBytes, bytes);
            for (var offset = 20; offset < 40; offset++)
            {
                var from = offset;
                if (offset == corrupt)
                    Assert.Equal(ErrorCode.CorruptMessage, Assert.Throws<KafkaException>(() => Read(from)).ErrorCode);
                else
                    Assert.Equal(Range(offset, offset < corrupt ? corrupt : 40), Read(from));
            }
        }
        Assert.Equal(1, Faults.Corruptions);

        List<long> Read(long offset)
        {
            using var data = Log().Read(offset, 100 * BatchBytes, FetchIsolation.LogEnd, minOneMessage: true);
            List<long> offsets = [];
            foreach (var batch in RecordBatches.Enumerate(data.Records))
                offsets.Add(batch.BaseOffset);
            return offsets;
        }
    }

    [Fact]
    public void Truncated_log_of_the_last_in_sync_replica_stays_offline_until_another_replica_leads()
    {
        _manager.Shutdown();
        Disk.SetLength(PathOf(40), 5 * BatchBytes);
        for (var start = 0; start < 2; start++)
        {
            Start(Redundancy.Followers);
            AssertOnlyThisLogIsOffline("position 500");
            _manager.Shutdown();
        }

        Start(Redundancy.InSyncReplica);
        Assert.Equal(45, Log().LogEndOffset);
    }

    [Theory]
    [InlineData(6)]
    [InlineData(10)]
    [InlineData(16)]
    [InlineData(18)]
    [InlineData(80)]
    public void A_corrupt_log_without_other_replicas_stays_offline_until_skipping_corrupt_batches_is_enabled(int position)
    {
        _manager.Dispose();
        Disk.FlipBit(PathOf(20), (4 * BatchBytes) + position);
        var before = Disk.ReadAllBytes(PathOf(20));
        for (var start = 0; start < 2; start++)
        {
            Start();
            AssertOnlyThisLogIsOffline($"{PathOf(20)} is corrupt at position 400");
            _manager.Shutdown();
        }

        Assert.Equal(before, Disk.ReadAllBytes(PathOf(20)));
        Disk.SetLength("/data/t-0/skip-corrupt-batches", 0);
        Start();
        Assert.Equal([.. Range(0, 24), .. Range(25, 50)], Log().ReadOffsets());
        Assert.Equal(BatchBytes, SavedBytes());
        _manager.Dispose();
        Start();
        Assert.Equal((49, 0L), (Log().ReadOffsets().Count, Faults.Corruptions));
    }

    [Theory]
    [InlineData(400, 250)]
    [InlineData(480, 250)]
    [InlineData(1980, 1)]
    public void Recovery_reports_overwritten_bytes_above_the_recovery_point_as_corruption(int position, int length)
    {
        _manager.Dispose();
        Disk.Overwrite(PathOf(20), position, [.. Enumerable.Repeat((byte)'X', length)]);
        Start();
        AssertOnlyThisLogIsOffline($"position {position / BatchBytes * BatchBytes}");
    }

    [Fact]
    public void Recovery_truncates_a_corrupt_follower_log_and_saves_the_removed_bytes()
    {
        _manager.Dispose();
        Disk.FlipBit(PathOf(20), (4 * BatchBytes) + 80);
        Start(Redundancy.InSyncReplica);
        Assert.Equal(Range(0, 24), Log().ReadOffsets());
        Assert.Equal((26L * BatchBytes, 1L), (SavedBytes(), Faults.Corruptions));
    }

    [Fact]
    public async Task Saved_batches_continue_a_follower_log_that_recovery_has_truncated()
    {
        using var fetched = Log().Read(24, 1, FetchIsolation.LogEnd, minOneMessage: true);
        _manager.Dispose();
        Disk.FlipBit(PathOf(20), (4 * BatchBytes) + 80);
        Start(Redundancy.InSyncReplica);

        Assert.False(await Restore());
        Log().AppendAsFollower(fetched.Records, 3);
        Assert.True(await Restore());
        Assert.Equal(Range(0, 50), Log().ReadOffsets());

        Task<bool> Restore() => Log().RestoreSavedBatchesAsync(batch => Log().AppendAsFollower(batch, 3), TestContext.Current.CancellationToken);
    }

    [Fact]
    public void A_lost_page_above_the_recovery_point_truncates_the_log_without_reporting_corruption()
    {
        _manager.Dispose();
        Disk.Overwrite(PathOf(20), 512, new byte[512]);
        Start();
        Assert.Equal(Range(0, 25), Log().ReadOffsets());
        Assert.Equal((25L * BatchBytes, 0L), (SavedBytes(), Faults.Corruptions));
    }

    [Fact]
    public void Recovery_reports_a_lost_page_below_the_recovery_point_as_corruption()
    {
        _manager.Dispose();
        Disk.Overwrite(PathOf(20), 512, new byte[512]);
        Disk.WriteAtomically("/data/recovery-point-offset-checkpoint", "0\n1\nt 0 35\n");
        Start();
        AssertOnlyThisLogIsOffline("position 500");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Trailing_zeros_in_a_segment_cause_no_data_loss(bool isClean)
    {
        Stop(isClean);
        Disk.SetLength(PathOf(20), 8192);
        Disk.SetLength(PathOf(40), 8192);
        Start();
        Log().AppendAsLeader(Batches.Of("new"), 4);
        Assert.Equal(Range(0, 51), Log().ReadOffsets());
        Assert.Equal((0L, 0L), (SavedBytes(), Faults.Corruptions));
    }

    [Fact]
    public void A_missing_flushed_segment_is_reported_and_a_sole_replica_keeps_its_other_segments()
    {
        _manager.Shutdown();
        Disk.DeleteFile(PathOf(20));
        Start();
        Assert.Equal([.. Range(0, 20), .. Range(40, 50)], Log().ReadOffsets());
        Assert.Equal(1, Faults.Corruptions);
    }

    [Fact]
    public void Follower_truncates_its_log_at_a_missing_segment_above_the_recovery_point()
    {
        _manager.Dispose();
        Disk.DeleteFile(PathOf(20));
        Start(Redundancy.InSyncReplica);
        Assert.Equal((20L, 10L * BatchBytes), (Log().LogEndOffset, SavedBytes()));
    }

    [Fact]
    public void Read_rebuilds_an_offset_index_with_a_wrong_entry()
    {
        _manager.Shutdown();
        var index = Disk.ReadAllBytes(PathOf(20, ".index"));
        Disk.FlipBit(PathOf(20, ".index"), (2 * 8) + 7);
        Start();
        for (var offset = 39; offset >= 20; offset--)
            Assert.Equal(Range(offset, 50), Log().ReadOffsets(offset));
        Assert.Equal((1L, 0L), (Faults.IndexRebuilds, Faults.Corruptions));
        Assert.Equal(index, Disk.ReadAllBytes(PathOf(20, ".index")));
    }

    [Theory]
    [InlineData(9)]
    [InlineData(80)]
    public void A_corrupt_closed_segment_is_reported_once_on_read_and_keeps_its_valid_batches_when_a_follower_restarts(int position)
    {
        _manager.Shutdown();
        Disk.FlipBit(PathOf(20), (4 * BatchBytes) + position);
        for (var start = 0; start < 2; start++)
        {
            Start();
            for (var read = 0; read < 2; read++)
                Assert.Equal(ErrorCode.CorruptMessage, Assert.Throws<KafkaException>(() => Log().ReadOffsets(24)).ErrorCode);
            Assert.Equal(Range(25, 50), Log().ReadOffsets(25));
            Assert.Equal(1, Faults.Corruptions);
            _manager.Shutdown();
        }

        Start(Redundancy.InSyncReplica);
        Assert.Equal(Range(25, 50), Log().ReadOffsets(25));
    }

    [Fact]
    public void A_read_ends_before_a_corrupt_batch_and_the_next_start_remembers_it()
    {
        RestartWithOffset24Corrupt();
        using (var intact = Log().Read(20, int.MaxValue, FetchIsolation.LogEnd, minOneMessage: true))
            Assert.Equal(24, intact.NextOffset);
        Assert.Equal(ErrorCode.CorruptMessage, Assert.Throws<KafkaException>(() => Log().ReadOffsets(24)).ErrorCode);

        AssertReportedBeforeAndAfterRestart();
    }

    [Fact]
    public void Compaction_reports_a_corrupt_batch_and_marks_the_log_for_repair()
    {
        RestartWithOffset24Corrupt();
        Log().UpdateHighWatermark(50);
        Log().UpdateConfig(StorageFixture.Small with { Compact = true });
        _manager.Cleaner.CleanFilthiest();

        Assert.Equal(1, Faults.Corruptions);
        Assert.True(Disk.FileExists("/data/t-0/corruption-detected"));
    }

    [Fact]
    public void A_follower_stops_appending_before_a_corrupt_batch_and_the_leader_detects_the_corruption_on_the_next_fetch()
    {
        RestartWithOffset24Corrupt();
        var follower = _manager.GetLog(Other)!;
        foreach (var offset in (long[])[0, 20])
        {
            using var fetched = Log().Read(offset, int.MaxValue, FetchIsolation.LogEnd, minOneMessage: true);
            follower.AppendAsFollower(fetched.Records, 3);
        }

        Assert.Equal(24, follower.LogEndOffset);
        Assert.Equal(ErrorCode.CorruptMessage, Assert.Throws<KafkaException>(() => Log().ReadOffsets(follower.LogEndOffset)).ErrorCode);
        AssertReportedBeforeAndAfterRestart();
    }

    [Fact]
    public void Empty_time_index_does_not_hide_records_from_a_lookup()
    {
        _manager.Shutdown();
        Disk.SetLength(PathOf(20, ".timeindex"), 0);
        Start();
        Assert.Equal(25, Log().FetchOffsetByTimestamp(_fixture.Time.NowMs + 25)!.Value.Offset);
    }

    [Theory]
    [InlineData("/data/t-0/partition.metadata")]
    [InlineData("/data/t-0/leader-epoch-checkpoint")]
    [InlineData("/data/t-0/00000000000000000040.snapshot")]
    [InlineData("/data/t-0/00000000000000000020.txnindex")]
    [InlineData("/data/t-0/00000000000000000020.index")]
    [InlineData("/data/t-0/00000000000000000040.timeindex")]
    [InlineData("/data/t-0/00000000000000000020.log.cleaned")]
    [InlineData("/data/recovery-point-offset-checkpoint")]
    [InlineData("/data/replication-offset-checkpoint")]
    [InlineData("/data/log-start-offset-checkpoint")]
    [InlineData("/data/cleaner-offset-checkpoint")]
    public void An_empty_or_zeroed_auxiliary_file_causes_no_data_loss(string path)
    {
        foreach (var (isClean, length) in new[] { (true, 0), (false, 0), (true, 408), (false, 408) })
        {
            Stop(isClean);
            Disk.WriteAtomically(path, new byte[length]);
            Start();
            Assert.Equal(Range(0, 50), Log().ReadOffsets());
            Assert.Equal((3, 0L), (Log().EpochForOffset(0)!.Value, Faults.Corruptions));
        }
    }

    [Fact]
    public void Torn_swap_file_does_not_replace_its_source()
    {
        _manager.Shutdown();
        Disk.WriteAtomically(PathOf(0, ".log.swap"), Disk.ReadAllBytes(PathOf(0)).AsSpan(0, 250));
        Start();
        Assert.Equal(Range(0, 50), Log().ReadOffsets());
    }

    [Fact]
    public void Recreated_topic_does_not_inherit_an_offline_log()
    {
        _manager.Dispose();
        Disk.FlipBit(PathOf(20), (4 * BatchBytes) + 80);
        Start();
        Assert.Equal(0, _manager.GetOrCreateLog(Partition, new Uuid(5, 5), StorageFixture.Small).LogEndOffset);
        Assert.Single(Disk.List("/data"), static e => e.Name.EndsWith("-stray", StringComparison.Ordinal));
    }

    private static string PathOf(long baseOffset, string suffix = ".log") => "/data/t-0/" + LogFileNames.ForOffset(baseOffset, suffix);

    private static List<long> Range(int from, int to) => [.. Enumerable.Range(from, to - from).Select(static i => (long)i)];

    private UnifiedLog Log() => _manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small);

    private long SavedBytes() => Disk.List("/data/t-0").Where(static e => e.Name.EndsWith(".damaged", StringComparison.Ordinal)).Sum(static e => e.Length);

    private void AssertOnlyThisLogIsOffline(string reason)
    {
        Assert.Contains(reason, Assert.Throws<KafkaStorageException>(Log).Message, StringComparison.Ordinal);
        Assert.False(_manager.Directories[0].State.IsOffline);
        Assert.NotNull(_manager.GetLog(Other));
    }

    private void RestartWithOffset24Corrupt()
    {
        _manager.Shutdown();
        Disk.FlipBit(PathOf(20), (4 * BatchBytes) + 80);
        Start();
    }

    private void AssertReportedBeforeAndAfterRestart()
    {
        Assert.Equal(1, Faults.Corruptions);
        _manager.Shutdown();
        Start(Redundancy.InSyncReplica);
        Assert.Equal(24, Assert.Single(Assert.Single(Faults.Damaged.List()).Ranges).FromOffset);
        Assert.Equal((50L, 0L), (Log().LogEndOffset, SavedBytes()));
    }

    private void Stop(bool isClean)
    {
        if (isClean)
            _manager.Shutdown();
        else
            _manager.Dispose();
    }

    // Omits the empty batches.
    private List<long> RecordOffsets() =>
        Log()
            .ReadOffsets(Log().LogStartOffset)
            .FindAll(offset =>
            {
                using var data = Log().Read(offset, 1, FetchIsolation.LogEnd, minOneMessage: true);
                return data.Records.Length > Segments.BatchHeader.Size;
            });

    private void Start(Redundancy redundancy = Redundancy.None, LogConfig? config = null)
    {
        _fixture.NewServices();
        _manager = _fixture.NewManager();
        _manager.AssignmentOf = _ => new ReplicaAssignment(StorageFixture.TopicId, redundancy);
        _manager.Startup(_ => config, isStray: static (_, id) => id != StorageFixture.TopicId);
    }
}
