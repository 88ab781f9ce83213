using Barnabas.Protocol;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Maintenance;

public sealed class ExclusionTests : IDisposable
{
    private readonly MaintenanceFixture _fixture = new(MaintenanceFixture.Compacted with { Delete = true, RetentionMs = 5000, FileDeleteDelayMs = 1000 });

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Retention_is_deferred_during_a_compaction_and_runs_when_it_ends()
    {
        var log = _fixture.Create();
        _fixture.AppendSegment(log, ("a", "1"), ("a", "2"));
        using var compaction = _fixture.BeginCompaction();
        _fixture.Advance(5001);
        Assert.Equal(0, log.DeleteOldSegments());
        MaintenanceFixture.Finish(compaction);
        Assert.Equal((1, 2, 1), (_fixture.Manager.Cleaner.Status.Runs, log.LogStartOffset, log.SegmentCount));
        _fixture.Advance(1000);
        Assert.DoesNotContain(_fixture.Files(log), static name => name.EndsWith(".deleted", StringComparison.Ordinal));
        _fixture.AssertHealthy();
    }

    [Fact]
    public void Changing_the_policy_to_delete_aborts_the_compaction()
    {
        var log = _fixture.Create();
        _fixture.AppendSegment(log, ("a", "1"), ("a", "2"));
        using var compaction = _fixture.BeginCompaction();
        log.UpdateConfig(_fixture.Config with { Compact = false });
        MaintenanceFixture.Finish(compaction);
        Assert.Equal(["0:a=1", "1:a=2"], KeyedLog.Records(log));
        Assert.Equal(0, log.CleanerOffset);
    }

    [Fact]
    public void The_aborted_compaction_of_a_deleted_topic_does_not_delete_the_compaction_output_of_the_recreated_topic()
    {
        _fixture.AppendSegment(_fixture.Create(), ("a", "1"), ("a", "2"));
        using var old = _fixture.BeginCompaction();
        _fixture.Manager.AsyncDelete(StorageFixture.Partition);
        var log = _fixture.Create(topicId: new Uuid(9, 9));
        _fixture.AppendSegment(log, ("b", "1"), ("b", "2"));
        using var current = _fixture.BeginCompaction();
        MaintenanceFixture.Finish(old);
        MaintenanceFixture.Finish(current);
        Assert.Equal(["1:b=2"], KeyedLog.Records(log));
        _fixture.AssertHealthy();
    }

    [Fact]
    public void Retention_and_compaction_do_not_hold_the_append_lock_during_a_directory_fsync()
    {
        var log = _fixture.Create();
        _fixture.AppendSegment(log, ("a", "1"));
        _fixture.AppendSegment(log, ("a", "2"));
        var appends = 0;
        _fixture.Disk.Before = (operation, path) =>
        {
            if (operation != nameof(IDisk.FlushDirectory) || path != log.Directory)
                return;
            var producer = new Thread(() => log.AppendAsLeader(KeyedLog.Batch(_fixture.Time.NowMs, ("b", "1")), 0)) { IsBackground = true };
            producer.Start();
            Assert.True(producer.Join(TimeSpan.FromMinutes(1)));
            appends++;
        };
        Assert.True(_fixture.Manager.Cleaner.CleanFilthiest());
        log.MaybeIncrementLogStartOffset(2);
        Assert.Equal(1, log.DeleteOldSegments());
        Assert.InRange(appends, 5, 10);
        _fixture.AssertHealthy();
    }

    [Fact]
    public void A_moved_log_writes_its_leader_epochs_into_its_new_directory()
    {
        _fixture.AppendSegment(_fixture.Create(), ("a", "1"));
        _fixture.Move();
        _fixture.Log.AppendAsLeader(KeyedLog.Batch(_fixture.Time.NowMs, ("a", "2")), 7);
        _fixture.Manager.Shutdown();
        _fixture.AssertHealthy();
        Assert.Equal("0\n2\n0 0\n7 1\n", _fixture.Disk.ReadAllText("/other/t-0/leader-epoch-checkpoint"));
    }

    [Fact]
    public void Retention_limits_do_not_apply_to_a_future_log()
    {
        var log = _fixture.Create();
        _fixture.AppendSegment(log, ("a", "1"));
        _fixture.Manager.GetOrCreateFutureLog(StorageFixture.Partition, _fixture.Manager.Directories[1]);
        _fixture.Manager.CopyToFuture(StorageFixture.Partition);
        log.UpdateConfig(_fixture.Config with { RetentionMs = -1 });
        _fixture.Advance(5001);
        _fixture.Manager.DeleteOldSegments();
        Assert.Equal(0, _fixture.Manager.GetFutureLog(StorageFixture.Partition)!.LogStartOffset);
        _fixture.Move();
        Assert.Equal(["0:a=1"], KeyedLog.Records(_fixture.Log));
    }

    [Fact]
    public void Truncating_the_current_log_also_truncates_the_future_log()
    {
        var log = _fixture.Create();
        log.AppendAsFollower(Batches.Assigned(0, 3, "kept"));
        log.AppendAsFollower(Batches.Assigned(1, 5, "diverged"));
        _fixture.Manager.GetOrCreateFutureLog(StorageFixture.Partition, _fixture.Manager.Directories[1]);
        _fixture.Manager.CopyToFuture(StorageFixture.Partition);
        log.TruncateTo(1);
        log.AppendAsFollower(Batches.Assigned(1, 3, "refetched"));
        log.AppendAsFollower(Batches.Assigned(2, 6, "new"));
        _fixture.Move();
        Assert.Equal(["0:k=kept", "1:k=refetched", "2:k=new"], KeyedLog.Records(_fixture.Log));
    }

    [Fact]
    public void Files_awaiting_deletion_are_deleted_after_their_log_was_moved()
    {
        var log = _fixture.Create();
        _fixture.AppendSegment(log, ("a", "1"));
        var future = _fixture.Manager.GetOrCreateFutureLog(StorageFixture.Partition, _fixture.Manager.Directories[1]);
        _fixture.Manager.CopyToFuture(StorageFixture.Partition);
        future.TruncateFullyAndStartAt(1);
        Assert.Contains(_fixture.Files(future), static name => name.EndsWith(".deleted", StringComparison.Ordinal));
        _fixture.Move();
        _fixture.Advance(1000);
        Assert.DoesNotContain(_fixture.Files(future), static name => name.EndsWith(".deleted", StringComparison.Ordinal));
    }
}
