using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Barnabas.Connect.Jdbc.Source.Horizons;

/// <summary>SQLite has one writer at a time, so rows commit in order. An open transaction can only add rows that have the latest committed timestamp.</summary>
internal sealed class SqliteHorizon : IHorizon
{
    public async Task<Horizon> FindAsync(DbConnection connection, NewRows rows, CancellationToken cancellationToken)
    {
        if (!rows.Criteria.HasTime)
            return new(new ReadBound(rows.End));
        await using var command = connection.CreateCommand();
        command.CommandText = $"SELECT CAST(max({rows.Column}) AS TEXT) {rows.From(command)}";
        if (await command.ExecuteScalarAsync(cancellationToken) is not string highest)
            return Horizon.NoRows;
        if (IsCurrentEpochTime(highest, rows))
            return new(new ReadBound(rows.End, highest));

        // Only the write lock shows a writer. A command would wait for it.
        return (raw.sqlite3_exec(((SqliteConnection)connection).Handle, "BEGIN IMMEDIATE; ROLLBACK") & byte.MaxValue) == raw.SQLITE_BUSY
            ? new(new ReadBound(rows.End, highest), $"the write transaction that may add rows at {highest}")
            : new(new ReadBound(rows.End));
    }

    // A number sorts before every text, so the query's end does not exclude the current second. Its unit is seconds or milliseconds.
    private static bool IsCurrentEpochTime(string value, NewRows rows)
    {
        var end = new DateTimeOffset(rows.End).ToUnixTimeSeconds();
        return long.TryParse(value, CultureInfo.InvariantCulture, out var number) && (IsCurrent(number) || IsCurrent(number / 1000));

        bool IsCurrent(long seconds) => seconds >= end && seconds <= end + rows.Delay.TotalSeconds + 60;
    }
}
