using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Connect.Elasticsearch.Settings;
using Barnabas.Connect.Testing;
using static Barnabas.Connect.Elasticsearch.Tests.SinkScenario;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>The tests that run against both the model and OpenSearch.</summary>
public abstract class SinkContract
{
    private const string Unchanged = "'__debezium_unavailable_value'";

    public static TheoryData<string, int> Histories() =>
        new(from method in (string[])["insert", "upsert"] from seed in TestSeeds.SlowRange(4) select (method, seed));

    [Fact]
    public async Task The_sink_passes_the_conformance_checks()
    {
        await using var relay = await SearchRelay.StartAsync(await UpstreamAsync());
        var topic = NewTopic();
        await ConnectorConformance.CheckSinkAsync(
            () => new SearchSinkConnector(Vendor.Confluent),
            new SinkConformanceOptions
            {
                Config = ConfigOf(relay.Url, topic, "key.ignore=true"),
                Value = id => $$"""{"id":"{{id}}","n":1}""",
                InvalidValue = """{"n":"text"}""",
                Read = async () => (await relay.Api.ReadAsync(topic)).Values.Select(document => document.ToJsonString()),
                UnresponsiveConfig = endpoint => ParseSettings($"connection.url=http://{endpoint}"),
                ChecksOutage = true,
                Disrupt = async () =>
                {
                    await relay.Api.RequireAsync("POST", $"{topic}/_close");
                    return () => relay.Api.RequireAsync("POST", $"{topic}/_open");
                },
                Seeds = TestSeeds.Range(1),
            }
        );
    }

    [Theory]
    [MemberData(nameof(Histories))]
    public async Task The_last_write_wins_despite_failed_items_late_requests_and_a_crash(string method, int seed)
    {
        await using var scenario = await StartAsync();
        var (random, faults) = (new Random(seed), new BulkFaults(scenario.Relay, seed));
        await scenario.ConfigureAsync(Deletes, $"write.method={method}|batch.size=3|retry.backoff.ms=0|consumer.override.max.poll.records=7");
        var expected = new SortedDictionary<string, (int N, int Large)>(StringComparer.Ordinal);
        const int Steps = 8;
        const int RecordsPerStep = 15;
        for (var step = 0; step < Steps; step++)
        {
            await scenario.ProduceAsync(Enumerable.Range(step * RecordsPerStep, RecordsPerStep).Select(NextRecord));
            if (step == Steps / 2)
                await scenario.Harness.CrashAsync();
        }

        await scenario.AwaitCommitAsync(Steps * RecordsPerStep);
        Assert.True(await faults.DeliverLateRequestsAsync() > 0, "no request was delayed");
        Assert.Equal(expected.Select(pair => $"{pair.Key}={{'large':{pair.Value.Large},'n':{pair.Value.N}}}"), await scenario.ReadAsync());

        string NextRecord(int n)
        {
            var (key, choice) = ($"k{random.Next(8)}", random.Next(4));
            if (choice == 0 && expected.Remove(key))
                return $"{key}=";
            var keeps = expected.TryGetValue(key, out var old) && choice > 1;
            expected[key] = (n, keeps ? old.Large : n);
            return $"{key}={{'n':{n},'large':{(keeps ? Unchanged : n)}}}";
        }
    }

    [Fact]
    public async Task Records_overwrite_documents_whose_versions_are_higher_offsets()
    {
        await using var scenario = await StartAsync();
        await StoreAsync(scenario, ("a", 1000), ("b", 1000), ("c", 2));
        await scenario.ProduceAsync("a={'n':1}", "b=", "c={'n':3}");
        await scenario.ConfigureAsync(Deletes);
        await scenario.AwaitCommitAsync(3);
        Assert.Equal(["a={'n':1}", "c={'n':3}"], await scenario.ReadAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("behavior.on.version.conflict=warn")]
    public async Task The_later_record_of_two_partitions_wins_and_one_partition_keeps_its_order(string laterSettings)
    {
        await using var scenario = await StartAsync();
        await scenario.ProduceAtAsync(("older={'n':1}", 0, 5), ("newer={'n':1}", 0, 5), ("tie={'n':1}", 0, 5), ("falls={'n':1}", 0, 5), ("gone=", 0, 5));
        await scenario.ConfigureAsync(Deletes);
        await scenario.AwaitCommitAsync(5);
        await scenario.Harness.StopAsync();
        await scenario.ProduceAtAsync(("older={'n':2}", 1, 4), ("newer={'n':2}", 1, 6), ("tie={'n':2}", 1, 5), ("falls={'n':2}", 0, 1), ("gone={'n':2}", 1, 4));
        await scenario.ConfigureAsync(Deletes, laterSettings);
        await scenario.Harness.ResumeAsync();
        await scenario.AwaitCommitAsync(10);
        Assert.Equal(["falls={'n':2}", "newer={'n':2}", "older={'n':1}", "tie={'n':2}"], await scenario.ReadAsync());
        await scenario.Harness.WaitUntilAsync("the older records are counted", () => scenario.Status?.Records?.Skipped == 2);
    }

    [Fact]
    public async Task Schemaless_numbers_get_types_that_hold_later_values()
    {
        await using var scenario = await StartAsync();
        await scenario.ProduceAsync("a={'v':0,'id':1234567890123456789}");
        await scenario.ConfigureAsync(DeadLetters);
        await scenario.AwaitCommitAsync(1);
        await scenario.ProduceAsync("b={'v':0.75,'later':[{'x':1}]}", "c={'v':1234567890123456789}");
        await scenario.AwaitCountsAsync(delivered: 2, deadLettered: 1);
        var fields = (await scenario.Relay.Api.RequireAsync("GET", $"{scenario.Topic}/_mapping"))[scenario.Topic]!["mappings"]!["properties"]!;
        Assert.Equal(
            ["double", "long", "double"],
            new[] { fields["v"], fields["id"], fields["later"]!["properties"]!["x"] }.Select(field => $"{field!["type"]}")
        );
        Assert.Equal(["a={'id':1234567890123456789,'v':0}", "b={'later':[{'x':1}],'v':0.75}"], await scenario.ReadAsync());
    }

    [Theory]
    [InlineData("_mget", "write.method=upsert")]
    [InlineData("_bulk", "")]
    [InlineData("_search", SinkScenario.Deletes)]
    public async Task A_task_that_has_lost_its_partition_leaves_the_newer_document(string heldRequest, string settings)
    {
        await using var scenario = await StartAsync(partitions: 1);
        await StoreAsync(scenario, ("1", 0));
        var (held, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        scenario.Relay.Before = request =>
            request.Path.Contains(heldRequest, StringComparison.Ordinal) && held.TrySetResult() ? released.Task : Task.CompletedTask;
        await scenario.ProduceAsync(heldRequest == "_search" ? Event(null, "t", "null") : Event(1, "u", "{'n':1}"));
        await scenario.ConfigureAsync(
            $"tasks.max=2|key.converter={JsonClass}|key.converter.schemas.enable=false",
            "consumer.override.max.poll.interval.ms=1000|consumer.override.heartbeat.interval.ms=100",
            settings
        );
        await scenario.Harness.WaitUntilAsync("a request is held", () => held.Task.IsCompleted);
        await scenario.ProduceAsync(Event(1, "u", "{'n':2}"));
        await scenario.AwaitCommitAsync(2);
        var logged = scenario.Harness.Log.Length;
        released.SetResult();
        await scenario.Harness.WaitUntilAsync("the former owner stops", () =>
            scenario.Harness.Log[logged..].Contains("lost its group membership", StringComparison.Ordinal)
        );
        Assert.Equal(["1={'n':2}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task A_changed_schema_and_a_deleted_index_get_their_mapping()
    {
        await using var scenario = await StartAsync();
        const string Name = "{'field':'name','type':'string'}";
        const string Wider = $"a={{'schema':{{'type':'struct','fields':[{Name},{{'field':'x','type':'double'}}]}},'payload':{{'name':'2024-05-01','x':2}}}}";
        await scenario.ProduceAsync($"a={{'schema':{{'type':'struct','fields':[{Name}]}},'payload':{{'name':'x'}}}}", Wider);
        await scenario.ConfigureAsync("value.converter.schemas.enable=true");
        await scenario.AwaitCommitAsync(2);
        Assert.Equal(("text", "double"), await TypesAsync());

        await scenario.Relay.Api.RequireAsync("DELETE", scenario.Topic);
        var deletedAt = TimeProvider.System.GetTimestamp();
        await scenario.Harness.WaitUntilAsync("the known mapping has expired", () => TimeProvider.System.GetElapsedTime(deletedAt).TotalSeconds > 1);
        await scenario.ProduceAsync(Wider);
        await scenario.AwaitCommitAsync(3);
        Assert.Equal(("text", "double"), await TypesAsync());

        async Task<(string?, string?)> TypesAsync()
        {
            var fields = (await scenario.Relay.Api.RequireAsync("GET", $"{scenario.Topic}/_mapping"))[scenario.Topic]!["mappings"]!["properties"];
            return ((string?)fields?["name"]?["type"], (string?)fields?["x"]?["type"]);
        }
    }

    [Fact]
    public async Task An_event_at_the_position_of_another_gets_its_own_document_even_with_an_earlier_timestamp()
    {
        await using var scenario = await StartAsync();
        await scenario.ProduceAtAsync(("={'n':1}", 0, 5));
        await scenario.ConfigureAsync("key.ignore=true");
        await scenario.AwaitCommitAsync(1);
        var writtenAt = TimeProvider.System.GetTimestamp();

        await using var recreated = await StartAsync();
        await recreated.Harness.CreateTopicAsync(scenario.Topic, 1);
        await recreated.Harness.ProduceAsync(scenario.Record("={'n':2}", 0) with { Timestamp = 1000 });
        await scenario.Harness.WaitUntilAsync("the clock of the versions has advanced", () =>
            TimeProvider.System.GetElapsedTime(writtenAt).TotalSeconds > 0.25
        );
        await recreated.Harness.ConfigureAsync(ConfigOf(scenario.Relay.Url, scenario.Topic, "key.ignore=true"));
        await recreated.AwaitCommitAsync(1);
        foreach (var replayed in (SinkScenario[])[scenario, recreated])
        {
            await replayed.Harness.StopAsync();
            await replayed.Harness.ResetOffsetsAsync();
            await replayed.Harness.ResumeAsync();
            await replayed.AwaitCommitAsync(1);
        }

        Assert.Matches($@"^{scenario.Topic}\+0\+0\+\d+={{'n':2}} {scenario.Topic}\+0\+0={{'n':1}}$", string.Join(' ', await scenario.ReadAsync()));
    }

    [Theory]
    [InlineData("'n':'bad'")]
    [InlineData("'_id':'other'")]
    public async Task An_unchanged_field_has_the_value_of_a_dead_lettered_update(string fault)
    {
        await using var scenario = await StartAsync();
        await scenario.ProduceAsync("a={'n':1,'large':'old'}");
        await scenario.ConfigureAsync(DeadLetters);
        await scenario.AwaitCommitAsync(1);
        await scenario.ProduceAsync($"a={{{fault},'large':'new'}}");
        await scenario.AwaitCommitAsync(2);
        await scenario.ProduceAsync($"a={{'n':2,'large':{Unchanged}}}");
        await scenario.AwaitCountsAsync(delivered: 2, deadLettered: 1);
        Assert.Equal(["a={'large':'new','n':2}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task A_key_with_falling_timestamps_has_only_one_conflict()
    {
        await using var scenario = await StartAsync();
        await scenario.ProduceAtAsync(("a={'n':1}", 0, 3), ("a={'n':2}", 0, 2), ("a={'n':3}", 0, 1));
        await scenario.ConfigureAsync("consumer.override.max.poll.records=1");
        await scenario.AwaitCommitAsync(3);
        Assert.Equal(["a={'n':3}"], await scenario.ReadAsync());
        Assert.Equal(1 + 3, scenario.Relay.Requests.Count(request => request.IsBulk));
    }

    [Theory]
    [InlineData("warn")]
    [InlineData("report")]
    [InlineData("fail")]
    public async Task A_conflict_that_keeps_the_stored_document_is_reported(string behavior)
    {
        await using var scenario = await StartAsync();
        await StoreAsync(scenario, ("a", 1000));
        await scenario.ProduceAsync("b={'n':1}", "a={'n':2}");
        await scenario.ConfigureAsync($"behavior.on.version.conflict={behavior}", behavior == "warn" ? "" : DeadLetters);
        if (behavior == "fail")
            Assert.Contains($"{scenario.Topic}-0@1 had a version conflict", await scenario.AwaitFailureAsync(), StringComparison.Ordinal);
        else if (behavior == "report")
            await scenario.AwaitCountsAsync(delivered: 1, deadLettered: 1);
        else
            Assert.Contains("version conflict", (await scenario.AwaitCountsAsync(delivered: 1, skipped: 1)).LastSkipReason, StringComparison.Ordinal);
        await scenario.AwaitCommitAsync(behavior == "fail" ? 1 : 2);
        Assert.Equal(["a={'n':0}", "b={'n':1}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task The_highest_version_header_wins()
    {
        await using var scenario = await StartAsync();
        await scenario.Harness.ProduceAsync(
            ((int[])[5, 9, 7]).Select(version => scenario.Record($"a={{'n':{version}}}", 0) with { Headers = [new("v", Encoding.UTF8.GetBytes($"{version}"))] })
        );
        await scenario.ConfigureAsync("external.version.header=v");
        await scenario.AwaitCountsAsync(delivered: 2, skipped: 1);
        Assert.Equal(["a={'n':9}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task Upserts_are_merged_and_a_delete_with_a_lower_offset_removes_their_document()
    {
        await using var scenario = await StartAsync();
        await StoreAsync(scenario, ("a", 50), ("b", 50));
        await scenario.ProduceAsync("a={'x':{'p':1,'q':1},'list':[1,2]}", "b={'x':{'p':1}}", "a={'x':{'q':null},'list':[3]}", "b=");
        await scenario.ConfigureAsync(Deletes, "write.method=UPSERT");
        await scenario.AwaitCommitAsync(4);
        await scenario.ProduceAsync("b={'y':1}");
        await scenario.AwaitCommitAsync(5);
        Assert.Equal(["a={'list':[3],'n':0,'x':{'p':1,'q':null}}", "b={'y':1}"], await scenario.ReadAsync());
        Assert.DoesNotContain("is blocked", scenario.Harness.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_malformed_change_of_a_document_is_dead_lettered()
    {
        await using var scenario = await StartAsync();
        await StoreAsync(scenario, ("z", 1));
        await scenario.ProduceAsync("a={'n':1}", "a={'n':2}", "b={'n':3}", "a={'n':'bad'}", new string('k', 513) + "={'n':4}", "c=[1]");
        await scenario.ConfigureAsync(DeadLetters);
        await scenario.AwaitCountsAsync(delivered: 3, deadLettered: 3);
        var letters = (await scenario.Harness.ReadDeadLettersAsync(3)).Select(letter => Encoding.UTF8.GetString(letter.Value!));
        Assert.Equal(["[1]", """{"n":"bad"}""", """{"n":4}"""], letters.Order(StringComparer.Ordinal));
        Assert.Equal(["a={'n':2}", "b={'n':3}", "z={'n':0}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task A_malformed_document_fails_the_task_until_it_may_be_skipped()
    {
        await using var scenario = await StartAsync();
        await StoreAsync(scenario, ("z", 1));
        await scenario.ProduceAsync("a={'n':1}", "b={'n':'private'}", "c={'n':3}");
        await scenario.ConfigureAsync();
        Assert.Contains($"{scenario.Topic}-0@1 was rejected", await scenario.AwaitFailureAsync(), StringComparison.Ordinal);
        Assert.Contains("reset its offsets", scenario.Status!.Trace, StringComparison.Ordinal);
        await scenario.AwaitCommitAsync(1);

        await scenario.ConfigureAsync("behavior.on.malformed.documents=warn");
        var reason = (await scenario.AwaitCountsAsync(delivered: 0, skipped: 1)).LastSkipReason;
        Assert.Contains("field [n] of type [long]", reason, StringComparison.Ordinal);
        Assert.DoesNotContain("private", reason, StringComparison.Ordinal);
        Assert.Equal(["a={'n':1}", "c={'n':3}", "z={'n':0}"], await scenario.ReadAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("transforms=unwrap|transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState")]
    public async Task Change_events_update_their_rows_and_a_truncation_is_reported(string transform)
    {
        await using var scenario = await StartAsync();
        await scenario.ConfigureAsync(Deletes, $"key.converter={JsonClass}|key.converter.schemas.enable=false", transform);
        await scenario.ProduceAsync(Event(1, "r", "{'n':1,'text':'long','old':1}"), Event(2, "c", "{'n':2}"), Event(3, "c", "{'n':3}"));
        await scenario.AwaitCommitAsync(3);
        await scenario.ProduceAsync(
            Event(1, "u", $"{{'n':5,'text':{Unchanged}}}"),
            Event(2, "d", "null"),
            "{'id':2}=",
            Event(4, "u", $"{{'n':4,'text':{Unchanged}}}"),
            Event(null, "t", "null")
        );
        await scenario.AwaitCommitAsync(8);
        Assert.Equal(["1={'n':5,'text':'long'}", "3={'n':3}", "4={'n':4}"], await scenario.ReadAsync());
        Assert.Contains("has no stored value", scenario.Harness.Log, StringComparison.Ordinal);
        await scenario.Harness.WaitUntilAsync("the status reports the truncation", () =>
            scenario.Status?.Records is { Skipped: 1 } counts && counts.LastSkipReason!.Contains("truncation", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(1, "write.method=upsert|transforms=unwrap|transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState")]
    [InlineData(2, "")]
    public async Task A_truncation_deletes_the_earlier_rows_only_if_the_topic_is_ordered(int partitions, string settings)
    {
        await using var scenario = await StartAsync(partitions: partitions);
        var truncation = Event(null, "t", "null");
        await scenario.ProduceAsync(truncation, Event(1, "c", "{'n':1}"), Event(2, "c", "{'n':2}"), truncation, Event(2, "c", "{'n':3}"));
        await scenario.ConfigureAsync($"{SinkScenario.Deletes}|key.converter={JsonClass}|key.converter.schemas.enable=false", settings);
        await scenario.AwaitCountsAsync(delivered: partitions == 1 ? 5 : 3, skipped: partitions == 1 ? 0 : 2);

        // A late copy of a delete must not remove the newer row.
        foreach (var request in scenario.Relay.Requests.Where(request => request.IsBulk).ToList())
            await scenario.Relay.ForwardAsync(request);
        Assert.Equal(partitions == 1 ? ["2={'n':3}"] : (string[])["1={'n':1}", "2={'n':3}"], await scenario.ReadAsync());
    }

    [Fact]
    public async Task A_new_index_gets_its_mapping_from_the_schema()
    {
        await using var scenario = await StartAsync();
        const string Fields =
            "{'field':'name','type':'string'},{'field':'day','type':'int32','name':'org.apache.kafka.connect.data.Date'},"
            + "{'field':'price','type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'}},"
            + "{'field':'at','type':'string','name':'io.debezium.time.ZonedTimestamp'},{'field':'_id','type':'string'},"
            + "{'field':'counts','type':'map','keys':{'type':'int32'},'values':{'type':'boolean'}}";
        const string Payload = "{'name':'x','day':-1,'price':'AX0=','at':'infinity','_id':'a','counts':[[1,true]]}";
        await scenario.ProduceAsync($"a={{'schema':{{'type':'struct','fields':[{Fields}]}},'payload':{Payload}}}");
        await scenario.ConfigureAsync("value.converter.schemas.enable=true|type.name=_doc|connection.compression=true");
        await scenario.AwaitCommitAsync(1);

        Assert.Equal(["a={'at':'infinity','counts':[{'key':1,'value':true}],'day':-86400000,'name':'x','price':3.81}"], await scenario.ReadAsync());
        var mapping = (await scenario.Relay.Api.RequireAsync("GET", $"{scenario.Topic}/_mapping"))[scenario.Topic]!["mappings"]!["properties"]!;
        JsonNode?[] fields =
        [
            mapping["name"]!["fields"]!["keyword"],
            mapping["day"],
            mapping["price"],
            mapping["at"],
            mapping["counts"]!["properties"]!["key"],
        ];
        Assert.Equal(["keyword", "date", "double", "date", "integer"], fields.Select(field => (string?)field!["type"]));
        Assert.Equal("gzip", scenario.Relay.Requests.First(request => request.IsBulk).Encoding);
    }

    /// <summary>Returns the URL of OpenSearch, or null for the model.</summary>
    private protected abstract Task<string?> UpstreamAsync();

    private protected async Task<SinkScenario> StartAsync(Vendor vendor = Vendor.Confluent, int partitions = 2) =>
        await SinkScenario.StartAsync(await SearchRelay.StartAsync(await UpstreamAsync()), vendor, partitions);

    private static string Event(int? id, string operation, string row) =>
        $"{(id is null ? "" : $"{{'id':{id}}}")}={{'op':'{operation}','before':null,'after':{row},'source':{{'connector':'postgresql','name':'s','ts_ms':1}}}}";

    private static Task<JsonNode> StoreAsync(SinkScenario scenario, params (string Id, int Version)[] documents) =>
        scenario.Relay.Api.RequireAsync(
            "POST",
            "_bulk",
            string.Concat(
                    documents.Select(document =>
                        $"{{'index':{{'_index':'{scenario.Topic}','_id':'{document.Id}','version':{document.Version},'version_type':'external'}}}}\n{{'n':0}}\n"
                    )
                )
                .Replace('\'', '"')
        );

    /// <summary>Fails whole bulk requests before or after they apply, delays some of them, and rejects single items.</summary>
    private sealed class BulkFaults
    {
        private readonly SearchRelay _relay;
        private readonly Random _random;
        private readonly List<SearchRelay.Request> _late = [];

        public BulkFaults(SearchRelay relay, int seed) => (_relay, _random, relay.OnBulk) = (relay, new Random(seed), HandleAsync);

        /// <summary>Applies the delayed requests, the newest first, and returns their number.</summary>
        public async Task<int> DeliverLateRequestsAsync()
        {
            foreach (var request in Enumerable.Reverse(_late))
                await _relay.ForwardAsync(request);
            return _late.Count;
        }

        private async Task<(int, string)> HandleAsync(SearchRelay.Request request)
        {
            int choice;
            SearchRelay.Request? late;
            lock (_late)
            {
                choice = _random.Next(8);
                late = choice == 3 && _late.Count > 0 ? _late[_random.Next(_late.Count)] : null;
                if (choice == 0)
                    _late.Add(request);
            }

            if (late is not null || choice == 1)
                await _relay.ForwardAsync(late ?? request);
            if (choice <= 1)
                return (504, "<html>Gateway Timeout</html>");
            var items = SearchModel.ItemsOf(request.Body).ToList();
            Assert.Distinct(items.Select(item => (string?)item.Target["_id"]));
            if (choice != 2)
                return await _relay.ForwardAsync(request);
            var others = string.Join('\n', request.Body.Split('\n').Skip(items[0].Source is null ? 1 : 2));
            var results =
                items.Count == 1 ? [] : JsonNode.Parse((await _relay.ForwardAsync(request with { Body = others })).Body)!["items"]!.DeepClone().AsArray();
            results.Insert(0, new JsonObject { [items[0].Action] = SearchModel.Error(429, "rejected_execution_exception", "queue full") });
            return (200, new JsonObject { ["items"] = results }.ToJsonString());
        }
    }
}

public sealed class SearchModelTests : SinkContract
{
    private protected override Task<string?> UpstreamAsync() => Task.FromResult<string?>(null);
}
