using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry.Tests.Messages;
using Barnabas.SchemaRegistry.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class BrokerTests
{
    [Fact]
    public async Task Records_and_tombstones_of_each_format_round_trip_through_a_broker()
    {
        await using var registry = await TestRegistry.StartAsync();
        await using var broker = await TestBroker.StartAsync();
        using var client = registry.Client();
        var reading = new Reading { Sensor = "hall", Value = 21.5 };

        var avro = await RoundTripAsync(broker, "avro", SchemaSerializers.Avro<Reading>(client), SchemaDeserializers.Avro<Reading>(client), reading);
        Assert.Equal(("hall", 21.5), (avro!.Sensor, avro.Value));
        var type = ReadingJson.Default.Reading;
        var json = await RoundTripAsync(broker, "json", SchemaSerializers.Json(client, type), SchemaDeserializers.Json(type), reading);
        Assert.Equal(("hall", 21.5), (json!.Sensor, json.Value));
        var order = new Order { Id = "o-1" };
        var protobuf = SchemaSerializers.Protobuf<Order>(client);
        Assert.Equal(order, await RoundTripAsync(broker, "protobuf", protobuf, SchemaDeserializers.Protobuf<Order>(client), order));
    }

    [Fact]
    public Task Producers_with_schemas_run_in_a_simulation() => Simulation.RunAsync(1, new() { Nodes = 1, HasFaults = false }, async simulation =>
        {
            using var client = new SchemaRegistryClient(
                new()
                {
                    Url = "http://registry",
                    Handler = new FirstId(),
                    Time = simulation.Time,
                }
            );
            var options = new ProducerOptions { BootstrapServers = [simulation.BootstrapServers] };
            await using var producer = new Producer<string?, Refund>(
                options,
                Serializers.Utf8,
                SchemaSerializers.Protobuf<Refund>(client),
                simulation.Environment
            );
            Assert.Equal(0, (await producer.ProduceAsync(new("refunds", "key", new Refund { OrderId = "o-1" }))).Offset);
        });

    private static async Task<T?> RoundTripAsync<T>(TestBroker broker, string topic, ISerializer<T> serializer, IDeserializer<T?> deserializer, T record)
        where T : class
    {
        string[] servers = [broker.BootstrapServers];
        var environment = ClientEnvironment.ForProgram();
        await using (var producer = new Producer<string?, T>(new() { BootstrapServers = servers }, Serializers.Utf8, serializer, environment))
        {
            await producer.ProduceAsync(new(topic, "key", record));
            await producer.ProduceAsync(new(topic, "key", null!));
        }
        var options = new ConsumerOptions
        {
            BootstrapServers = servers,
            GroupId = topic,
            AutoOffsetReset = OffsetReset.Earliest,
        };
        await using var consumer = new Consumer<string?, T?>(options, Deserializers.Utf8, deserializer, environment);
        consumer.Subscribe([topic]);
        var values = new List<T?>();
        while (values.Count < 2)
            values.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(result => result.Value));
        Assert.Null(values[1]);
        return values[0];
    }

    /// <summary>A stub registry with one schema that responds synchronously.</summary>
    private sealed class FirstId : HttpMessageHandler
    {
        private const string Answer = """{"subject":"any","version":1,"id":1,"schema":"","schemaType":"PROTOBUF"}""";

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent(Answer) });
    }
}
