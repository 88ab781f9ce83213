using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Connect.Http.Sink;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Dead letters share their batches, keep their order, and hold back the offsets.</summary>
public sealed class DeadLetterBatchTests
{
    private const string Strings = "value.converter=org.apache.kafka.connect.storage.StringConverter";

    private static readonly string[] Values = [.. Enumerable.Range(0, 200).Select(n => $"oven-{n};181.5")];

    [Fact]
    public async Task Records_that_cannot_be_converted_share_batches()
    {
        using var script = new Script();
        await using var connect = await ConnectorHarness.StartAsync(ScriptedPlugins.All.Single(plugin => !plugin.IsSource).Create);
        await ExpectSharedBatchesAsync(connect, Values, "topics=in", $"script={script.Name}", "value.converter=org.apache.kafka.connect.json.JsonConverter");
    }

    [Fact]
    public async Task Records_that_the_HTTP_sink_rejects_share_batches()
    {
        await using var hook = await HttpPeer.StartAsync(_ => new(200, ""));
        await using var connect = await ConnectorHarness.StartAsync(() => new HttpSinkConnector());
        await ExpectSharedBatchesAsync(connect, new string?[Values.Length], "topics=in", Strings, $"http.api.url={hook.Url}", "behavior.on.null.values=fail");
    }

    [Fact]
    public async Task Records_that_the_JDBC_sink_rejects_share_batches()
    {
        var directory = Directory.CreateTempSubdirectory("barnabas-letters-");
        try
        {
            await using var connect = await ConnectorHarness.StartAsync(() => new JdbcSinkConnector());

            // The records have no key.
            await ExpectSharedBatchesAsync(
                connect,
                Values,
                "topics=in",
                Strings,
                "pk.mode=record_key",
                "pk.fields=id",
                $"connection.url=jdbc:sqlite:{directory.FullName}/sink.db",
                "auto.create=true"
            );
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_bad_records_of_a_source_share_batches(bool exactlyOnce)
    {
        SourceRecord[] records =
        [
            .. Values.Select(value => new SourceRecord
            {
                Topic = "out",
                Value = value,
                Defect = "The record is invalid.",
                SourcePartition = new Dictionary<string, object?> { ["name"] = "p" },
                SourceOffset = new Dictionary<string, object?> { ["position"] = value },
            }),
        ];
        using var script = new Script
        {
            Poll = async cancellationToken =>
            {
                if (records.Length == 0)
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                return Interlocked.Exchange(ref records, []);
            },
        };
        await using var connect = await ConnectorHarness.StartAsync(
            ScriptedPlugins.All.Single(plugin => plugin.IsSource).Create,
            new() { ExactlyOnce = exactlyOnce }
        );
        await ExpectSharedBatchesAsync(connect, Values, $"script={script.Name}", Strings);
    }

    // A sink may store its own offsets, which must not pass a record that has no dead letter.
    [Fact]
    public async Task A_sink_gets_no_record_behind_a_dead_letter_that_is_not_stored()
    {
        var puts = 0;
        using var script = new Script { Put = (records, _) => Task.FromResult(Interlocked.Add(ref puts, records.Count)) };
        await using var connect = await ConnectorHarness.StartAsync(ScriptedPlugins.All.Single(plugin => !plugin.IsSource).Create);

        // A compacted topic rejects records without a key.
        string[] settings =
        [
            "topics=in",
            $"script={script.Name}",
            "value.converter=org.apache.kafka.connect.json.JsonConverter",
            "value.converter.schemas.enable=false",
        ];
        await StartAsync(connect, ("cleanup.policy", "compact"), ["{", "{", "1"], settings);
        await connect.WaitForStateAsync(RunState.Failed);

        Assert.Equal(0, puts);
    }

    // The records of a batch have the same append time.
    private static async Task ExpectSharedBatchesAsync(ConnectorHarness connect, string?[] values, params string[] settings)
    {
        await StartAsync(connect, ("message.timestamp.type", "LogAppendTime"), values, settings);

        var letters = await connect.ReadDeadLettersAsync(Values.Length);

        Assert.Equal(values, letters.Select(letter => letter.Value is { } value ? Encoding.UTF8.GetString(value) : null));
        Assert.InRange(letters.DistinctBy(letter => letter.Timestamp).Count(), 1, Values.Length / 2);
    }

    private static async Task StartAsync(ConnectorHarness connect, (string Key, string Value) topicConfig, string?[] values, string[] settings)
    {
        await using var admin = new AdminClient(new() { BootstrapServers = [connect.BootstrapServers] });
        var configs = new Dictionary<string, string?> { [topicConfig.Key] = topicConfig.Value };
        await admin.CreateTopicsAsync([new NewTopic { Name = "dead", Configs = configs }]);
        await connect.ProduceAsync("in", values);
        string[] all = ["errors.tolerance=all", "errors.deadletterqueue.topic.name=dead", .. settings];
        await connect.ConfigureAsync(all.Select(setting => setting.Split('=', 2)).ToDictionary(setting => setting[0], setting => setting[1]));
    }
}
