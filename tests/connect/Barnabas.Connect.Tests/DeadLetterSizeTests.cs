using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

public sealed class DeadLetterSizeTests
{
    [Theory]
    [InlineData(600_000, true)]
    [InlineData(1_048_200, false)]
    public async Task Dead_letter_context_headers_are_reduced_to_fit_a_large_record(int length, bool hasContext)
    {
        var value = new string('x', length);
        using var script = new Script { Put = (records, context) => Task.WhenAll(records.Select(record => Report(context, record))) };
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await worker.WriteAsync("in", value);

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

        var letter = Assert.Single(await worker.ReadRecordsAsync("dead", 1));
        Assert.Equal((value, hasContext), (letter.Value, letter.Headers.ContainsKey("__connect.errors.exception.message")));

        static Task Report(Sdk.SinkTaskContext context, Records.SinkRecord record) =>
            context.Errants!.ReportAsync(record, new FormatException($"{record.Value} is not a number"));
    }
}
