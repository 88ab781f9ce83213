using Barnabas.Protocol;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Maintenance;

public sealed class CheckpointOwnershipTests : IDisposable
{
    private const string CleanerFile = "/data/cleaner-offset-checkpoint";
    private static readonly Uuid NewTopicId = new(9, 9);

    private readonly MaintenanceFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("stray")]
    [InlineData("deleted")]
    [InlineData("removed by hand")]
    public void A_recreated_topic_inherits_no_checkpointed_offset(string fate)
    {
        var old = CompactedUpTo4();
        old.MaybeIncrementLogStartOffset(2);
        _fixture.Manager.Checkpoint();
        if (fate == "deleted")
            _fixture.Manager.BeginDelete(StorageFixture.Partition);
        if (fate == "removed by hand")
        {
            old.Dispose();
            _fixture.Disk.DeleteDirectory(old.Directory);
            _fixture.Disk.FlushDirectory(StorageFixture.LogDir);
        }

        if (fate != "deleted")
            _fixture.Crash(isStray: static (_, _) => true);
        var log = _fixture.Create(topicId: NewTopicId);
        _fixture.AppendSegment(log, ("deleted", "1"), ("deleted", null), ("a", "1"), ("b", "1"));
        _fixture.Crash();
        log = _fixture.Log;
        Assert.Equal((0, 0, 0, 0), (log.LogStartOffset, log.HighWatermark, log.CleanerOffset, _fixture.Manager.CheckpointedHighWatermark(log.TopicPartition)));
        _fixture.CompactPastDeleteRetention(log);
        Assert.Equal(["a", "b", "filler"], KeyedLog.State(log).Keys);
    }

    [Theory]
    [InlineData(4, false, 4)]
    [InlineData(4, true, 0)]
    [InlineData(3, false, 0)]
    [InlineData(100, false, 0)]
    public void A_possibly_stale_cleaner_offset_is_dropped_at_startup(long checkpointed, bool hasStray, long expected)
    {
        _fixture.AppendSegment(_fixture.Create(), ("a", "1"), ("b", "1"), ("c", "1"), ("d", "1"));
        if (hasStray)
            _fixture.Disk.CreateDirectory("/data/t-0.0123456789abcdef0123456789abcdef-stray");
        _fixture.Disk.WriteAtomically(CleanerFile, $"0\n2\nt 0 {checkpointed}\ngone 0 7\n");
        _fixture.Crash();
        Assert.Equal(expected, _fixture.Log.CleanerOffset);
        Assert.Equal(expected == 0 ? "0\n0\n" : "0\n1\nt 0 4\n", _fixture.Disk.ReadAllText(CleanerFile));
    }

    [Fact]
    public void Truncation_lowers_every_checkpointed_offset_even_after_compaction_is_disabled()
    {
        var log = CompactedUpTo4();
        log.MaybeIncrementLogStartOffset(3);
        _fixture.Manager.Checkpoint();
        log.UpdateConfig(_fixture.Config with { Compact = false });
        log.TruncateFullyAndStartAt(0);
        log.AppendAsLeader(KeyedLog.Batch(_fixture.Time.NowMs, ("w", "1"), ("x", "1"), ("y", "1"), ("z", "1")), 0);
        log.Roll();
        _fixture.Crash();
        Assert.Equal((0, 0, 0, 4), (_fixture.Log.LogStartOffset, _fixture.Log.HighWatermark, _fixture.Log.CleanerOffset, _fixture.Log.LogEndOffset));
    }

    [Fact]
    public void A_log_that_fails_to_load_keeps_its_checkpointed_offsets()
    {
        var log = CompactedUpTo4();
        log.MaybeIncrementLogStartOffset(2);
        _fixture.Manager.Shutdown();
        _fixture.Disk.Before = static (_, path) =>
        {
            if (path.Contains("/t-0/0", StringComparison.Ordinal))
                throw new InvalidDataException();
        };
        _fixture.Crash();
        Assert.Null(_fixture.Manager.GetLog(StorageFixture.Partition));
        _fixture.Manager.Checkpoint();

        _fixture.Disk.Before = null;
        _fixture.Crash();
        Assert.Equal((2, 4), (_fixture.Log.LogStartOffset, _fixture.Log.CleanerOffset));
    }

    [Fact]
    public void Moving_a_log_resets_its_cleaner_offset_and_removes_its_old_checkpoint_entry()
    {
        CompactedUpTo4();
        _fixture.Manager.Checkpoint();
        _fixture.Move();
        Assert.Equal(0, _fixture.Log.CleanerOffset);
        Assert.All(_fixture.Disk.List(StorageFixture.LogDir).Where(static entry => entry.Name.EndsWith("-checkpoint", StringComparison.Ordinal)), entry =>
            Assert.Equal("0\n0\n", _fixture.Disk.ReadAllText($"/data/{entry.Name}"))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removing_many_logs_takes_a_constant_number_of_fsyncs(bool asStrays)
    {
        var partitions = Enumerable.Range(0, 50).Select(static index => new TopicPartition("large", index)).ToList();
        foreach (var partition in partitions)
            _fixture.Create(partition);
        _fixture.Manager.Checkpoint();
        var fsyncs = 0;
        _fixture.Disk.Before = (operation, path) => fsyncs += operation == nameof(IDisk.FlushDirectory) && path == StorageFixture.LogDir ? 1 : 0;
        if (asStrays)
        {
            _fixture.Crash(isStray: static (_, _) => true);
        }
        else
        {
            partitions.ForEach(partition => _fixture.Manager.BeginDelete(partition));
            _fixture.Manager.CompleteDeletions();
        }

        Assert.InRange(fsyncs, 1, 6);
        Assert.Equal("0\n0\n", _fixture.Disk.ReadAllText("/data/recovery-point-offset-checkpoint"));
    }

    [Fact]
    public void Truncating_above_the_checkpointed_offsets_rewrites_no_checkpoint()
    {
        var log = CompactedUpTo4();
        _fixture.Manager.Checkpoint();
        log.AppendAsLeader(KeyedLog.Batch(_fixture.Time.NowMs, ("x", "1")), 0);
        log.AppendAsLeader(KeyedLog.Batch(_fixture.Time.NowMs, ("y", "1")), 0);
        _fixture.Disk.Before = static (_, path) => Assert.DoesNotContain("offset-checkpoint", path, StringComparison.Ordinal);
        Assert.True(log.TruncateTo(5));
    }

    private UnifiedLog CompactedUpTo4()
    {
        var log = _fixture.Create();
        _fixture.AppendSegment(log, ("a", "1"), ("b", "1"), ("c", "1"), ("d", "1"));
        Assert.True(_fixture.Manager.Cleaner.CleanFilthiest());
        Assert.Equal("0\n1\nt 0 4\n", _fixture.Disk.ReadAllText(CleanerFile));
        return log;
    }
}
