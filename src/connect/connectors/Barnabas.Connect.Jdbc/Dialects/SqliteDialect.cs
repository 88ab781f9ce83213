using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The SQLite dialect. Times are stored as sortable text in <c>db.timezone</c>.</summary>
/// <param name="address">The file, optionally followed by a question mark and pragmas, as in the JDBC driver. A <c>file:</c> URI is passed to SQLite.</param>
/// <param name="isQuoting">Whether names are quoted.</param>
/// <param name="zone">The time zone of stored times.</param>
internal sealed class SqliteDialect(string address, bool isQuoting, TimeZoneInfo zone) : IDatabaseDialect
{
    private readonly string _file = address.StartsWith("file:", StringComparison.Ordinal) ? address : address.Split('?')[0];

    public string Name => "SqliteDatabaseDialect";

    public string Place => _file;

    public ISourceDialect Source { get; } = new SqliteSource(zone);

    public ISinkDialect Sink { get; } = new SqliteSink(zone);

    public async Task<DbConnection> OpenAsync(CancellationToken cancellationToken)
    {
        // A pool would keep a file open that was replaced since.
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = _file, Pooling = false }.ToString());
        try
        {
            await connection.OpenAsync(cancellationToken);
            foreach (var pragma in address[_file.Length..].Split(['?', '&'], StringSplitOptions.RemoveEmptyEntries))
            {
                await using var command = connection.CreateCommand();
                command.CommandText = "pragma " + pragma;
                await command.ExecuteNonQueryAsync(cancellationToken);
            }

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
        parameter.ParameterName = "$" + (command.Parameters.Count + 1).ToString(CultureInfo.InvariantCulture);
        parameter.Value = value is DateTime instant ? SqliteTypes.TextOf(instant, zone) : value;
        command.Parameters.Add(parameter);
        return parameter.ParameterName;
    }

    public async Task<IReadOnlyList<TableId>> TablesAsync(
        DbConnection connection,
        string? schemaPattern,
        IReadOnlyList<string> types,
        CancellationToken cancellationToken
    )
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "select name, type from sqlite_master where name not like 'sqlite\\_%' escape '\\' order by name";
        var tables = new List<TableId>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
            if (types.Contains(reader.GetString(1), StringComparer.OrdinalIgnoreCase))
                tables.Add(new TableId(null, reader.GetString(0)));
        return tables;
    }

    public async Task<IReadOnlyList<ColumnDefinition>> ColumnsAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText =
            $"select name, type, \"notnull\", pk, hidden, count(nullif(pk, 0)) over () from "
            + $"pragma_table_xinfo({AddParameter(command, table.Name)}) where hidden <> 1";
        var columns = new List<ColumnDefinition>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            // A rowid alias is never null, although it is not declared NOT NULL.
            var isRowId = reader.GetInt64(3) > 0 && reader.GetInt64(5) == 1 && reader.GetString(1).Equals("INTEGER", StringComparison.OrdinalIgnoreCase);
            columns.Add(
                new ColumnDefinition(reader.GetString(0), reader.GetString(1), reader.GetInt64(2) == 0 && !isRowId, reader.GetInt64(3) > 0, null, null)
                {
                    IsAutoIncrement = isRowId,
                    IsGenerated = reader.GetInt64(4) > 1,
                }
            );
        }

        return columns;
    }
}
