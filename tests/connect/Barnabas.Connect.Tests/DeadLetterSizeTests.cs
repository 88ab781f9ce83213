using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

public sealed class DeadLetterSizeTests
{
    [Theory]
    [InlineData(600_000, true)]
    [InlineData(1_048_200, false)]
    [InlineData(1_048_200, true, false)]
    public async Task Dead_letter_context_headers_are_reduced_to_fit_a_large_record(int length, bool hasContext, bool topicExists = true)
    {
        var value = new string('x', length);
        using var script = new Script { Put = (records, context) => Task.WhenAll(records.Select(record => Report(context, record))) };
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await worker.WriteAsync("in", value);
        if (topicExists)
            await worker.WriteAsync("dead", "first");

        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "in"),
            ("errors.tolerance", "all"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
            ("errors.deadletterqueue.topic.name", "dead"),
            ("errors.deadletterqueue.context.headers.enable", "true")
        );

        // A reader would create the topic with the broker's limit.
        await TestWorker.AwaitAsync("the record is a dead letter", async () =>
            (int?)(await worker.GetAsync("/connectors/c/status")).Body?["tasks"]?.AsArray().FirstOrDefault()?["records"]?["dead_lettered"] == 1
        );
        var letter = (await worker.ReadRecordsAsync("dead", topicExists ? 2 : 1))[^1];
        Assert.Equal((value, hasContext), (letter.Value, letter.Headers.ContainsKey("__connect.errors.exception.message")));

        static Task Report(Sdk.SinkTaskContext context, Records.SinkRecord record) =>
            context.Errants!.ReportAsync(record, new FormatException($"{record.Value} is not a number"));
    }
}
