using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The sink dialect for SQLite, in which even quoted identifiers are case-insensitive.</summary>
internal sealed partial class SqliteSink(TimeZoneInfo zone) : ISinkDialect, IColumnEditor
{
    // A conflict clause resolves a collision silently, so the order decides which row stays.
    private const string DependenciesQuery = """
        with recursive edge(above, below) as (
          select lower(k."table"), lower(m.name) from sqlite_master m, pragma_foreign_key_list(m.name) k
          where m.type = 'table' and (k.on_delete not in ('NO ACTION', 'RESTRICT') or k.on_update not in ('NO ACTION', 'RESTRICT'))),
        reached(name) as (select lower($table) union select below from reached join edge on above = name),
        ancestor(name) as (
          select "table" from pragma_foreign_key_list($table) union select k."table" from ancestor, pragma_foreign_key_list(ancestor.name) k)
        select t.sql like '%conflict%' or t.sql like 'create virtual%'
                 or exists (select 1 from sqlite_master where type = 'trigger' and lower(tbl_name) in reached),
               exists (select 1 from pragma_index_list($table) where "unique" and origin <> 'pk'),
               t.sql not like '%collate%', a.name
        from sqlite_master t left join ancestor a where t.type = 'table' and t.name = $table collate nocase order by 4
        """;

    // The dependencies, by table, are valid for this version of the schema.
    private readonly Dictionary<TableId, (long Version, RowDependencies Value)> _dependencies = [];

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

        await reader.CloseAsync();
        return found is null ? null : found with { Dependencies = await ReadDependenciesAsync(connection, table, cancellationToken) };
    }

    public async Task<TargetTable?> RefreshAsync(DbTransaction transaction, TableId table, TargetTable known, CancellationToken cancellationToken)
    {
        var current = await FindAsync(transaction.Connection!, table, cancellationToken);
        return
            current?.ObservesAssignments == known.ObservesAssignments
            && current.Dependencies == known.Dependencies
            && current.Columns.SequenceEqual(known.Columns)
            ? known
            : current;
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

    private async Task<RowDependencies> ReadDependenciesAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "pragma schema_version";
        var version = (long)(await command.ExecuteScalarAsync(cancellationToken))!;
        if (_dependencies.TryGetValue(table, out var known) && known.Version == version)
            return known.Value;
        command.CommandText = DependenciesQuery;
        Add(command, "$table", table.Name);
        var found = RowDependencies.Unknown;
        List<string> ancestors = [];
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            found = new(table.Name, reader.GetBoolean(0), reader.GetBoolean(1), reader.GetBoolean(2), ancestors);
            if (reader.GetValue(3) is string ancestor)
                ancestors.Add(ancestor);
        }
        _dependencies[table] = (version, found);
        return found;
    }

    // In a default, but not in other expressions, an identifier is a string.
    [GeneratedRegex(@"^(NULL|TRUE|FALSE|CURRENT_(DATE|TIME|TIMESTAMP)|[-+]?[0-9.]+|'([^']|'')*')\z", RegexOptions.IgnoreCase)]
    private static partial Regex PlainDefault();
}
