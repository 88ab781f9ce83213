using System.Diagnostics.Metrics;
using Barnabas.Broker.Telemetry;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Barnabas.Server.Otlp;

/// <summary>Exposes a node's metrics to OpenTelemetry, with one instrument per <c>/metrics</c> name. Not thread-safe.</summary>
internal sealed class MetricsBridge : IDisposable
{
    private const int MaxNames = 1_000;
    private const int MinSeries = 200;
    private const int ExportTimeoutMs = 10_000;

    private readonly Meter _meter;
    private readonly BaseExportingMetricReader _reader;
    private readonly MeterProvider _provider;
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);
    private int? _initialCount;
    private ILookup<string, MetricSample> _samples = Array.Empty<MetricSample>().ToLookup(sample => sample.Name);

    public MetricsBridge(string meterName, OtlpMetricExporter exporter, ResourceBuilder resource)
    {
        _meter = new Meter(meterName);
        _reader = new BaseExportingMetricReader(exporter);
        _provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(meterName)
            .SetResourceBuilder(resource)
            .SetMaxMetricStreams(MaxNames)
            .AddView(Limit)
            .AddReader(_reader)
            .Build();
    }

    /// <summary>
    /// Whether this bridge can be reused for the given samples. False if a time series has disappeared or too many were added, because OpenTelemetry fixes an
    /// instrument's capacity at creation and does not reclaim the capacity of removed series.
    /// </summary>
    public bool Fits(IReadOnlyList<MetricSample> samples)
    {
        return _initialCount is null
            || (
                samples.Count <= _initialCount + (MinSeries / 2)
                && samples.Select(KeyOf).ToHashSet().IsSupersetOf(_samples.SelectMany(all => all).Select(KeyOf))
            );

        static string KeyOf(MetricSample sample) => sample.Name + string.Concat(sample.Labels);
    }

    /// <summary>Sends the samples.</summary>
    /// <returns>False if the export failed.</returns>
    public bool Export(IReadOnlyList<MetricSample> samples)
    {
        _initialCount ??= samples.Count;
        _samples = samples.ToLookup(sample => sample.Name, StringComparer.Ordinal);
        foreach (var family in _samples)
        {
            if (_known.Count < MaxNames && _known.Add(family.Key))
                Add(family.Key, family.First());
        }
        return _reader.Collect(ExportTimeoutMs);
    }

    public void Dispose()
    {
        _provider.Dispose();
        _meter.Dispose();
    }

    private void Add(string name, in MetricSample sample)
    {
        if (sample.Kind == MetricKind.Counter)
            _meter.CreateObservableCounter(name, () => Measurements(name), unit: null, sample.Help);
        else
            _meter.CreateObservableGauge(name, () => Measurements(name), unit: null, sample.Help);
    }

    private IEnumerable<Measurement<double>> Measurements(string name) =>
        _samples[name]
            .Select(sample => new Measurement<double>(sample.Value, sample.Labels.Select(label => KeyValuePair.Create(label.Name, (object?)label.Value))));

    // Capacity is preallocated. Reserve twice the current series count to allow for new topics.
    private MetricStreamConfiguration Limit(Instrument instrument) => new() { CardinalityLimit = Math.Max(MinSeries, 2 * _samples[instrument.Name].Count()) };
}
