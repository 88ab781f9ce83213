using System.Buffers;
using Barnabas.Confluent.Tests.Support;
using Barnabas.SchemaRegistry;
using Confluent.Kafka;
using Programs;
using Native = Barnabas.Client.Serialization;

namespace Barnabas.Confluent.Tests;

public sealed class WaitingSerializerTests : IAsyncLifetime
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(2);

    private TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestRegistry _server = null!;
    private SchemaRegistryClient _registry = null!;
    private Testing.TestBroker _broker = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestRegistry.StartAsync();
        _server.Instead = async _ =>
        {
            await _gate.Task;
            return false;
        };
        _registry = new(new() { Url = _server.Url, RequestTimeout = Long });
        _broker = await Brokers.StartAsync();
        Scenarios.Create(_broker.BootstrapServers, ("orders", 1));
    }

    public async ValueTask DisposeAsync()
    {
        _gate.TrySetResult();
        _registry.Dispose();
        await _broker.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task ProduceAsync_and_Consume_do_not_block_on_the_registry_and_keep_the_order()
    {
        using var producer = ProducerOf(new() { QueueBufferingMaxMessages = 3 });
        var message = new Message<string, string?> { Key = "k", Value = "first" };
        using var cancellation = new CancellationTokenSource();
        var first = producer.ProduceAsync("orders", message, cancellation.Token);
        message.Value = null;
        var tombstone = producer.ProduceAsync("orders", message);
        message.Value = "third";
        var third = producer.ProduceAsync("orders", message);
        var full = await Assert.ThrowsAsync<ProduceException<string, string?>>(() => producer.ProduceAsync("orders", message));
        Assert.Equal(ErrorCode.Local_QueueFull, full.Error.Code);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal(3, producer.Flush(TimeSpan.Zero));
        _gate.SetResult();
        Assert.Equal(0, producer.Flush(Long));
        Assert.Equal((1, 2), ((await tombstone).Offset.Value, (await third).Offset.Value));

        _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _server.Requests.Clear();
        using var consumer = ConsumerOf();
        while (_server.Requests.IsEmpty)
            Assert.Null(consumer.Consume(50));
        Assert.Null(consumer.Consume(50));
        _gate.SetResult();
        Assert.Equal(["first", null, "third"], Enumerable.Range(0, 3).Select(_ => consumer.Consume(Long).Message.Value));
    }

    [Fact]
    public async Task An_abort_discards_waiting_messages_and_a_commit_waits_for_them()
    {
        using var producer = ProducerOf(new() { TransactionalId = "id" });
        producer.InitTransactions(Long);
        producer.BeginTransaction();
        var aborted = producer.ProduceAsync("orders", new() { Value = "aborted" });
        producer.AbortTransaction(Long);
        Assert.Equal(ErrorCode.Local_PurgeQueue, (await Assert.ThrowsAsync<ProduceException<string, string?>>(() => aborted)).Error.Code);
        producer.BeginTransaction();
        var committed = producer.ProduceAsync("orders", new() { Value = "committed" });
        Assert.Throws<KafkaRetriableException>(() => producer.CommitTransaction(TimeSpan.FromMilliseconds(50)));
        _gate.SetResult();
        producer.CommitTransaction(Long);
        await committed;
        using var consumer = ConsumerOf();
        Assert.Equal("committed", consumer.Consume(Long).Message.Value);
    }

    [Fact]
    public async Task Registry_errors_are_serialization_errors()
    {
        _server.Instead = context => Task.FromResult((context.Response.StatusCode = 409) > 0);
        using var producer = ProducerOf(new());
        var message = new Message<string, string?> { Value = "a" };
        var error = await Assert.ThrowsAsync<ProduceException<string, string?>>(() => producer.ProduceAsync("orders", message));
        Assert.Equal((ErrorCode.Local_ValueSerialization, typeof(SchemaRegistryException)), (error.Error.Code, error.InnerException!.GetType()));
        Assert.Equal(error.Error.Code, Assert.Throws<ProduceException<string, string?>>(() => producer.Produce("orders", message)).Error.Code);
        Assert.Equal(0, producer.Flush(TimeSpan.Zero));
    }

    [Fact]
    public async Task Synchronous_serializers_of_the_client_see_headers()
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = _broker.BootstrapServers })
            .SetValueSerializer(new HeaderSerde())
            .Build();
        await producer.ProduceAsync("orders", new() { Value = "added" });
        using var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig { BootstrapServers = _broker.BootstrapServers, GroupId = "g" })
            .SetValueDeserializer(new HeaderSerde())
            .Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
        Assert.Equal("added", consumer.Consume(Long).Message.Value);
    }

    private IProducer<string, string?> ProducerOf(ProducerConfig config)
    {
        config.BootstrapServers = _broker.BootstrapServers;
        return new ProducerBuilder<string, string?>(config).SetValueSerializer(SchemaSerializers.Avro<string?>(_registry)).Build();
    }

    private IConsumer<string, string?> ConsumerOf()
    {
        var consumer = new ConsumerBuilder<string, string?>(new ConsumerConfig { BootstrapServers = _broker.BootstrapServers, GroupId = "g" })
            .SetValueDeserializer(SchemaDeserializers.Avro<string>(_registry))
            .Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
        return consumer;
    }

    private sealed class HeaderSerde : Native.ISerializer<string>, Native.IDeserializer<string>
    {
        public bool Serialize(string data, IBufferWriter<byte> output, Native.SerializationContext context)
        {
            context.Headers!.Add(new(data, null));
            return true;
        }

        public string Deserialize(ReadOnlySpan<byte> data, bool isNull, Native.SerializationContext context) => context.Headers![0].Key;
    }
}
