using System.Text.Json.Nodes;
using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Storage.Tests;

/// <summary>Runs every store, format, codec and column type in the distribution's program, which is the Native AOT binary in CI.</summary>
[Collection(Alone.Name)]
public sealed class ProcessTests(Servers servers)
{
    private const int Partitions = 2;

    // The values of the field s. The second one must be escaped in a directory name.
    private static readonly string[] Texts = ["센서😀", "a/b=c 100%"];

    [Fact]
    public async Task Every_store_and_format_has_each_record_once_after_a_rebalance_a_server_kill_and_a_worker_kill()
    {
        using var datasets = new Datasets();
        string[] local = [$"store.url={datasets.Url}"];

        // Without HDFS, its sink writes to the local directory, so that the other stores and the formats are still covered.
        var (startingS3, startingHdfs) = (servers.S3Async(), Servers.IsHdfsInstalled ? servers.HdfsAsync() : Task.FromResult(local));
        using var folder = new DataFolder($"num.partitions={Partitions}", "group.min.session.timeout.ms=1000", "offsets.topic.num.partitions=1");
        await using var broker = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        var (s3, hdfs) = (await startingS3, await startingHdfs);
        var sinks = Sinks(local, s3, hdfs);
        var count = await RunScenarioAsync(broker, sinks, [.. sinks.Where(sink => !sink.Settings.Contains(local[0])).Select(sink => sink.Name)]);
        foreach (var sink in sinks)
        {
            using var store = Servers.Open(sink.Flavor, sink.Settings);
            await datasets.DownloadAsync(store, sink.Directory);
        }

        var read = await datasets.ReadAsync(sinks.Select(sink => sink.Directory));
        Assert.All(read, rows => AssertEachRecordOnce(count, rows));
        Datasets.AssertJson(AllTypes.Expected(isParquet: true), read[0][0]);
        Datasets.AssertJson(AllTypes.Expected(isParquet: false), read[1][0]);
        Assert.SkipUnless(Servers.IsHdfsInstalled, "All but HDFS and Spark passed; mini-hdfs or Java is not installed");
        if (!LongScenario.IsIncluded)
            return;

        var discovered = await datasets.ReadWithSparkAsync("parquet-snappy/t", "parquet-zstd/t", "parquet-gzip/t");
        Assert.All(discovered, rows => AssertEachRecordOnce(count, rows));
        Assert.All(discovered[0], row => Assert.Equal(NumberOf(row) % Partitions, (int)row!["partition"]!));
        Assert.All(discovered[1], row => Assert.Equal([2024, 4, 22, 5], ((string[])["year", "month", "day", "hour"]).Select(level => (int)row![level]!)));
    }

    private static Sink[] Sinks(string[] local, string[] s3, string[] hdfs)
    {
        var schema = "value.schema=" + AllTypes.Schema;
        string[] hourly = ["partitioner.class=HourlyPartitioner", "timestamp.extractor=RecordField", "timestamp.field=at"];
        string[] byField = ["partitioner.class=FieldPartitioner", "partition.field.name=s"];
        return
        [
            new("parquet-snappy", "s3.S3", [.. s3, "format.class=ParquetFormat", schema, "tasks.max=2"]),
            new("avro-snappy", "hdfs3.Hdfs3", [.. hdfs, "format.class=AvroFormat", "avro.codec=snappy", schema, "tasks.max=2"]),
            new("parquet-zstd", "hdfs.Hdfs", [.. local, "format.class=ParquetFormat", "parquet.codec=zstd", .. hourly]),
            new("parquet-gzip", "s3.S3", [.. local, "format.class=ParquetFormat", "parquet.codec=gzip", .. byField]),
            new("avro-deflate", "s3.S3", [.. local, "format.class=AvroFormat", "avro.codec=deflate", "partitioner.class=HourlyPartitioner"]),
            new("json-default-credentials", "s3.S3", [.. s3, "aws.access.key.id=", "aws.secret.access.key=", "s3.compression.type=gzip"]),
        ];
    }

    // Returns the number of records that were produced.
    private async Task<int> RunScenarioAsync(ServerProcess broker, Sink[] sinks, string[] remoteSinks)
    {
        await using var scenario = new FaultScenario(broker);
        await scenario.AddWorkerAsync();
        var produced = scenario.StartProducing("t", Partitions, RecordOf, count => scenario.Worker.HasCommittedAsync(sinks.Select(sink => sink.Name), count));
        foreach (var sink in sinks)
            await scenario.Worker.PutAsync(sink.Name, sink.Config);
        await scenario.RunAsync(servers.WhileDownAsync, remoteSinks, "Failed to");
        return produced.Count;
    }

    private static string RecordOf(int n) =>
        $$"""{"n":{{n}},{{AllTypes.Fields.Replace(Texts[0], Texts[n % Texts.Length], StringComparison.Ordinal).ReplaceLineEndings("")}} }""";

    private static int NumberOf(JsonNode? row) => (int)(double)row!["n"]!;

    private static void AssertEachRecordOnce(int count, JsonArray rows)
    {
        Assert.Equal(Enumerable.Range(0, count), rows.Select(NumberOf).Order());
        Assert.All(rows, row => Assert.Equal(Texts[NumberOf(row) % Texts.Length], (string?)row!["s"]));
    }

    private sealed record Sink(string Name, string Class, string[] Settings)
    {
        public SinkFlavor Flavor => Class == "s3.S3" ? SinkFlavor.S3 : SinkFlavor.Hdfs;

        public string Directory => $"{Name}/t";

        public (string Key, string Value)[] Config =>
            [
                .. TaskDriver
                    .Config([
                        $"connector.class=io.confluent.connect.{Class}SinkConnector",
                        "topics=t",
                        $"topics.dir={Name}",
                        "flush.size=50",
                        "retry.backoff.ms=200",
                        "value.converter=org.apache.kafka.connect.json.JsonConverter",
                        "value.converter.schemas.enable=false",
                        "rotate.schedule.interval.ms=2000",
                        .. Settings,
                    ])
                    .Select(pair => (pair.Key, pair.Value)),
            ];
    }
}
