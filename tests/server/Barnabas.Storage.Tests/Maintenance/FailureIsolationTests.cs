using Barnabas.Protocol;
using Barnabas.Storage.Tests.Compaction;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Maintenance;

public sealed class FailureIsolationTests : IDisposable
{
    private readonly MaintenanceFixture _fixture = new(
        MaintenanceFixture.Compacted with
        {
            Delete = true,
            RetentionMs = 10_000_000,
            MaxCompactionLagMs = 5000,
        }
    );
    private readonly UnifiedLog _failing;
    private readonly UnifiedLog _other;

    public FailureIsolationTests()
    {
        _failing = _fixture.Create();
        _other = _fixture.Create(new TopicPartition("other", 0));
        _fixture.AppendSegment(_failing, ("a", "1"), ("a", "2"));
        _fixture.AppendSegment(_other, ("a", "1"), ("a", "2"));
    }

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failed_compaction_marks_only_its_log_uncleanable_and_is_retried_after_an_hour(bool isFileMissing)
    {
        FailOn(nameof(IDisk.SetLastModified), isFileMissing ? new FileNotFoundException() : new InvalidOperationException());
        CompactAll();
        Assert.Equal(["1:a=2"], KeyedLog.Records(_other));
        var status = _fixture.Manager.Cleaner.Status;
        Assert.Equal((1, _failing.SizeInBytes, 1), (status.UncleanablePartitions, status.UncleanableBytes, _fixture.Services.BackgroundFailures));
        Assert.DoesNotContain(_fixture.Files(_failing), static name => name.EndsWith(".cleaned", StringComparison.Ordinal));

        _fixture.Disk.Before = null;
        Assert.False(_fixture.Manager.Cleaner.CleanFilthiest());
        _fixture.Advance(3_600_000);
        CompactAll();
        Assert.Equal(["1:a=2"], KeyedLog.Records(_failing));
        Assert.Equal(0, _fixture.Manager.Cleaner.Status.UncleanablePartitions);
    }

    [Fact]
    public void A_failure_while_selecting_a_log_marks_only_that_log_uncleanable()
    {
        _fixture.Manager.Shutdown();
        _fixture.Crash();
        FailOn(nameof(IDiskFile.Read), new InvalidOperationException());
        CompactAll();
        Assert.Equal(["1:a=2"], KeyedLog.Records(_fixture.Manager.GetLog(_other.TopicPartition)!));
        Assert.Equal(1, _fixture.Manager.Cleaner.Status.UncleanablePartitions);
    }

    [Fact]
    public void A_corrupt_batch_makes_a_log_uncleanable_until_the_topic_is_recreated()
    {
        var segment = _failing.Segments[0];
        // The value of the last record.
        segment.LogFile().Write("9"u8, segment.Size - 2);
        CompactAll();
        Assert.Equal(["0:a=1", "1:a=9"], KeyedLog.Records(_failing));
        Assert.Equal(1, _fixture.Manager.Cleaner.Status.UncleanablePartitions);

        _fixture.Manager.AsyncDelete(StorageFixture.Partition);
        var log = _fixture.Create(topicId: new Uuid(9, 9));
        _fixture.AppendSegment(log, ("b", "1"), ("b", "2"));
        CompactAll();
        Assert.Equal(["1:b=2"], KeyedLog.Records(log));
        Assert.Equal(0, _fixture.Manager.Cleaner.Status.UncleanablePartitions);
    }

    [Fact]
    public void Scheduled_retention_continues_after_a_failure_in_one_log()
    {
        using var fixture = new MaintenanceFixture(StorageFixture.Small with { RetentionMs = 1 }, new() { IsEnabled = false });
        var logs = Enumerable.Range(0, 3).Select(index => fixture.Create(new TopicPartition("t", index))).ToList();
        logs.ForEach(log => fixture.AppendSegment(log, ("a", "1")));
        fixture.Disk.Before = static (_, path) => Assert.DoesNotContain("/t-1/", path, StringComparison.Ordinal);
        fixture.Manager.StartSchedules();
        fixture.Advance(30_000);
        Assert.Equal((0, 0, 1), (logs[0].SizeInBytes, logs[2].SizeInBytes, fixture.Services.BackgroundFailures));

        fixture.Disk.Before = null;
        logs.ForEach(log => fixture.AppendSegment(log, ("a", "2")));
        fixture.Advance(300_000);
        Assert.All(logs, static log => Assert.Equal((2, 0), (log.LogStartOffset, log.SizeInBytes)));
    }

    [Fact]
    public void A_failed_checkpoint_does_not_stop_the_other_directory()
    {
        _fixture.Disk.Before = static (_, path) => Assert.DoesNotContain(StorageFixture.LogDir, path, StringComparison.Ordinal);
        _fixture.Manager.Checkpoint();
        Assert.True(_fixture.Disk.FileExists("/other/recovery-point-offset-checkpoint"));
        Assert.Equal(1, _fixture.Services.BackgroundFailures);
    }

    private void FailOn(string failingOperation, Exception failure) =>
        _fixture.Disk.Before = (operation, path) =>
        {
            if (operation == failingOperation && path.Contains("/t-0/", StringComparison.Ordinal))
                throw failure;
        };

    private void CompactAll()
    {
        for (var runs = 0; _fixture.Manager.Cleaner.CleanFilthiest(); runs++)
            Assert.True(runs < 2, "The cleaner keeps selecting the same log");
    }
}
