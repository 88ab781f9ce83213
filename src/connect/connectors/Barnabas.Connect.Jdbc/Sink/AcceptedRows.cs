using System.Globalization;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>The rows that the database has accepted in one write, as evidence about the rows that it has rejected. Performs no I/O.</summary>
internal sealed class AcceptedRows
{
    // Longer than a yearly partition, so that the rows of a partition that has not been created yet are never outliers.
    private static readonly TimeSpan MaxDistance = TimeSpan.FromDays(2 * 366);

    private readonly Dictionary<TableId, List<Row>> _rows = [];
    private readonly Dictionary<(TableId Table, string Column), (DateTime? Min, DateTime? Max)> _ranges = [];

    public void Add(IEnumerable<Row> rows)
    {
        _ranges.Clear();
        foreach (var row in rows)
            (_rows.GetValueOrDefault(row.Plan.Table) ?? (_rows[row.Plan.Table] = [])).Add(row);
    }

    public bool Contains(TableId table) => _rows.ContainsKey(table);

    /// <summary>Whether a row has a time in one of the columns that is years from those of all accepted rows, as after a reset of a device's clock.</summary>
    public bool IsOutlier(Row row, IReadOnlyList<string> columns) =>
        columns.Any(column =>
            TimeOf(row, column) is { } time && RangeOf(row.Plan.Table, column) is var (min, max) && (min - time > MaxDistance || time - max > MaxDistance)
        );

    private static DateTime? TimeOf(Row row, string column) =>
        row
            .Plan.Write?.Columns.Select((written, index) => written.Target.Name == column ? row.Values[index] : null)
            .FirstOrDefault(value => value is not null) switch
        {
            DateTime time => time,
            DateTimeOffset time => time.UtcDateTime,
            DateOnly date => date.ToDateTime(default),
            string text when DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) => time.UtcDateTime,
            long number => FromEpoch(number),
            double number => FromEpoch(number),
            _ => null,
        };

    // The magnitude shows the unit, well enough for a comparison of years.
    private static DateTime FromEpoch(double number)
    {
        const double MaxSeconds = 5e10;
        for (var unit = 0; unit < 3 && Math.Abs(number) > MaxSeconds; unit++)
            number /= 1000;
        return DateTime.UnixEpoch.AddSeconds(double.IsNaN(number) ? 0 : Math.Clamp(number, -MaxSeconds, MaxSeconds));
    }

    private (DateTime? Min, DateTime? Max) RangeOf(TableId table, string column)
    {
        if (_ranges.TryGetValue((table, column), out var known))
            return known;
        var times = _rows.GetValueOrDefault(table, []).ConvertAll(row => TimeOf(row, column));
        return _ranges[(table, column)] = (times.Min(), times.Max());
    }
}
