using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Protocol;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>Re-created topics, offset resets, closes, and damaged or abandoned commit logs.</summary>
public sealed class RecoveryTests : IDisposable
{
    private static readonly string Log = $"{TaskDriver.CommitDirectory}/log/";
    private static readonly Uuid OldTopic = new(1, 1);
    private static readonly Uuid NewTopic = new(2, 2);
    private static readonly string[] ByField = ["partitioner.class=FieldPartitioner", "partition.field.name=k", "flush.size=2"];
    private static readonly string[] Keyed = ["""{"k":"a"}""", """{"k":"b"}"""];

    private readonly MemoryStore _store = new();
    private readonly Datasets _datasets = new();

    public void Dispose() => _datasets.Dispose();

    [Fact]
    public async Task A_topic_that_was_recreated_during_a_restart_is_stored_whatever_its_timestamps()
    {
        await (await StartAsync(OldTopic)).PutJsonAsync("1", "2");
        await (await StartAsync(NewTopic)).PutJsonAsync("3", "4");

        var replay = await StartAsync(NewTopic);
        await replay.PutAsync(replay.Record(0, 3L), replay.Record(1, 4L));
        Assert.Equal(["1", "2", "3", "4"], _store.Lines.Order());
    }

    [Fact]
    public async Task Records_that_reuse_offsets_after_log_truncation_are_stored_after_a_restart()
    {
        await (await StartAsync(OldTopic)).PutJsonAsync("1", "2");
        var task = await StartAsync(OldTopic);
        await task.PutAsync(task.Record(0, 3L) with { Timestamp = 100 }, task.Record(1, 4L) with { Timestamp = 101 });
        Assert.Equal(["1", "2", "3", "4"], _store.Lines.Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replay_after_a_truncation_skips_the_records_below_the_truncation_point(bool restarts)
    {
        var task = await StartAsync(OldTopic);
        await task.PutJsonAsync("0", "1", "2", "3");
        if (restarts)
            task = await StartAsync(OldTopic);
        var records = Enumerable.Range(0, 6).Select(n => n < 2 ? task.Record(n, n) : task.Record(n, 10 + n) with { Timestamp = 100 }).ToArray();
        await task.PutAsync(records[2..4]);
        for (var run = 0; run < 2; run++)
        {
            await (await StartAsync(OldTopic)).PutAsync(records);
            Assert.Equal([0, 1, 2, 3, 12, 13, 14, 15], _store.Lines.Select(int.Parse).Order());
        }
    }

    [Fact]
    public async Task A_rewind_after_log_truncation_stores_new_records_at_previously_stored_offsets()
    {
        await (await StartAsync(OldTopic)).PutJsonAsync("0", "1", "2", "3");
        var task = await StartAsync(OldTopic);
        var records = Enumerable.Range(0, 5).Select(n => n < 1 ? task.Record(n, n) : task.Record(n, 10 + n) with { Timestamp = 100 }).ToArray();
        await task.PutAsync(records[3..]);
        await (await StartAsync(OldTopic)).PutAsync(records[..3]);
        Assert.Equal([0, 1, 2, 3, 11, 12, 13, 14], _store.Lines.Select(int.Parse).Order());
    }

    [Theory]
    [InlineData(Progress.MaxRanges - 1, false)]
    [InlineData(Progress.MaxRanges, true)]
    public async Task The_oldest_stored_offset_range_is_dropped_with_a_warning_when_the_range_limit_is_exceeded(int ranges, bool isDropped)
    {
        var progress = new Progress(0, [.. Enumerable.Range(0, ranges).Select(n => new OffsetRange(3 * n, (3 * n) + 2))]);
        _store.Files[Log + VersionedFile.NameOf(1)] = new CommitEntry("a", progress, []).ToBytes();
        var task = await StartAsync(OldTopic);
        task.Position = 3 * ranges;
        await task.PutJsonAsync("1", "2", "3", "4");
        Assert.Equal(isDropped ? 1 : 0, task.Warnings.Count(text => text.Contains("Dropped offsets 0 until 2", StringComparison.Ordinal)));

        await (await StartAsync(OldTopic)).PutJsonAsync("5", "6");
        Assert.Equal(isDropped, _store.Lines.Contains("5"));
    }

    [Fact]
    public async Task A_recreated_topic_that_is_longer_than_the_old_position_is_stored_from_its_start_despite_a_fault_at_any_step()
    {
        for (var failingStep = 0; ; failingStep++)
        {
            _store.Files.Clear();
            _store.Step = () => Task.CompletedTask;
            var (task, steps) = (await StartAsync(OldTopic), 0);
            await task.PutJsonAsync("1", "2", "3");
            task.TopicId = NewTopic;
            _store.Step = () => steps++ == failingStep ? throw new IOException("injected") : Task.CompletedTask;
            while (!await task.TryPollAsync(4) || task.Position < 4)
                Assert.True(steps < 1000, $"step {failingStep} made no progress");
            Assert.Equal(["1", "2", "3", .. Enumerable.Range(0, 4).Select(n => $$"""{"n":{{n}}}""")], _store.Lines.Order(StringComparer.Ordinal));
            if (steps <= failingStep)
                return;
        }
    }

    [Fact]
    public async Task A_corrupt_commit_log_of_a_recreated_topic_does_not_cause_old_files_to_be_overwritten()
    {
        await (await StartAsync(OldTopic)).PutJsonAsync("1", "2", "3", "4");
        await (await StartAsync(NewTopic)).PutJsonAsync("5", "6");
        _store.Files[_store.Files.Keys.Single(path => path.Contains($"{NewTopic}/log/", StringComparison.Ordinal))] = [];
        var task = await StartAsync(NewTopic);
        task.Position = 2;
        await task.PutJsonAsync("7", "8");
        Assert.Equal(["1", "2", "3", "4", "5", "6", "7", "8"], _store.Lines.Order());
    }

    [Theory]
    [InlineData("topics/t/partition=0/file", true)]
    [InlineData("other/t/file", false)]
    [InlineData("topics2/t/file", false)]
    [InlineData("topics/t/..\\..\\file", false)]
    [InlineData("topics/_barnabas/file", false)]
    public async Task A_commit_log_entry_cannot_publish_a_file_outside_the_topics_directory(string target, bool isPublished)
    {
        _store.Files[Log + VersionedFile.NameOf(1)] = new CommitEntry("a", new Progress(0, [new(0, 1)]), [new StagedFile("file", target, 0, 0)]).ToBytes();
        _store.Files[$"{TaskDriver.CommitDirectory}/staged/file"] = [];
        await (await StartAsync(OldTopic)).PutAsync();
        Assert.Equal(isPublished, _store.Files.ContainsKey(target));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ResetOffsets_rewinds_a_partition_without_a_group_offset_but_AlterOffsets_does_not(bool isReset)
    {
        string[] settings = [$"store.url={_datasets.Url}", "name=test", "flush.size=1"];
        await (await TaskDriver.StartAsync(null, settings)).PutJsonAsync("1");
        await File.WriteAllTextAsync(Path.Join(_datasets.Root, "topics/t/partition=0/t+0+0000000000.json"), "");
        var (connector, config) = (new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System), TaskDriver.Config(settings));
        var offsets = new Dictionary<TopicPartition, long?> { [new("t", 1)] = null };
        Assert.True(isReset ? connector.ResetOffsets(config, offsets) : connector.AlterOffsets(config, offsets));
        await (await TaskDriver.StartAsync(null, settings)).PutJsonAsync("1", "2");
        Assert.Equal(isReset ? "1 2" : "2", string.Join(' ', _datasets.Lines("topics/t")));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    public async Task A_rewind_discards_the_unpublished_files_of_the_replayed_records(long offset, int publishedFiles)
    {
        await InterruptCommitAsync(publishedFiles: 0);
        foreach (var (path, content) in _store.Files)
        {
            var file = Path.Join(_datasets.Root, path);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            await File.WriteAllBytesAsync(file, content);
        }

        var config = TaskDriver.Config($"store.url={_datasets.Url}", "name=test");
        new StorageSinkConnector(SinkFlavor.Hdfs, TimeProvider.System).AlterOffsets(config, new Dictionary<TopicPartition, long?> { [new("t", 0)] = offset });
        Assert.Equal(Keyed.Take(publishedFiles), _datasets.Lines("topics/t"));
    }

    [Fact]
    public async Task A_renamed_HDFS_connector_completes_the_interrupted_commit_of_its_predecessor()
    {
        await InterruptCommitAsync(publishedFiles: 1);
        var task = await TaskDriver.StartAsync(_store, [.. ByField, "name=renamed"], SinkFlavor.Hdfs);
        await task.PutAsync();
        Assert.Equal(2, task.Position);
        Assert.Equal(Keyed, _store.Lines);
    }

    [Fact]
    public async Task The_interrupted_commit_of_a_deleted_topic_is_completed()
    {
        await InterruptCommitAsync(publishedFiles: 1);
        await (await StartAsync(NewTopic)).PutAsync();
        Assert.Equal(Keyed, _store.Lines);
    }

    [Fact]
    public async Task The_final_PreCommit_of_a_fenced_task_does_not_advance_past_discarded_records()
    {
        var task = await StartAsync(OldTopic);
        await task.PutJsonAsync("1", "2", "3");
        await (await StartAsync(OldTopic)).PutAsync();
        Assert.Equal(2, await task.PreCommitAsync(isFinal: true));
    }

    [Fact]
    public async Task A_failed_upload_in_the_final_PreCommit_does_not_advance_the_offset_and_is_not_retried_on_close()
    {
        var (task, attempts) = (await StartAsync(OldTopic), 0);
        await task.PutJsonAsync("1", "2", "3");
        _store.Step = () => throw new IOException($"attempt {++attempts}");
        Assert.Equal(2, await task.PreCommitAsync(isFinal: true));
        var failedAttempts = attempts;
        await task.CloseAsync();

        // The upload, and the deletion of its partial file.
        Assert.Equal(2, failedAttempts);
        Assert.Equal(failedAttempts, attempts);
    }

    private async Task<TaskDriver> StartAsync(Uuid topicId)
    {
        var task = await TaskDriver.StartAsync(_store, ["flush.size=2"]);
        task.TopicId = topicId;
        return task;
    }

    // Leaves a written commit entry whose files are not all moved into place.
    private async Task InterruptCommitAsync(int publishedFiles)
    {
        var view = new MemoryStore(_store.Files) { Step = () => IsInterrupted() ? throw new IOException("injected") : Task.CompletedTask };
        var task = await TaskDriver.StartAsync(view, ByField, SinkFlavor.Hdfs);
        await Assert.ThrowsAsync<RetriableException>(() => task.PutJsonAsync(Keyed));
        Assert.Equal(publishedFiles, _store.DataFiles.Count);

        bool IsInterrupted() => _store.DataFiles.Count == publishedFiles && _store.Files.ContainsKey(Log + VersionedFile.NameOf(2));
    }
}
