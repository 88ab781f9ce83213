using System.Data.Common;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>
/// Finds rows that were written before the publication reported their table's changes, as after <c>ALTER PUBLICATION ... ADD TABLE</c> or
/// <c>ATTACH PARTITION</c>. They are the rows that are older than the newest catalog row on which the reporting depends. Thread-safe.
/// </summary>
internal sealed class PublishedRows(PostgreSqlDatabase database, CdcConfig config)
{
    public List<TablePart> ListParts(List<PublishedTable> tables)
    {
        var tree = new PartitionTree(tables);
        return
        [
            .. from table in tables
            where table.HasEvents && config.IsCaptured(table.Name)
            from leaf in tree.LeavesOf(table)
            select new Part(table.Name, table.Oid, leaf.Oid, table.IsPublished ? PathOf(leaf, table, hasPassed: false) : null) { IsLogged = table.IsPublished },
        ];

        // The attachments up to the table of the events, and further up to the first member of the publication.
        string PathOf(PublishedTable current, PublishedTable table, bool hasPassed) =>
            ((hasPassed |= current == table) && current.Membership is not null) || tree.ParentOf(current) is not { } parent
                ? $"{current.Membership}"
                : $"{current.Attachment} {PathOf(parent, table, hasPassed)}";
    }

    public async Task<PartCheck> CheckAsync(SqlSession sql, TablePart listed, CancellationToken cancellationToken)
    {
        // The publication's own warning covers an unpublished table.
        if (listed is not Part { Path: not null } part)
            return new(listed, LoggedRows.Unpublished);
        if (await sql.QueryAsync(StartQuery(part), cancellationToken) is not [[{ } xid, var command, var isName, "f", var condition]])
            return new(part, LoggedRows.Undecided);

        var isOlder = $"age(xmin) not between 0 and age('{xid}'::xid) or xmin = '{xid}'::xid and cmin::text::bigint < {command}";
        try
        {
            var query = $"select 1 from {database.From(part.Table)} where ({condition ?? "true"}) and ({isOlder}) limit 1";
            if (await sql.ValueAsync(query, cancellationToken) is null)
                return new(part, LoggedRows.All);
        }
        catch (DbException error) when (database.IsPermanent(error))
        {
            return new(part, isName == "t" ? LoggedRows.All : LoggedRows.Unreadable);
        }
        return new(part, isName == "t" ? LoggedRows.Renamed : LoggedRows.Incomplete, condition);
    }

    // Returns the newest catalog row's transaction and command, whether that row is the table's type, which is written when the table is created,
    // renamed or given another owner, whether an older transaction is still writing or the table is locked, and the partition's constraint.
    private string StartQuery(Part part)
    {
        var schemas =
            database.Version < 15
                ? ""
                : """
                    union all select n.xmin, n.cmin, false from pg_publication_namespace n, publication p, pg_class c, ancestors a
                    where n.pnpubid = p.id and n.pnnspid = c.relnamespace and c.oid = a.id
                    """;
        return $"""
            with recursive ancestors(id) as (
                select {part.Leaf}::oid
                union select inhparent from pg_inherits join ancestors on inhrelid = id join pg_class c on c.oid = id where c.relispartition),
            publication as (
                select oid as id, xmin as writer, cmin as command, puballtables from pg_publication
                where pubname = {PostgreSqlText.Literal(database.Publication.Name)}),
            writes(writer, command, is_name) as (
                select xmin, cmin, true from pg_type where typrelid = {part.Oid}
                union all select writer, command, false from publication
                union all select r.xmin, r.cmin, false from pg_publication_rel r, publication p, ancestors a where r.prpubid = p.id and r.prrelid = a.id
                union all select i.xmin, i.cmin, false from pg_inherits i, publication p, ancestors a, pg_class c
                where i.inhrelid = a.id and c.oid = a.id and c.relispartition and ({part.Oid} <> {part.Leaf} or not p.puballtables)
                {schemas})
            select writer, command, is_name,
                exists (
                    select from pg_locks l join pg_locks own using (virtualtransaction)
                    where l.relation = {part.Leaf} and l.database = (select oid from pg_database where datname = current_database())
                        and (l.mode = 'AccessExclusiveLock' or l.mode = 'RowExclusiveLock' and age(own.transactionid) > age(writer))),
                case when {part.Oid} <> {part.Leaf} then coalesce(pg_get_partition_constraintdef({part.Leaf}), 'true') end
            from writes order by age(writer) < 0, age(writer), command::text::bigint desc limit 1
            """;
    }

    /// <summary>A part whose path has the catalog rows that publish it, or is null if it is unpublished. Undoing and redoing a step changes the path.</summary>
    private sealed record Part(TableName Table, uint Oid, uint Leaf, string? Path) : TablePart(Table, $"{Oid} {Leaf} {Path}")
    {
        public override string Place => Oid == Leaf ? base.Place : $"{Table} {Leaf}";
    }
}
