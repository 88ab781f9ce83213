using System.Text.Json;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Storage.Tests;

public sealed class WorkerTests : IDisposable
{
    private readonly Datasets _datasets = new();

    public void Dispose() => _datasets.Dispose();

    [Fact]
    public Task The_sink_conforms() =>
        ConnectorConformance.CheckSinkAsync(
            () => new StorageSinkConnector(SinkFlavor.Hdfs, TimeProvider.System),
            new()
            {
                Config = TaskDriver.Config($"store.url={_datasets.Url}", "topics=t", "rotate.schedule.interval.ms=200"),
                Read = () => Task.FromResult(_datasets.Lines("topics/t")),
                UnresponsiveConfig = endpoint => new Dictionary<string, string> { ["store.url"] = $"webhdfs://{endpoint}" },
                ChecksOutage = true,
                Seeds = TestSeeds.Range(1),
            }
        );

    [Fact]
    [LongScenario]
    public Task The_S3_sink_conforms_with_plain_JSON_in_Avro_files()
    {
        var newField = "";
        return ConnectorConformance.CheckSinkAsync(
            () => new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System),
            new()
            {
                Config = TaskDriver.Config(
                    $"store.url={_datasets.Url}",
                    "topics=t",
                    "format.class=AvroFormat",
                    "rotate.schedule.interval.ms=200",
                    "value.converter=org.apache.kafka.connect.json.JsonConverter",
                    "value.converter.schemas.enable=false"
                ),
                Value = id => $$"""{"name":"{{id}}","unit":"C"{{newField}}}""",
                InvalidValue = "[1]",
                // The files are not compressed, so they contain each ID as text.
                Read = () => Task.FromResult(_datasets.Lines("topics/t")),
                Reshape = () => Task.FromResult(newField = ",\"firmware\":1.2"),
                Seeds = TestSeeds.Range(1),
            }
        );
    }

    [Fact]
    public async Task The_status_names_the_settings_that_buffered_records_wait_for_and_counts_ignored_tombstones()
    {
        await using var connect = await ConnectorHarness.StartAsync(() => new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System));
        await connect.ProduceAsync("t", "a", "b", "c", null, "d");
        await connect.ConfigureAsync(TaskDriver.Config($"store.url={_datasets.Url}", "topics=t", "flush.size=3", "behavior.on.null.values=ignore"));

        await connect.WaitUntilAsync("one record is buffered", () =>
            connect.Status?.Tasks.GetValueOrDefault(0)?.Records is { Read: 5, Delivered: 3, Skipped: 1, Buffered: 1 }
        );

        var counts = connect.Status!.Tasks[0].Records!;
        Assert.Matches(@"^3 records .*flush\.size.*rotate\.schedule\.interval\.ms", counts.BufferWaitsFor);
        Assert.Contains("behavior.on.null.values", counts.LastSkipReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "old a b c")]
    [InlineData(2, "old c")]
    public async Task Files_without_a_commit_log_that_are_ahead_of_the_HDFS_sink_fail_it_until_its_offset_is_altered(long offset, string expected)
    {
        var directory = Directory.CreateDirectory(Path.Join(_datasets.Root, "topics/t/day=1")).FullName;
        await File.WriteAllTextAsync(Path.Join(directory, "t+0+0000000000+0000000001.txt"), "old\n");
        await using var connect = await ConnectorHarness.StartAsync(() => new StorageSinkConnector(SinkFlavor.Hdfs, TimeProvider.System));
        await connect.ProduceAsync("t", "a", "b", "c");
        await connect.ConfigureAsync(TaskDriver.Config($"store.url={_datasets.Url}", "topics=t", "format.class=StringFormat", "flush.size=1"));

        var trace = (await connect.WaitForStateAsync(Tasks.RunState.Failed)).Tasks[0].Trace;
        Assert.Contains("to 2 if the files have this topic's records, or to 0 to store them all", trace, StringComparison.Ordinal);

        await connect.StopAsync();
        await connect.AlterOffsetAsync(
            new Dictionary<string, object?> { ["kafka_topic"] = "t", ["kafka_partition"] = 0L },
            new Dictionary<string, object?> { ["kafka_offset"] = offset }
        );
        await connect.ResumeAsync();
        await connect.WaitUntilAsync("the records are stored", () => string.Join(' ', _datasets.Lines("topics/t")) == expected);
    }

    [Fact]
    public async Task A_store_outage_is_reported_until_writes_succeed_and_an_offset_reset_stores_the_records_again()
    {
        var obstacle = Path.Join(_datasets.Root, "topics");
        await File.WriteAllTextAsync(obstacle, "");
        await using var connect = await ConnectorHarness.StartAsync(() => new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System));
        await connect.ProduceAsync("t", "a", null, "b");
        await connect.ConfigureAsync(
            TaskDriver.Config(
                $"store.url={_datasets.Url}",
                "topics=t",
                "format.class=StringFormat",
                "flush.size=2",
                "retry.backoff.ms=100",
                "errors.tolerance=all",
                "errors.deadletterqueue.topic.name=dead",
                "errors.deadletterqueue.topic.replication.factor=1"
            )
        );
        await connect.WaitUntilAsync("the outage is shown", () => connect.Status?.Tasks.GetValueOrDefault(0)?.Waiting?.Reason.Contains(obstacle) == true);
        File.Delete(obstacle);
        await connect.WaitUntilAsync("the records are stored", () => _datasets.Lines("topics/t").SequenceEqual(["a", "b"]));
        Assert.Single(await connect.ReadDeadLettersAsync(1));

        await connect.StopAsync();
        Directory.Delete(Path.Join(_datasets.Root, "topics/t"), recursive: true);
        await connect.ResetOffsetsAsync();
        await connect.ResumeAsync();
        await connect.WaitUntilAsync("the records are stored again", () => _datasets.Lines("topics/t").SequenceEqual(["a", "b"]));
    }

    [Fact]
    public async Task Stopping_the_sink_commits_its_open_files_and_resuming_it_stores_a_recreated_topic_despite_old_timestamps()
    {
        await using var connect = await ConnectorHarness.StartAsync(() => new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System));
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [connect.BootstrapServers] });

        // One fetch returns all three records, so the third is in an open file when the first offset is committed.
        await connect.ProduceAsync("t", "a", "b", "c");
        await connect.ConfigureAsync(TaskDriver.Config($"store.url={_datasets.Url}", "topics=t", "format.class=StringFormat", "flush.size=2"));
        await connect.WaitUntilAsync("the first put has ended", async () =>
            (await connect.GetOffsetsAsync()).Any(offset => offset.Value!["kafka_offset"] is 2L)
        );
        await connect.StopAsync();
        Assert.Equal(["a", "b", "c"], _datasets.Lines("topics/t"));
        Assert.Equal(3L, Assert.Single(await connect.GetOffsetsAsync()).Value!["kafka_offset"]);

        Assert.Null((await admin.DeleteTopicsAsync(["t"]))["t"].Error);
        await connect.WaitUntilAsync("the topic's offsets are deleted", async () => (await connect.GetOffsetsAsync()).Count == 0);
        await connect.CreateTopicAsync("t", 1);
        await connect.ProduceAsync("de".Select(value => new ProducerRecord<byte[]?, byte[]?>("t", null, [(byte)value]) { Timestamp = 1 }));
        await connect.ResumeAsync();
        await connect.WaitUntilAsync("the new topic is stored", () => _datasets.Lines("topics/t").Order().SequenceEqual(["a", "b", "c", "d", "e"]));
    }

    [Fact]
    public async Task A_dead_letter_in_a_put_that_commits_no_file_does_not_stall_the_task()
    {
        await using var connect = await ConnectorHarness.StartAsync(() => new StorageSinkConnector(SinkFlavor.S3, TimeProvider.System));
        await connect.ProduceAsync("t", "a", null);
        await connect.ConfigureAsync(
            TaskDriver.Config(
                $"store.url={_datasets.Url}",
                "topics=t",
                "format.class=StringFormat",
                "flush.size=2",
                "errors.tolerance=all",
                "errors.deadletterqueue.topic.name=dead"
            )
        );
        Assert.Single(await connect.ReadDeadLettersAsync(1));
        await connect.ProduceAsync("t", "b");
        await connect.WaitUntilAsync("the records are stored", () => _datasets.Lines("topics/t").SequenceEqual(["a", "b"]));
    }

    [Fact]
    public async Task The_documented_example_writes_Parquet()
    {
        var page = await File.ReadAllTextAsync(Path.Join(Distribution.Checkout, "docs", "connect-storage.md"));
        var config = JsonSerializer.Deserialize<Dictionary<string, string>>(page.Split("```json")[1].Split("```")[0])!;
        var plugin = StoragePlugins.All.Single(plugin => plugin.ClassName == config["connector.class"]);
        config.Remove("connector.class");
        (config["store.url"], config["rotate.schedule.interval.ms"]) = (_datasets.Url, "200");
        await using var connect = await ConnectorHarness.StartAsync(plugin.Create);
        await connect.ProduceAsync("sensor-stream", """{"sensor_id":"sensor_1","temperature":24.5,"timestamp":1713763500}""");
        await connect.ConfigureAsync(config);
        await connect.WaitUntilAsync("a file is committed", () => _datasets.Lines("topics/sensor-stream").Any());
        Datasets.AssertJson(
            """[{"sensor_id":"sensor_1","temperature":24.5,"timestamp":1713763500.0,"year":2024,"month":4,"day":22}]""",
            (await _datasets.ReadAsync("topics/sensor-stream"))[0]
        );
    }
}
