using Barnabas.Protocol;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class LogManagerTests : IDisposable
{
    private static readonly TopicPartition Partition = StorageFixture.Partition;
    private readonly StorageFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void A_clean_shutdown_writes_the_same_files_as_Kafka()
    {
        using (var manager = Started())
        {
            Fill(manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small), 100);
            manager.Shutdown(brokerEpoch: 42);
        }

        Assert.Equal("{\"version\":0,\"brokerEpoch\":42}", _fixture.Disk.ReadAllText("/data/.kafka_cleanshutdown"));
        Assert.Equal("0\n1\nt 0 100\n", _fixture.Disk.ReadAllText("/data/recovery-point-offset-checkpoint"));
        Assert.Equal("0\n1\n3 0\n", _fixture.Disk.ReadAllText("/data/t-0/leader-epoch-checkpoint"));
        Assert.Equal($"version: 0\ntopic_id: {StorageFixture.TopicId}", _fixture.Disk.ReadAllText("/data/t-0/partition.metadata"));
        Assert.Contains("00000000000000000100.snapshot", _fixture.Disk.List("/data/t-0").Select(static e => e.Name));
        using var restarted = Started();
        Assert.True(restarted.HadCleanShutdown);
        Assert.Equal(42, restarted.PreviousBrokerEpoch);
        Assert.False(_fixture.Disk.FileExists("/data/.kafka_cleanshutdown"));
        Assert.Equal((100L, StorageFixture.TopicId), (restarted.GetLog(Partition)!.LogEndOffset, restarted.GetLog(Partition)!.TopicId));
    }

    [Fact]
    public void A_second_process_cannot_use_the_directory()
    {
        using var manager = Started();
        var rejection = Assert.Throws<LogDirectoryInUseException>(() => _fixture.NewManager());
        Assert.Contains("Failed to acquire lock on file .lock in /data", rejection.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/other")]
    [InlineData("/metadata")]
    public void All_directory_locks_are_released_if_one_directory_is_in_use(string used)
    {
        foreach (var path in (string[])["/other", "/metadata"])
            _fixture.Disk.CreateDirectory(path);
        // The contents of a locked directory must not be read.
        _fixture.Disk.WriteAtomically($"{used}/meta.properties", "version=99");
        var options = new LogManagerOptions { LogDirs = [StorageFixture.LogDir, "/other"], MetadataLogDir = "/metadata" };
        using (_fixture.Disk.TryLock($"{used}/.lock"))
            Assert.Contains(
                $".lock in {used}.",
                Assert.Throws<LogDirectoryInUseException>(() => new LogManager(options, _fixture.Services)).Message,
                StringComparison.Ordinal
            );
        foreach (var path in (string[])[StorageFixture.LogDir, "/other", "/metadata"])
            Assert.NotNull(_fixture.Disk.TryLock($"{path}/.lock"));
    }

    [Fact]
    public void A_deleted_log_is_renamed_immediately_and_removed_after_the_delay()
    {
        using var manager = Started();
        Fill(manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small), 10);
        Assert.True(manager.AsyncDelete(Partition));
        Assert.Null(manager.GetLog(Partition));
        Assert.Single(Folders(), static n => n.StartsWith("t-0.", StringComparison.Ordinal) && n.EndsWith("-delete", StringComparison.Ordinal));
        var recreated = manager.GetOrCreateLog(Partition, new Uuid(5, 5), StorageFixture.Small);
        Assert.Equal(0, recreated.LogEndOffset);
        _fixture.Time.Advance(TimeSpan.FromMilliseconds(StorageFixture.Small.FileDeleteDelayMs));
        Assert.Equal(["t-0"], Folders());
    }

    [Theory]
    [InlineData("do-not-delete")]
    [InlineData("t-0.do-not-delete")]
    [InlineData("backup-2025")]
    public void The_files_of_an_unrelated_directory_are_kept(string name)
    {
        _fixture.Disk.CreateDirectory($"/data/{name}");
        _fixture.Disk.WriteAtomically($"/data/{name}/report.deleted", "kept");
        using var manager = _fixture.NewManager();
        manager.Startup(isStray: static (_, _) => true);
        _fixture.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("kept", _fixture.Disk.ReadAllText($"/data/{Assert.Single(Folders())}/report.deleted"));
    }

    [Fact]
    public void A_second_future_log_becomes_a_stray_log_and_its_directory_stays_online()
    {
        foreach (var path in (string[])["/data/t-0.a-future", "/other/t-0.b-future"])
            _fixture.Disk.CreateDirectory(path);
        using var manager = new LogManager(new LogManagerOptions { LogDirs = [StorageFixture.LogDir, "/other"] }, _fixture.Services);
        manager.Startup();
        Assert.DoesNotContain(manager.Directories, static directory => directory.State.IsOffline);
        Assert.EndsWith("-stray", Assert.Single(_fixture.Disk.List("/other"), static entry => entry.IsDirectory).Name, StringComparison.Ordinal);
    }

    [Fact]
    public void GetOrCreateLog_rejects_a_different_topic_id()
    {
        using var manager = Started();
        manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small);
        Assert.Equal(
            ErrorCode.InconsistentTopicId,
            Assert.Throws<KafkaException>(() => manager.GetOrCreateLog(Partition, new Uuid(5, 5), StorageFixture.Small)).ErrorCode
        );
    }

    [Fact]
    public void Retention_by_time_and_size_deletes_whole_segments_after_the_delay()
    {
        using var manager = Started();
        var log = manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small);
        Fill(log, 200);
        var segments = log.SegmentCount;
        log.UpdateConfig(StorageFixture.Small with { RetentionBytes = 4000, FileDeleteDelayMs = 1000 });
        manager.DeleteOldSegments();
        Assert.InRange(log.SizeInBytes, 4000, 6000);
        Assert.True(log.LogStartOffset > 0 && log.SegmentCount < segments);
        Assert.Contains(Files(), static n => n.EndsWith(".log.deleted", StringComparison.Ordinal));
        _fixture.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(Files(), static n => n.EndsWith(".deleted", StringComparison.Ordinal));
        log.UpdateConfig(StorageFixture.Small with { RetentionMs = 60_000 });
        _fixture.Time.Advance(TimeSpan.FromMinutes(2));
        manager.DeleteOldSegments();
        Assert.Equal((200L, 200L, 1), (log.LogStartOffset, log.LogEndOffset, log.SegmentCount));
    }

    [Fact]
    public void Segments_roll_on_age_and_on_a_full_index()
    {
        using var manager = Started();
        var log = manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small with { SegmentMs = 1000, SegmentBytes = 1 << 20 });
        log.AppendAsLeader(Batches.At(_fixture.Time.NowMs, "a"), 0);
        log.AppendAsLeader(Batches.At(_fixture.Time.NowMs + 1001, "b"), 0);
        Assert.Equal(2, log.SegmentCount);
        log.UpdateConfig(StorageFixture.Small with { SegmentBytes = 1 << 20, SegmentIndexBytes = 24, IndexIntervalBytes = 10 });
        log.Roll();
        Fill(log, 6);
        Assert.True(log.SegmentCount >= 4, $"{log.SegmentCount} segments");
    }

    [Fact]
    public void Startup_reports_progress_for_each_loaded_log()
    {
        using (var manager = Started())
        {
            foreach (var topic in (string[])["a", "b", "c"])
                manager.GetOrCreateLog(new TopicPartition(topic, 0), StorageFixture.TopicId, StorageFixture.Small);
            manager.Shutdown();
        }

        var progress = new ProgressRecorder();
        using var restarted = new LogManager(
            new LogManagerOptions { LogDirs = [StorageFixture.LogDir], RecoveryThreadsPerDataDir = 0 },
            StorageFixture.ServicesOn(_fixture.Disk, _fixture.Time, _fixture.Decompression, loading: progress)
        );
        restarted.Startup();
        Assert.Equal([new LogsLoaded(1, 3), new LogsLoaded(2, 3), new LogsLoaded(3, 3)], progress);
    }

    [Fact]
    public void Stray_logs_are_renamed_and_not_loaded()
    {
        using (var manager = Started())
        {
            manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small);
            manager.Shutdown();
        }

        using var restarted = _fixture.NewManager();
        restarted.Startup(isStray: static (_, id) => id == StorageFixture.TopicId);
        Assert.Null(restarted.GetLog(Partition));
        Assert.Single(Folders(), static n => n.EndsWith("-stray", StringComparison.Ordinal));
    }

    [Fact]
    public void FlushAsync_advances_the_flushed_offset_and_is_idempotent()
    {
        using var log = _fixture.Open(StorageFixture.Small with { FlushMessages = 1 });
        var info = log.AppendAsLeader(Batches.Of("a"), 0);
        Assert.True(info.RequiresFlush);
        Assert.True(log.FlushAsync(1).IsCompletedSuccessfully);
        Assert.Equal((1L, 0L), (log.FlushedOffset, log.RecoveryPoint));
        Assert.True(log.FlushAsync(1).IsCompletedSuccessfully);
    }

    [Fact]
    public void Scheduled_jobs_flush_the_log_and_write_the_high_watermark_checkpoint()
    {
        using var manager = new LogManager(
            new LogManagerOptions
            {
                LogDirs = [StorageFixture.LogDir],
                DefaultConfig = StorageFixture.Small,
                InitialTaskDelayMs = 100,
                FlushSchedulerIntervalMs = 100,
            },
            _fixture.Services
        );
        manager.Startup();
        manager.StartSchedules();
        var log = manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small with { FlushMs = 50 });
        Fill(log, 3);
        _fixture.Time.Advance(TimeSpan.FromMilliseconds(200));
        Assert.Equal(3, log.FlushedOffset);
        _fixture.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("0\n1\nt 0 3\n", _fixture.Disk.ReadAllText("/data/replication-offset-checkpoint"));
    }

    [Fact]
    public void Producer_expiration_ignores_the_initial_task_delay()
    {
        using var manager = new LogManager(
            new LogManagerOptions
            {
                LogDirs = [StorageFixture.LogDir],
                DefaultConfig = StorageFixture.Small,
                InitialTaskDelayMs = int.MaxValue,
                ProducerIdExpirationCheckIntervalMs = 500,
            },
            _fixture.Services
        );
        manager.Startup();
        manager.StartSchedules();
        var log = manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small);
        log.AppendAsLeader(Batches.Idempotent(5, 0, 0, false, _fixture.Time.NowMs, "a"), 0);
        _fixture.Time.Advance(TimeSpan.FromMilliseconds(600));
        Assert.Single(log.ActiveProducers());
        _fixture.Time.Advance(TimeSpan.FromDays(2));
        Assert.Empty(log.ActiveProducers());
    }

    [Fact]
    public void An_interrupted_compaction_is_finished_at_load()
    {
        var log = _fixture.Open();
        Fill(log, 100);
        log.Close();
        var names = Files().Where(static n => n.EndsWith(".log", StringComparison.Ordinal)).ToArray();
        foreach (var suffix in new[] { ".log", ".index", ".timeindex" })
            _fixture.Disk.Rename($"/data/t-0/{names[0][..20]}{suffix}", $"/data/t-0/{names[0][..20]}{suffix}.swap");
        _fixture.Disk.Open("/data/t-0/00000000000000000099.log.cleaned", DiskFileMode.OpenOrCreate).Dispose();
        using var restarted = _fixture.Open(null, new LogOpenOptions(HadCleanShutdown: true));
        Assert.Equal((0L, 100L), (restarted.LogStartOffset, restarted.LogEndOffset));
        Assert.DoesNotContain(Files(), static n => n.EndsWith(".cleaned", StringComparison.Ordinal) || n.EndsWith(".swap", StringComparison.Ordinal));
        using var data = restarted.Read(0, 1, FetchIsolation.LogEnd, true);
        Assert.Equal(["0"], Batches.Values(data.Records));
    }

    [Theory]
    [InlineData(".index")]
    [InlineData(".timeindex")]
    public void Missing_and_damaged_indexes_are_rebuilt(string suffix)
    {
        var log = _fixture.Open();
        Fill(log, 100);
        var segments = log.SegmentCount;
        log.Close();
        var files = Files().Where(n => n.EndsWith(suffix, StringComparison.Ordinal)).ToArray();
        var before = _fixture.Disk.ReadAllBytes($"/data/t-0/{files[0]}");
        _fixture.Disk.DeleteFile($"/data/t-0/{files[0]}");
        using (var damaged = _fixture.Disk.Open($"/data/t-0/{files[1]}", DiskFileMode.OpenExisting))
            damaged.SetLength(damaged.Length + 5);
        using var restarted = _fixture.Open(null, new LogOpenOptions(HadCleanShutdown: true));
        Assert.Equal((segments, 100L), (restarted.SegmentCount, restarted.LogEndOffset));
        Assert.Equal(before, _fixture.Disk.ReadAllBytes($"/data/t-0/{files[0]}"));
    }

    [Fact]
    public void Recovery_truncates_a_torn_write_and_appends_continue()
    {
        var log = _fixture.Open();
        Fill(log, 5);
        log.Dispose();
        using (var file = _fixture.Disk.Open("/data/t-0/00000000000000000000.log", DiskFileMode.OpenExisting))
            file.SetLength(file.Length - 3);
        using var restarted = _fixture.Open();
        Assert.Equal(4, restarted.LogEndOffset);
        Assert.Equal(4, restarted.AppendAsLeader(Batches.Of("x"), 0).FirstOffset);
    }

    [Fact]
    public void Truncation_removes_records_and_leader_epochs_and_appends_continue_at_the_new_end_offset()
    {
        using var log = _fixture.Open();
        Fill(log, 100);
        log.AppendAsLeader(Batches.Of("new epoch"), 9);
        Assert.True(log.TruncateTo(30));
        Assert.Equal((30L, 3), (log.LogEndOffset, log.LatestEpoch!.Value));
        Assert.False(log.TruncateTo(30));
        log.AppendAsLeader(Batches.Of("30 again"), 10);
        using var data = log.Read(30, 1000, FetchIsolation.LogEnd, true);
        Assert.Equal(["30 again"], Batches.Values(data.Records));
        log.TruncateFullyAndStartAt(500);
        Assert.Equal((500L, 500L), (log.LogStartOffset, log.LogEndOffset));
        Assert.Equal(500, log.AppendAsLeader(Batches.Of("x"), 11).FirstOffset);
    }

    [Fact]
    public void A_future_log_is_loaded_and_deleted_together_with_its_current_log()
    {
        _fixture.Disk.CreateDirectory("/other");
        using (var manager = Started(StorageFixture.LogDir, "/other"))
        {
            Fill(manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small), 10);
            Fill(manager.GetOrCreateLog(new TopicPartition("t", 1), StorageFixture.TopicId, StorageFixture.Small), 4);
            manager.Shutdown();
        }

        _fixture.Disk.Rename("/other/t-1", "/other/t-0.0123456789abcdef0123456789abcdef-future");
        using (var manager = Started(StorageFixture.LogDir, "/other"))
        {
            Assert.Equal((10L, 4L), (manager.GetLog(Partition)!.LogEndOffset, manager.GetFutureLog(Partition)!.LogEndOffset));
            Assert.Equal(10, manager.CheckpointedHighWatermark(Partition));
            Assert.Equal([false, true], manager.Describe().SelectMany(static d => d.Logs).Select(static l => l.IsFuture));
            manager.Shutdown();
        }

        Assert.Equal("0\n1\nt 0 4\n", _fixture.Disk.ReadAllText("/other/recovery-point-offset-checkpoint"));
        using var restarted = Started(StorageFixture.LogDir, "/other");
        Assert.True(restarted.AsyncDelete(Partition));
        Assert.Null(restarted.GetFutureLog(Partition));
        _fixture.Time.Advance(TimeSpan.FromMilliseconds(StorageFixture.Small.FileDeleteDelayMs));
        Assert.DoesNotContain(_fixture.Disk.List("/other"), static e => e.IsDirectory);
    }

    [Fact]
    public void The_cleaner_offset_persists_until_the_log_is_truncated_or_deleted()
    {
        using (var manager = Started())
        {
            Fill(manager.GetOrCreateLog(Partition, StorageFixture.TopicId, StorageFixture.Small), 100);
            Fill(manager.GetOrCreateLog(new TopicPartition("u", 0), StorageFixture.TopicId, StorageFixture.Small), 10);
            manager.Shutdown();
        }

        const string cleaner = "/data/cleaner-offset-checkpoint";
        using (var file = _fixture.Disk.Open(cleaner, DiskFileMode.CreateOrTruncate))
            file.Write("0\n2\nt 0 60\nu 0 5\n"u8, 0);
        using var restarted = Started();
        restarted.GetLog(Partition)!.TruncateTo(80);
        Assert.Equal("0\n2\nt 0 60\nu 0 5\n", _fixture.Disk.ReadAllText(cleaner));
        restarted.GetLog(Partition)!.TruncateTo(40);
        Assert.Equal("0\n2\nt 0 40\nu 0 5\n", _fixture.Disk.ReadAllText(cleaner));
        restarted.AsyncDelete(Partition);
        Assert.Equal("0\n1\nu 0 5\n", _fixture.Disk.ReadAllText(cleaner));
    }

    private LogManager Started(params string[] dirs)
    {
        var manager = _fixture.NewManager(null, dirs);
        manager.Startup();
        return manager;
    }

    private void Fill(UnifiedLog log, int count)
    {
        for (var i = 0; i < count; i++)
            log.AppendAsLeader(Batches.At(_fixture.Time.NowMs + i, $"{i}"), 3);
        log.UpdateHighWatermark(log.LogEndOffset);
    }

    private IEnumerable<string> Folders() => _fixture.Disk.List("/data").Where(static e => e.IsDirectory).Select(static e => e.Name);

    private IEnumerable<string> Files() => _fixture.Disk.List("/data/t-0").Select(static e => e.Name).ToArray();

    private sealed class ProgressRecorder : List<LogsLoaded>, IProgress<LogsLoaded>
    {
        public void Report(LogsLoaded value) => Add(value);
    }
}
