using System.Buffers;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Serialization;

public sealed class AsynchronousSerializerTests
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly DelayedSerde _serde = new();

    [Fact]
    public void Contexts_that_differ_only_in_headers_are_equal()
    {
        var (plain, withHeaders) = (new SerializationContext("t", true), new SerializationContext("t", true) { Headers = [new("a", null)] });
        Assert.Equal(
            (plain, plain.GetHashCode(), "SerializationContext { Topic = t, IsKey = True }"),
            (withHeaders, withHeaders.GetHashCode(), $"{withHeaders}")
        );
    }

    [Fact]
    public Task Sends_that_are_not_awaited_keep_their_order_and_are_flushed() =>
        RunAsync(async simulation =>
        {
            await using var producer = ProducerOf(simulation);
            await producer.ProduceAsync(Record("first"));
            string[] values = ["slow 1", "fast 2", "slow 3", "fast 4"];
            var sends = values.Select(value => producer.ProduceAsync(Record(value))).ToList();
            var flush = producer.FlushAsync();
            Assert.Equal(0, (await producer.ProduceAsync(new("other", "k", "fast"))).Offset);
            Assert.False(await simulation.WaitUntilAsync(() => flush.IsCompleted || sends.Any(send => send.IsCompleted), Second));
            _serde.Gate.SetResult();
            await flush;
            Assert.Equal(6, _serde.Calls);
            Assert.Equal(["first", .. values], (await ReadAsync(simulation, 5)).Select(record => record.Value));
        });

    [Theory]
    [InlineData("slow", "slow")]
    [InlineData("slow", "fast")]
    [InlineData("fast", "slow")]
    [InlineData("fast", "fast")]
    public Task Serializers_add_headers_and_the_caller_can_reuse_its_own(string key, string value) =>
        RunAsync(async simulation =>
        {
            await using var producer = new Producer<string, string>(Options(simulation), _serde, _serde, simulation.Environment);
            byte[] buffer = [1];
            List<RecordHeader> headers = [new("own", buffer)];
            var send = producer.ProduceAsync(new("t", key, value) { Partition = 0, Headers = headers });
            buffer[0] = 2;
            headers.Clear();
            _serde.Gate.SetResult();
            await send;
            var stored = (await ReadAsync(simulation, 1))[0].Headers;
            Assert.Equal(["own", "key", "value"], stored.Select(header => header.Key));
            Assert.Equal(1, stored[0].Value!.Value.Span[0]);
        });

    [Fact]
    public Task Synchronous_serializers_and_deserializers_see_headers() =>
        RunAsync(async simulation =>
        {
            await using var producer = new Producer<string, string>(Options(simulation), null, new HeaderSerde(), simulation.Environment);
            await producer.ProduceAsync(Record("waits for metadata") with { Headers = [new("own", null)] });
            await producer.ProduceAsync(Record("does not wait") with { Headers = [new("own", null)] });
            Assert.Equal(["own,waits for metadata", "own,does not wait"], (await ReadAsync(simulation, 2, new HeaderSerde())).Select(record => record.Value));
        });

    [Fact]
    public Task A_waiting_send_ends_on_cancellation_and_after_max_block() =>
        RunAsync(async simulation =>
        {
            await using var producer = ProducerOf(simulation);
            using var cancellation = new CancellationTokenSource(Second, simulation.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => producer.ProduceAsync(Record("slow"), cancellation.Token));
            Assert.True(await simulation.WaitUntilAsync(() => _serde.LastToken.IsCancellationRequested, Second));
            var timeout = await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.ProduceAsync(Record("slow")));
            Assert.StartsWith("Failed to serialize", timeout.Message, StringComparison.Ordinal);
            Assert.Equal(0, (await producer.ProduceAsync(Record("fast"))).Offset);
        });

    [Fact]
    public Task The_number_of_waiting_sends_is_limited() =>
        RunAsync(async simulation =>
        {
            await using var producer = ProducerOf(simulation, Options(simulation) with { BufferMemoryBytes = 100_000 });
            var sends = Enumerable.Range(0, 1000).Select(i => producer.ProduceAsync(Record(i == 0 ? "slow" : "fast"))).ToList();
            Assert.True(producer.ProduceAsync(Record("fast")).IsFaulted);
            _serde.Gate.SetResult();
            foreach (var (index, send) in sends.Index())
                Assert.Equal(index, (await send).Offset);
            Assert.Equal(1000, (await producer.ProduceAsync(Record("slow"))).Offset);
        });

    [Fact]
    public Task TryEnqueue_accepts_a_waiting_record_and_reports_its_failure() =>
        RunAsync(async simulation =>
        {
            await using var producer = ProducerOf(simulation);
            await producer.PartitionsForAsync("t");
            var handler = new LastError();
            Assert.Throws<FormatException>(() => producer.TryEnqueue(Record("bad"), handler));
            Assert.True(producer.TryEnqueue(Record("slow bad"), handler));
            Assert.False(producer.TryEnqueue(Record("fast"), handler));
            _serde.Gate.SetResult();
            Assert.True(await simulation.WaitUntilAsync(() => handler.Error?.InnerException is FormatException, Second));
        });

    [Fact]
    public Task A_commit_includes_waiting_sends_and_an_abort_discards_them() =>
        RunAsync(async simulation =>
        {
            await using var producer = ProducerOf(simulation, Options(simulation) with { TransactionalId = "id" });
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            var aborted = producer.ProduceAsync(Record("slow aborted"));
            await producer.AbortTransactionAsync();
            await Assert.ThrowsAsync<KafkaException>(() => aborted);

            producer.BeginTransaction();
            var committed = producer.ProduceAsync(Record("slow committed"));
            var commit = producer.CommitTransactionAsync();
            Assert.False(await simulation.WaitUntilAsync(() => commit.IsCompleted, Second));
            _serde.Gate.SetResult();
            await commit;
            await committed;
            Assert.Equal("slow committed", (await ReadAsync(simulation, 1))[0].Value);

            producer.BeginTransaction();
            var failed = producer.ProduceAsync(Record("slow bad"));
            await Assert.ThrowsAsync<TransactionAbortableException>(() => producer.CommitTransactionAsync());
            await Assert.ThrowsAsync<FormatException>(() => failed);
        });

    [Fact]
    public Task A_poll_that_times_out_or_is_cancelled_loses_no_record() =>
        RunAsync(async simulation =>
        {
            await using var consumer = await FillAsync(simulation, "fast 0", "slow 1", "slow bad", "fast 3");
            Assert.Equal("fast 0", Assert.Single(await consumer.PollAsync(Second * 30)).Value);
            Assert.Empty(await consumer.PollAsync(Second));
            using var cancellation = new CancellationTokenSource(Second, simulation.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await consumer.PollAsync(Second * 30, cancellation.Token));
            Assert.Equal(1, await consumer.PositionAsync(Partition));
            _serde.Gate.SetResult();
            var rest = await ReadAsync(consumer, 3);
            Assert.Equal(["slow 1", "slow bad", "fast 3"], rest.Select(record => record.Error?.InnerException!.Message ?? record.Value));
            Assert.Equal([1, 2, 3], rest.Select(record => record.Offset));
            Assert.Equal(4, _serde.Calls);
        });

    [Fact]
    public Task ReadAllAsync_returns_a_waiting_record_after_the_loop_is_reentered() =>
        RunAsync(async simulation =>
        {
            await using var consumer = await FillAsync(simulation, "fast 0", "slow 1", "slow 2", "fast 3");
            var values = new List<string>();
            for (var round = 0; round < 2; round++)
            {
                using var cancellation = new CancellationTokenSource(Second * 10, simulation.Time);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                {
                    await foreach (var record in consumer.ReadAllAsync(cancellation.Token))
                        values.Add(record.Value);
                });
                _serde.Gate.TrySetResult();
            }
            Assert.Equal(["fast 0", "slow 1", "slow 2", "fast 3"], values);
        });

    [Fact]
    public Task A_seek_or_a_pause_cancels_the_deserializer() =>
        RunAsync(async simulation =>
        {
            await using var consumer = await FillAsync(simulation, "slow 0", "slow 1");
            Assert.Empty(await consumer.PollAsync(Second * 10));
            var first = _serde.LastToken;
            consumer.Seek(Partition, 1);
            Assert.Empty(await consumer.PollAsync(Second * 10));
            consumer.Pause([Partition]);
            Assert.Empty(await consumer.PollAsync(Second));
            Assert.True(first.IsCancellationRequested && _serde.LastToken != first && _serde.LastToken.IsCancellationRequested);
            consumer.Resume([Partition]);
            _serde.Gate.SetResult();
            Assert.Equal("slow 1", (await ReadAsync(consumer, 1))[0].Value);
        });

    [Fact]
    public void Synchronous_callers_wait_for_the_result()
    {
        _serde.Gate.SetResult();
        var output = new ArrayBufferWriter<byte>();
        Assert.True(((ISerializer<string>)_serde).Serialize("slow", output, default));
        Assert.Equal("slow", ((IDeserializer<string>)_serde).Deserialize(output.WrittenSpan, isNull: false, default));
    }

    private static Task RunAsync(Func<Simulation, Task> scenario) => Simulation.RunAsync(1, new() { Nodes = 1, HasFaults = false }, scenario);

    private static ProducerOptions Options(Simulation simulation) => new() { BootstrapServers = [simulation.BootstrapServers] };

    private static ProducerRecord<string, string> Record(string value) => new("t", "k", value) { Partition = 0 };

    private static Consumer<string, string> ConsumerOf(Simulation simulation, IDeserializer<string>? values)
    {
        var options = new ConsumerOptions { BootstrapServers = [simulation.BootstrapServers], AutoOffsetReset = OffsetReset.Earliest };
        var consumer = new Consumer<string, string>(options, null, values, simulation.Environment);
        consumer.Assign([Partition]);
        return consumer;
    }

    private static async Task<List<ConsumeResult<string, string>>> ReadAsync(Simulation simulation, int count, IDeserializer<string>? values = null)
    {
        await using var consumer = ConsumerOf(simulation, values);
        return await ReadAsync(consumer, count);
    }

    private static async Task<List<ConsumeResult<string, string>>> ReadAsync(Consumer<string, string> consumer, int count)
    {
        var records = new List<ConsumeResult<string, string>>();
        for (var poll = 0; poll < 30 && records.Count < count; poll++)
            records.AddRange(await consumer.PollAsync(Second));
        return records;
    }

    private Producer<string, string> ProducerOf(Simulation simulation, ProducerOptions? options = null) =>
        new(options ?? Options(simulation), null, _serde, simulation.Environment);

    private async Task<Consumer<string, string>> FillAsync(Simulation simulation, params string[] values)
    {
        await using var producer = new Producer<string, string>(Options(simulation), environment: simulation.Environment);
        foreach (var value in values)
            await producer.ProduceAsync(Record(value));
        return ConsumerOf(simulation, _serde);
    }

    private sealed class LastError : IDeliveryHandler
    {
        public KafkaException? Error { get; private set; }

        public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state) => Error = error;
    }

    private sealed class HeaderSerde : ISerializer<string>, IDeserializer<string>
    {
        public bool Serialize(string data, IBufferWriter<byte> output, SerializationContext context)
        {
            context.Headers!.Add(new(data, null));
            return true;
        }

        public string Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) =>
            string.Join(',', context.Headers!.Select(header => header.Key));
    }
}
