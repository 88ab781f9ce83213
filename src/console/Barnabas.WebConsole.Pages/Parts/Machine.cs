using System.Globalization;
using System.Text.Json;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts;

/// <summary>The state of a machine in the factory monitoring demo, based on its latest readings.</summary>
internal sealed class Machine(int id)
{
    // The defaults of bin/barnabas fms analyser. Thresholds in alerts override them.
    private const double SensorThreshold = 90;
    private const double MotorThreshold = 1500;
    private const int PointsKept = 300;

    private static readonly Dictionary<string, double> Thresholds = new(StringComparer.Ordinal);

    private readonly Queue<(long Timestamp, double Value)> _history = new();

    public int Id => id;

    public bool IsCritical { get; set; }

    public bool HasFailed { get; private set; }

    public IReadOnlyList<Measure> Measures { get; private set; } = [];

    /// <summary>Reads a record of <c>sensor-data</c>, with or without the schema that Kafka Connect puts around it.</summary>
    /// <returns>Null if the record is not a sensor reading.</returns>
    public static (int Id, bool HasFailed, IReadOnlyList<Measure> Measures)? Read(RecordRow record)
    {
        if (Parse(record.Value) is not { ValueKind: JsonValueKind.Object } json)
            return null;
        if (json.TryGetProperty("payload", out var payload) && payload.ValueKind == JsonValueKind.Object)
            json = payload;
        if (DeviceOf(json) is not { } number)
            return null;
        var measures = json.EnumerateObject()
            .Where(property => property.Value.ValueKind == JsonValueKind.Number && property.Name != "deviceId")
            .Select(property => new Measure(property.Name, property.Value.GetDouble(), ThresholdOf(property.Name)));
        return (number, json.TryGetProperty("isFail", out var failed) && failed.ValueKind == JsonValueKind.True, [.. measures]);
    }

    /// <summary>Reads a record of <c>sensor-alerts</c>.</summary>
    /// <returns>Null if the record is not an alert.</returns>
    public static (int Id, bool IsCritical, string What)? ReadAlert(RecordRow record)
    {
        if (
            Parse(record.Value) is not { ValueKind: JsonValueKind.Object } json
            || DeviceOf(json) is not { } number
            || Field(json, "status", JsonValueKind.String) is not { } status
        )
            return null;
        var what = new List<string>();
        if (json.TryGetProperty("alerts", out var alerts) && alerts.ValueKind == JsonValueKind.Array)
        {
            foreach (var alert in alerts.EnumerateArray())
            {
                if (
                    Field(alert, "name", JsonValueKind.String)?.GetString() is not { } name
                    || Field(alert, "value", JsonValueKind.Number) is not { } value
                    || Field(alert, "threshold", JsonValueKind.Number)?.GetDouble() is not { } threshold
                )
                    continue;
                Thresholds[name] = threshold;
                what.Add(string.Create(CultureInfo.InvariantCulture, $"{name} {value.GetDouble():0.0} > {threshold:0.#}"));
            }
        }
        if (json.TryGetProperty("isFail", out var failed) && failed.ValueKind == JsonValueKind.True)
            what.Add(Localizer.Of("failed"));
        return (number, status.GetString() == "CRITICAL", string.Join(", ", what));
    }

    public void Take((int Id, bool HasFailed, IReadOnlyList<Measure> Measures) reading, long timestamp)
    {
        (HasFailed, Measures) = (reading.HasFailed, reading.Measures);
        IsCritical = HasFailed || Measures.Any(measure => measure.IsOver);
        if (Measures.Count == 0)
            return;
        _history.Enqueue((timestamp, Measures[0].Value));
        if (_history.Count > PointsKept)
            _history.Dequeue();
    }

    public IReadOnlyList<Point> History(DateTimeOffset now) =>
        [.. _history.Select(point => new Point((now.ToUnixTimeMilliseconds() - point.Timestamp) / 1000.0, point.Value))];

    // These topics may contain arbitrary data.
    private static JsonElement? Field(JsonElement json, string name, JsonValueKind kind) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var field) && field.ValueKind == kind ? field : null;

    private static int? DeviceOf(JsonElement json) => Field(json, "deviceId", JsonValueKind.Number)?.TryGetInt32(out var number) is true ? number : null;

    private static double ThresholdOf(string name) =>
        Thresholds.GetValueOrDefault(name, name.StartsWith("motor", StringComparison.Ordinal) ? MotorThreshold : SensorThreshold);

    private static JsonElement? Parse(Content content)
    {
        if (content is not { Kind: ContentKind.Json, IsWhole: true })
            return null;
        using var json = JsonDocument.Parse(content.Text);
        return json.RootElement.Clone();
    }
}

/// <summary>One measurement of a machine.</summary>
/// <param name="Name">The sensor name.</param>
/// <param name="Value">The last value.</param>
/// <param name="Threshold">The value above which the machine is critical.</param>
internal sealed record Measure(string Name, double Value, double Threshold)
{
    public bool IsOver => Value > Threshold;
}
