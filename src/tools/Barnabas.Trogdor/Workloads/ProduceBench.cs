using System.Text.Json.Nodes;
using Barnabas.Client.Admin;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Workloads;

/// <summary>ProduceBenchSpec: writes to the active partitions in turn and measures the latency of acknowledgements.</summary>
internal sealed class ProduceBench : Workload, IDeliveryHandler
{
    // Kafka sends at least one record, and flushes, in each period of 100 ms.
    private const int PeriodsPerSecond = 10;

    private readonly ClientSettings _settings;
    private readonly TopicsSpec _topics;
    private readonly PayloadGenerator _keys;
    private readonly PayloadGenerator _values;
    private readonly int _rate;
    private readonly long _maxMessages;
    private readonly bool _usesPartitioner;
    private readonly bool _skipsFlush;
    private readonly TimeSpan? _transactionDuration;
    private readonly long _recordsPerTransaction = long.MaxValue;
    private readonly LatencyDistribution _latencies = new();
    private WorkerContext? _context;
    private PeriodicTransactionCommitter<byte[]?>? _transactions;
    private long _failed;
    private string? _firstError;

    public ProduceBench(FieldReader spec)
    {
        (Nodes, Clients) = ([spec.Text("producerNode")], 1);
        _settings = new ClientSettings(spec, ClientSettings.Producer, ClientSettings.Admin);
        _topics = new TopicsSpec(spec, "activeTopics", "inactiveTopics");
        _keys = PayloadGenerators.Read(spec, "keyGenerator") ?? PayloadGenerators.DefaultKeys;
        _values = PayloadGenerators.Read(spec, "valueGenerator") ?? PayloadGenerators.DefaultValues;
        _rate = spec.Int("targetMessagesPerSec") is > 0 and var rate ? rate : PeriodsPerSecond;
        _maxMessages = spec.Long("maxMessages");
        _usesPartitioner = spec.Flag("useConfiguredPartitioner");
        _skipsFlush = spec.Flag("skipFlush");
        if (spec.Object("transactionGenerator") is { } generator)
        {
            (_transactionDuration, _recordsPerTransaction) = generator.Text("type") switch
            {
                "uniform" => (TimeSpan.MaxValue, generator.Int("messagesPerTransaction", min: 1)),
                "interval" => (TimeSpan.FromMilliseconds(generator.Int("transactionIntervalMs", min: 1)), long.MaxValue),
                _ => throw generator.Malformed("type", "uniform or interval"),
            };
        }
    }

    public override async Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        _context = context;
        var options = ProducerOptions.Parse(
            _settings.For(
                ClientSettings.Producer,
                _transactionDuration is null ? [] : [("transactional.id", $"produce-bench-transaction-id-{context.NewId()}")]
            )
        );
        await using (var admin = new AdminClient(_settings.AdminOptions(), context.Environment))
            await CreateTopicsAsync(_topics, admin, context.Time, stop);
        Report(Summarize);

        using var grace = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
        await using var onStop = stop.Register(() => grace.CancelAfter(GracePeriod));
        await using (
            var producer = new Producer<byte[]?, ReadOnlyMemory<byte>?>(
                options with
                {
                    CloseTimeout = TimeSpan.FromSeconds(1),
                },
                Serializers.ByteArray,
                Serializers.Memory,
                context.Environment
            )
        )
        {
            _transactions = await PeriodicTransactionCommitter<byte[]?>.StartAsync(producer, _transactionDuration, context.Time, stop, _recordsPerTransaction);
            try
            {
                await SendAllAsync(context, producer, _transactions, stop, grace.Token);
                await _transactions.EndAsync(grace.Token);
                await producer.FlushAsync(grace.Token);
            }
            catch (OperationCanceledException) when (grace.IsCancellationRequested)
            {
                throw new TimeoutException($"Records were still unacknowledged or uncommitted {GracePeriod.TotalSeconds} seconds after the task was stopped.");
            }
        }

        if (_failed > 0)
            throw new InvalidOperationException($"Failed to send {_failed} of {_failed + _latencies.Count} records. The first error was: {_firstError}");
    }

    public void OnDelivery(in DeliveryReport report, KafkaException? error, object? state)
    {
        if (error is null)
            _latencies.Add((long)_context!.Time.GetElapsedTime((long)state!).TotalMilliseconds);
        else
            CountFailure(error);
    }

    /// <summary>Returns when all records are enqueued or the task is stopped. Only <paramref name="grace"/> interrupts a commit.</summary>
    private async Task SendAllAsync(
        WorkerContext context,
        Producer<byte[]?, ReadOnlyMemory<byte>?> producer,
        PeriodicTransactionCommitter<byte[]?> transactions,
        CancellationToken stop,
        CancellationToken grace
    )
    {
        var limiter = new RateLimiter(_rate, context.Time);
        var flushInterval = Math.Max(1, _rate / PeriodsPerSecond);
        try
        {
            for (var position = 0L; position < _maxMessages; position++)
            {
                await limiter.WaitAsync(stop);
                await transactions.BeforeRecordAsync(grace);
                var partition = _topics.ActivePartitions[(int)(position % _topics.ActivePartitions.Count)];
                var value = _values(position, context.Time) is { } bytes ? new ReadOnlyMemory<byte>(bytes) : default(ReadOnlyMemory<byte>?);
                var record = new ProducerRecord<byte[]?, ReadOnlyMemory<byte>?>(partition.Topic, _keys(position, context.Time), value)
                {
                    Partition = _usesPartitioner ? null : partition.Partition,
                };
                try
                {
                    await producer.EnqueueAsync(record, this, context.Time.GetTimestamp(), stop);
                }
                catch (KafkaException error) when (_transactionDuration is null)
                {
                    CountFailure(error);
                }

                if (!_skipsFlush && (position + 1) % flushInterval == 0)
                    await producer.FlushAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !grace.IsCancellationRequested)
        {
            // The caller completes the records that are in flight.
        }
    }

    // A benchmark continues through an injected fault, and fails when it ends.
    private void CountFailure(KafkaException error)
    {
        if (Interlocked.CompareExchange(ref _firstError, error.Message, null) is null)
            TrogdorLogMessages.OperationFailed(_context!.Logger, _context.TaskId, "send a record", error.Message);
        Interlocked.Increment(ref _failed);
    }

    private JsonObject Summarize()
    {
        var status = _latencies.AddTo(new JsonObject { ["totalSent"] = _latencies.Count });
        status["transactionsCommitted"] = _transactions?.Commits ?? 0;
        if (Interlocked.Read(ref _failed) is > 0 and var failed)
            status["totalFailed"] = failed;
        return status;
    }
}
