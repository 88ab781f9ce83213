using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>The dead letter topic of a source connector.</summary>
public sealed class SourceDeadLetterTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Bad_records_become_dead_letters_with_their_source_position(bool exactlyOnce)
    {
        var schema = SchemaBuilder.Struct().Field("n", Schema.Int32).Build();
        using var script = Once(
            Record(1, "valid"),
            Record(2, "{nan") with
            {
                Defect = "The response is not JSON.",
            },
            Record(3, new Struct(schema).Put("n", 7)) with
            {
                ValueSchema = schema,
            },
            Record(4, new string('x', 2_000_000)) with
            {
                Defect = "The response is too large.",
            }
        );
        await using var connect = await StartAsync(script, exactlyOnce);

        await connect.WaitUntilAsync("all records are counted", () =>
            connect.Status?.Tasks.GetValueOrDefault(0)?.Records is { Read: 4, Delivered: 1, DeadLettered: 3, Skipped: 0 }
        );

        Assert.Equal(["{nan", """{"n":7}""", new string('x', 2_000_000)], await connect.ReadValuesAsync("dead", 3));
        var headers = (await connect.ReadDeadLettersAsync(3))[0]
            .Headers.ToDictionary(header => header.Key, header => Encoding.UTF8.GetString(header.Value!.Value.Span));
        Assert.Equal("""{"position":2}""", headers["__connect.errors.source.offset"]);
        Assert.Equal(("out", "TASK_POLL"), (headers["__connect.errors.target.topic"], headers["__connect.errors.stage"]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_record_that_Kafka_rejects_becomes_a_dead_letter_before_its_offset_is_committed(bool exactlyOnce)
    {
        using var script = Once(Record(1, "no key"));
        await using var connect = await StartAsync(script, exactlyOnce, "out cleanup.policy=compact");

        await connect.WaitUntilAsync("the offset is committed", async () => (await connect.GetOffsetsAsync()).Count > 0);

        Assert.Equal(["no key"], await connect.ReadValuesAsync("dead", 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_beyond_the_limits_of_their_topic_do_not_stop_the_others(bool exactlyOnce)
    {
        var (large, future) = (new string('x', 2000), DateTimeOffset.UtcNow.AddDays(2).ToUnixTimeMilliseconds());
        using var script = Once(
            Record(1, "first"),
            Record(2, large),
            Record(3, "future") with
            {
                Timestamp = future,
            },
            Record(4, new string('x', 2_000_000)),
            Record(5, "last")
        );
        await using var connect = await StartAsync(script, exactlyOnce, "out max.message.bytes=1000");

        await connect.WaitUntilAsync("all records are counted", () =>
            connect.Status?.Tasks.GetValueOrDefault(0)?.Records is { Read: 5, Delivered: 2, DeadLettered: 3, Skipped: 0 }
        );

        Assert.Equal(["first", "last"], await connect.ReadValuesAsync("out", 2));
        Assert.Equal(["future", large, new string('x', 2_000_000)], (await connect.ReadValuesAsync("dead", 3)).Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_record_that_is_too_large_for_the_dead_letter_topic_fails_the_task(bool exactlyOnce)
    {
        using var script = Once(Record(1, new string('x', 2000)));
        await using var connect = await StartAsync(script, exactlyOnce, "out max.message.bytes=1000", "dead max.message.bytes=1000");

        var status = await connect.WaitForStateAsync(RunState.Failed);

        Assert.Contains("is too large for the dead letter topic dead", status.Tasks[0].Trace, StringComparison.Ordinal);
        Assert.Empty(await connect.GetOffsetsAsync());
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(false, "The record is invalid.")]
    [InlineData(true, "The record is invalid.")]
    public async Task No_offset_is_committed_if_the_dead_letter_is_rejected(bool exactlyOnce, string? defect)
    {
        using var script = Once(Record(1, "no key") with { Defect = defect });
        await using var connect = await StartAsync(script, exactlyOnce, "out cleanup.policy=compact", "dead cleanup.policy=compact");

        var status = await connect.WaitForStateAsync(RunState.Failed);

        Assert.Contains("could not be written to the dead letter topic dead", status.Tasks[0].Trace, StringComparison.Ordinal);
        Assert.Equal(0, status.Tasks[0].Records!.DeadLettered);
        Assert.Empty(await connect.GetOffsetsAsync());
    }

    private static SourceRecord Record(long position, object value) =>
        new()
        {
            Topic = "out",
            Value = value is string text ? Encoding.UTF8.GetBytes(text) : value,
            SourcePartition = new Dictionary<string, object?> { ["name"] = "p" },
            SourceOffset = new Dictionary<string, object?> { ["position"] = position },
        };

    private static Script Once(params SourceRecord[] records) =>
        new()
        {
            Poll = async cancellationToken =>
            {
                if (records.Length == 0)
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                return Interlocked.Exchange(ref records, []);
            },
        };

    // Each topic is given as "NAME KEY=VALUE". A compacted topic rejects records without a key.
    private static async Task<ConnectorHarness> StartAsync(Script script, bool exactlyOnce, params string[] topics)
    {
        var connect = await ConnectorHarness.StartAsync(ScriptedPlugins.All.Single(plugin => plugin.IsSource).Create, new() { ExactlyOnce = exactlyOnce });
        await using var admin = new AdminClient(new() { BootstrapServers = [connect.BootstrapServers] });
        foreach (var topic in topics.Select(topic => topic.Split(' ', '=')))
            await admin.CreateTopicsAsync([
                new NewTopic
                {
                    Name = topic[0],
                    Configs = new Dictionary<string, string?> { [topic[1]] = topic[2] },
                },
            ]);
        await connect.ConfigureAsync(
            new Dictionary<string, string>
            {
                ["script"] = script.Name,
                ["value.converter"] = "org.apache.kafka.connect.converters.ByteArrayConverter",
                ["errors.tolerance"] = "all",
                ["errors.deadletterqueue.topic.name"] = "dead",
                ["errors.deadletterqueue.context.headers.enable"] = "true",
            }
        );
        return connect;
    }
}
