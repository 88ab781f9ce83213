using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Broker.Fetching;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Telemetry.MetricSample;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// Request counts, errors and latencies by API, measured from full receipt of the request to its response. Thread-safe. Only the first request of an API and
/// version allocates.
/// </summary>
internal sealed class RequestMetrics(TimeProvider time)
{
    private const string Prefix = "kafka_network_requestmetrics_";
    private const int Apis = 128;
    private const int Versions = 32;

    // As in Kafka, each fetch is also counted under one of these two names.
    private const int FetchConsumer = Apis;
    private const int FetchFollower = Apis + 1;

    private readonly LatencyHistogram?[] _histograms = new LatencyHistogram?[(FetchFollower + 1) * Versions];
    private readonly ConcurrentDictionary<ApiKey, ErrorCounts> _errors = new();

    public void Record(IRequest request, short version, long startedAt)
    {
        if ((uint)request.ApiKey >= Apis || (uint)version >= Versions)
            return;
        var microseconds = time.GetElapsedTime(startedAt).Ticks / TimeSpan.TicksPerMicrosecond;
        HistogramOf((int)request.ApiKey, version).Record(microseconds);
        if (request is FetchRequest fetch)
            HistogramOf(FetchingClient.Of(fetch, version).IsReplica ? FetchFollower : FetchConsumer, version).Record(microseconds);
    }

    /// <summary>Counts an error that is not sent in a response.</summary>
    public void RecordError(ApiKey key, ErrorCode error) => ErrorsOf(key).Add((short)error);

    public ErrorCounts ErrorsOf(ApiKey key) => _errors.GetOrAdd(key, static _ => new ErrorCounts());

    public IEnumerable<MetricSample> Read() => Enumerable.Range(0, _histograms.Length).SelectMany(Latencies).Concat(Errors());

    private LatencyHistogram HistogramOf(int api, short version) =>
        LazyInitializer.EnsureInitialized(ref _histograms[(api * Versions) + version], static () => new LatencyHistogram());

    private IEnumerable<MetricSample> Errors() =>
        from api in _errors
        from counted in api.Value.Read()
        select Counter(
            Prefix + "errors_total",
            "Error codes in responses, including NONE. A response can have one per partition.",
            counted.Count,
            ("request", api.Key.ToString()),
            ("error", ErrorCodes.Name(counted.Error))
        );

    private MetricSample[] Latencies(int index)
    {
        if (Volatile.Read(ref _histograms[index]) is not { } histogram)
            return [];
        var summary = histogram.Read(time);
        (string, string)[] labels = [("request", NameOf(index / Versions)), ("version", (index % Versions).ToString(CultureInfo.InvariantCulture))];
        return
        [
            Counter(Prefix + "requests_total", "Completed requests.", summary.Count, labels),
            Counter(Prefix + "totaltimems_count", "Completed requests.", summary.Count, labels),
            Counter(Prefix + "totaltimems_sum", "Total request time in milliseconds.", summary.SumMs, labels),
            Quantile("0.50", summary.P50),
            Quantile("0.75", summary.P75),
            Quantile("0.95", summary.P95),
            Quantile("0.99", summary.P99),
            Quantile("0.999", summary.P999),
        ];

        MetricSample Quantile(string quantile, double value) =>
            Gauge(Prefix + "totaltimems", "Recent request latency from arrival to response, in milliseconds.", value, [.. labels, ("quantile", quantile)]);
    }

    private static string NameOf(int api) =>
        api switch
        {
            FetchConsumer => nameof(FetchConsumer),
            FetchFollower => nameof(FetchFollower),
            _ => ((ApiKey)api).ToString(),
        };
}
