using Barnabas.Broker.Telemetry;
using Barnabas.Client;
using Barnabas.Registry;
using Barnabas.Registry.Telemetry;
using Barnabas.Server.Otlp;

namespace Barnabas.Cli.Verbs.Server.Registry;

/// <summary>Exports a registry's metrics to Prometheus and OpenTelemetry, and serves its health checks.</summary>
internal sealed class RegistryTelemetry(TimeProvider time) : IAsyncDisposable
{
    private const string ListenerKey = "barnabas.metrics.listener";
    private const string CollectorKey = "barnabas.otlp.endpoint";
    private const string IntervalKey = "barnabas.otlp.interval.ms";

    private readonly ProcessMetrics _process = new(time);
    private volatile RegistryMetrics? _registry;
    private IAsyncDisposable? _export;

    public TelemetryEndpoint? Endpoint { get; private set; }

    public static MetricSample ToSample(RegistryMetric metric) =>
        new(
            metric.Name,
            metric.Name.EndsWith("_total", StringComparison.Ordinal) ? MetricKind.Counter : MetricKind.Gauge,
            metric.Help,
            metric.Value,
            metric.Labels
        );

    /// <summary>Starts the configured exports, and removes their keys, which the server would report as unknown.</summary>
    /// <exception cref="Configuration.ConfigException">A setting is invalid.</exception>
    /// <exception cref="IOException">The metrics listener cannot be bound.</exception>
    public async Task StartAsync(Dictionary<string, string> properties, ClientEnvironment environment)
    {
        var (settings, logger) = (new RegistrySettings(properties), environment.LoggerFactory.CreateLogger("Barnabas.Telemetry"));
        if (settings.Find(ListenerKey) is { } address)
        {
            string[] hosts = settings.Find("host.name") is { } host ? [host] : [];
            Endpoint = await TelemetryEndpoint.StartAsync(
                address,
                hosts,
                environment.Transport,
                () => Task.FromResult<string?>(PrometheusText.Write(Read())),
                FindProblem,
                time,
                logger
            );
        }
        var interval = TimeSpan.FromMilliseconds(settings.Number(IntervalKey, 60_000));
        if (settings.Find(CollectorKey) is { } collector)
            _export = OtlpExport.Start(OtlpOptions.OfRegistry(collector, interval), Read, time, logger);
        foreach (var key in (string[])[ListenerKey, CollectorKey, IntervalKey])
            properties.Remove(key);
    }

    /// <summary>Adds the metrics of a started registry, and reports it as ready.</summary>
    public void Export(RegistryServer server) => _registry = server.Metrics;

    public async ValueTask DisposeAsync()
    {
        if (Endpoint is not null)
            await Endpoint.DisposeAsync();
        if (_export is not null)
            await _export.DisposeAsync();
    }

    // A registry stays ready without Kafka, because it still serves the schemas that it has loaded.
    private string? FindProblem() => _registry is null ? "The schemas are being loaded" : null;

    private IReadOnlyList<MetricSample> Read() =>
        [.. _registry?.Read().Select(ToSample) ?? [], .. ServiceMetrics.Of(_registry?.Certificates ?? []), .. _process.Read()];
}
