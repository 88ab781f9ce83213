using System.Diagnostics.Metrics;
using Barnabas.Broker.Telemetry;
using Microsoft.Extensions.Logging;

namespace Barnabas.WorkerHost.Metrics;

/// <summary>Collects the metrics of all connectors and tasks in this process. An instance's series disappear when its meter is disposed. Thread-safe.</summary>
internal sealed class PluginMetrics : IDisposable
{
    /// <summary>The name of the meters that the worker gives to connectors and tasks.</summary>
    public const string MeterName = "Barnabas.Connect.Plugins";

    public const int MaxSeries = 10_000;

    private static readonly TimeSpan ObservationTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<Meter, PluginMeter> _meters = [];
    private readonly MeterListener _discovery = new();
    private readonly ILogger _logger;

    public PluginMetrics(ILogger logger)
    {
        _logger = logger;
        _discovery.InstrumentPublished = (instrument, _) => Add(instrument);
        _discovery.Start();
    }

    /// <summary>Reads all series. An observable instrument that does not return within a second keeps its previous values.</summary>
    public IReadOnlyList<MetricSample> Read()
    {
        _ = Task.WaitAll([.. Meters().Select(meter => meter.ObserveAsync())], ObservationTimeout);

        // A restarted task and its predecessor can briefly have the same series. The newer one wins.
        var all = Meters().Reverse().SelectMany(meter => meter.Read()).DistinctBy(series => series.Key).Select(series => series.Value).ToList();
        return
        [
            .. all.TakeLast(MaxSeries),
            new("barnabas_connect_plugin_series_omitted", MetricKind.Gauge, "Plugin series above the worker's limit.", Math.Max(0, all.Count - MaxSeries)),
        ];
    }

    public void Dispose()
    {
        _discovery.Dispose();
        foreach (var meter in Meters())
            meter.Dispose();
    }

    private IEnumerable<PluginMeter> Meters()
    {
        lock (_gate)
            return _meters.Values.ToList();
    }

    private void Add(Instrument instrument)
    {
        var source = instrument.Meter;
        if (source.Name != MeterName)
            return;
        PluginMeter? meter;
        lock (_gate)
        {
            if (!_meters.TryGetValue(source, out meter))
                _meters[source] = meter = new PluginMeter(source, () => Remove(source), _logger);
        }

        meter.Add(instrument);
    }

    private void Remove(Meter source)
    {
        lock (_gate)
            _meters.Remove(source);
    }
}
