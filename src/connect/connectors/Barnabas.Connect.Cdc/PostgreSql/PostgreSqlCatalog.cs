using System.Text.Json;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>Reads table definitions from the system catalogs. Only <see cref="DescribeAsync"/> is thread-safe.</summary>
internal sealed class PostgreSqlCatalog(PostgreSqlDatabase database, PostgreSqlTypes types)
{
    private readonly Dictionary<(uint Oid, int Modifier), PostgreSqlType> _types = [];

    private SqlSession Sql => database.Sql;

    /// <summary>Returns the columns and keys of the tables that exist. It takes no lock on them.</summary>
    public async Task<List<CatalogTable>> DescribeAsync(SqlSession sql, IEnumerable<uint> tables, CancellationToken cancellationToken)
    {
        // Snapshots omit the generated columns that pgoutput omits.
        var generated = database.Version >= 12 ? "a.attgenerated" : "''";
        var isListed = database.Version >= 15 ? "a.attnum = any(r.prattrs::int2[])" : "null::bool";
        var isPublished = database.Version >= 18 ? $"a.attgenerated = 's' and coalesce({isListed}, p.pubgencols = 's', false)" : "false";
        var query = $"""
            select json_build_object(
                'oid', c.oid::int8, 'last_number', c.relnatts, 'storage', json_build_array(),
                'key_writer', coalesce(i.writer, 0), 'is_key_deferrable', coalesce(not i.indimmediate, false),
                'key', array(
                    select a.attname from unnest(i.indkey::int2[]) with ordinality k(attnum, n), pg_attribute a
                    where a.attrelid = c.oid and a.attnum = k.attnum and k.n <= i.size order by k.n),
                'columns', array(
                    select json_build_object(
                        'name', a.attname, 'type', a.atttypid::int8, 'modifier', a.atttypmod, 'number', a.attnum, 'writer', a.xmin::text::int8,
                        'is_required', a.attnotnull, 'default', case when {generated} = '' then pg_get_expr(d.adbin, 0) end,
                        'is_unlisted', coalesce(not {isListed}, false),
                        'labels', (
                            select json_agg(enumlabel order by enumsortorder) from pg_enum
                            where enumtypid = greatest(t.typelem, t.typbasetype, case when t.typtype = 'e' then t.oid end)),
                        'label_oids', (
                            select json_agg(oid::int8 order by enumsortorder) from pg_enum
                            where enumtypid = greatest(t.typelem, t.typbasetype, case when t.typtype = 'e' then t.oid end)))
                    from pg_attribute a join pg_type t on t.oid = a.atttypid left join pg_attrdef d on d.adrelid = a.attrelid and d.adnum = a.attnum
                    where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and ({generated} = '' or {isPublished}) order by a.attnum))
            from pg_class c
            left join pg_publication p on p.pubname = {PostgreSqlText.Literal(database.Publication.Name)}
            left join pg_publication_rel r on r.prpubid = p.oid and r.prrelid = c.oid
            left join lateral (
                select indkey, indimmediate, i.xmin::text::int8 as writer, {(database.Version >= 11 ? "indnkeyatts" : "indnatts")} as size from pg_index i
                where indrelid = c.oid and indisunique and indisvalid and indpred is null and indexprs is null
                order by indisprimary desc, indisreplident desc, indexrelid limit 1) i on true
            where c.oid = any({PostgreSqlText.Oids(tables)})
            """;
        return (await sql.QueryAsync(query, cancellationToken)).ConvertAll(row => JsonSerializer.Deserialize(row[0]!, CatalogJson.Default.CatalogTable)!);
    }

    /// <summary>Returns the current definition of a table, with the columns and rows that the publication has.</summary>
    public async Task<TableDefinition> ReadAsync(uint table, TableName name, CancellationToken cancellationToken)
    {
        var current = (await DescribeAsync(Sql, [table], cancellationToken))[0];
        return TableDefinition.Of(name, await DefineAsync([.. current.ListLoggedColumns()], [], cancellationToken), current.Key) with
        {
            Parents = await ReadParentsAsync(table, cancellationToken),
            IsKeyDeferrable = current.IsKeyDeferrable,
            RowFilter = await ReadRowFilterAsync(table, cancellationToken),
        };
    }

    /// <summary>Returns the definition of a table in a transaction of the log, with its <see cref="LoggedDefinition.ValidUntil"/>.</summary>
    /// <param name="relation">The Relation message.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="labels">The enum labels that the log has returned, which the catalog may no longer have.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public async Task<(TableDefinition Definition, uint? ValidUntil)> ReadAsync(
        Relation relation,
        uint transaction,
        List<(string Column, string Label)> labels,
        CancellationToken cancellationToken
    )
    {
        var (earlier, current) = (database.History.Find(relation.Id), (await DescribeAsync(Sql, [relation.Id], cancellationToken)).FirstOrDefault());
        var logged = new LoggedDefinition(relation, earlier, current, current is null ? database.History.Find(relation.Name) : null, transaction);
        var parents = current is null ? PossibleParentsOf(relation.Name) : await ReadParentsAsync(relation.Id, cancellationToken);
        var definition = TableDefinition.Of(relation.Name, await DefineAsync(logged.Columns, labels, cancellationToken), logged.Key) with
        {
            Parents = [.. parents.Union(earlier?.Parents ?? [])],
            IsKeyDeferrable = logged.IsKeyDeferrable,
            RowFilter = await ReadRowFilterAsync(relation.Id, cancellationToken),
        };
        return (definition, logged.ValidUntil);
    }

    /// <summary>Whether the history or the catalog has a table.</summary>
    public async Task<bool> IsKnownAsync(uint table, CancellationToken cancellationToken) =>
        database.History.Find(table) is not null || await Sql.ValueAsync($"select 1 from pg_class where oid = {table}", cancellationToken) is not null;

    /// <summary>Returns the publication's condition on a table's rows, or null. Publishing its schema overrides it.</summary>
    public async Task<string?> ReadRowFilterAsync(uint table, CancellationToken cancellationToken)
    {
        var query = $"""
            select pg_get_expr(r.prqual, r.prrelid) from pg_publication p join pg_publication_rel r on r.prpubid = p.oid join pg_class c on c.oid = r.prrelid
            where p.pubname = {PostgreSqlText.Literal(database.Publication.Name)} and c.oid = {table}
                and not exists (select from pg_publication_namespace where pnpubid = p.oid and pnnspid = c.relnamespace)
            """;
        return database.Version < 15 ? null : await Sql.ValueAsync(query, cancellationToken);
    }

    // Parents only select masks and column filters, so a guess errs toward hiding. A dropped table may have been a partition named after its parent.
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
        return (await Sql.QueryAsync(query, cancellationToken)).ConvertAll(row => new TableName(row[0]!, row[1]!));
    }

    private async Task<List<TableColumn>> DefineAsync(CatalogColumn[] columns, List<(string Column, string Label)> labels, CancellationToken cancellationToken)
    {
        List<TableColumn> defined = [];
        foreach (var column in columns)
        {
            var type = await TypeOfAsync(column.Type, column.Modifier, cancellationToken);
            type = type.WithLabels(labels.Where(entry => entry.Column == column.Name).Select(entry => entry.Label));
            defined.Add(types.Define(column.Name, type, !column.IsRequired, column.Default));
        }
        return defined;
    }

    private async Task<PostgreSqlType> TypeOfAsync(uint oid, int modifier, CancellationToken cancellationToken)
    {
        if (_types.TryGetValue((oid, modifier), out var known))
            return known;
        var query =
            $"select typname, typtype, typbasetype, typtypmod, case when typinput = 'array_in'::regproc then typelem end from pg_type where oid = {oid}";
        switch (await Sql.QueryAsync(query, cancellationToken))
        {
            case [[{ } name, "e", ..]]:
                // Not cached, because labels are added.
                var labels = await Sql.QueryAsync($"select enumlabel from pg_enum where enumtypid = {oid} order by enumsortorder", cancellationToken);
                return new(name, modifier, labels.ConvertAll(row => row[0]!));
            case [[_, "d", { } baseType, { } baseModifier, _]]:
                return await TypeOfAsync(Oid(baseType), int.Parse(baseModifier, CultureInfo.InvariantCulture), cancellationToken);
            case [[{ } name, _, _, _, var element]]:
                var elementType = element is null ? null : await TypeOfAsync(Oid(element), modifier, cancellationToken);
                var type = new PostgreSqlType(name, modifier, Element: elementType);
                return elementType?.Labels is null ? _types[(oid, modifier)] = type : type;
            default:
                // The type has been dropped since the change.
                return new("text", -1);
        }

        static uint Oid(string text) => uint.Parse(text, CultureInfo.InvariantCulture);
    }
}
