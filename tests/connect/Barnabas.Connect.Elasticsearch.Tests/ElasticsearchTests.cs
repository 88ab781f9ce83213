using System.Text.Json.Nodes;
using static Barnabas.Connect.Elasticsearch.Tests.SinkScenario;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>Behavior that the OpenSearch of the tests lacks, imitated by the model.</summary>
public sealed class ElasticsearchTests
{
    private const string Stream = "key.ignore=true|data.stream.enabled=true";

    [Fact]
    public async Task An_upsert_keeps_a_vector_that_reads_omit_by_default()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        scenario.Relay.Model.OmitsVectors = true;
        await scenario.ProduceAsync("a={'n':1,'vector':[0.5]}", "a={'n':2}");
        await scenario.ConfigureAsync("write.method=upsert|consumer.override.max.poll.records=1");
        await scenario.AwaitCommitAsync(2);
        Assert.Equal(["a={'n':2,'vector':[0.5]}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task A_document_in_the_failure_store_is_dead_lettered_after_one_attempt()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        scenario.Relay.OnBulk = _ => Task.FromResult((200, """{"items":[{"create":{"status":201,"failure_store":"used"}}]}"""));
        await scenario.ProduceAsync("={'n':1}");
        await scenario.ConfigureAsync(Stream, DeadLetters);
        await scenario.AwaitCountsAsync(delivered: 0, deadLettered: 1);
        Assert.Contains("items.*.failure_store", Assert.Single(scenario.Relay.Requests, request => request.IsBulk).Path, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_series_gets_documents_without_IDs()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        var rejection = new JsonObject
        {
            ["create"] = SearchModel.Error(400, "document_parsing_exception", "failed to parse: _id must be unset or set to [a]"),
        };
        scenario.Relay.OnBulk = request =>
            request.Body.Contains("_id", StringComparison.Ordinal)
                ? Task.FromResult((200, $"{{\"items\":[{rejection}]}}"))
                : scenario.Relay.ForwardAsync(request);
        await scenario.ProduceAsync("={'n':1}", "={'n':2}");
        await scenario.ConfigureAsync(Stream, DeadLetters, "consumer.override.max.poll.records=1");
        await scenario.AwaitCountsAsync(delivered: 2);
        Assert.Equal(1 + 2, scenario.Relay.Requests.Count(request => request.IsBulk));
    }

    [Fact]
    public async Task A_user_that_may_not_read_mappings_still_writes_schemaless_documents()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        scenario.Relay.Model.DeniesMappings = true;
        await scenario.ProduceAsync("a={'n':1}");
        await scenario.ConfigureAsync();
        await scenario.AwaitCountsAsync(delivered: 1);
        Assert.Contains("Failed to add new fields", scenario.Harness.Log, StringComparison.Ordinal);
    }
}
