using System.Globalization;

namespace Barnabas.Interop.Tests;

public sealed class StreamsTests
{
    [Theory]
    [InlineData(false)]
    [LongScenarioData(true)]
    public async Task WordCountDemo_output_matches_the_quickstart(bool isApacheKafka)
    {
        using var folder = new DataFolder();
        await using var server = await ServerProcess.StartAsync(isApacheKafka ? Distribution.ApacheKafka() : Distribution.Barnabas, folder);
        string[] at = ["--bootstrap-server", server.Bootstrap];
        await RunAsync("kafka-topics", null, "--create", "--topic", "streams-plaintext-input");
        await RunAsync("kafka-topics", null, "--create", "--topic", "streams-wordcount-output", "--config", "cleanup.policy=compact");
        var properties = Path.Combine(folder.Path, "streams.properties");
        await File.WriteAllTextAsync(properties, $"bootstrap.servers={server.Bootstrap}\n");
        using var demo = new PrintingProcess(
            Distribution.Barnabas.Tool("kafka-run-class"),
            "org.apache.kafka.streams.examples.wordcount.WordCountDemo",
            properties
        );
        await RunAsync("kafka-console-producer", "all streams lead to kafka\nhello kafka streams\n", "--topic", "streams-plaintext-input");
        var counts = await RunAsync(
            "kafka-console-consumer",
            null,
            "--topic",
            "streams-wordcount-output",
            "--from-beginning",
            "--max-messages",
            "8",
            "--formatter-property",
            "print.key=true",
            "--formatter-property",
            "print.value=true",
            "--formatter-property",
            "key.deserializer=org.apache.kafka.common.serialization.StringDeserializer",
            "--formatter-property",
            "value.deserializer=org.apache.kafka.common.serialization.LongDeserializer"
        );
        Assert.Equal(
            ["all\t1", "streams\t1", "lead\t1", "to\t1", "kafka\t1", "hello\t1", "kafka\t2", "streams\t2"],
            counts.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.Equal(0, await demo.EndAsync());

        async Task<string> RunAsync(string tool, string? input, params string[] arguments) =>
            (await Command.RunAsync(Distribution.Barnabas.Tool(tool), [.. at, .. arguments], input)).EnsureSuccess().Output;
    }

    [Fact]
    public async Task Words_are_counted_exactly_once_when_instances_and_the_node_are_killed()
    {
        using var folder = new DataFolder(
            "group.streams.min.session.timeout.ms=1000",
            "group.streams.session.timeout.ms=3000",
            "group.streams.min.heartbeat.interval.ms=100",
            "group.streams.heartbeat.interval.ms=500"
        );
        var server = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        try
        {
            foreach (var topic in (string[])["streams-plaintext-input", "streams-wordcount-output"])
                (
                    await Distribution.Barnabas.RunAsync(
                        "kafka-topics",
                        "--bootstrap-server",
                        server.Bootstrap,
                        "--create",
                        "--topic",
                        topic,
                        "--partitions",
                        "3"
                    )
                ).EnsureSuccess();
            var properties = Path.Combine(folder.Path, "streams.properties");
            await File.WriteAllTextAsync(properties, $"bootstrap.servers={server.Bootstrap}\nprocessing.guarantee=exactly_once_v2\ngroup.protocol=streams\n");
            using var producer = new PrintingProcess(
                Distribution.Barnabas.Tool("kafka-console-producer"),
                "--bootstrap-server",
                server.Bootstrap,
                "--topic",
                "streams-plaintext-input"
            );
            using var counts = new PrintingProcess(
                Distribution.Barnabas.Tool("kafka-console-consumer"),
                "--bootstrap-server",
                server.Bootstrap,
                "--topic",
                "streams-wordcount-output",
                "--from-beginning",
                "--isolation-level",
                "read_committed",
                "--formatter-property",
                "print.key=true",
                "--formatter-property",
                "value.deserializer=org.apache.kafka.common.serialization.LongDeserializer"
            );
            const int Rounds = 4,
                Lines = 2_000,
                Words = 7;
            var (counting, seen) = (Count(), 0);
            try
            {
                for (var round = 0; round < Rounds; round++)
                {
                    for (var line = 0; line < Lines; line++)
                        await producer.WriteLineAsync($"word{line % Words} common");
                    // Kill the instance while it is processing.
                    await counts.WaitForAsync(_ => ++seen >= 2 * Lines * round + Lines / 4);
                    counting.Dispose();
                    counting = Count();
                    if (round != 1)
                        continue;
                    await server.KillAsync();
                    server = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
                }
                await counts.WaitForAsync(_ => ++seen == 2 * Rounds * Lines);
            }
            finally
            {
                counting.Dispose();
            }
            var byWord = counts.Lines.Select(line => line.Split('\t')).ToLookup(pair => pair[0], pair => int.Parse(pair[1], CultureInfo.InvariantCulture));
            Assert.Equal(Words + 1, byWord.Count);
            Assert.Equal(2 * Rounds * Lines, byWord.Sum(word => word.Count()));
            Assert.All(byWord, word => Assert.Equal(Enumerable.Range(1, word.Count()), word));

            PrintingProcess Count() =>
                new(Distribution.Barnabas.Tool("kafka-run-class"), "org.apache.kafka.streams.examples.wordcount.WordCountDemo", properties);
        }
        finally
        {
            await server.DisposeAsync();
        }
    }
}
