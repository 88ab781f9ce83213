using System.Globalization;
using System.Text;
using System.Text.Json;
using Barnabas.Fms.Analysis;
using Barnabas.Fms.Figures;

namespace Barnabas.Fms.Watching;

/// <summary>The analyser's output so far, by device. Uses no clock. Not thread-safe.</summary>
/// <param name="liveSinceMs">Records older than this are excluded from the latency histogram.</param>
internal sealed class AlertBoard(long liveSinceMs)
{
    private const int MaxDevices = 1_000;

    private readonly SortedDictionary<int, DeviceRow> _rows = [];

    public IReadOnlyCollection<DeviceRow> Rows => _rows.Values;

    public long Readings { get; private set; }

    public long Critical { get; private set; }

    public long Unreadable { get; private set; }

    /// <summary>The latency from a reading's record timestamp to the arrival of its alert.</summary>
    public LatencyHistogram Delays { get; } = new();

    /// <summary>Adds a record and returns its device's row, or null if it is not an alert or there are too many devices.</summary>
    public DeviceRow? Add(ReadOnlySpan<byte> value, long timestampMs, long nowMs)
    {
        if (!AlertParser.TryParse(value, onlySource: false, out var alert))
        {
            Unreadable++;
            return null;
        }

        Readings++;
        if (alert.IsCritical)
            Critical++;
        if (timestampMs >= liveSinceMs)
            Delays.Add(Math.Max(0, nowMs - timestampMs));
        if (!_rows.TryGetValue(alert.DeviceId, out var row))
        {
            if (_rows.Count == MaxDevices)
                return null;
            _rows[alert.DeviceId] = row = new DeviceRow { DeviceId = alert.DeviceId };
        }

        row.Readings++;
        row.Critical += alert.IsCritical ? 1 : 0;
        (row.IsCritical, row.IsFail, row.Averages) = (alert.IsCritical, alert.IsFail, alert.Averages);
        row.Time = Encoding.UTF8.GetString(value[alert.Time]).Trim('"');
        row.Alerts = TextOf(value[alert.Alerts]);
        return row;
    }

    private static string TextOf(ReadOnlySpan<byte> alertsJson)
    {
        if (alertsJson.Length <= 2)
            return "";
        using var list = JsonDocument.Parse(alertsJson.ToArray());
        return string.Join(
            ", ",
            list.RootElement.EnumerateArray()
                .Select(alert =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{alert.GetProperty("name")} {alert.GetProperty("value").GetDouble():0.#} > {alert.GetProperty("threshold").GetDouble():0.#}"
                    )
                )
        );
    }
}
