using System.Data;
using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Data;
using Npgsql;
using NpgsqlTypes;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The source dialect for PostgreSQL. It caches array types, so each task needs its own instance.</summary>
internal sealed class PostgreSqlSource(TimeZoneInfo zone) : ISourceDialect
{
    // Elements of a domain type are read as its base type.
    private const string ElementsQuery = """
        with recursive element(type, delimiter, id, base) as (
          select t.oid, e.typdelim, e.oid, e.typbasetype from pg_type t join pg_type e on e.oid = t.typelem and e.typarray = t.oid
          where t.oid = any(string_to_array($1, ',')::oid[])
          union all select type, delimiter, b.oid, b.typbasetype from element join pg_type b on b.oid = base)
        select type, delimiter::text, id from element where base = 0
        """;

    private const string TimeFormat = "yyyy-MM-dd HH:mm:ss.ffffffzzz";
    private const string SyntaxOrAccess = "42";

    private static readonly string[] Missing = [PostgresErrorCodes.InvalidSchemaName, PostgresErrorCodes.InvalidCatalogName];

    private readonly Dictionary<uint, ArrayElement?> _elements = [];

    public async Task<IReadOnlyList<ResultColumn>> DescribeAsync(DbConnection connection, string query, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(query, (NpgsqlConnection)connection);
        await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SchemaOnly, cancellationToken);
        return [.. Enumerable.Range(0, reader.FieldCount).Select(column => new ResultColumn(reader.GetName(column), reader.GetDataTypeName(column)))];
    }

    public async Task<DbDataReader> ExecuteAsync(DbCommand command, CancellationToken cancellationToken)
    {
        var query = (NpgsqlCommand)command;
        while (true)
        {
            uint[] types;
            query.UnknownResultTypeList = null;
            await using (var description = await query.ExecuteReaderAsync(CommandBehavior.SchemaOnly, cancellationToken))
                types = TypesOf(description);
            await LearnAsync(query, types, cancellationToken);
            // For types marked as unknown, Npgsql returns the server's text.
            query.UnknownResultTypeList = [.. types.Select(type => !PostgreSqlTypes.IsBinary(type))];
            var reader = await query.ExecuteReaderAsync(cancellationToken);
            if (TypesOf(reader).AsSpan().SequenceEqual(types))
                return reader;
            // The table was altered in the meantime.
            await reader.DisposeAsync();
        }
    }

    public RowReader ReaderFor(DbDataReader reader, string schemaName, ValueMapping mapping, IReadOnlySet<string> required)
    {
        var result = (NpgsqlDataReader)reader;
        var builder = SchemaBuilder.Struct().Named(schemaName);
        var columns = new List<Func<DbDataReader, object>>();
        for (var at = 0; at < result.FieldCount; at++)
        {
            var id = result.GetDataTypeOID(at);
            var type = PostgreSqlTypes.Of(at, id, result.GetDataTypeName(at), _elements.GetValueOrDefault(id), mapping, zone);
            if (mapping.NeedsMicroseconds(result.GetName(at), TimeSpan.TicksPerMicrosecond))
                type = TimestampColumn.WithMicroseconds(type);
            builder.Field(result.GetName(at), type.Schema.Optional(!required.Contains(result.GetName(at))).Build());
            columns.Add(type.Read);
        }

        return new RowReader(builder.Build(), columns);
    }

    public string AddText(DbCommand command, string value)
    {
        command.Parameters.Add(new NpgsqlParameter { Value = value, NpgsqlDbType = NpgsqlDbType.Unknown });
        return "$" + command.Parameters.Count.ToString(CultureInfo.InvariantCulture);
    }

    public async Task<DateTime> NowAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("select current_timestamp", (NpgsqlConnection)connection);
        return (DateTime)(await command.ExecuteScalarAsync(cancellationToken))!;
    }

    public string? TimeOf(DbDataReader reader, int column) =>
        reader.IsDBNull(column) ? null : PostgreSqlTypes.TimeOf(reader, column, ((NpgsqlDataReader)reader).GetDataTypeOID(column));

    // A column without a time zone ignores the offset in this text.
    public string TimeOf(DateTime instant) => WallClock.LowerBound(instant, zone).ToString(TimeFormat, CultureInfo.InvariantCulture);

    // A date column ignores the time in this text, so the current day is excluded.
    public string EndOf(DateTime now, string typeName) => TimeOf(now);

    public DateTime? InstantOf(string time)
    {
        if (!DateTime.TryParse(time, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var parsed))
            return null;
        return parsed.Kind == DateTimeKind.Utc ? parsed : WallClock.InstantOf(parsed, zone);
    }

    public bool IsRefusal(DbException error) =>
        error is PostgresException refused && (refused.SqlState.StartsWith(SyntaxOrAccess, StringComparison.Ordinal) || Missing.Contains(refused.SqlState));

    private static uint[] TypesOf(NpgsqlDataReader reader) => [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetDataTypeOID)];

    private async Task LearnAsync(NpgsqlCommand query, uint[] types, CancellationToken cancellationToken)
    {
        var unknown = types.Where(type => !PostgreSqlTypes.IsKnown(type) && !_elements.ContainsKey(type)).Distinct().ToList();
        if (unknown.Count == 0)
            return;
        await using var command = new NpgsqlCommand(ElementsQuery, query.Connection, query.Transaction);
        command.Parameters.Add(new NpgsqlParameter { Value = string.Join(',', unknown) });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            _elements[reader.GetFieldValue<uint>(0)] = new ArrayElement(reader.GetFieldValue<uint>(2), reader.GetString(1)[0]);
        foreach (var type in unknown)
            _elements.TryAdd(type, null);
    }
}
