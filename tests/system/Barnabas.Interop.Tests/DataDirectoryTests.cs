namespace Barnabas.Interop.Tests;

/// <summary>Checks that a data directory can migrate between Barnabas and Apache Kafka in both directions without data loss.</summary>
public sealed class DataDirectoryTests
{
    private const string Topic = "moving";

    [Theory]
    [LongScenarioData(true)]
    [InlineData(false)]
    public async Task Records_and_committed_offsets_and_topic_ids_survive_migration_to_and_from_Apache_Kafka(bool barnabasFirst)
    {
        Distribution kafka = Distribution.ApacheKafka(),
            first = barnabasFirst ? Distribution.Barnabas : kafka,
            second = barnabasFirst ? kafka : Distribution.Barnabas;
        // Each of Apache Kafka's tools starts a JVM.
        var tools = LongScenario.IsIncluded ? kafka : Distribution.Barnabas;
        Peers.Sensors();
        var client = ExternalClient.Get("confluent-kafka");
        using var rows = new SensorRows();
        using var folder = new DataFolder("num.partitions=3");
        string topicId;
        await using (var server = await ServerProcess.StartAsync(first, folder))
        {
            (
                await tools.RunAsync(
                    "kafka-topics",
                    "--bootstrap-server",
                    server.Bootstrap,
                    "--create",
                    "--topic",
                    Topic,
                    "--partitions",
                    "3",
                    "--config",
                    "retention.ms=-1"
                )
            ).EnsureSuccess();
            await client.ProduceAsync(server.Bootstrap, Topic, rows.File, "zstd");
            rows.AssertAll("before the move", await client.ConsumeAsync(server.Bootstrap, Topic, "g1", rows.Count));
            topicId = await DescribeAsync(tools, server.Bootstrap);
            await server.StopAsync();
        }
        await using (var server = await ServerProcess.StartAsync(second, folder))
        {
            Assert.Equal(topicId, await DescribeAsync(tools, server.Bootstrap));
            rows.AssertAll("after the move", await client.ConsumeAsync(server.Bootstrap, Topic, "g2", rows.Count));
            Assert.Equal(rows.Count, await CommittedAsync(tools, server.Bootstrap, "g1"));
            await client.ProduceAsync(server.Bootstrap, Topic + "-second", rows.File, "lz4");
            await server.StopAsync();
        }
        await using (var server = await ServerProcess.StartAsync(first, folder))
        {
            Assert.Equal(topicId, await DescribeAsync(tools, server.Bootstrap));
            rows.AssertAll("after migrating back", await client.ConsumeAsync(server.Bootstrap, Topic, "g3", rows.Count));
            rows.AssertAll("written by the second broker", await client.ConsumeAsync(server.Bootstrap, Topic + "-second", "g4", rows.Count));
            Assert.Equal(rows.Count, await CommittedAsync(tools, server.Bootstrap, "g1"));
            Assert.Equal(rows.Count, await CommittedAsync(tools, server.Bootstrap, "g2"));
        }
    }

    [Fact]
    [LongScenario]
    public async Task Apache_Kafka_dumps_the_segments_and_the_metadata_log_that_Barnabas_wrote()
    {
        var kafka = Distribution.ApacheKafka();
        Peers.Sensors();
        using var rows = new SensorRows();
        using var folder = new DataFolder("num.partitions=1", "log.segment.bytes=1048576");
        await using (var server = await ServerProcess.StartAsync(Distribution.Barnabas, folder))
        {
            await ExternalClient.Get("confluent-kafka").ProduceAsync(server.Bootstrap, Topic, rows.File);
            await server.StopAsync();
        }
        var partition = Path.Combine(folder.LogDirectory, Topic + "-0");
        var segments = Directory.GetFiles(partition, "*.log").Order(StringComparer.Ordinal).ToArray();
        Assert.True(segments.Length > 1, "the log did not roll");
        var dump = (await kafka.RunAsync("kafka-dump-log", "--deep-iteration", "--files", string.Join(',', segments))).EnsureSuccess();
        Assert.Equal(rows.Count, dump.Lines.Count(line => line.StartsWith("| offset", StringComparison.Ordinal)));
        Assert.DoesNotContain("isvalid: false", dump.Output);
        string[] indexes = [.. Directory.GetFiles(partition, "*.index"), .. Directory.GetFiles(partition, "*.timeindex")];
        var verified = (await kafka.RunAsync("kafka-dump-log", "--verify-index-only", "--files", string.Join(',', indexes))).EnsureSuccess();
        Assert.All(indexes, index => Assert.Contains($"Dumping {index}", verified.Lines));
        Assert.DoesNotContain("ismatch", verified.Output, StringComparison.OrdinalIgnoreCase);
        var metadata = Directory.GetFiles(Path.Combine(folder.LogDirectory, "__cluster_metadata-0"), "*.log").Order(StringComparer.Ordinal).Last();
        Assert.Contains(
            $"\"name\":\"{Topic}\"",
            (await kafka.RunAsync("kafka-dump-log", "--cluster-metadata-decoder", "--files", metadata)).EnsureSuccess().Output
        );
    }

    [Theory]
    [LongScenarioData(true)]
    [InlineData(false)]
    public async Task Barnabas_and_Kafka_reject_a_log_directory_locked_by_the_other(bool barnabasFirst)
    {
        Distribution kafka = Distribution.ApacheKafka(),
            first = barnabasFirst ? Distribution.Barnabas : kafka,
            second = barnabasFirst ? kafka : Distribution.Barnabas;
        // Use separate ports and metadata logs, so that the locked directory is the only conflict.
        using DataFolder folder = new(),
            late = new();
        await File.AppendAllLinesAsync(folder.Properties, [$"metadata.log.dir={folder.Path}/metadata"], TestContext.Current.CancellationToken);
        await File.AppendAllLinesAsync(
            late.Properties,
            [$"metadata.log.dir={late.Path}/metadata", $"log.dirs={folder.LogDirectory}"],
            TestContext.Current.CancellationToken
        );
        await using var server = await ServerProcess.StartAsync(first, folder);
        var cluster = (await File.ReadAllLinesAsync(Path.Combine(folder.LogDirectory, "meta.properties"), TestContext.Current.CancellationToken)).Single(line =>
            line.StartsWith("cluster.id=", StringComparison.Ordinal)
        )["cluster.id=".Length..];
        (await second.RunAsync("kafka-storage", "format", "--standalone", "--ignore-formatted", "-t", cluster, "-c", late.Properties)).EnsureSuccess();
        // Clear the JVM options meant for tools.
        var environment = JavaTools.Environment.Keys.Append("LOG_DIR").ToDictionary(key => key, key => key == "LOG_DIR" ? late.Path : "");
        var run = await Command.RunAsync(second.Tool("kafka-server-start"), [late.Properties], environment: environment);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains(
            $"Failed to acquire lock on file .lock in {folder.LogDirectory}. A Kafka instance in another process or thread is using this directory.",
            run.Output + run.Error,
            StringComparison.Ordinal
        );
        await server.StopAsync();
    }

    private static async Task<string> DescribeAsync(Distribution tools, string bootstrap)
    {
        var described = (await tools.RunAsync("kafka-topics", "--bootstrap-server", bootstrap, "--describe", "--topic", Topic)).EnsureSuccess().Output;
        var topic = described[described.IndexOf("TopicId: ", StringComparison.Ordinal)..];
        return topic[..topic.IndexOf('\n', StringComparison.Ordinal)];
    }

    private static async Task<long> CommittedAsync(Distribution tools, string bootstrap, string group)
    {
        var described = (await tools.RunAsync("kafka-consumer-groups", "--bootstrap-server", bootstrap, "--describe", "--group", group)).EnsureSuccess();
        return described
            .Lines.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(columns => columns.Length > 5 && columns[1] == Topic)
            .Sum(columns => long.Parse(columns[3]));
    }
}
