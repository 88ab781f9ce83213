using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Records;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>Compares data and transaction events, with their schemas, keys and headers, with those that Debezium produced from the same SQL.</summary>
public sealed class DebeziumEventTests(Servers servers)
{
    private static readonly string[] MaskedFields = ["version", "ts_ms", "ts_us", "ts_ns", "sequence", "txId", "lsn", "gtid", "file", "pos", "thread"];

    // The differences that the guide lists.
    private static readonly (string Debezium, string Ours)[] Differences =
    [
        ("\"ts6\":9223372036825200,", "\"ts6\":253402300799999,"),
        ("{\"type\":\"boolean\",\"optional\":true,\"field\":\"urgent\"}", "{\"type\":\"int16\",\"optional\":true,\"field\":\"urgent\"}"),
        ("\"urgent\":true", "\"urgent\":1"),
        // Debezium leaves this field unset, so its default converter writes the field's default.
        ("\"snapshot\":null", "\"snapshot\":\"false\""),
    ];

    // Debezium's defaults, where ours differ.
    private static readonly string[] Defaults =
    [
        "event.converting.failure.handling.mode=warn",
        "unavailable.value.placeholder=__debezium_unavailable_value",
        "interval.handling.mode=numeric",
        "bigint.unsigned.handling.mode=long",
        "publication.autocreate.mode=all_tables",
    ];

    [Theory]
    [InlineData("postgres", "postgres")]
    [InlineData("postgres", "postgres-unwrap")]
    [InlineData("mysql", "mysql")]
    [InlineData("mariadb", "mariadb")]
    public async Task Events_equal_those_of_Debezium(string server, string name)
    {
        var dialect = server == "postgres" ? server : "mysql";
        var database = await servers.CreateAsync(server, await File.ReadAllTextAsync(PathOf($"{dialect}-before.sql")));
        var config = JsonNode.Parse(await File.ReadAllTextAsync(PathOf($"{name}.connector.json")))!["config"]!
            .AsObject()
            .Where(setting => !setting.Key.StartsWith("database.", StringComparison.Ordinal))
            .ToDictionary(setting => setting.Key, setting => (string)setting.Value!);
        await using var capture = await TestCapture.StartAsync(database, [.. Defaults, .. config.Select(setting => $"{setting.Key}={setting.Value}")]);

        // As in the reference run, the earlier changes are read before the column is added.
        var statements = (await File.ReadAllTextAsync(PathOf($"{dialect}-after.sql"))).Split("alter table");
        await database.QueryAsync(statements[0]);
        await capture.PollUntilAsync(() => capture.Changes.Contains("d {'a':1,'b':'b'}"));
        await database.QueryAsync(
            $"{(server == "postgres" ? "" : "set time_zone = '+00:00';")} alter table{statements[1]} create table last (id int); insert into last values (1);"
        );
        await capture.PollUntilAsync(() => capture.Changes.Contains("c {'id':1}"));

        config["transforms.unwrap.replace.null.with.default"] = "true";
        var chain = TransformationChain.Create(config, new PluginCatalog());
        var records = capture
            .Records.TakeWhile(record => !record.Topic.EndsWith(".last", StringComparison.Ordinal))
            .Select(chain.Apply)
            .OfType<ConnectRecord>();
        var actual = records.Select(record => JsonNode.Parse(Serialize(record).Replace(database.Name, "shop", StringComparison.Ordinal))!).ToLookup(TopicOf);
        foreach (var topic in ReadReference(name).GroupBy(TopicOf).Where(topic => topic.Key != name))
        {
            // Other tests' transactions appear on the transaction topic, without events.
            var isShared = topic.Key.EndsWith(".transaction", StringComparison.Ordinal);
            var expected = isShared ? WithEvents(topic) : [.. topic];
            var ours = isShared ? WithEvents(actual[topic.Key]) : [.. actual[topic.Key]];
            Assert.Equal(string.Join('\n', expected.Select(Mask)), string.Join('\n', ours.Select(Mask)));
        }
        if (server != "postgres")
            AssertSchemaChanges(ReadReference(name).Where(record => TopicOf(record) == name).ToList(), [.. actual[name]]);
    }

    private static void AssertSchemaChanges(List<JsonNode> reference, List<JsonNode> ours)
    {
        var alter = ours.Single(record => ((string)record["value"]!["payload"]!["ddl"]!).StartsWith("alter", StringComparison.Ordinal))["value"]!;
        var expected = reference.Last(record => ((string)record["value"]!["payload"]!["ddl"]!).StartsWith("alter", StringComparison.Ordinal))["value"]!;
        Assert.Equal(expected["schema"]!.ToJsonString(), alter["schema"]!.ToJsonString());
        Assert.Equal(Columns(expected), Columns(alter));
        Assert.Equal(3, ours.Count(record => ((string)record["value"]!["payload"]!["ddl"]!).StartsWith("CREATE TABLE `", StringComparison.Ordinal)));

        static IEnumerable<string> Columns(JsonNode value) =>
            value["payload"]!["tableChanges"]![0]!["table"]!["columns"]!
                .AsArray()
                .Select(column => $"{column!["name"]} {column["position"]} {column["optional"]}");
    }

    private static string PathOf(string file) => Path.Combine(AppContext.BaseDirectory, "debezium", file);

    private static string TopicOf(JsonNode record) => (string)record["topic"]!;

    private static List<JsonNode> WithEvents(IEnumerable<JsonNode> boundaries)
    {
        var all = boundaries.ToList();
        return [.. all.Index().Where(end => (long?)end.Item["value"]!["payload"]!["event_count"] > 0).SelectMany(end => all[(end.Index - 1)..(end.Index + 1)])];
    }

    private static List<JsonNode> ReadReference(string name)
    {
        using var reader = new StreamReader(new GZipStream(File.OpenRead(PathOf($"{name}.jsonl.gz")), CompressionMode.Decompress));
        var text = Differences.Aggregate(reader.ReadToEnd(), (all, pair) => all.Replace(pair.Debezium, pair.Ours, StringComparison.Ordinal));
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];
    }

    private static string Serialize(ConnectRecord record)
    {
        var (converter, headers) = (TestCapture.CreateConverter(hasSchemas: true), new JsonObject());
        foreach (var (key, schema, value) in record.Headers)
            headers[key] = Encoding.UTF8.GetString(new SimpleHeaderConverter().FromConnectHeader(record.Topic, key, schema, value)!);
        var serialized = new JsonObject
        {
            ["topic"] = record.Topic,
            ["key"] = Convert(record.KeySchema, record.Key),
            ["headers"] = headers,
            ["value"] = Convert(record.ValueSchema, record.Value),
        };
        return serialized.ToJsonString();

        JsonNode? Convert(Schema? schema, object? value) =>
            converter.FromConnectData("", ConnectHeaders.Empty, schema, value) is { } json ? JsonNode.Parse(json) : null;
    }

    // Null stays null, so that a field must be present in the same events.
    private static string Mask(JsonNode record)
    {
        var payload = record["value"]?["payload"];
        var hasTransactionId = payload?["status"] is not null;
        foreach (var parent in (JsonNode?[])[payload, payload?["source"]])
        foreach (var field in MaskedFields.Where(field => parent?[field] is not null))
            parent![field] = 0;
        foreach (var parent in (JsonNode?[])[payload?["transaction"], hasTransactionId ? payload : null, hasTransactionId ? record["key"]!["payload"] : null])
            parent?["id"] = 0;
        return Regex.Replace(record.ToJsonString(), "(?<=runId\":\")[^\"]+", "");
    }
}
