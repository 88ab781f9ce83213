using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Data;
using Microsoft.Data.Sqlite;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The source dialect for SQLite. Times are compared in their stored form, which is usually text.</summary>
internal sealed class SqliteSource(TimeZoneInfo zone) : ISourceDialect
{
    // SQLITE_ERROR (syntax, missing table or column), SQLITE_PERM, SQLITE_AUTH and SQLITE_NOTADB.
    private static readonly int[] PermanentErrorCodes = [1, 3, 23, 26];

    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(DbConnection connection, string query, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = $"select * from (\n{query}\n) limit 0";
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        return [.. Enumerable.Range(0, reader.FieldCount).Select(column => new ResultColumn(reader.GetName(column), reader.GetDataTypeName(column)))];
    }

    public Task<DbDataReader> ExecuteAsync(DbCommand command, CancellationToken cancellationToken) => command.ExecuteReaderAsync(cancellationToken);

    public RowReader ReaderFor(DbDataReader reader, string schemaName, ValueMapping mapping, IReadOnlySet<string> required)
    {
        var builder = SchemaBuilder.Struct().Named(schemaName);
        var columns = new List<Func<DbDataReader, object>>();
        for (var at = 0; at < reader.FieldCount; at++)
        {
            var type = SqliteTypes.Of(at, reader.GetDataTypeName(at).ToUpperInvariant(), mapping.Timestamps, zone);
            if (mapping.NeedsMicroseconds(reader.GetName(at), TimeSpan.TicksPerMicrosecond))
                type = TimestampColumn.WithMicroseconds(type);
            builder.Field(reader.GetName(at), type.Schema.Optional(!required.Contains(reader.GetName(at))).Build());
            columns.Add(type.Read);
        }

        return new RowReader(builder.Build(), columns);
    }

    public string AddText(DbCommand command, string value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = "$" + (command.Parameters.Count + 1).ToString(CultureInfo.InvariantCulture);
        parameter.Value = value;
        command.Parameters.Add(parameter);
        return parameter.ParameterName;
    }

    public async Task<DateTime> NowAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "select strftime('%Y-%m-%d %H:%M:%f', 'now')";
        return SqliteTypes.InstantOf((string)(await command.ExecuteScalarAsync(cancellationToken))!, TimeZoneInfo.Utc)!.Value;
    }

    public string? TimeOf(DbDataReader reader, int column) => reader.IsDBNull(column) ? null : reader.GetString(column);

    public string TimeOf(DateTime instant) => SqliteTypes.TextOf(WallClock.LowerBound(instant, zone).DateTime, TimeZoneInfo.Utc);

    // CURRENT_TIMESTAMP has no fractional seconds, so rows with the current second's timestamp can still be written.
    public string EndOf(DateTime now, string typeName) =>
        typeName.Equals("date", StringComparison.OrdinalIgnoreCase) ? TimeOf(now).Split(' ')[0] : TimeOf(WallClock.WholeSecond(now).AddMilliseconds(-1));

    public DateTime? InstantOf(string time) => SqliteTypes.InstantOf(time, zone);

    public bool IsRefusal(DbException error) => error is SqliteException refused && PermanentErrorCodes.Contains(refused.SqliteErrorCode);
}
