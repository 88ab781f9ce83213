using System.Data.Common;
using Npgsql;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>Looks up the columns of the constraints that PostgreSQL's errors name. Used during one transaction.</summary>
internal sealed class ViolatedConstraints(DbTransaction transaction)
{
    private const string Query = """
        select a.attname::text, coalesce(to_jsonb(a) ->> 'attgenerated', '') <> ''
        from pg_class t join pg_namespace n on n.oid = t.relnamespace join pg_attribute a on a.attrelid = t.oid
        where n.nspname = $1 and t.relname = $2 and (
            exists (select from pg_constraint c where c.conrelid = t.oid and c.conname = $3 and a.attnum = any(c.conkey))
            or exists (select from pg_index i join pg_class x on x.oid = i.indexrelid
                where i.indrelid = t.oid and x.relname = $3 and i.indexprs is null and a.attnum = any(i.indkey)))
        """;

    private const string PartitionKeyQuery = """
        select a.attname::text, false
        from pg_class t join pg_namespace n on n.oid = t.relnamespace join pg_partitioned_table p on p.partrelid = t.oid
            join pg_attribute a on a.attrelid = t.oid and a.attnum = any(p.partattrs)
        where n.nspname = $1 and t.relname = $2 and a.atttypid in ('date'::regtype, 'timestamp'::regtype, 'timestamptz'::regtype)
        """;

    private readonly Dictionary<(string Schema, string Table, string? Name), List<string>> _columns = [];

    /// <summary>Returns no columns for other errors, and if a generated column or an expression may depend on any value of the row.</summary>
    public async ValueTask<IReadOnlyList<string>> ColumnsOfAsync(Exception error, CancellationToken cancellationToken) =>
        error is PostgresException { SchemaName: { } schema, TableName: { } table, ConstraintName: { } name, Where: null }
            ? await QueryAsync(schema, table, name, cancellationToken)
            : [];

    /// <summary>Returns the date and timestamp columns of the partition key if a table has no partition for a row, and no columns for other errors.</summary>
    public async ValueTask<IReadOnlyList<string>> PartitionKeyOfAsync(Exception error, CancellationToken cancellationToken) =>
        error
            is PostgresException
            {
                SqlState: PostgresErrorCodes.CheckViolation,
                SchemaName: { } schema,
                TableName: { } table,
                ConstraintName: null,
                Where: null
            }
            ? await QueryAsync(schema, table, name: null, cancellationToken)
            : [];

    private async Task<List<string>> QueryAsync(string schema, string table, string? name, CancellationToken cancellationToken)
    {
        if (_columns.TryGetValue((schema, table, name), out var known))
            return known;
        await using var command = new NpgsqlCommand(
            name is null ? PartitionKeyQuery : Query,
            (NpgsqlConnection)transaction.Connection!,
            (NpgsqlTransaction)transaction
        );
        foreach (var argument in new[] { schema, table, name }.OfType<string>())
            command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = argument });
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var (columns, hasGenerated) = (new List<string>(), false);
        while (await reader.ReadAsync(cancellationToken))
        {
            columns.Add(reader.GetString(0));
            hasGenerated |= reader.GetBoolean(1);
        }

        return _columns[(schema, table, name)] = hasGenerated ? [] : columns;
    }
}
