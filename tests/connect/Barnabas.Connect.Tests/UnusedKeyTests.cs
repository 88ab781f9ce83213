using System.Text.Json.Nodes;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>Keys that a plugin does not define, such as those that an earlier release had.</summary>
public sealed class UnusedKeyTests
{
    [Fact]
    public async Task A_stored_connector_with_deleted_keys_starts_and_reports_them()
    {
        string[] deleted = ["transforms.unwrap.deleted.key", "truncate.enabled", "value.converter.deleted.key"];
        using var script = new Script();
        await using var worker = await TestWorker.StartAsync(properties: new Dictionary<string, string> { ["config.providers"] = "" });
        var properties = new JsonObject(deleted.Select(key => KeyValuePair.Create(key, (JsonNode?)"true")))
        {
            ["name"] = "c",
            ["connector.class"] = "ScriptedSink",
            ["script"] = script.Name,
            ["topics"] = "t",
            ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
            ["transforms"] = "unwrap",
            ["transforms.unwrap.type"] = "io.debezium.transforms.ExtractNewRecordState",
        };

        await worker.RestartAsync(() => worker.WriteAsync("connect-configs", new JsonObject { ["properties"] = properties }.ToJsonString(), "connector-c"));

        await worker.AwaitStateAsync("c", "RUNNING");
        var warning = Assert.Single(worker.Log.Split('\n'), line => line.Contains("These settings have no effect", StringComparison.Ordinal));
        Assert.All(deleted, key => Assert.Contains(key, warning, StringComparison.Ordinal));
    }
}
