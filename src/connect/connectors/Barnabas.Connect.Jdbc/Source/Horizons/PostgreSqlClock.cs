using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Jdbc.Dialects;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>
/// The clock of a column without a time zone if <c>db.timezone</c> is unset. <c>now()</c> writes the server's local time, and many applications write UTC.
/// The clock that is behind is safe for both, so it applies until the column has a value that only the other one explains. Not thread-safe.
/// </summary>
internal sealed class PostgreSqlClock
{
    // Clocks of different hosts differ, and so does a rounded value.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(5);

    private bool _isAhead;

    public static bool HasZone(string type) => type == "timestamptz" || type.EndsWith("with time zone", StringComparison.Ordinal);

    /// <summary>Returns the UTC offset of the column's clock at <see cref="NewRows.End"/>.</summary>
    public async Task<TimeSpan> ReadOffsetAsync(DbConnection connection, NewRows rows, CancellationToken cancellationToken)
    {
        var type = rows.Criteria.TimeType;
        var name = ((NpgsqlConnection)connection).Timezone;
        if (name is "UTC" or "Etc/UTC" || !(type is "timestamp" or "date" || type.EndsWith("without time zone", StringComparison.Ordinal)))
            return TimeSpan.Zero;
        await using var command = connection.CreateCommand();
        command.CommandText = "select extract(timezone from now())::int";
        var current = TimeSpan.FromSeconds((int)(await command.ExecuteScalarAsync(cancellationToken))!);
        var local = TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? WallClock.LowerBound(rows.End, zone).Offset : current;
        var isEast = current > TimeSpan.Zero;
        if (!_isAhead && current != TimeSpan.Zero)
        {
            var now = rows.End + rows.Delay + Tolerance;
            var (behind, ahead) = isEast ? (now, now + current) : (now + current, now);
            command.CommandText = $"SELECT 1 {rows.Query.From("")} WHERE {rows.Column} > {Add(behind)} AND {rows.Column} <= {Add(ahead)} LIMIT 1";
            _isAhead = await command.ExecuteScalarAsync(cancellationToken) is not null;
        }

        return _isAhead == isEast ? local : TimeSpan.Zero;

        string Add(DateTime time) => rows.Criteria.Dialect.AddText(command, time.ToString("s", CultureInfo.InvariantCulture));
    }
}
