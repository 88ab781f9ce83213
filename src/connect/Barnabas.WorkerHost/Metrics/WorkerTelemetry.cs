using System.Runtime.CompilerServices;
using Barnabas.Broker.Node;
using Barnabas.Broker.Telemetry;
using Barnabas.Configuration.Brokers;
using Barnabas.Connect;
using Barnabas.Connect.Worker;
using Barnabas.Server.Otlp;
using Barnabas.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Barnabas.WorkerHost.Metrics;

/// <summary>Exports the metrics of a worker's connectors and tasks. They are collected only if an export is configured.</summary>
internal sealed class WorkerTelemetry : IAsyncDisposable
{
    private readonly PluginMetrics _metrics;
    private readonly Func<IEnumerable<MetricSample>> _readStates;
    private volatile ConnectNode? _worker;
    private volatile Func<IEnumerable<(string Address, DateTimeOffset Expiry)>> _certificates = () => [];
    private IAsyncDisposable? _endpoint;
    private IAsyncDisposable? _export;

    private WorkerTelemetry(TimeProvider time, ILogger logger, Func<IEnumerable<MetricSample>>? readStates = null)
    {
        _metrics = new PluginMetrics(logger);
        _readStates = readStates ?? (() => TaskStateMetrics.Read(_worker?.Herder, time.GetUtcNow()));
    }

    /// <summary>Starts the exports in a worker's configuration; returns null if it has none.</summary>
    /// <exception cref="Configuration.ConfigException">An address is not valid.</exception>
    /// <exception cref="Transport.TransportException">The metrics listener cannot be bound.</exception>
    public static async Task<WorkerTelemetry?> StartAsync(
        WorkerConfig config,
        TimeProvider time,
        ILoggerFactory loggers,
        Func<IEnumerable<MetricSample>>? readStates = null
    )
    {
        var address = config.Values.GetString("barnabas.metrics.listener");
        var otlp = config.Values.GetString("barnabas.otlp.endpoint") is { Length: > 0 } collector
            ? OtlpOptions.OfWorker(collector, config.Values.GetMilliseconds("barnabas.otlp.interval.ms"))
            : null;
        if (address.Length == 0 && otlp is null)
            return null;
        var logger = loggers.CreateLogger("Barnabas.Telemetry");
        var telemetry = new WorkerTelemetry(time, logger, readStates);
        try
        {
            if (address.Length > 0)
            {
                telemetry._endpoint = await TelemetryEndpoint.StartAsync(
                    address,
                    config.Values.FindString("rest.advertised.host.name") is { } host ? [host] : [],
                    new SocketTransport(),
                    () => Task.FromResult<string?>(PrometheusText.Write(telemetry.Read())),
                    notReady: null,
                    time,
                    logger
                );
            }

            if (otlp is not null)
                telemetry.StartExport(otlp, time, logger);
            return telemetry;
        }
        catch
        {
            await telemetry.DisposeAsync();
            throw;
        }
    }

    /// <summary>Exports through the exporters of the in-process node. Returns null if the node has none.</summary>
    public static WorkerTelemetry? StartOn(BrokerNode node, BrokerConfig config, TimeProvider time, ILoggerFactory loggers)
    {
        var otlp = OtlpOptions.Of(config);
        if (node.MetricsEndPoint is null && otlp is null)
            return null;
        var logger = loggers.CreateLogger("Barnabas.Telemetry");
        var telemetry = new WorkerTelemetry(time, logger);
        node.ServeAdditionalMetrics(telemetry.Read);
        if (otlp is not null)
            telemetry.StartExport(otlp with { TracesRatio = 0, IsWorker = true }, time, logger);
        return telemetry;
    }

    /// <summary>Exports the states of a started worker's connectors and tasks.</summary>
    public void ExportTaskStates(ConnectNode node) => _worker = node;

    /// <summary>Exports the expiry of the certificates of the HTTPS listeners.</summary>
    public void ExportCertificates(Func<IEnumerable<(string Address, DateTimeOffset Expiry)>> read) => _certificates = read;

    public async ValueTask DisposeAsync()
    {
        if (_endpoint is not null)
            await _endpoint.DisposeAsync();
        if (_export is not null)
            await _export.DisposeAsync();
        _metrics.Dispose();
    }

    private IReadOnlyList<MetricSample> Read() =>
        [.. _metrics.Read(), .. _readStates(), .. _certificates().Select(one => CertificateMetrics.Expiry(one.Address, one.Expiry))];

    // A separate method, so that OpenTelemetry is loaded only if it is used.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void StartExport(OtlpOptions options, TimeProvider time, ILogger logger) => _export = OtlpExport.Start(options, Read, time, logger);
}
