using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for <c>errors.tolerance=all</c>: failed records are skipped and reported as configured.</summary>
public sealed class ToleranceTests
{
    private const string StringConverter = "org.apache.kafka.connect.storage.StringConverter";

    [Fact]
    public async Task An_oversized_record_is_skipped_with_error_tolerance_and_fails_the_task_without_it()
    {
        Dictionary<string, object?> file = new() { ["file"] = "big.txt" };
        SourceRecord Row(int line, string value) =>
            new()
            {
                Topic = "rows",
                ValueSchema = Schema.String,
                Value = value,
                SourcePartition = file,
                SourceOffset = new Dictionary<string, object?> { ["line"] = line },
            };
        Script Once() => new() { Poll = Polls([Row(1, "small"), Row(2, new string('x', 2_000_000)), Row(3, "after it")]) };
        using var tolerant = Once();
        using var strict = Once();
        await using var worker = await TestWorker.StartAsync();
        await worker.CreateAsync(
            "all",
            ("connector.class", "ScriptedSource"),
            ("script", tolerant.Name),
            ("value.converter", StringConverter),
            ("errors.tolerance", "all")
        );
        Assert.Equal(["small", "after it"], await worker.ReadAsync("rows", 2));
        await TestWorker.AwaitAsync("the last record's offset is committed", async () =>
            (int?)(await worker.GetAsync("/connectors/all/offsets")).Body!["offsets"]!.AsArray().FirstOrDefault()?["offset"]!["line"] == 3
        );

        await worker.CreateAsync("none", ("connector.class", "ScriptedSource"), ("script", strict.Name), ("value.converter", StringConverter));
        await worker.AwaitFailureAsync("none", "{file=big.txt} at {line=2} to topic rows: The message is 2000");
    }

    [Fact]
    public async Task An_unawaited_errant_record_report_is_stored_before_its_offset_is_committed()
    {
        SinkRecord? refused = null;
        using var script = new Script
        {
            Put = (records, context) =>
            {
                if (records.Count > 0)
                    refused = records[0];
                else if (refused is not null)
                    _ = context.Errants!.ReportAsync(refused, new InvalidOperationException("no such column"));
                if (records.Count == 0)
                    refused = null;
                return Task.CompletedTask;
            },
        };
        await using var worker = await TestWorker.StartAsync();
        await worker.WriteAsync("t", "{ \"a\" : 1 }");
        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "t"),
            ("value.converter.schemas.enable", "false"),
            ("value.converter", "org.apache.kafka.connect.json.JsonConverter"),
            ("errors.tolerance", "all"),
            ("errors.deadletterqueue.topic.name", "dead"),
            ("errors.deadletterqueue.context.headers.enable", "true")
        );
        var letter = Assert.Single(await worker.ReadRecordsAsync("dead", 1));
        Assert.Equal("{ \"a\" : 1 }", letter.Value);
        Assert.Equal(
            ("t", "0", "TASK_PUT", "no such column"),
            (
                letter.Headers["__connect.errors.topic"],
                letter.Headers["__connect.errors.offset"],
                letter.Headers["__connect.errors.stage"],
                letter.Headers["__connect.errors.exception.message"]
            )
        );
    }

    [Fact]
    public async Task Dead_letter_headers_identify_the_failed_stage_and_transform()
    {
        using var script = new Script();
        await using var worker = await TestWorker.StartAsync();
        await worker.WriteAsync("t", "no number");
        await worker.CreateAsync(
            "c",
            ("connector.class", "ScriptedSink"),
            ("script", script.Name),
            ("topics", "t"),
            ("value.converter", StringConverter),
            ("transforms", "cast"),
            ("transforms.cast.type", "org.apache.kafka.connect.transforms.Cast$Value"),
            ("transforms.cast.spec", "int32"),
            ("errors.tolerance", "all"),
            ("errors.deadletterqueue.topic.name", "dead"),
            ("errors.deadletterqueue.context.headers.enable", "true")
        );
        var letter = Assert.Single(await worker.ReadRecordsAsync("dead", 1));
        Assert.Equal(
            ("no number", "TRANSFORMATION", "Barnabas.Connect.Transforms.Cast"),
            (letter.Value, letter.Headers["__connect.errors.stage"], letter.Headers["__connect.errors.class.name"])
        );
    }

    [Fact]
    public async Task A_dead_letter_topic_may_not_be_an_input_topic()
    {
        using var script = new Script();
        await using var worker = await TestWorker.StartAsync();
        var (status, body) = await worker.SendAsync(
            HttpMethod.Post,
            "/connectors",
            $$"""{"name":"c","config":{"connector.class":"ScriptedSink","script":"{{script.Name}}","topics":"a,dead","errors.deadletterqueue.topic.name":"dead"} }"""
        );
        Assert.Equal(System.Net.HttpStatusCode.BadRequest, status);
        Assert.Contains("errors.deadletterqueue.topic.name", (string?)body!["message"], StringComparison.Ordinal);
    }

    private static Func<CancellationToken, ValueTask<IReadOnlyList<SourceRecord>>> Polls(IReadOnlyList<SourceRecord> once)
    {
        var isDone = false;
        return async cancellationToken =>
        {
            if (isDone)
                // The poll interval of the source.
                await Task.Delay(TimeSpan.FromMilliseconds(50), cancellationToken);
            var records = isDone ? [] : once;
            isDone = true;
            return records;
        };
    }
}
