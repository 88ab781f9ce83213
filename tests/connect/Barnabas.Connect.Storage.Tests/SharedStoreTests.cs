using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.ObjectStores;
using Barnabas.Protocol;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>A store that has files and state from other connectors, clusters, topics of the same name, or earlier runs.</summary>
public sealed class SharedStoreTests
{
    private static readonly Uuid OtherTopic = new(2, 2);
    private static readonly string[] Parquet = ["format.class=ParquetFormat", "flush.size=1"];
    private static readonly string[] OwnPath = ["partitioner.class=TimeBasedPartitioner", "partition.duration.ms=1000", "path.format='own'"];

    private readonly MemoryStore _store = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_connector_keeps_the_files_of_a_deleted_topic_and_reads_the_recreated_topic_from_the_start(bool isS3)
    {
        var flavor = isS3 ? SinkFlavor.S3 : SinkFlavor.Hdfs;
        await (await StartAsync(flavor)).PutJsonAsync("1", "2");
        var task = await StartAsync(flavor, "name=new");
        task.TopicId = OtherTopic;
        await task.PutJsonAsync("3", "4");
        Assert.Equal(["1", "2", "3", "4"], _store.Lines.Order());
        Assert.Single(_store.DataFiles, path => path.EndsWith("-1.json", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("old\n")]
    [InlineData("1\n2\n3\n")]
    public async Task An_existing_file_with_different_content_is_kept_and_the_new_file_gets_a_suffix(string content)
    {
        const string path = "topics/t/partition=0/t+0+0000000000";
        var existing = _store.Files[$"{path}.json"] = System.Text.Encoding.UTF8.GetBytes(content);
        await (await StartAsync(SinkFlavor.S3)).PutJsonAsync("1", "2");
        Assert.Equal(existing, _store.Files[$"{path}.json"]);
        Assert.Equal("1\n2\n"u8.ToArray(), _store.Files[$"{path}_1.json"]);
    }

    [Fact]
    public async Task A_file_that_another_connector_publishes_at_any_step_is_not_replaced()
    {
        for (var otherStep = 0; ; otherStep++)
        {
            _store.Files.Clear();
            var (other, steps) = (await StartAsync(SinkFlavor.S3, "name=other"), 0);
            var view = new MemoryStore(_store.Files) { Step = () => steps++ == otherStep ? other.PutJsonAsync("3", "4") : Task.CompletedTask };
            await (await TaskDriver.StartAsync(view, ["flush.size=2"])).PutJsonAsync("1", "2");
            if (steps <= otherStep)
                return;
            Assert.Equal(["1", "2", "3", "4"], _store.Lines.Order());
            Assert.Contains("topics/t/partition=0/t+0+0000000000_1.json", _store.DataFiles);
        }
    }

    [Theory]
    [InlineData("DefaultPartitioner", true)]
    [InlineData("DailyPartitioner", true)]
    [InlineData("TimeBasedPartitioner", false)]
    public void The_path_format_affects_the_dataset_id_only_if_the_partitioner_uses_that_format(string partitioner, bool isSame)
    {
        Assert.Equal(isSame, DatasetOf("YYYY") == DatasetOf("MM"));

        DatasetIds DatasetOf(string pattern) =>
            new StorageConfig(
                SinkFlavor.S3,
                TaskDriver.Config($"partitioner.class={partitioner}", "partition.duration.ms=1", $"path.format={pattern}")
            ).Dataset;
    }

    [Fact]
    public async Task Connectors_with_the_same_name_on_two_clusters_do_not_fence_each_other()
    {
        var (first, second) = (await StartAsync(SinkFlavor.S3), await StartAsync(SinkFlavor.S3));
        second.TopicId = OtherTopic;
        for (var n = 0; n < 8; n++)
            await (n % 2 == 0 ? first : second).PutJsonAsync($"{n}");
        Assert.Equal(["0", "1", "2", "3", "4", "5", "6", "7"], _store.Lines.Order());
    }

    [Fact]
    public async Task Repeated_fencing_is_reported_until_a_commit_succeeds()
    {
        var task = await StartAsync(SinkFlavor.S3);
        for (var round = 0; round < 3; round++)
        {
            Assert.Null(task.WaitsFor);
            await task.PutJsonAsync("1");
            await (await StartAsync(SinkFlavor.S3)).PutAsync();
            await task.PutJsonAsync("2");
        }

        Assert.Contains(TaskDriver.CommitDirectory, task.WaitsFor);
        await task.PutJsonAsync("1", "2");
        Assert.Null(task.WaitsFor);
    }

    [Fact]
    public async Task Rewinding_the_consumer_group_fills_gaps_without_duplicating_stored_records()
    {
        foreach (var start in new[] { 2, 6 })
        {
            var late = await StartAsync(SinkFlavor.S3);
            late.Position = start;
            await late.PutValuesAsync([start, start + 1]);
        }

        for (var run = 0; run < 2; run++)
        {
            await (await StartAsync(SinkFlavor.S3)).PutValuesAsync(Enumerable.Range(0, 10).Cast<object?>());
            Assert.Equal(Enumerable.Range(0, 10).Select(n => $"{n}"), _store.Lines);
        }
    }

    [Theory]
    [InlineData("name=test")]
    [InlineData("name=adopter")]
    [InlineData("name=new")]
    public async Task A_deleted_dataset_is_written_again(string name)
    {
        await (await StartAsync(SinkFlavor.Hdfs)).PutJsonAsync("1", "2");
        await (await StartAsync(SinkFlavor.Hdfs, "name=adopter")).PutAsync();
        DeleteDataset();
        await (await StartAsync(SinkFlavor.Hdfs, name)).PutJsonAsync("1", "2");
        Assert.Equal(["1", "2"], _store.Lines);
    }

    [Theory]
    [InlineData("format.class=StringFormat")]
    [InlineData("partitioner.class=DailyPartitioner")]
    [InlineData("transforms=route")]
    public async Task An_HDFS_connector_does_not_recover_its_offset_from_files_of_another_dataset(string setting)
    {
        await (await StartAsync(SinkFlavor.Hdfs)).PutJsonAsync("1", "2");
        var task = await StartAsync(SinkFlavor.Hdfs, "name=new", setting);
        await task.PutJsonAsync("3", "4");
        Assert.Equal(["1", "2", "3", "4"], _store.Lines.Order());
    }

    [Fact]
    public async Task HDFS_offset_recovery_ignores_files_that_another_dataset_wrote_in_an_earlier_format()
    {
        await (await StartAsync(SinkFlavor.Hdfs)).PutJsonAsync("0", "1");
        await (await StartAsync(SinkFlavor.Hdfs, "format.class=StringFormat")).PutJsonAsync("0", "1", "2", "3");
        var task = await StartAsync(SinkFlavor.Hdfs, ["name=new", .. OwnPath]);
        await task.PutAsync();
        Assert.Equal(0, task.Position);
    }

    [Fact]
    public async Task A_redeployed_HDFS_connector_resumes_at_the_offset_of_its_successors_on_its_first_start_but_not_on_later_starts()
    {
        string[] names = ["first", "second", "third", "first", "second"];
        foreach (var (index, name) in names.Index())
        {
            var task = await StartHdfsAtAsync(name, position: 0);
            Assert.Equal(2 * index, task.Position);
            await task.PutValuesAsync([2 * index, (2 * index) + 1]);
        }

        Assert.Equal(Enumerable.Range(0, 10).Select(n => $"{n}"), _store.Lines);
        Assert.Equal(0, (await StartHdfsAtAsync("second", position: 0)).Position);
    }

    [Theory]
    [InlineData(".hive-staging_1", 9)]
    [InlineData("_temporary", 9)]
    [InlineData("_id=1", 5)]
    public async Task HDFS_offset_recovery_skips_hidden_directories(string directory, long position)
    {
        _store.Files[$"topics/t/{directory}/t+0+0000000000+0000000004.json"] = [];
        Assert.Equal(position, (await StartHdfsAtAsync("test", position: 9)).Position);
    }

    [Fact]
    public async Task A_renamed_HDFS_connector_recovers_its_offset_from_files_under_a_rewritten_topic_name()
    {
        var old = await StartAsync(SinkFlavor.Hdfs, "transforms=route");
        await old.PutAsync(old.Record(0, 1L) with { Topic = "routed" }, old.Record(1, 2L) with { Topic = "routed" });
        var task = await StartAsync(SinkFlavor.Hdfs, "transforms=route", "name=new");
        await task.PutAsync();
        Assert.Equal(2, task.Position);
    }

    [Theory]
    [InlineData(new[] { 10 }, 12)]
    [InlineData(new[] { 0, 10 }, 12)]
    [InlineData(new[] { 10, 8 }, 12)]
    [InlineData(new[] { 10, 4 }, 6)]
    public async Task A_renamed_HDFS_connector_that_starts_at_the_log_end_resumes_after_the_last_commit(int[] starts, long expected)
    {
        foreach (var start in starts)
            await (await StartHdfsAtAsync("test", start)).PutValuesAsync([start, start + 1]);
        Assert.Equal(expected, (await StartHdfsAtAsync("new", position: 50)).Position);
    }

    [Fact]
    public async Task Rewinding_a_renamed_HDFS_connector_stores_the_records_that_an_offset_reset_skipped()
    {
        await (await StartAsync(SinkFlavor.Hdfs)).PutJsonAsync("0", "1");
        var task = await StartHdfsAtAsync("new", position: 6);
        task.Position = 6;
        await task.PutJsonAsync("6", "7");
        await (await StartHdfsAtAsync("new", position: 4)).PutJsonAsync("4", "5", "6", "7");
        Assert.Equal(["0", "1", "4", "5", "6", "7"], _store.Lines);
    }

    [Fact]
    public async Task The_recovered_HDFS_offset_advances_past_dropped_records_but_not_past_buffered_records()
    {
        await (await StartAsync(SinkFlavor.Hdfs)).PutJsonAsync("0", "1");
        var task = await StartAsync(SinkFlavor.Hdfs, "name=new");
        task.Position = 50;
        await task.PreCommitAsync();
        await task.PutAsync();
        await task.PutJsonAsync(null, null, null);
        await task.PreCommitAsync();
        await task.PutJsonAsync("5");
        await task.PreCommitAsync();
        await task.PutAsync();
        Assert.Equal(5, (await StartHdfsAtAsync("new", position: 50)).Position);
    }

    [Fact]
    public async Task A_cluster_without_topic_IDs_stores_each_record_once()
    {
        for (var run = 0; run < 2; run++)
        {
            var task = await StartAsync(SinkFlavor.S3, $"flush.size={2 - run}");
            task.TopicId = Uuid.Zero;
            await task.PutJsonAsync("1", "2", "3");
        }

        Assert.Equal(["1", "2", "3"], _store.Lines);
    }

    [Theory]
    [InlineData("name=test")]
    [InlineData("name=new")]
    public async Task The_inferred_schema_is_discarded_with_its_dataset(string name)
    {
        await (await TaskDriver.StartAsync(_store, Parquet)).PutJsonAsync("""{"zip":1}""");
        DeleteDataset();
        await (await TaskDriver.StartAsync(_store, [.. Parquet, name])).PutJsonAsync("""{"zip":"1"}""");
        Assert.Single(_store.DataFiles);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_partition_resets_the_inferred_schema_of_a_deleted_dataset_only_if_the_topic_was_recreated(bool isRecreated)
    {
        await (await TaskDriver.StartAsync(_store, Parquet)).PutJsonAsync("""{"zip":1}""");
        DeleteDataset();
        var task = await TaskDriver.StartAsync(_store, Parquet, partition: 1, isTolerant: true);
        if (isRecreated)
            task.TopicId = OtherTopic;
        await task.PutJsonAsync("""{"zip":"a"}""");
        Assert.Equal(isRecreated ? (1, 0) : (0, 1), (_store.DataFiles.Count, task.DeadLetters.Count));
    }

    [Theory]
    [InlineData("t", 1)]
    [InlineData("t2", 0)]
    public async Task The_inferred_schema_of_a_deleted_dataset_is_kept_only_if_another_topic_writes_to_the_same_directory(string route, int deadLetters)
    {
        await (await TaskDriver.StartAsync(_store, Parquet)).PutJsonAsync("""{"zip":1}""");
        DeleteDataset();
        _store.Files.Remove(_store.Files.Keys.Single(path => path.StartsWith(TaskDriver.CommitDirectory, StringComparison.Ordinal)));
        _store.Files[$"topics/_barnabas/commits/test/other/0-{OtherTopic}/log/{VersionedFile.NameOf(1)}"] = new CommitEntry(
            "a",
            new Progress(0, [new(0, 1)], LastFile: $"topics/{route}/partition=0/file"),
            []
        ).ToBytes();
        var task = await TaskDriver.StartAsync(_store, Parquet, isTolerant: true);
        await task.PutJsonAsync("""{"zip":"a"}""");
        Assert.Equal(deadLetters, task.DeadLetters.Count);
    }

    [Fact]
    public async Task A_rewind_keeps_the_inferred_schema_while_another_task_has_buffered_rows()
    {
        foreach (var partition in new[] { 0, 1 })
            await (await TaskDriver.StartAsync(_store, Parquet, partition: partition)).PutJsonAsync("""{"zip":1}""");
        DeleteDataset();
        await (await TaskDriver.StartAsync(_store, [.. Parquet, "flush.size=2"])).PutJsonAsync("""{"zip":1}""");
        var task = await TaskDriver.StartAsync(_store, Parquet, partition: 1, isTolerant: true);
        await task.PutJsonAsync("""{"zip":"a"}""");
        Assert.Contains("cannot store a string", Assert.Single(task.DeadLetters));
    }

    [Fact]
    public async Task Inferred_schemas_are_per_dataset_and_a_mismatch_error_includes_the_schema_path()
    {
        await (await TaskDriver.StartAsync(_store, Parquet)).PutJsonAsync("""{"zip":1}""");
        var schema = StorePaths.Parent(
            _store.Files.Keys.Single(path => path.Contains("/schemas/", StringComparison.Ordinal) && !path.Contains("-types/", StringComparison.Ordinal))
        );
        await (await TaskDriver.StartAsync(_store, [.. Parquet, .. OwnPath, "name=own"])).PutJsonAsync("""{"zip":"1"}""");
        Assert.Equal(2, _store.DataFiles.Count);

        var task = await TaskDriver.StartAsync(_store, [.. Parquet, "name=new"], isTolerant: true);
        await task.PutJsonAsync("""{"zip":"a"}""");
        Assert.Contains($"delete {schema}.", Assert.Single(task.DeadLetters));
    }

    private Task<TaskDriver> StartAsync(SinkFlavor flavor, params string[] settings) => TaskDriver.StartAsync(_store, ["flush.size=2", .. settings], flavor);

    // Includes the first put, in which the task claims the partition and may seek.
    private async Task<TaskDriver> StartHdfsAtAsync(string name, long position)
    {
        var task = await StartAsync(SinkFlavor.Hdfs, $"name={name}");
        task.Position = position;
        await task.PutAsync();
        return task;
    }

    private void DeleteDataset() => _store.DataFiles.ForEach(path => _store.Files.Remove(path));
}
