namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>Reads table definitions from the system catalogs. Not thread-safe.</summary>
internal sealed class PostgreSqlCatalog(SqlSession sql, PostgreSqlTypes types)
{
    // pgoutput omits generated columns, so snapshots omit them too.
    private const string ColumnsQuery = """
        select a.attname, a.atttypid, a.atttypmod, not a.attnotnull, pg_get_expr(d.adbin, d.adrelid), coalesce(to_jsonb(a) ->> 'attgenerated', '') <> ''
        from pg_attribute a left join pg_attrdef d on d.adrelid = a.attrelid and d.adnum = a.attnum
        where a.attnum > 0 and not a.attisdropped and a.attrelid =
        """;

    private readonly Dictionary<(uint Oid, int Modifier), PostgreSqlType> _types = [];

    /// <summary>Returns the current definition of a table.</summary>
    public async Task<TableDefinition> ReadAsync(uint table, TableName name, CancellationToken cancellationToken)
    {
        List<TableColumn> columns = [];
        foreach (var row in (await ReadColumnsAsync(table, cancellationToken)).Where(row => row[5] == "f"))
        {
            var type = await TypeOfAsync(
                uint.Parse(row[1]!, CultureInfo.InvariantCulture),
                int.Parse(row[2]!, CultureInfo.InvariantCulture),
                cancellationToken
            );
            columns.Add(types.Define(row[0]!, type, row[3] == "t", row[4]));
        }
        var (key, isDeferrable) = await ReadKeyAsync(table, cancellationToken);
        return TableDefinition.Of(name, columns, key) with { Parents = await ReadParentsAsync(table, cancellationToken), IsKeyDeferrable = isDeferrable };
    }

    /// <summary>
    /// Returns the definition of a table in the log. The log has its columns and types. The catalog, which can be newer, adds nullability and defaults.
    /// </summary>
    public async Task<TableDefinition> ReadAsync(Relation relation, CancellationToken cancellationToken)
    {
        var current = (await ReadColumnsAsync(relation.Id, cancellationToken)).ToDictionary(row => row[0]!);
        var primaryKey = relation.HasDefaultIdentity ? relation.Columns.Where(column => column.IsIdentity).Select(column => column.Name).ToList() : [];
        List<TableColumn> columns = [];
        foreach (var column in relation.Columns)
        {
            var row = current.GetValueOrDefault(column.Name);
            var isOptional = row?[3] != "f" && !primaryKey.Contains(column.Name);
            columns.Add(types.Define(column.Name, await TypeOfAsync(column.TypeId, column.Modifier, cancellationToken), isOptional, row?[4]));
        }

        // Only the catalog has the order of the key's columns.
        var (key, isDeferrable) = await ReadKeyAsync(relation.Id, cancellationToken);
        return TableDefinition.Of(relation.Name, columns, primaryKey.Count == 0 || primaryKey.ToHashSet().SetEquals(key) ? key : primaryKey) with
        {
            Parents = current.Count > 0 ? await ReadParentsAsync(relation.Id, cancellationToken) : PossibleParentsOf(relation.Name),
            IsKeyDeferrable = isDeferrable,
        };
    }

    // A dropped table may have been a partition, which is conventionally named after its parent.
    private static List<TableName> PossibleParentsOf(TableName table) =>
        [.. table.Name.Index().Where(letter => letter.Item == '_').Select(letter => new TableName(table.Namespace, table.Name[..letter.Index]))];

    // A partition can have been detached since the change. It then has only columns of a partitioned table whose name starts its own.
    private async Task<List<TableName>> ReadParentsAsync(uint table, CancellationToken cancellationToken)
    {
        var query = $"""
            with recursive parents(id) as (
                select inhparent from pg_inherits where inhrelid = {table}
                union select p.oid from pg_class p, pg_class t
                where t.oid = {table} and p.relkind = 'p' and strpos(t.relname, p.relname) = 1 and not exists (
                    select attname from pg_attribute where attrelid = t.oid and attnum > 0 and not attisdropped
                    except select attname from pg_attribute where attrelid = p.oid)
                union select inhparent from pg_inherits join parents on inhrelid = id)
            select nspname, relname from parents join pg_class c on c.oid = id join pg_namespace n on n.oid = relnamespace
            """;
        return (await sql.QueryAsync(query, cancellationToken)).ConvertAll(row => new TableName(row[0]!, row[1]!));
    }

    private Task<List<string?[]>> ReadColumnsAsync(uint table, CancellationToken cancellationToken) =>
        sql.QueryAsync($"{ColumnsQuery} {table} order by a.attnum", cancellationToken);

    private async Task<(List<string> Columns, bool IsDeferrable)> ReadKeyAsync(uint table, CancellationToken cancellationToken)
    {
        var query = $"""
            select a.attname, i.indimmediate
            from (
                select indkey, indimmediate, coalesce((to_jsonb(i) ->> 'indnkeyatts')::int, indnatts) as size from pg_index i
                where indrelid = {table} and indisunique and indisvalid and indpred is null and indexprs is null
                order by indisprimary desc, indisreplident desc, indexrelid limit 1
            ) i, unnest(i.indkey::int2[]) with ordinality k(attnum, n), pg_attribute a
            where a.attrelid = {table} and a.attnum = k.attnum and k.n <= i.size
            order by k.n
            """;
        var rows = await sql.QueryAsync(query, cancellationToken);
        return (rows.ConvertAll(row => row[0]!), rows is [[_, "f"], ..]);
    }

    private async Task<PostgreSqlType> TypeOfAsync(uint oid, int modifier, CancellationToken cancellationToken)
    {
        if (_types.TryGetValue((oid, modifier), out var known))
            return known;
        var query =
            $"select typname, typtype, typbasetype, typtypmod, case when typinput = 'array_in'::regproc then typelem end from pg_type where oid = {oid}";
        switch (await sql.QueryAsync(query, cancellationToken))
        {
            case [[{ } name, "e", ..]]:
                // Not cached, because labels are added.
                var labels = await sql.QueryAsync($"select enumlabel from pg_enum where enumtypid = {oid} order by enumsortorder", cancellationToken);
                return new(name, modifier, labels.ConvertAll(row => row[0]!));
            case [[_, "d", { } baseType, { } baseModifier, _]]:
                return await TypeOfAsync(Oid(baseType), int.Parse(baseModifier, CultureInfo.InvariantCulture), cancellationToken);
            case [[{ } name, _, _, _, var element]]:
                var elementType = element is null ? null : await TypeOfAsync(Oid(element), modifier, cancellationToken);
                return _types[(oid, modifier)] = new(name, modifier, Element: elementType);
            default:
                // The type has been dropped since the change.
                return new("text", -1);
        }

        static uint Oid(string text) => uint.Parse(text, CultureInfo.InvariantCulture);
    }
}
