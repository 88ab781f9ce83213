using System.Net;
using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.Kafka.SyncOverAsync;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Newtonsoft.Json.Linq;
using Schema = Confluent.SchemaRegistry.Schema;

namespace Barnabas.Interop.Tests;

/// <summary>Confluent's .NET client and serializers against <c>barnabas start --schema-registry</c>.</summary>
public sealed class ConfluentSerializerTests(ConfluentSerializerTests.Node node) : IClassFixture<ConfluentSerializerTests.Node>
{
    private const string IdField = """{"name":"id","type":"long"}""";

    [Theory]
    [InlineData(SchemaIdSerializerStrategy.Prefix)]
    [InlineData(SchemaIdSerializerStrategy.Header)]
    public async Task Avro_schema_evolves_only_compatibly(SchemaIdSerializerStrategy strategy)
    {
        var (topic, config) = ($"avro-{strategy}", new AvroSerializerConfig { SchemaIdStrategy = strategy });
        await RoundTripAvroAsync(topic, IdField, config);
        await RoundTripAvroAsync(topic, IdField + """,{"name":"note","type":["null","string"],"default":null}""", config);

        var error = await Assert.ThrowsAnyAsync<KafkaException>(() => RoundTripAvroAsync(topic, IdField + """,{"name":"total","type":"null"}""", config));
        AssertConflict(error, "READER_FIELD_MISSING_DEFAULT_VALUE", "total");
        using var registry = node.CreateClient();
        Assert.Equal([1, 2], await registry.GetSubjectVersionsAsync($"{topic}-value"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Avro_serializer_finds_a_schema_that_was_registered_with_another_spelling(bool useLatest)
    {
        using var registry = node.CreateClient();
        const string Text = """{ "fields": [{ "type": { "type": "long" }, "name": "id" }], "name": "shop.Order", "type": "record" }""";
        await registry.RegisterSchemaAsync("registered-value", new Schema(Text, SchemaType.Avro));
        await RoundTripAvroAsync("registered", IdField, new() { AutoRegisterSchemas = false, UseLatestVersion = useLatest });
    }

    [Fact]
    public async Task Generated_JSON_Schema_evolves_only_compatibly()
    {
        await RoundTripJsonAsync(new Order(1));
        await RoundTripJsonAsync(new AddressedOrder(2, new("서울")));
        var error = await Assert.ThrowsAnyAsync<KafkaException>(() => RoundTripJsonAsync(new Address("Busan")));
        AssertConflict(error, "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", "Destination");
    }

    [Fact]
    public async Task JSON_Schema_reference_is_resolved_through_the_registry()
    {
        using var registry = node.CreateClient();
        await registry.RegisterSchemaAsync("address", new Schema("""{"type":"object","required":["city"]}""", SchemaType.Json));
        var schema = new Schema("""{"type":"object","properties":{"to":{"$ref":"address.json"}}}""", [new("address.json", "address", 1)], SchemaType.Json);
        var (valid, invalid) = (JObject.Parse("""{"to":{"city":"Busan"}}"""), JObject.Parse("""{"to":{}}"""));

        Assert.Equal(valid.ToString(), (await SendAsync(valid)).ToString());
        Assert.IsType<InvalidDataException>((await Assert.ThrowsAnyAsync<KafkaException>(() => SendAsync(invalid))).GetBaseException());

        Task<JObject> SendAsync(JObject value) =>
            RoundTripAsync("parcels", value, client => new JsonSerializer<JObject>(client, schema), client => new JsonDeserializer<JObject>(client, schema));
    }

    private static void AssertConflict(Exception error, string rule, string field)
    {
        var rejection = Assert.IsType<SchemaRegistryException>(error.GetBaseException());
        Assert.Equal(HttpStatusCode.Conflict, rejection.Status);
        Assert.Contains(rule, rejection.Message);
        Assert.Contains($"'{field}'", rejection.Message);
    }

    private async Task RoundTripAvroAsync(string topic, string fields, AvroSerializerConfig config)
    {
        var order = new GenericRecord((RecordSchema)Avro.Schema.Parse($$"""{"type":"record","name":"Order","namespace":"shop","fields":[{{fields}}]}"""));
        foreach (var field in order.Schema.Fields)
            order.Add(field.Name, field.Name == "id" ? 7L : null);
        var read = await RoundTripAsync(
            topic,
            order,
            client => new AvroSerializer<GenericRecord>(client, config),
            client => new AvroDeserializer<GenericRecord>(client)
        );
        Assert.Equal(order, read);
    }

    private async Task RoundTripJsonAsync<T>(T value)
        where T : class =>
        Assert.Equal(value, await RoundTripAsync("json", value, client => new JsonSerializer<T>(client), client => new JsonDeserializer<T>(client)));

    // Each side has its own registry client, so that the consumer cannot use the producer's cache.
    private async Task<T> RoundTripAsync<T>(
        string topic,
        T value,
        Func<ISchemaRegistryClient, IAsyncSerializer<T>> serializer,
        Func<ISchemaRegistryClient, IAsyncDeserializer<T>> deserializer
    )
    {
        using var writing = node.CreateClient();
        using var producer = new ProducerBuilder<Null, T>(new ProducerConfig { BootstrapServers = node.Bootstrap })
            .SetValueSerializer(serializer(writing))
            .Build();
        var delivery = await producer.ProduceAsync(topic, new() { Value = value, Headers = [] });

        using var reading = node.CreateClient();
        var config = new ConsumerConfig
        {
            BootstrapServers = node.Bootstrap,
            GroupId = topic,
            EnableAutoCommit = false,
        };
        using var consumer = new ConsumerBuilder<Null, T>(config).SetValueDeserializer(deserializer(reading).AsSyncOverAsync()).Build();
        consumer.Assign(delivery.TopicPartitionOffset);
        var record = consumer.Consume(Command.DefaultTimeout);
        Assert.NotNull(record);
        return record.Message.Value;
    }

    public sealed record Order(long Id);

    public sealed record AddressedOrder(long Id, Address? Destination);

    public sealed record Address(string City);

    public sealed class Node : IAsyncLifetime
    {
        private readonly DataFolder _folder = new();
        private readonly string _url = $"http://127.0.0.1:{FreePorts.Next()}";
        private PrintingProcess? _process;

        public string Bootstrap => $"localhost:{_folder.Port}";

        public CachedSchemaRegistryClient CreateClient() => new(new SchemaRegistryConfig { Url = _url });

        public async ValueTask InitializeAsync()
        {
            var arguments = $"start --port {_folder.Port} --console-listener none --schema-registry --schema-registry-listener {_url} --data".Split(' ');
            var launcher = Path.Combine(Distribution.Barnabas.Home, "bin", "barnabas");
            _process = new("sh", ["-c", "export LOG_DIR=\"$0\"; exec \"$@\" 2>&1", _folder.Path, launcher, .. arguments, _folder.LogDirectory]);
            await _process.WaitForAsync(line => line == $"  schemas  {_url}");
        }

        public ValueTask DisposeAsync()
        {
            _process?.Dispose();
            _folder.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
