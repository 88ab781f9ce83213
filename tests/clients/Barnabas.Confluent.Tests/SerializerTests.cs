using Avro;
using Avro.Generic;
using Barnabas.Confluent.Tests.Support;
using Barnabas.SchemaRegistry;
using Confluent.Kafka;
using Programs;

namespace Barnabas.Confluent.Tests;

public sealed class SerializerTests
{
    [Fact]
    public async Task Builders_accept_schema_registry_serializers_for_keys_values_and_tombstones()
    {
        await using var server = await TestRegistry.StartAsync();
        using var registry = server.Client();
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, ("orders", 1));
        var order = new GenericRecord((RecordSchema)Schema.Parse("""{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}"""));
        order.Add("id", 7);
        using var producer = new ProducerBuilder<string, GenericRecord?>(new ProducerConfig { BootstrapServers = broker.BootstrapServers })
            .SetKeySerializer(SchemaSerializers.Avro<string>(registry))
            .SetValueSerializer(SchemaSerializers.Avro<GenericRecord?>(registry))
            .Build();
        producer.Produce("orders", new() { Key = "anna", Value = order });
        await producer.ProduceAsync("orders", new() { Key = "anna", Value = null });

        using var consumer = new ConsumerBuilder<string?, GenericRecord?>(new ConsumerConfig { BootstrapServers = broker.BootstrapServers, GroupId = "g" })
            .SetKeyDeserializer(SchemaDeserializers.Avro<string>(registry))
            .SetValueDeserializer(SchemaDeserializers.Avro<GenericRecord>(registry))
            .Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
        var first = consumer.Consume(TestContext.Current.CancellationToken).Message;
        Assert.Equal("anna", first.Key);
        Assert.Equal(order, first.Value);
        Assert.Null(consumer.Consume(TestContext.Current.CancellationToken).Message.Value);
        Assert.Contains(server.Requests, request => request.StartsWith("POST /subjects/orders-key/", StringComparison.Ordinal));
        Assert.Contains(server.Requests, request => request.StartsWith("POST /subjects/orders-value/", StringComparison.Ordinal));
    }
}
