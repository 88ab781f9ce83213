using Barnabas.Cli.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class SchemaToolsTests(BrokerFixture broker, SchemaToolsTests.RegistryFixture registry)
    : IClassFixture<BrokerFixture>,
        IClassFixture<SchemaToolsTests.RegistryFixture>
{
    private const string Order = """value.schema={"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}""";
    private const string Numbers = "value.schema=\"int\"";

    [Theory]
    [InlineData("avro", Order)]
    [InlineData("json-schema", """value.schema={"properties":{"id":{"type":"integer"}}}""")]
    [InlineData("protobuf", """value.schema=syntax = "proto3"; message A {} message B { int32 id = 1; }""", "value.schema.full.name=B")]
    public async Task Lines_before_the_first_invalid_one_survive_a_round_trip(string format, params string[] properties)
    {
        var produced = await ProduceAsync(format, format, "{\"id\":1}\n\nNULL\n{\"id\":\"x\"}\n", [.. properties, "null.marker=NULL"]);
        Assert.Equal(1, produced.Status);
        Assert.Matches("line number 4: .*id", produced.Error);
        Assert.Equal("{\"id\":1}\nnull\n", (await ConsumeAsync(format, format, 2)).Out);
        var query = $"SELECT id, _value FROM \"{format}\" WHERE id > 0";
        Assert.Equal(new(0, "id  _value\n1   {\"id\":1}\n", ""), await broker.RunAsync("query", "--schema-registry-url", registry.Url, query));
        Assert.Contains("no schema registry URL is set", (await broker.RunAsync("query", query)).Error);
    }

    [Fact]
    public async Task A_query_reads_fields_that_a_JSON_Schema_does_not_declare()
    {
        var produced = await ProduceAsync(
            "json-schema",
            "open",
            "{\"id\":1}\n{\"id\":2,\"extra\":3}\n",
            """value.schema={"properties":{"id":{"type":"integer"}}}"""
        );
        Assert.Equal(0, produced.Status);

        var run = await broker.RunAsync("query", "--schema-registry-url", registry.Url, "--csv", "SELECT id, extra FROM open ORDER BY id");

        Assert.Equal(new(0, "id,extra\n1,\n2,3\n", ""), run);
    }

    [Theory]
    [InlineData("avro-keys", "key.schema=\"long\"", "io.confluent.kafka.serializers.KafkaAvroDeserializer", "^7@[0-9]+\t1@[0-9]+\n$")]
    [InlineData("named-keys", "key.schema=\"long\" key.serializer=KafkaAvroSerializer", "io.confluent.kafka.serializers.KafkaAvroDeserializer", "^7@")]
    [InlineData("plain-keys", "key.serializer=org.apache.kafka.common.serialization.LongSerializer", "LongDeserializer", "^7\t1@[0-9]+\n$")]
    public async Task Keys_and_schema_IDs_are_printed(string topic, string key, string deserializer, string expected)
    {
        Assert.Equal(new(0, "", ""), await ProduceAsync("avro", topic, "7\t1", [Numbers, "parse.key=true", .. key.Split(' ')]));
        var options = $"--property print.key=true --property print.schema.ids=true --property schema.id.separator=@ --key-deserializer {deserializer}";
        Assert.Matches(expected, (await ConsumeAsync("avro", topic, 1, options.Split(' '))).Out);
    }

    [Theory]
    [InlineData("avro", "key.schema=\"string\"", "value.schema=\"int\"", "\"a\"\t1\n\"b\"\t2", "b", "2\n")]
    [InlineData(
        "protobuf",
        "key.schema=syntax = \"proto3\"; message K { int32 id = 1; }",
        "value.schema=syntax = \"proto3\"; message V { int32 n = 1; }",
        "{\"id\":1}\t{}\n{\"id\":2}\t{\"n\":2}",
        "{\"id\":2}",
        "{\"n\":2}\n"
    )]
    public async Task A_key_is_selected_by_its_decoded_text(string format, string keySchema, string valueSchema, string lines, string key, string expected)
    {
        Assert.Equal(0, (await ProduceAsync(format, $"{format}-selected", lines, keySchema, valueSchema, "parse.key=true")).Status);

        Assert.Equal(expected, (await ConsumeAsync(format, $"{format}-selected", 1, "--key", key)).Out);
    }

    [Fact]
    public async Task A_record_name_strategy_uses_the_selected_Protobuf_message()
    {
        string[] properties =
        [
            """value.schema=syntax = "proto3"; package shop; message A {} message B {}""",
            "value.schema.full.name=B",
            "value.subject.name.strategy=TopicRecordNameStrategy",
            "auto.register=false",
        ];
        Assert.Contains("events-shop.B", (await ProduceAsync("protobuf", "events", "{}", properties)).Error);
    }

    [Fact]
    public async Task The_Protobuf_message_is_matched_by_name_in_the_latest_schema()
    {
        const string Header = """value.schema=syntax = "proto3";""";
        const string Own = "message A { int32 id = 1; }";
        await ProduceAsync("protobuf", "reordered", "{}", Header + "message B { int64 id = 1; }" + Own);
        await ProduceAsync("protobuf", "reordered", "{\"id\":1}", Header + Own, "auto.register=false", "use.latest.version=true");
        Assert.Equal("{\"id\":\"0\"}\n{\"id\":1}\n", (await ConsumeAsync("protobuf", "reordered", 2)).Out);
    }

    [Fact]
    public async Task The_Avro_record_is_matched_by_name_in_the_latest_union()
    {
        const string Own = """{"type":"record","name":"B","fields":[]}""";
        await ProduceAsync("avro", "union", "{}", $"value.schema=[{Own.Replace('B', 'A')},{Own}]");
        await ProduceAsync("avro", "union", "{}", $"value.schema={Own}", "auto.register=false", "use.latest.version=true");
        Assert.Equal("{\"A\":{}}\n{\"B\":{}}\n", (await ConsumeAsync("avro", "union", 2)).Out);
    }

    [Fact]
    public async Task A_registered_schema_is_selected_by_version_ID_or_reference()
    {
        Assert.Equal(1, (await ProduceAsync("avro", "orders", "{\"id\":1}", Numbers)).Status);
        Assert.Equal(0, (await ProduceAsync("avro", "orders", "{\"id\":1}", Order)).Status);
        var id = (await ConsumeAsync("avro", "orders", 1, "--property", "print.schema.ids=true")).Out.Split('\t')[1].Trim();
        await ProduceAsync("avro", "orders", "{\"id\":2}", "use.latest.version=true");
        await ProduceAsync("avro", "orders", "{\"id\":3}", $"value.schema.id={id}", "auto.register=false");
        Assert.Equal("{\"id\":1}\n{\"id\":2}\n{\"id\":3}\n", (await ConsumeAsync("avro", "orders", 3)).Out);

        // A registration under this subject would be rejected as incompatible.
        Assert.Equal(0, (await ProduceAsync("avro", "by-id", "1", Numbers)).Status);
        Assert.Equal(0, (await ProduceAsync("avro", "by-id", "{\"id\":5}", $"value.schema.id={id}")).Status);
        Assert.EndsWith($"\t{id}\n", (await ConsumeAsync("avro", "by-id", 2, "--property", "print.schema.ids=true")).Out);

        const string References = """value.refs=[{"name":"Order","subject":"orders-value","version":1}]""";
        await ProduceAsync("avro", "lists", "[{\"id\":4}]", """value.schema={"type":"array","items":"Order"}""", References);
        Assert.Equal("[{\"id\":4}]\n", (await ConsumeAsync("avro", "lists", 1)).Out);
    }

    [Theory]
    [InlineData("Set the property value.schema")]
    [InlineData("or key.serializer", Numbers, "parse.key=true")]
    [InlineData("Set only one", Numbers, "value.schema.id=1")]
    [InlineData("Failed to load the value schema", "value.schema={")]
    [InlineData("Cannot read value.schema.file", "value.schema.file=missing.avsc")]
    [InlineData("value.refs must be", Numbers, "value.refs={}")]
    [InlineData("value.rule.set is not supported", Numbers, "value.rule.set={}")]
    [InlineData("value.metadata is not supported", Numbers, "value.metadata={}")]
    public async Task An_invalid_property_gives_one_error(string expected, params string[] properties)
    {
        var run = await ProduceAsync("avro", "unused", "", properties);
        Assert.Equal(1, run.Status);
        Assert.Contains(expected, Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    [Fact]
    public async Task A_registry_failure_neither_skips_nor_commits_a_record()
    {
        await ProduceAsync("avro", "outage", "1\n2", Numbers);
        var options = $"--group outage --skip-message-on-error --property schema.registry.url={registry.Url}/missing";
        var failed = await ConsumeAsync("avro", "outage", 2, options.Split(' '));
        Assert.Equal((1, ""), (failed.Status, failed.Out));
        Assert.Equal("1\n2\n", (await ConsumeAsync("avro", "outage", 2, "--group", "outage")).Out);
    }

    [Fact]
    public async Task An_unknown_schema_ID_is_not_committed_if_the_registry_does_not_know_the_topic()
    {
        await ProduceAsync("avro", "context", "1\n2", Numbers);
        var options = $"--group context --skip-message-on-error --property schema.registry.url={registry.Url}/contexts/other";
        var failed = await ConsumeAsync("avro", "context", 2, options.Split(' '));
        Assert.Equal((1, ""), (failed.Status, failed.Out));
        Assert.Equal("1\n2\n", (await ConsumeAsync("avro", "context", 2, "--group", "context")).Out);
    }

    [Fact]
    public async Task An_unknown_schema_ID_is_skipped_if_the_registry_has_the_subject()
    {
        await broker.RunWithAsync("\0text", "kafka-console-producer", "--topic", "unknown-id");
        await ProduceAsync("avro", "unknown-id", "1", Numbers);
        Assert.Equal("1\n", (await ConsumeAsync("avro", "unknown-id", 2, "--group", "unknown-id", "--skip-message-on-error")).Out);
    }

    [Fact]
    public async Task Protobuf_zero_values_are_printed_with_JSON_names_or_declared_names()
    {
        await ProduceAsync("protobuf", "zero", "{}", """value.schema=syntax = "proto3"; message A { int32 room_id = 1; }""");
        Assert.Equal("{\"roomId\":0}\n", (await ConsumeAsync("protobuf", "zero", 1)).Out);
        Assert.Equal("{\"room_id\":0}\n", (await ConsumeAsync("protobuf", "zero", 1, "--property", "preserve.json.field.name=true")).Out);
    }

    [Fact]
    public async Task A_bad_record_prints_nothing_and_does_not_commit_the_records_after_it()
    {
        await broker.RunWithAsync("text", "kafka-console-producer", "--topic", "mixed");
        await ProduceAsync("avro", "mixed", "1", Numbers);
        Assert.Equal("Offset:1\t1\n", (await ConsumeAsync("avro", "mixed", 2, "--skip-message-on-error", "--property", "print.offset=true")).Out);
        Assert.Contains("Unknown magic byte", (await ConsumeAsync("avro", "mixed", 2, "--group", "mixed")).Error);
        Assert.Equal("1\n", (await ConsumeAsync("avro", "mixed", 1, "--group", "mixed")).Out);
    }

    private Task<VerbRun> ProduceAsync(string format, string topic, string input, params string[] properties) =>
        broker.RunWithAsync(
            input,
            $"kafka-{format}-console-producer",
            [
                "--topic",
                topic,
                "--request-timeout-ms",
                "30000",
                .. properties.Append(registry.Property).SelectMany(property => new[] { "--reader-property", property }),
            ]
        );

    private Task<VerbRun> ConsumeAsync(string format, string topic, int count, params string[] options) =>
        broker.RunAsync(
            $"kafka-{format}-console-consumer",
            ["--topic", topic, "--from-beginning", "--max-messages", $"{count}", "--timeout-ms", "30000", "--property", registry.Property, .. options]
        );

    public sealed class RegistryFixture : IAsyncLifetime
    {
        private TestSchemaRegistry _registry = null!;

        public string Url => _registry.Url;

        public string Property => $"schema.registry.url={Url}";

        public async ValueTask InitializeAsync() => _registry = await TestSchemaRegistry.StartAsync();

        public ValueTask DisposeAsync() => _registry.DisposeAsync();
    }
}
