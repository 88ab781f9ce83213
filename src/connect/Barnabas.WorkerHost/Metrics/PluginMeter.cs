using System.Diagnostics.Metrics;
using System.Globalization;
using Barnabas.Broker.Telemetry;
using Microsoft.Extensions.Logging;

namespace Barnabas.WorkerHost.Metrics;

/// <summary>Aggregates the measurements of one connector or task instance into a bounded set of series. Thread-safe.</summary>
internal sealed partial class PluginMeter : IDisposable
{
    public const int MaxSeries = 200;

    private const int MaxTags = 8;
    private const int MaxTextLength = 200;

    // MirrorMaker's metrics keep Apache Kafka's names. They have a series per partition, so only the worker's limit applies to them.
    private const string MirrorPrefix = "kafka.connect.mirror.";

    private readonly Lock _gate = new();
    private readonly MeterListener _listener = new();
    private readonly (string Name, string Value)[] _labels;
    private readonly string _owner;
    private readonly ILogger _logger;
    private readonly Dictionary<string, MetricSample> _recorded = [];
    private Dictionary<string, MetricSample> _observed = [];
    private Dictionary<string, MetricSample> _observing = [];
    private Task _observation = Task.CompletedTask;
    private volatile bool _hasObservables;
    private volatile int _maxSeries = MaxSeries;
    private int _instruments;
    private int _hasLoggedLimit;
    private bool _hasLoggedFailure;

    /// <param name="meter">The instance's meter, whose tags name the connector and the task.</param>
    /// <param name="disposed">Called, possibly several times, when that meter has been disposed.</param>
    /// <param name="logger">The log.</param>
    public PluginMeter(Meter meter, Action disposed, ILogger logger)
    {
        _labels = [.. (meter.Tags ?? []).Select(tag => (tag.Key, TextOf(tag.Value))).OrderBy(label => label.Key, StringComparer.Ordinal)];
        _owner = string.Join(", ", _labels.Select(label => $"{label.Name} {label.Value}"));
        _logger = logger;
        _listener.MeasurementsCompleted = (_, _) => disposed();
        Listen<byte>();
        Listen<short>();
        Listen<int>();
        Listen<long>();
        Listen<float>();
        Listen<double>();
        Listen<decimal>();
    }

    /// <summary>Starts to collect an instrument of the meter.</summary>
    public void Add(Instrument instrument)
    {
        if (Interlocked.Increment(ref _instruments) > MaxSeries)
        {
            ReportLimit();
            return;
        }

        if (instrument.Name.StartsWith(MirrorPrefix, StringComparison.Ordinal))
            _maxSeries = PluginMetrics.MaxSeries;
        if (instrument.IsObservable)
            _hasObservables = true;
        _listener.EnableMeasurementEvents(instrument, Aggregation.Of(instrument));
    }

    /// <summary>
    /// Runs the callbacks of observable instruments. They are plugin code and may block, so they get a dedicated thread. Returns a completed task if the
    /// previous run has not ended.
    /// </summary>
    public Task ObserveAsync()
    {
        lock (_gate)
        {
            if (!_hasObservables || !_observation.IsCompleted)
                return Task.CompletedTask;
            return _observation = Task.Factory.StartNew(Observe, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>The current series, each with a key that identifies its name and labels.</summary>
    public List<KeyValuePair<string, MetricSample>> Read()
    {
        lock (_gate)
            return [.. _recorded.Concat(_observed).Take(_maxSeries).Select(pair => KeyValuePair.Create($"{_owner}\0{pair.Key}", pair.Value))];
    }

    public void Dispose() => _listener.Dispose();

    private static string TextOf(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";

    private static string Truncate(string text) => text.Length <= MaxTextLength ? text : text[..MaxTextLength];

    private static string Sanitize(string name) => string.Concat(Truncate(name).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metrics of {Owner} exceed {Limit} series. Further series are dropped.")]
    private static partial void LogLimit(ILogger logger, string owner, int limit);

    [LoggerMessage(Level = LogLevel.Warning, Message = "An observable instrument of {Owner} threw {Type}. Its series are omitted while it fails.")]
    private static partial void LogFailure(ILogger logger, string owner, string type);

    private void Listen<T>()
        where T : struct, System.Numerics.INumberBase<T> =>
        _listener.SetMeasurementEventCallback<T>(
            (instrument, value, tags, state) => Record((Aggregation)state!, instrument.IsObservable, double.CreateTruncating(value), tags)
        );

    private void Observe()
    {
        try
        {
            _listener.RecordObservableInstruments();
        }
        catch (Exception error)
        {
            // Only the type is logged: this logger does not mask the connector's secrets.
            if (!_hasLoggedFailure)
                LogFailure(_logger, _owner, error.GetBaseException().GetType().FullName!);
            _hasLoggedFailure = true;
        }

        lock (_gate)
            (_observed, _observing) = (_observing, []);
    }

    private void Record(Aggregation aggregation, bool isObserved, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var labels = tags.IsEmpty ? [] : LabelsOf(tags);
        var suffix = labels.Length == 0 ? "" : string.Concat(labels.Select(label => $"\0{label.Name}\0{label.Value}"));
        bool isStored;
        lock (_gate)
        {
            isStored = Store(aggregation.Name, value) && (aggregation.CountName is null || Store(aggregation.CountName, 1));
        }

        if (!isStored)
            ReportLimit();

        bool Store(string name, double amount)
        {
            var series = isObserved ? _observing : _recorded;
            var key = name + suffix;
            if (series.TryGetValue(key, out var sample))
                series[key] = sample with { Value = aggregation.IsSum ? sample.Value + amount : amount };
            else if (_recorded.Count + _observing.Count >= _maxSeries)
                return false;
            else
                series[key] = new MetricSample(name, aggregation.Kind, aggregation.Help, amount, [.. _labels, .. labels]);
            return true;
        }
    }

    // A tag cannot replace the labels that name the connector, the task and the flow.
    private (string Name, string Value)[] LabelsOf(ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
        [
            .. tags.ToArray()
                .Select(tag => (Name: Sanitize(tag.Key).TrimStart('_'), Value: Truncate(TextOf(tag.Value))))
                .Where(label =>
                    label.Name is not ("" or "connector" or "task") && !_labels.Any(own => own.Name == label.Name) && !char.IsAsciiDigit(label.Name[0])
                )
                .DistinctBy(label => label.Name)
                .OrderBy(label => label.Name, StringComparer.Ordinal)
                .Take(MaxTags),
        ];

    private void ReportLimit()
    {
        if (Interlocked.Exchange(ref _hasLoggedLimit, 1) == 0)
            LogLimit(_logger, _owner, _maxSeries);
    }

    /// <summary>How an instrument's measurements become series. A histogram has a second series, <paramref name="CountName"/>.</summary>
    private sealed record Aggregation(string Name, MetricKind Kind, string Help, bool IsSum, string? CountName = null)
    {
        public static Aggregation Of(Instrument instrument)
        {
            var name = (instrument.Name.StartsWith(MirrorPrefix, StringComparison.Ordinal) ? "" : "kafka_connect_plugins_") + Sanitize(instrument.Name);
            var help = Truncate(instrument.Description ?? instrument.Name);
            var type = instrument.GetType().IsGenericType ? instrument.GetType().GetGenericTypeDefinition() : null;
            if (type == typeof(Histogram<>))
                return new(name + "_sum", MetricKind.Counter, help, IsSum: true, name + "_count");
            if (type != typeof(Counter<>) && type != typeof(ObservableCounter<>))
                return new(name, MetricKind.Gauge, help, type == typeof(UpDownCounter<>));
            return new(name.EndsWith("_total", StringComparison.Ordinal) ? name : name + "_total", MetricKind.Counter, help, !instrument.IsObservable);
        }
    }
}
