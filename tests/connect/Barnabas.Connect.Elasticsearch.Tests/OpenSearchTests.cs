using System.Text;
using Barnabas.Connect.Elasticsearch.Settings;
using static Barnabas.Connect.Elasticsearch.Tests.SinkScenario;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>The contract and the classification of errors, against the real server.</summary>
[LongScenario]
public sealed class OpenSearchTests(OpenSearchTests.Server server) : SinkContract, IClassFixture<OpenSearchTests.Server>
{
    [Theory]
    [InlineData("{'settings':{'default_pipeline':'missing'}}", "{'default_pipeline':null}", "pipeline")]
    [InlineData("{'settings':{'mapping.total_fields.limit':1}}", "{'mapping.total_fields.limit':9}", "Limit of total fields")]
    [InlineData("{'settings':{'mapping.depth.limit':1}}", "{'mapping.depth.limit':9}", "index.mapping.depth.limit")]
    [InlineData("{'settings':{'blocks.write':true}}", "{'blocks.write':false}", "403 cluster_block_exception")]
    [InlineData("{'settings':{'blocks.read_only_allow_delete':true}}", "{'index.blocks.read_only_allow_delete':null}", "429 cluster_block_exception")]
    public async Task A_fault_of_the_index_skips_no_record(string index, string repair, string reason)
    {
        await using var scenario = await StartAsync();
        await SendAsync(scenario, "PUT", scenario.Topic, index);
        await scenario.ProduceAsync("a={'n':1,'x':{'y':2}}");
        await scenario.ConfigureAsync(DeadLetters, "behavior.on.malformed.documents=ignore");
        await scenario.AwaitReasonAsync(reason);
        Assert.Equal(0, await scenario.CommittedAsync());
        await SendAsync(scenario, "PUT", $"{scenario.Topic}/_settings", repair);
        await scenario.AwaitCountsAsync(delivered: 1);
    }

    [Fact]
    public async Task A_missing_alias_and_one_without_a_write_index_skip_no_record()
    {
        await using var scenario = await StartAsync();
        var alias = $"{scenario.Topic}-alias";
        await scenario.ProduceAsync("a={'n':1}");
        await scenario.ConfigureAsync(DeadLetters, $"external.resource.usage=ALIAS_INDEX|topic.to.external.resource.mapping={scenario.Topic}:{alias}");
        await scenario.AwaitReasonAsync("no such index");
        await SendAsync(scenario, "PUT", $"{alias}-1", $"{{'aliases':{{'{alias}':{{'is_write_index':false}}}}}}");
        await scenario.AwaitReasonAsync("no write index");
        await SendAsync(scenario, "PUT", $"{alias}-2", $"{{'aliases':{{'{alias}':{{'is_write_index':true}}}}}}");
        await scenario.AwaitCountsAsync(delivered: 1);
        Assert.Equal(["a={'n':1}"], await scenario.ReadAsync($"{alias}-2"));
    }

    [Fact]
    public async Task Searches_see_fractions_after_a_whole_number_and_tell_large_IDs_apart()
    {
        await using var scenario = await StartAsync();
        await SendAsync(scenario, "PUT", scenario.Topic, "{'mappings':{'properties':{'parts':{'type':'nested'}}}}");
        await scenario.ProduceAsync("a={'v':0,'id':1234567890123456789,'parts':[{'w':1}],'big':12345678901234567890}", "bad={'v':0,'':1}");
        await scenario.ConfigureAsync(DeadLetters);
        await scenario.AwaitCommitAsync(2);
        await scenario.ProduceAsync("b={'v':0.75,'id':1234567890123456788,'parts':[{'w':0.75}]}", "c={'id':0.5}");
        await scenario.AwaitCountsAsync(delivered: 2, deadLettered: 2);
        await SendAsync(scenario, "POST", $"{scenario.Topic}/_refresh", "");
        string[] queries =
        [
            "{'term':{'v':0.75}}",
            "{'term':{'id':1234567890123456789}}",
            "{'term':{'big':'12345678901234567890'}}",
            "{'nested':{'path':'parts','query':{'term':{'parts.w':0.75}}}}",
        ];
        foreach (var query in queries)
            Assert.Equal((query, 1), (query, (int)(await SendAsync(scenario, "POST", $"{scenario.Topic}/_count", $"{{'query':{query}}}"))["count"]!));
    }

    [Fact]
    public async Task Every_kind_of_bad_document_is_dead_lettered()
    {
        await using var scenario = await StartAsync();
        const string Fields = "'n':{'type':'byte'},'at':{'type':'date'},'tag':{'type':'keyword'},'o':{'dynamic':'strict','properties':{'a':{'type':'long'}}}";
        await SendAsync(scenario, "PUT", scenario.Topic, $"{{'mappings':{{'properties':{{{Fields}}}}}}}");
        string[] bad =
        [
            "{'n':'Limit of total fields'}",
            "{'n':300}",
            "{'n':{'a':1}}",
            "{'n.a':1}",
            "{'at':'yesterday'}",
            "{'o':1}",
            "{'o':{'b':1}}",
            $"{{'tag':'{new string('x', 40_000)}'}}",
            "{'mixed':[1,'a']}",
            "{'both':[1,{'a':1}]}",
            "{'_index':'other'}",
            "{'_source':1}",
            "{'_version':1}",
            "{'':1}",
            "{'.':1}",
            "{'a..b':1}",
            "{'a.':{'':1}}",
            string.Concat(Enumerable.Repeat("{'deep':", 25)) + "1" + new string('}', 25),
            $"{{{string.Join(',', Enumerable.Range(0, 1100).Select(n => $"'f{n}':1"))}}}",
        ];
        await scenario.ProduceAsync([.. bad.Select((value, index) => $"bad{index}={value}"), "good={'n':1}"]);
        await scenario.ConfigureAsync(DeadLetters);
        await scenario.AwaitCountsAsync(delivered: 1, deadLettered: bad.Length);
        Assert.Equal(["good={'n':1}"], await scenario.ReadAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replay_adds_nothing_to_a_data_stream(bool isAiven)
    {
        await using var scenario = await StartAsync(isAiven ? Vendor.Aiven : Vendor.Confluent);
        var stream = isAiven ? $"events-{scenario.Topic}" : $"logs-app-{scenario.Topic}";
        await scenario.ProduceAsync("a={'at':'2026-01-01T00:00:00Z'}", "a={'n':2}");
        await scenario.ConfigureAsync(
            isAiven ? "data.stream.enabled=true|data.stream.prefix=events" : "data.stream.type=LOGS|data.stream.dataset=app",
            "key.ignore=true|data.stream.timestamp.field=at"
        );
        if (!isAiven)
        {
            await scenario.AwaitReasonAsync("no matching index template");
            await SendAsync(scenario, "PUT", $"_index_template/{stream}", $"{{'index_patterns':['{stream}'],'data_stream':{{}}}}");
        }

        await scenario.AwaitCommitAsync(2);
        await scenario.Harness.StopAsync();
        await scenario.Harness.ResetOffsetsAsync();
        await scenario.Harness.ResumeAsync();
        await scenario.AwaitCommitAsync(2);
        var documents = await scenario.ReadAsync(stream);
        Assert.Equal(2, documents.Count);
        Assert.EndsWith("={'@timestamp':'2026-01-01T00:00:00Z','at':'2026-01-01T00:00:00Z'}", documents[0], StringComparison.Ordinal);
        Assert.Contains("The data stream already has it", scenario.Harness.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_index_is_created_if_the_server_does_not_create_it_and_any_key_is_an_ID()
    {
        await using var scenario = await StartAsync();
        await SendAsync(scenario, "PUT", "_cluster/settings", $"{{'persistent':{{'action.auto_create_index':'-{scenario.Topic},+*'}}}}");
        const string Key = "온도/\n\"?#\\😀";
        await scenario.Harness.ProduceAsync(scenario.Record("k={'n':20.0}", 0) with { Key = Encoding.UTF8.GetBytes(Key) });
        await scenario.ConfigureAsync();
        await scenario.AwaitCommitAsync(1);
        Assert.Equal([Key], (await scenario.Relay.Api.ReadAsync(scenario.Topic)).Keys);
        Assert.Contains("double", $"{await SendAsync(scenario, "GET", $"{scenario.Topic}/_mapping", "")}", StringComparison.Ordinal);
    }

    private protected override async Task<string?> UpstreamAsync() => (await server.Started.Value).Url;

    private static Task<System.Text.Json.Nodes.JsonNode> SendAsync(SinkScenario scenario, string method, string path, string body) =>
        scenario.Relay.Api.RequireAsync(method, path, body.Replace('\'', '"'));

    /// <summary>The server, which starts on first use.</summary>
    public sealed class Server : IAsyncDisposable
    {
        private OpenSearchServer? _server;

        public Server() =>
            Started = new(async () =>
            {
                await (_server = new OpenSearchServer()).StartAsync();
                return _server;
            });

        public Lazy<Task<OpenSearchServer>> Started { get; }

        public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? default;
    }
}
