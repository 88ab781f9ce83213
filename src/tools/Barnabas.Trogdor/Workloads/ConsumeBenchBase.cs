using System.Buffers.Binary;
using System.Text.Json.Nodes;
using Barnabas.Client.Consumer;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Workloads;

/// <summary>The fields and statistics that the consume and share-consume benchmarks have in common. Each consumer reads <c>maxMessages</c> records.</summary>
internal abstract class ConsumeBenchBase : Workload
{
    private readonly int _rate;
    private readonly long _maxMessages;
    private readonly TimestampProcessor? _processor;

    protected ConsumeBenchBase(FieldReader spec)
    {
        (Nodes, Clients) = ([spec.Text("consumerNode")], spec.Int("threadsPerWorker", 1, min: 1, max: TrogdorLimits.Threads));
        Settings = new ClientSettings(spec, ClientSettings.Consumer, ClientSettings.Admin);
        ActiveTopics = RangeExpander.Expand(spec, spec.Texts("activeTopics"), TrogdorLimits.Topics);
        spec.Require(ActiveTopics.Count > 0, "You must specify at least one active topic");
        _rate = spec.Int("targetMessagesPerSec");
        _maxMessages = spec.Long("maxMessages");
        _processor = spec.Object("recordProcessor") is { } processor ? new TimestampProcessor(processor) : null;
    }

    protected ClientSettings Settings { get; }

    protected IReadOnlyList<string> ActiveTopics { get; }

    /// <summary>The status field that lists a consumer's partitions or topics.</summary>
    protected abstract string SourcesField { get; }

    public override Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        var meters = Enumerable.Range(0, Clients).Select(index => new Meter(this, $"consumer.{context.TaskId}-{index}", context.Time)).ToList();
        Report(() => new JsonObject(meters.Select(meter => KeyValuePair.Create(meter.ClientId, (JsonNode?)meter.Summarize()))));
        return RunAllAsync(meters.Select(meter => (Func<CancellationToken, Task>)(token => ConsumeAsync(context, meter, token))), stop);
    }

    protected abstract Task ConsumeAsync(WorkerContext context, Meter meter, CancellationToken stop);

    /// <summary>Throttles and counts the records of one consumer. Only <see cref="Summarize"/> may be called from other threads.</summary>
    protected sealed class Meter(ConsumeBenchBase bench, string clientId, TimeProvider time)
    {
        private readonly RateLimiter _limiter = new(bench._rate, time);
        private readonly LatencyDistribution _latencies = new();
        private long _bytes;
        private long _pollStart = time.GetTimestamp();

        public string ClientId => clientId;

        public bool IsComplete => _latencies.Count >= bench._maxMessages;

        public IReadOnlyList<string> Sources { get; set; } = [];

        /// <summary>
        /// Counts the records of a poll until the consumer is complete or stopped. As in Kafka, their latency is the time spent waiting for them.
        /// </summary>
        /// <returns>The number of records counted. The consumer must leave the others to its group.</returns>
        public async Task<int> CountAsync(IReadOnlyList<ConsumeResult<object?, ReadOnlyMemory<byte>?>> records, CancellationToken stop)
        {
            var (waitedMs, nowMs) = ((long)time.GetElapsedTime(_pollStart).TotalMilliseconds, time.GetUtcNow().ToUnixTimeMilliseconds());
            var counted = 0;
            try
            {
                for (; counted < records.Count && !IsComplete; counted++)
                {
                    await _limiter.WaitAsync(stop);
                    var record = records[counted];
                    bench._processor?.Add(record.Value.GetValueOrDefault().Span, nowMs);
                    Interlocked.Add(ref _bytes, Math.Max(0, record.KeySizeInBytes) + Math.Max(0, record.ValueSizeInBytes));
                    _latencies.Add(waitedMs);
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The caller needs the count before it stops.
            }

            if (counted > 0)
                _pollStart = time.GetTimestamp();
            return counted;
        }

        public JsonObject Summarize()
        {
            var (count, bytes) = (_latencies.Count, Interlocked.Read(ref _bytes));
            var status = _latencies.AddTo(
                new JsonObject
                {
                    [bench.SourcesField] = new JsonArray([.. Sources.Select(source => (JsonNode)source)]),
                    ["totalMessagesReceived"] = count,
                    ["totalBytesReceived"] = bytes,
                    ["averageMessageSizeBytes"] = bytes / Math.Max(1, count),
                }
            );
            if (bench._processor is { } processor)
                status["recordProcessorStatus"] = processor.Latencies.AddTo([]);
            return status;
        }
    }

    /// <summary>Measures end-to-end latency from the timestamp that the timestamp payload generators write. Thread-safe.</summary>
    private sealed class TimestampProcessor
    {
        private readonly int _minMs;
        private readonly int _maxMs;
        private readonly int _stepMs;

        public TimestampProcessor(FieldReader processor)
        {
            if (processor.Text("type") != "timestamp")
                throw processor.Malformed("type", "timestamp");
            _minMs = processor.Int("histogramMinMs", min: 0);
            _maxMs = processor.Int("histogramMaxMs", min: _minMs);
            _stepMs = processor.Int("histogramStepMs", min: 1);
        }

        public LatencyDistribution Latencies { get; } = new();

        public void Add(ReadOnlySpan<byte> value, long nowMs)
        {
            if (BinaryPrimitives.TryReadInt64LittleEndian(value, out var sentMs))
                Latencies.Add(_minMs + (Math.Clamp(nowMs - sentMs, _minMs, _maxMs) - _minMs) / _stepMs * _stepMs);
        }
    }
}
