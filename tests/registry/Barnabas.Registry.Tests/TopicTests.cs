using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Registry.State;
using Barnabas.Testing;
using static Barnabas.Registry.Tests.RegistryApi;

namespace Barnabas.Registry.Tests;

public sealed class TopicTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Records_have_the_format_of_other_registries(bool transactions)
    {
        await using var broker = await TestBroker.StartAsync();
        await using var api = await StartAsync(broker, $"barnabas.kafkastore.transactions.enable={transactions}");
        await api.RegisterAsync("s", "\"int\"");
        await api.JsonAsync("PUT /config", new { compatibility = "FULL" });
        await api.JsonAsync("DELETE /subjects/s");

        Assert.Equal(
            """
            {"keytype":"NOOP","subject":"barnabas-last-id:.","magic":0} {"subject":"barnabas-last-id:.","id":1}
            {"keytype":"SCHEMA","subject":"s","version":1,"magic":1} {"subject":"s","version":1,"id":1,"schema":"\"int\"","deleted":false}
            {"keytype":"CONFIG","subject":null,"magic":0} {"compatibilityLevel":"FULL"}
            {"keytype":"DELETE_SUBJECT","subject":"s","magic":0} {"subject":"s","version":1}
            """,
            string.Join('\n', (await SchemasTopic.ReadCompactedAsync(broker)).Select(record => $"{record.Key} {record.Value}"))
        );
    }

    [Fact]
    public async Task An_existing_topic_keeps_its_ids_despite_damaged_records_and_unparsable_schemas()
    {
        await using var broker = await SchemasTopic.StartBrokerAsync([
            new("""{"keytype":"NOOP","magic":0}""", null),
            new("not JSON", "x"),
            new("""{"keytype":"FUTURE","magic":0}""", "{}"),
            Schema("spaced", """{"id":21,"ts":1,"schema":"{ \"type\": \"int\" }"}"""),
            Schema("odd", """{"id":22,"schema":"{"}"""),
            Schema("cut", """{"id":30,"sche"""),
            new("""{"keytype":"CONFIG","subject":"odd","magic":0}""", """{"compatibilityLevel":"FULL"}"""),
        ]);
        await using var api = await StartAsync(broker);

        Assert.Equal(21, await api.RegisterAsync("spaced", "\"int\""));
        Assert.Equal(22, await api.RegisterAsync("odd", "{"));
        Assert.Equal(31, await api.RegisterAsync("new", "\"long\""));
        Assert.Equal("""{"compatibilityLevel":"FULL"}""", await api.CallAsync("GET /config/odd"));
    }

    [Theory]
    [InlineData("\"<a> & 'b' + `c` / \\\"\\\\\\n\\r\\t\\b\\f\"")]
    [InlineData("\"\\u0022\"")]
    [InlineData("\"a\\/b\"")]
    [InlineData("\"차 😀\"")]
    public void The_escaping_of_a_stored_schema_does_not_affect_its_identity(string quoted)
    {
        var content = SchemaContent.Read(JsonElement.Parse($"{{\"schema\":{quoted}}}"));
        Assert.Equal(content.WithText(JsonElement.Parse(quoted).GetString()!), content);
    }

    [Fact]
    public async Task After_a_permanent_delete_and_compaction_neither_the_schema_nor_its_id_returns()
    {
        var otherSpelling = new TopicRecord("""{"subject": "s", "version": 1, "magic": 0, "keytype": "SCHEMA"}""", """{"id":9,"schema":"\"int\""}""");
        await using var broker = await SchemasTopic.StartBrokerAsync([otherSpelling]);
        await using var api = await StartAsync(broker);
        await api.JsonAsync("DELETE /subjects/s/versions/1");
        await api.JsonAsync("DELETE /subjects/s/versions/1?permanent=true");

        await using var compacted = await SchemasTopic.StartBrokerAsync(await SchemasTopic.ReadCompactedAsync(broker));
        await using var restarted = await StartAsync(compacted);
        Assert.Equal("[]", await restarted.CallAsync("GET /subjects?deleted=true"));
        Assert.Equal(10, await restarted.RegisterAsync("s", "\"long\""));
    }

    [Theory]
    [InlineData("delete", 1, "cleanup.policy=compact")]
    [InlineData("compact,delete", 1, "cleanup.policy=compact")]
    [InlineData("compact", 2, "must have 1 partition")]
    public async Task A_topic_that_could_lose_or_reorder_schemas_fails_the_start(string policy, int partitions, string expected)
    {
        await using var broker = await SchemasTopic.StartBrokerAsync([], policy, partitions);
        Assert.Contains(expected, (await Assert.ThrowsAsync<RegistryException>(() => StartAsync(broker))).Message);
    }

    [Fact]
    public async Task Writes_are_rejected_while_another_registry_is_in_the_election_group()
    {
        await using var broker = await TestBroker.StartAsync();
        await using var api = await StartAsync(broker);
        await api.RegisterAsync("s", "\"int\"");
        await using var client = new AddressClient(new ClientOptions { BootstrapServers = [broker.BootstrapServers] }, ClientEnvironment.ForProgram());
        var other = await client.ConnectAsync("localhost", int.Parse(broker.BootstrapServers.Split(':')[1]), default, default);
        var join = new JoinGroupRequest
        {
            GroupId = "schema-registry",
            ProtocolType = "sr",
            SessionTimeoutMs = 60_000,
            RebalanceTimeoutMs = 60_000,
        };
        join.Protocols.Add(new() { Name = "v0", Metadata = "{}"u8.ToArray() });
        var joined = await other.SendAsync(join, 3, default);
        Assert.Equal(ErrorCode.None, joined.ErrorCode);

        Assert.Equal("50004", await api.CallAsync("POST /subjects/s/versions", new { schema = "\"long\"" }));
        Assert.Equal(1, await api.RegisterAsync("s", "\"int\""));
        await other.SendAsync(new LeaveGroupRequest { GroupId = join.GroupId, MemberId = joined.MemberId }, 2, default);
        Assert.Equal(2, await api.RegisterAsync("s", "\"long\""));
    }

    [Fact]
    public async Task Without_Kafka_known_schemas_are_served_and_unknown_ids_are_not_reported_as_missing()
    {
        await using var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = true });
        await using var api = await StartAsync(broker, "kafkastore.timeout.ms=500");
        await api.RegisterAsync("s", "\"int\"");
        await broker.DisposeAsync();

        Assert.Equal(1, await api.RegisterAsync("s", """{"type":"int"}"""));
        Assert.Equal(["50002", "50002"], await Task.WhenAll(api.CallAsync("GET /schemas/ids/2"), api.CallAsync("DELETE /subjects/s")));
        Assert.Equal("\"int\"", await api.CallAsync("GET /schemas/ids/1/schema?subject=other"));
    }

    [Fact]
    public async Task A_new_id_in_another_context_resolves_by_subject_on_every_instance()
    {
        var ids = Enumerable.Range(1, 50).ToList();
        await using var broker = await SchemasTopic.StartBrokerAsync([.. ids.Select(id => Schema($"old{id}", $$"""{"id":{{id}},"schema":"\"int\""}"""))]);
        await using var writer = await StartAsync(broker);
        await using var reader = await StartAsync(broker);
        foreach (var name in ids.Select(id => $"new{id}"))
        {
            var id = await writer.RegisterAsync($":.eu:{name}", $$"""{"type":"fixed","name":"{{name}}","size":1}""");
            Assert.Contains(name, await reader.CallAsync($"GET /schemas/ids/{id}/schema?subject={name}"));
        }
    }

    [Fact]
    public async Task A_duplicate_id_resolves_to_the_first_live_schema_even_after_its_soft_delete()
    {
        await using var broker = await SchemasTopic.StartBrokerAsync([
            Schema("gone", """{"id":5,"schema":"\"int\"","deleted":true}"""),
            Schema("first", """{"id":5,"schema":"\"long\""}"""),
            Schema("second", """{"id":5,"schema":"\"bytes\""}"""),
        ]);
        await using var api = await StartAsync(broker);
        await api.ExpectAsync(
            """
            GET /schemas/ids/5/schema => "long"
            DELETE /subjects/first => [1]
            GET /schemas/ids/5/schema => "long"
            GET /schemas/ids/5/schema?subject=second => "bytes"
            """
        );
    }

    private static TopicRecord Schema(string subject, string value) => new($$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":1,"magic":1}""", value);
}
