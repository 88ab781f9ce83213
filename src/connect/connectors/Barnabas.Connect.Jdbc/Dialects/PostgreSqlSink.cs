using System.Data.Common;
using Barnabas.Connect.Data;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The sink dialect for PostgreSQL. It queries the catalog once per table and then uses the catalog's names.</summary>
internal sealed class PostgreSqlSink(bool isQuoting, TimeZoneInfo zone) : ISinkDialect, IColumnEditor
{
    private const string TypesQuery = $"select {Types} from pg_class c where c.oid = to_regclass($1)";

    private const string Types = $"""
        (select string_agg(concat_ws(':', t.attname, t.atttypid, t.atttypmod, t.attcollation, t.attnotnull,
                    (select md5(d.adbin::text) from pg_attrdef d where d.adrelid = c.oid and d.adnum = t.attnum)), ',' order by t.attnum)
         from pg_attribute t where t.attrelid = c.oid and t.attnum > 0 and not t.attisdropped) || c.relhasrules || {ObservesAssignments}
        || array(select g.oid from pg_trigger g where g.tgrelid = c.oid union all select i.indexrelid from pg_index i where i.indrelid = c.oid order by 1)::text
        """;

    // The trigger types are BEFORE INSERT FOR EACH ROW, which can change the key, and UPDATE OF.
    private const string ObservesAssignments = """
        (c.relkind not in ('r', 'p') or c.relhasrules
         or exists (select from pg_trigger g where g.tgrelid = c.oid and not g.tgisinternal and (g.tgtype & 7 = 7 or g.tgattr::text <> '')))
        """;

    // A default that refers to a function or a sequence is not repeated in statements, because naming it can need further privileges.
    private const string DefaultSql = """
        case when c.relkind not in ('r', 'p') or c.relhasrules or coalesce(to_jsonb(a) ->> 'attidentity', '') <> '' then null
             when a.atthasdef then (
                 select pg_get_expr(d.adbin, d.adrelid) from pg_attrdef d
                 where d.adrelid = c.oid and d.adnum = a.attnum and not exists (
                     select from pg_depend p where p.classid = 'pg_attrdef'::regclass and p.objid = d.oid and p.refobjid not in (c.oid, b.oid)))
             when (select t.typdefault is null from pg_type t where t.oid = a.atttypid) then 'NULL' end
        """;

    // A domain resolves to its base type. Casts include type modifiers that round (digits, fractional seconds), so that keys are compared as stored. They omit
    // modifiers that would truncate text, so that the column rejects overlong values.
    private const string TableQuery = $"""
        select quote_ident(n.nspname) || '.' || quote_ident(c.relname), c.relkind = 'v',
               c.relkind in ('r', 'p') and not c.relhasrules and not row_security_active(c.oid),
               a.attname, coalesce(e.typname, b.typname), e.typdelim::text,
               '::' || case when b.oid = 'money'::regtype then 'numeric::money'
                            when coalesce(e.typname, b.typname) in ('numeric', 'timestamp', 'timestamptz', 'time', 'timetz', 'interval') and bn.nspname = 'pg_catalog'
                   then format_type(b.oid, x.typmod)
                            else quote_ident(bn.nspname) || '.' || quote_ident(b.typname) end,
               case when k.collname <> 'default' then ' collate ' || quote_ident(kn.nspname) || '.' || quote_ident(k.collname) else '' end,
               coalesce(to_jsonb(a) ->> 'attgenerated', '') <> '', coalesce(to_jsonb(a) ->> 'attidentity', '') = 'a',
               {Types}, a.attnotnull and not a.atthasdef and coalesce(to_jsonb(a) ->> 'attidentity', '') = '',
               a.attnotnull, {DefaultSql}, {ObservesAssignments},
               exists (select from pg_constraint p where p.conrelid = c.oid and p.contype = 'p' and a.attnum = any (p.conkey)),
               case when a.atttypid = b.oid then format_type(b.oid, x.typmod) end
        from pg_class c
        join pg_namespace n on n.oid = c.relnamespace
        join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
        cross join lateral (
          with recursive below(oid, typmod) as (
            select a.atttypid, a.atttypmod
            union all
            select t.typbasetype, t.typtypmod from below join pg_type t on t.oid = below.oid where t.typtype = 'd')
          select below.oid, below.typmod from below join pg_type t on t.oid = below.oid where t.typtype <> 'd') x
        join pg_type b on b.oid = x.oid
        join pg_namespace bn on bn.oid = b.typnamespace
        left join pg_type e on e.oid = b.typelem and e.typarray = b.oid
        left join pg_collation k on k.oid = a.attcollation
        left join pg_namespace kn on kn.oid = k.collnamespace
        where c.oid = to_regclass($1)
        order by a.attnum
        """;

    // A change also reaches the partitions of a table, and the tables to which it cascades.
    private const string DependenciesQuery = """
        with recursive edge(above, below) as (
          select inhparent, inhrelid from pg_inherits
          union all
          select confrelid, conrelid from pg_constraint where contype = 'f' and (confdeltype not in ('a', 'r') or confupdtype not in ('a', 'r'))),
        reached(oid) as (select to_regclass($1)::oid union select e.below from reached join edge e on e.above = reached.oid),
        ancestor(oid) as (
          select confrelid from pg_constraint where contype = 'f' and conrelid = to_regclass($1)
          union
          select k.confrelid from ancestor join pg_constraint k on k.conrelid = ancestor.oid and k.contype = 'f')
        select c.relname::text,
               c.relkind not in ('r', 'p') or row_security_active(c.oid) or c.relhasrules
                 or exists (select from reached join pg_trigger g on g.tgrelid = reached.oid where not g.tgisinternal),
               exists (select from pg_index i where i.indrelid = c.oid and not i.indisprimary and (i.indisunique or i.indisexclusion)),
               not exists (select from pg_attribute a join pg_collation k on k.oid = a.attcollation
                           where a.attrelid = c.oid and to_jsonb(k) ->> 'collisdeterministic' = 'false'),
               array(select p.relname::text from ancestor join pg_class p on p.oid = ancestor.oid order by 1)
        from pg_class c where c.oid = to_regclass($1)
        """;

    IForeignKeys ISinkDialect.ForeignKeys { get; } = new PostgreSqlForeignKeys();

    Omission ISinkDialect.OmissionOf(TableWrite write, TargetColumn column) => write.OmissionWithFlags(column);

    public string Name(string identifier) => Quoted(isQuoting ? identifier : Folded(identifier));

    public async Task<TargetTable?> FindAsync(DbConnection connection, TableId table, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(TableQuery, (NpgsqlConnection)connection);
        command.Parameters.Add(new NpgsqlParameter { Value = table.Schema is null ? Name(table.Name) : $"{Name(table.Schema)}.{Name(table.Name)}" });
        TargetTable? found = null;
        var columns = new List<TargetColumn>();
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            found ??= new TargetTable(reader.GetString(0), columns)
            {
                IsView = reader.GetBoolean(1),
                TakesBulk = reader.GetBoolean(2),
                Types = reader.GetString(10),
                ObservesAssignments = reader.GetBoolean(14),
            };
            columns.Add(
                new TargetColumn(reader.GetString(3), reader.GetString(4))
                {
                    Delimiter = await reader.IsDBNullAsync(5, cancellationToken) ? null : reader.GetString(5)[0],
                    Cast = reader.GetString(6) + reader.GetString(7),
                    IsGenerated = reader.GetBoolean(8),
                    IsIdentity = reader.GetBoolean(9),
                    IsRequired = reader.GetBoolean(11),
                    IsNotNull = reader.GetBoolean(12),
                    DefaultSql = await reader.IsDBNullAsync(13, cancellationToken) ? null : reader.GetString(13),
                    IsKey = reader.GetBoolean(15),
                    DeclaredType = await reader.IsDBNullAsync(16, cancellationToken) ? null : reader.GetString(16),
                }
            );
        }

        await reader.CloseAsync();
        return found is null ? null : found with { Dependencies = await ReadDependenciesAsync((NpgsqlConnection)connection, found.Name, cancellationToken) };
    }

    public async Task<TargetTable?> RefreshAsync(DbTransaction transaction, TableId table, TargetTable known, CancellationToken cancellationToken)
    {
        var connection = (NpgsqlConnection)transaction.Connection!;
        await using var command = new NpgsqlCommand(TypesQuery, connection);
        command.Parameters.Add(new NpgsqlParameter { Value = known.Name });
        return await command.ExecuteScalarAsync(cancellationToken) as string == known.Types ? known : await FindAsync(connection, table, cancellationToken);
    }

    public string? TypeFor(Schema schema) => PostgreSqlColumnTypes.TypeFor(schema);

    public string Literal(object value, Schema schema)
    {
        var type = TypeFor(schema)!.ToLowerInvariant();
        var column = new TargetColumn("", type.TrimEnd('[', ']')) { Delimiter = type.EndsWith(']') ? ',' : null };
        return $"'{PostgreSqlValues.Text(value, schema, column, zone).Replace("'", "''", StringComparison.Ordinal)}'";
    }

    public IEnumerable<string> AddColumns(string table, IReadOnlyList<string> definitions) =>
        [$"ALTER TABLE {table} {string.Join(", ", definitions.Select(definition => "ADD COLUMN IF NOT EXISTS " + definition))}"];

    public (string Begin, string Commit, string Rollback) LockFor(TargetTable table) =>
        ($"BEGIN; LOCK TABLE {table.Name} IN SHARE UPDATE EXCLUSIVE MODE", "COMMIT", "ROLLBACK");

    public Task<string> DescribeChangeAsync(
        DbConnection connection,
        TableId id,
        TargetTable table,
        TargetColumn column,
        string? type,
        CancellationToken cancellationToken
    )
    {
        var alter = $"ALTER COLUMN {Quoted(column.Name)}";
        if (type is null)
            return Task.FromResult($"ALTER TABLE {table.Name} {alter} DROP NOT NULL");

        // A new type would otherwise reset the collation.
        var collation = column.Cast.IndexOf(" collate ", StringComparison.Ordinal) is >= 0 and var start ? column.Cast[start..] : "";
        var change = $"{alter} TYPE {type}{collation}";
        if (ConversionOf(column, type) is { } conversion)
        {
            // USING does not apply to the default.
            change += $" USING {Quoted(column.Name)}{conversion}";
            if (column.DefaultSql is { } standard and not "NULL")
                change = $"{alter} DROP DEFAULT, {change}, {alter} SET DEFAULT (({standard}){conversion})";
        }
        return Task.FromResult($"ALTER TABLE {table.Name} {change}");
    }

    // Unlike DELETE, TRUNCATE does not cascade.
    public string DescribeReplacement(TargetTable table, TargetColumn column, string type)
    {
        var alter = $"ALTER COLUMN {Quoted(column.Name)}";
        var change = $"{alter} DROP DEFAULT, {alter} TYPE {type} USING NULL";
        return column.IsKey ? $"TRUNCATE TABLE {table.Name}; ALTER TABLE {table.Name} {change}" : $"ALTER TABLE {table.Name} {alter} DROP NOT NULL, {change}";
    }

    public async Task WriteAsync(DbTransaction transaction, TableWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken)
    {
        var resolved = await PostgreSqlZonedTimes.ResolveAsync((NpgsqlConnection)transaction.Connection!, write, rows, zone, cancellationToken);
        await new PostgreSqlWriter((NpgsqlTransaction)transaction, write, zone).WriteAsync(resolved, cancellationToken);
    }

    async Task ISinkDialect.WriteAllAsync(DbTransaction transaction, IReadOnlyList<WriteRun> runs, CancellationToken cancellationToken)
    {
        var connection = (NpgsqlConnection)transaction.Connection!;
        await using var batch = new NpgsqlBatch(connection, (NpgsqlTransaction)transaction);
        foreach (var (write, rows) in runs)
        {
            var resolved = await PostgreSqlZonedTimes.ResolveAsync(connection, write, rows, zone, cancellationToken);
            new PostgreSqlWriter((NpgsqlTransaction)transaction, write, zone).AddTo(batch, resolved);
        }

        if (batch.BatchCommands.Count > 0)
            await batch.ExecuteNonQueryAsync(cancellationToken);
    }

    public async Task CheckAtOnceAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("set constraints all immediate", (NpgsqlConnection)connection);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    public async Task<long?> TransactionAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("select txid_current_if_assigned()", (NpgsqlConnection)connection);
        return await command.ExecuteScalarAsync(cancellationToken) as long?;
    }

    public async Task<bool?> OutcomeAsync(DbConnection connection, long transaction, CancellationToken cancellationToken)
    {
        // After a failover, the new primary may be behind, and txid_status rejects future transaction ids.
        await using var command = new NpgsqlCommand("select case when $1 < txid_current() then txid_status($1) end", (NpgsqlConnection)connection);
        command.Parameters.Add(new NpgsqlParameter { Value = transaction });
        var status = await command.ExecuteScalarAsync(cancellationToken) as string;
        return status == "in progress" ? null : status == "committed";
    }

    internal static string Quoted(string identifier) => "\"" + identifier.Replace("\"", "\"\"", StringComparison.Ordinal) + "\"";

    private static async Task<RowDependencies> ReadDependenciesAsync(NpgsqlConnection connection, string table, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand(DependenciesQuery, connection);
        command.Parameters.Add(new NpgsqlParameter { Value = table });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        if (!await reader.ReadAsync(cancellationToken))
            return RowDependencies.Unknown;
        var ancestors = await reader.GetFieldValueAsync<string[]>(4, cancellationToken);
        return new(reader.GetString(0), reader.GetBoolean(1), reader.GetBoolean(2), reader.GetBoolean(3), ancestors);
    }

    // A boolean has no automatic cast to a number. That of a float keeps only 6 or 15 digits, and that of a date uses the session's time zone.
    private string? ConversionOf(TargetColumn column, string type) =>
        (column.TypeName, type.TrimEnd('[', ']'), column.Delimiter is null ? "" : "[]") switch
        {
            ("bool", not "TEXT", var array) => "::int" + array,
            ("float4" or "float8", "NUMERIC", var array) => $"::text{array}::numeric{array}",
            ("date", "TIMESTAMPTZ", "") when !zone.SupportsDaylightSavingTime && zone.GetAdjustmentRules() is [] => zone.BaseUtcOffset == TimeSpan.Zero
                ? null
                : FormattableString.Invariant($"::timestamp AT TIME ZONE INTERVAL '{zone.BaseUtcOffset.TotalMinutes} minutes'"),
            ("date", "TIMESTAMPTZ", "") => $"::timestamp AT TIME ZONE '{zone.Id.Replace("'", "''", StringComparison.Ordinal)}'",
            _ => null,
        };

    // Folds case as PostgreSQL does for unquoted identifiers. Quoting the result also allows reserved words.
    private static string Folded(string identifier) => string.Create(identifier.Length, identifier, (folded, name) =>
        {
            for (var i = 0; i < folded.Length; i++)
                folded[i] = char.IsAsciiLetterUpper(name[i]) ? char.ToLowerInvariant(name[i]) : name[i];
        });
}
