using Barnabas.Broker.Telemetry;
using Barnabas.Transport.Tls;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Barnabas.Server.Otlp;

/// <summary>
/// Exports a node's metrics and sampled request spans to an OpenTelemetry collector (OTLP/HTTP with protobuf). A collector failure is logged once, and the next
/// export retries. Owned by the node's host process, and created only if enabled so that OpenTelemetry is not loaded otherwise.
/// </summary>
internal sealed class OtlpExport : IAsyncDisposable
{
    private const int ExportTimeoutMs = 10_000;

    private readonly Func<IReadOnlyList<MetricSample>> _read;
    private readonly ResourceBuilder _resource;
    private readonly TracerProvider? _traces;
    private readonly OtlpOptions _options;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _exporting;
    private MetricsBridge _metrics;
    private bool _isFailing;

    private OtlpExport(OtlpOptions options, Func<IReadOnlyList<MetricSample>> read, TimeProvider time, ILogger logger)
    {
        _options = options;
        _logger = logger;
        _read = read;
        _resource = ResourceBuilder
            .CreateEmpty()
            .AddService(
                options.IsWorker ? "barnabas-connect" : "barnabas",
                serviceVersion: Versions.Barnabas,
                serviceInstanceId: options.NodeId < 0 ? $"{Environment.MachineName}:{Environment.ProcessId}" : $"{options.NodeId}"
            );
        _metrics = CreateBridge();
        if (options.TracesRatio > 0)
        {
            _traces = Sdk.CreateTracerProviderBuilder()
                .AddSource(RequestTracing.SourceName)
                .SetResourceBuilder(_resource)
                .SetSampler(new TraceIdRatioBasedSampler(options.TracesRatio))
                .AddProcessor(
                    new BatchActivityExportProcessor(
                        new OtlpTraceExporter(Exporter("v1/traces")),
                        scheduledDelayMilliseconds: (int)Math.Min(5_000, options.Interval.TotalMilliseconds),
                        exporterTimeoutMilliseconds: ExportTimeoutMs
                    )
                )
                .Build();
        }
        OtlpLogMessages.Begun(logger, options.DisplayEndpoint, options.Interval.TotalMilliseconds, options.TracesRatio);
        _exporting = ExportAsync(time);
    }

    /// <summary>Starts exporting.</summary>
    public static OtlpExport Start(OtlpOptions options, Func<IReadOnlyList<MetricSample>> read, TimeProvider time, ILogger logger) =>
        new(options, read, time, logger);

    /// <summary>Runs a final export and stops.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _exporting;
        // Do not delay shutdown for an unreachable collector.
        if (!_isFailing)
            Export();
        _traces?.Dispose();
        _metrics.Dispose();
        _stopping.Dispose();
    }

    private async Task ExportAsync(TimeProvider time)
    {
        using var timer = new PeriodicTimer(_options.Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(_stopping.Token))
                Export();
        }
        catch (OperationCanceledException)
        {
            // The node is shutting down.
        }
    }

    private MetricsBridge CreateBridge() => new(_options.IsWorker ? "Barnabas.Connect" : "Barnabas", new OtlpMetricExporter(Exporter("v1/metrics")), _resource);

    private void Export()
    {
        var samples = _read();
        if (_options.IsWorker && !_metrics.Fits(samples))
        {
            _metrics.Dispose();
            _metrics = CreateBridge();
        }

        var succeeded = _metrics.Export(samples);
        if (!succeeded && !_isFailing)
            OtlpLogMessages.Failed(_logger, _options.DisplayEndpoint, _options.Interval.TotalMilliseconds);
        else if (succeeded && _isFailing)
            OtlpLogMessages.Recovered(_logger, _options.DisplayEndpoint);
        _isFailing = !succeeded;
    }

    private OtlpExporterOptions Exporter(string path) =>
        new()
        {
            Protocol = OtlpExportProtocol.HttpProtobuf,
            Endpoint = new Uri(_options.Endpoint, path),
            TimeoutMilliseconds = ExportTimeoutMs,
            HttpClientFactory = () => new HttpClient(CertificateValidator.WithDefaultTrust(new())) { Timeout = TimeSpan.FromMilliseconds(ExportTimeoutMs) },
        };
}
