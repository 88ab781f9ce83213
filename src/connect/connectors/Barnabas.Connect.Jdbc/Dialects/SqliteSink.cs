using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The sink dialect for SQLite, in which even quoted identifiers are case-insensitive.</summary>
internal sealed partial class SqliteSink(TimeZoneInfo zone) : ISinkDialect, IColumnEditor
{
    IForeignKeys ISinkDialect.ForeignKeys => new SqliteForeignKeys(this);

    Omission ISinkDialect.OmissionOf(TableWrite write, TargetColumn column) => write.OmissionWithFlags(column);

    public string Name(string identifier) => Quoted(identifier);

    // These are the only schemas, so any other dot is part of the table name.
    public TableId TableOf(string name) => TableId.Parse(name) is { Schema: null or "main" or "temp" } table ? table : new TableId(null, name);

    public async Task<TargetTable?> FindAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText =
            "select name, type, hidden, exists(select 1 from pragma_table_list($table) where type = 'view'), \"notnull\", dflt_value, "
            + "exists(select 1 from sqlite_master where type = 'trigger' and tbl_name = $table collate nocase), pk > 0 "
            + "from pragma_table_xinfo($table, $schema) where hidden <> 1";
        Add(command, "$table", table.Name);
        Add(command, "$schema", (object?)table.Schema ?? DBNull.Value);
        TargetTable? found = null;
        var columns = new List<TargetColumn>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            found ??= new TargetTable(table.Schema is null ? Name(table.Name) : $"{Name(table.Schema)}.{Name(table.Name)}", columns)
            {
                IsView = reader.GetBoolean(3),
                ObservesAssignments = reader.GetBoolean(6),
            };
            var standard = await reader.IsDBNullAsync(5, cancellationToken) ? "NULL" : reader.GetString(5);
            columns.Add(
                new TargetColumn(reader.GetString(0), reader.GetString(1).ToUpperInvariant())
                {
                    IsGenerated = reader.GetInt64(2) > 1,
                    IsRequired = reader.GetBoolean(4) && standard == "NULL" && reader.GetInt64(2) <= 1 && !reader.GetBoolean(7),
                    IsNotNull = reader.GetBoolean(4),
                    IsKey = reader.GetBoolean(7),
                    DefaultSql = PlainDefault().IsMatch(standard) ? standard : null,
                }
            );
        }

        return found;
    }

    public async Task<TargetTable?> RefreshAsync(DbTransaction transaction, TableId table, TargetTable known, CancellationToken cancellationToken)
    {
        var current = await FindAsync(transaction.Connection!, table, cancellationToken);
        return current?.ObservesAssignments == known.ObservesAssignments && current.Columns.SequenceEqual(known.Columns) ? known : current;
    }

    public string? TypeFor(Schema schema) => SqliteColumnTypes.TypeFor(schema);

    public string Literal(object value, Schema schema) =>
        SqliteColumnTypes.Stored(value, schema, TypeFor(schema)!, zone) switch
        {
            byte[] bytes => $"X'{Convert.ToHexString(bytes)}'",
            string text => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'",
            var number => Convert.ToString(number, CultureInfo.InvariantCulture)!,
        };

    public IEnumerable<string> AddColumns(string table, IReadOnlyList<string> definitions) =>
        definitions.Select(definition => $"ALTER TABLE {table} ADD COLUMN {definition}");

    public (string Begin, string Commit, string Rollback) LockFor(TargetTable table) =>
        ("BEGIN IMMEDIATE", "COMMIT", "ROLLBACK; PRAGMA writable_schema = RESET");

    // SQLite documents this procedure for changes that do not affect the stored rows. Its columns hold values of any size, so none gets a new type.
    public async Task<string> DescribeChangeAsync(
        DbConnection connection,
        TableId id,
        TargetTable table,
        TargetColumn column,
        string? type,
        CancellationToken cancellationToken
    )
    {
        await using var command = connection.CreateCommand();
        command.CommandText =
            "select sql, m.rowid, schema_version + 1 from sqlite_master m, pragma_schema_version where type = 'table' and name = $table collate nocase";
        Add(command, "$table", id.Name);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        if (!await reader.ReadAsync(cancellationToken))
            throw new NotSupportedException("The table is not in the main database");
        var text = new CreateTableText(reader.GetString(0), column.Name, hasBackslashEscapes: false);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"PRAGMA writable_schema = ON; UPDATE sqlite_master SET sql = {Literal(text.NullableStatement, Schema.String)} WHERE rowid = {reader.GetInt64(1)}; "
                + $"PRAGMA schema_version = {reader.GetInt64(2)}; PRAGMA writable_schema = RESET"
        );
    }

    public Task WriteAsync(DbTransaction transaction, TableWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken) =>
        new SqliteWriter(transaction, write, zone).WriteAsync(rows, cancellationToken);

    internal static string Quoted(string identifier) => "\"" + identifier.Replace("\"", "\"\"", StringComparison.Ordinal) + "\"";

    internal static void Add(DbCommand command, string name, object value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }

    // In a default, but not in other expressions, an identifier is a string.
    [GeneratedRegex(@"^(NULL|TRUE|FALSE|CURRENT_(DATE|TIME|TIMESTAMP)|[-+]?[0-9.]+|'([^']|'')*')\z", RegexOptions.IgnoreCase)]
    private static partial Regex PlainDefault();
}
