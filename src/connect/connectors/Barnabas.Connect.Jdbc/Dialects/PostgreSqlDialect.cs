using System.Data.Common;
using System.Globalization;
using Barnabas.Connect.Errors;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The PostgreSQL dialect, using Npgsql.</summary>
internal sealed class PostgreSqlDialect(PostgreSqlAddress address, bool isQuoting, TimeZoneInfo zone) : IDatabaseDialect
{
    private const string TablesQuery = """
        select n.nspname, c.relname
        from pg_class c join pg_namespace n on n.oid = c.relnamespace
        where n.nspname not in ('pg_catalog', 'information_schema') and n.nspname not like 'pg_toast%' and n.nspname not like 'pg_temp%'
          and c.relkind::text = any(string_to_array($1, ',')) and (coalesce($2::text, '') = '' or n.nspname like $2)
        order by 1, 2
        """;

    private const string ColumnsQuery = """
        select a.attname, t.typname, not a.attnotnull, coalesce(i.indisprimary, false),
               case when t.typname = 'numeric' and a.atttypmod > 0 then ((a.atttypmod - 4) >> 16) & 65535 end,
               case when t.typname = 'numeric' and a.atttypmod > 0 then (((a.atttypmod - 4) & 2047) # 1024) - 1024 end,
               format_type(a.atttypid, a.atttypmod),
               coalesce(to_jsonb(a) ->> 'attidentity', '') <> '' or coalesce(pg_get_expr(d.adbin, d.adrelid) like '%nextval(%', false),
               coalesce(to_jsonb(a) ->> 'attgenerated', '') <> '',
               has_column_privilege(a.attrelid, a.attnum, 'select')
        from pg_attribute a
        join pg_type t on t.oid = a.atttypid
        left join pg_index i on i.indrelid = a.attrelid and i.indisprimary and a.attnum = any(i.indkey)
        left join pg_attrdef d on d.adrelid = a.attrelid and d.adnum = a.attnum
        where a.attrelid = to_regclass($1) and a.attnum > 0 and not a.attisdropped
        order by a.attnum
        """;

    // Values are read as text, so their format must not depend on server settings.
    private const string Formats = "set datestyle = iso; set intervalstyle = postgres; set bytea_output = hex; set extra_float_digits = 3";

    public string Name => "PostgreSqlDatabaseDialect";

    public string Place => address.Place;

    public IReadOnlyList<string> Remarks => address.Remarks;

    public ISourceDialect Source { get; } = new PostgreSqlSource(zone);

    public ISinkDialect Sink { get; } = new PostgreSqlSink(isQuoting, zone);

    public async Task<DbConnection> OpenAsync(CancellationToken cancellationToken)
    {
        var connection = address.Connect();
        try
        {
            await connection.OpenAsync(cancellationToken);
            await using var formats = new NpgsqlCommand(Formats, connection);
            await formats.ExecuteNonQueryAsync(cancellationToken);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public string Quote(string identifier) => isQuoting ? "\"" + identifier.Replace("\"", "\"\"", StringComparison.Ordinal) + "\"" : identifier;

    public string Quote(TableId table) => table.Schema is null ? Quote(table.Name) : $"{Quote(table.Schema)}.{Quote(table.Name)}";

    public string AddParameter(DbCommand command, object value)
    {
        var parameter = command.CreateParameter();
        parameter.Value = value;
        command.Parameters.Add(parameter);
        return "$" + command.Parameters.Count.ToString(CultureInfo.InvariantCulture);
    }

    public async Task<IReadOnlyList<TableId>> TablesAsync(
        DbConnection connection,
        string? schemaPattern,
        IReadOnlyList<string> types,
        CancellationToken cancellationToken
    )
    {
        await using var command = new NpgsqlCommand(TablesQuery, (NpgsqlConnection)connection);
        // Pass one string, because an array parameter would make Npgsql load all its type information.
        command.Parameters.Add(new NpgsqlParameter { Value = string.Join(',', types.SelectMany(KindsOf)) });
        command.Parameters.Add(new NpgsqlParameter { Value = (object?)schemaPattern ?? DBNull.Value, NpgsqlDbType = NpgsqlTypes.NpgsqlDbType.Text });
        var tables = new List<TableId>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            tables.Add(new TableId(reader.GetString(0), reader.GetString(1)));
        return tables;
    }

    public async Task<IReadOnlyList<string>> PreferredSchemasAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        // The server's default search path is not a choice of the user.
        if (string.IsNullOrEmpty(new NpgsqlConnectionStringBuilder(address.ConnectionString).SearchPath))
            return [];
        await using var command = new NpgsqlCommand("select unnest(current_schemas(false))::text", (NpgsqlConnection)connection);
        var schemas = new List<string>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            schemas.Add(reader.GetString(0));
        return schemas;
    }

    public async Task<IReadOnlyList<ColumnDefinition>> ColumnsAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(ColumnsQuery, (NpgsqlConnection)connection);
        command.Parameters.Add(new NpgsqlParameter { Value = Quote(table) });
        var columns = new List<ColumnDefinition>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            columns.Add(
                new ColumnDefinition(
                    reader.GetString(0),
                    reader.GetString(1),
                    reader.GetBoolean(2),
                    reader.GetBoolean(3),
                    await reader.IsDBNullAsync(4, cancellationToken) ? null : reader.GetInt32(4),
                    await reader.IsDBNullAsync(5, cancellationToken) ? null : reader.GetInt32(5)
                )
                {
                    SqlType = reader.GetString(6),
                    IsAutoIncrement = reader.GetBoolean(7),
                    IsGenerated = reader.GetBoolean(8),
                    IsReadable = reader.GetBoolean(9),
                }
            );
        }

        return columns;
    }

    private static IEnumerable<string> KindsOf(string type) =>
        type.ToUpperInvariant() switch
        {
            "TABLE" => ["r"],
            "PARTITIONED TABLE" => ["p"],
            "VIEW" => ["v"],
            "MATERIALIZED VIEW" => ["m"],
            "FOREIGN TABLE" => ["f"],
            _ => throw new ConnectException($"table.types has {type}; valid values are TABLE, PARTITIONED TABLE, VIEW, MATERIALIZED VIEW and FOREIGN TABLE"),
        };
}
