using System.Collections.Concurrent;
using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Tests.Producer;

// A tracing listener in another test would disable forwarding.
[CollectionDefinition(DisableParallelization = true)]
[Collection(typeof(BatchForwardingTests))]
public sealed class BatchForwardingTests
{
    private const int BatchRecords = 50;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, CompressionType.None, int.MaxValue)]
    [InlineData(2, CompressionType.Gzip, int.MaxValue)]
    [InlineData(3, CompressionType.Snappy, int.MaxValue)]
    [InlineData(4, CompressionType.Zstd, int.MaxValue)]
    [InlineData(5, CompressionType.Lz4, 300)]
    [InlineData(6, CompressionType.None, 300)]
    public async Task Batches_and_records_are_stored_once_and_reported_in_order_under_random_faults(int seed, CompressionType codec, int maxBatchBytes)
    {
        await using var broker = await ModelBroker.StartAsync();
        var random = new Random(seed);
        Fault[] faults = [Fault.CutBefore, Fault.CutAfter, new(ErrorCode.NotLeaderOrFollower), new(ErrorCode.NotEnoughReplicasAfterAppend)];
        broker.FaultOf = (_, batch) => batch.SizeInBytes <= maxBatchBytes && random.Next(4) == 0 ? faults[random.Next(faults.Length)] : Fault.None;
        broker.MaxBatchBytes = maxBatchBytes;
        await using var producer = Create(broker, Options(broker) with { Compression = codec, BufferMemoryBytes = 4096 });
        var source = new RecordBatchOptions { Codec = CompressionCodecs.Get(codec) };
        var batches = Enumerable.Range(0, 15).Select(i => (First: i * (BatchRecords + 1), Copy: TryCopy(producer, source, i * (BatchRecords + 1)))).ToList();
        var recorder = new Recorder();

        foreach (var (first, batch) in batches)
        {
            Assert.NotNull(batch);
            await producer.ForwardAsync(new("topic", 0), batch, recorder, index => first + index, Token);
            var next = first + BatchRecords;
            await producer.EnqueueAsync(new("topic", null, $"{next}") { Partition = 0, Timestamp = next }, recorder, next, Token);
        }

        await producer.FlushAsync(Token);
        var numbers = Enumerable.Range(0, batches.Count * (BatchRecords + 1)).ToList();
        Assert.Equal(numbers.Select(i => $"{i}"), broker.Values(0));
        Assert.Equal(numbers.Select(i => (i, new DeliveryReport(new("topic", 0), i, i, -1, $"{i}".Length))), recorder.Reports);
        Assert.Equal(maxBatchBytes == int.MaxValue, TryCopy(producer, source) is not null);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(BatchRecords - 1)]
    public async Task A_compacted_batch_is_not_forwarded(int removedIndex)
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker));

        Assert.Null(TryCopy(producer, RecordBatchOptions.Default, removedIndex: removedIndex));
    }

    [Fact]
    public async Task A_batch_whose_timestamps_must_be_rewritten_is_not_forwarded()
    {
        await using var broker = await ModelBroker.StartAsync();
        await using var producer = Create(broker, Options(broker));

        Assert.Null(TryCopy(producer, new() { TimestampType = TimestampType.LogAppendTime, LogAppendTime = 5 }));
        Assert.Null(TryCopy(producer, new() { DeleteHorizonMs = 5 }));
        Assert.Null(TryCopy(producer, RecordBatchOptions.Default, first: -1));
    }

    [Fact]
    public async Task A_batch_that_conflicts_with_the_producers_options_is_not_forwarded()
    {
        await using var broker = await ModelBroker.StartAsync();
        var gzip = Options(broker) with { Compression = CompressionType.Gzip };
        ProducerOptions[] conflicting =
        [
            Options(broker),
            gzip with
            {
                CompressionLevel = 9,
            },
            gzip with
            {
                BatchSizeBytes = 10_000,
            },
            gzip with
            {
                MaxRequestSizeBytes = 150,
            },
            gzip with
            {
                BufferMemoryBytes = 150,
            },
        ];

        foreach (var options in conflicting)
        {
            await using var producer = Create(broker, options);
            Assert.Null(TryCopy(producer, new() { Codec = CompressionCodecs.Get(CompressionType.Gzip) }));
        }
    }

    // The values and timestamps count up from the first number.
    private static ForwardedBatch? TryCopy(Producer<string?, string?> producer, RecordBatchOptions options, int first = 0, int removedIndex = -1)
    {
        using var builder = new RecordBatchBuilder(options);
        foreach (var index in Enumerable.Range(0, BatchRecords).Where(index => index != removedIndex))
            builder.AppendWithOffset(index, first + index, null, Encoding.UTF8.GetBytes($"{first + index}"));
        builder.OverrideLastOffset(BatchRecords - 1);
        var batch = new RecordBatch(builder.Build());
        using var records = batch.Records().GetEnumerator();
        Assert.True(records.MoveNext());
        return producer.CreateForwarding().TryCopy("topic", batch, records);
    }

    private static ProducerOptions Options(ModelBroker broker) =>
        new()
        {
            BootstrapServers = [broker.Address],
            BatchSizeBytes = 256,
            SendsOneBatchPerPartition = true,
            RetryBackoff = TimeSpan.FromMilliseconds(1),
            RetryBackoffMax = TimeSpan.FromMilliseconds(5),
            ReconnectBackoff = TimeSpan.FromMilliseconds(1),
            ReconnectBackoffMax = TimeSpan.FromMilliseconds(5),
        };

    private static Producer<string?, string?> Create(ModelBroker broker, ProducerOptions options) =>
        new(options, Serializers.Utf8, Serializers.Utf8, broker.Environment());

    private sealed class Recorder : IDeliveryHandler
    {
        public ConcurrentQueue<(int, DeliveryReport)> Reports { get; } = new();

        public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state) => Reports.Enqueue(((int)state!, report));
    }
}
