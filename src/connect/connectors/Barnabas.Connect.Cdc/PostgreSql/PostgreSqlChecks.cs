namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>Checks the server's settings and the user's privileges. Each problem comes with the SQL that fixes it.</summary>
internal static class PostgreSqlChecks
{
    private const int MaxNames = 20;

    // Managed services grant replication through a role.
    private const string ServerQuery = """
        select current_setting('wal_level'), rolsuper, quote_ident(current_user), has_database_privilege(current_database(), 'create'),
            rolsuper or rolreplication or exists (
                select from pg_roles r where r.rolname in ('rds_replication', 'rds_superuser', 'rdsrepladmin') and pg_has_role(r.oid, 'member')),
            (select count(*) from pg_replication_slots) < current_setting('max_replication_slots')::int,
            exists (select from pg_roles r where r.rolname in ('rds_superuser', 'cloudsqlsuperuser', 'azure_pg_admin', 'neon_superuser', 'supabase_admin'))
        from pg_roles where rolname = current_user
        """;

    public static string List(IEnumerable<TableName> tables) =>
        string.Join(", ", tables.Take(MaxNames).Select(PostgreSqlText.Identifier)) + (tables.Skip(MaxNames).Any() ? " /* and others */" : "");

    public static async Task<List<string>> FindProblemsAsync(PostgreSqlDatabase database, CdcConfig config, bool isNew, CancellationToken cancellationToken)
    {
        var server = (await database.Sql.QueryAsync(ServerQuery, cancellationToken))[0];
        var (user, mayBeSuperuser) = (server[2], server[1] == "t" || server[6] == "t");
        var all = await database.Publication.ListTablesAsync(database.Sql, cancellationToken);
        var tables = all.FindAll(table => table.HasEvents && config.IsRead(table.Name));
        List<string> problems = [];
        var unreadable = tables.FindAll(table => !table.IsReadable && config.IsCaptured(table.Name) && config.SnapshotTables.Accepts(table.Name.ToString()));
        if (isNew && config.Snapshot.CopiesRows && unreadable.Count > 0)
        {
            var schemas = string.Join(", ", unreadable.Select(table => PostgreSqlText.Identifier(table.Name.Namespace)).Distinct());
            problems.Add(
                $"The snapshot needs SELECT on the captured tables. Run: GRANT USAGE ON SCHEMA {schemas} TO {user}; "
                    + $"GRANT SELECT ON {List(unreadable.Select(table => table.Name))} TO {user};"
            );
        }
        var secured = tables.FindAll(table => table.HasRowSecurity && config.IsCaptured(table.Name) && config.SnapshotTables.Accepts(table.Name.ToString()));
        if (isNew && config.Snapshot.CopiesRows && secured.Count > 0)
            problems.Add($"Row-level security hides rows of {List(secured.Select(table => table.Name))} from the snapshot. Run: ALTER ROLE {user} BYPASSRLS;");
        if (!config.Snapshot.Streams)
            return problems;

        problems.AddRange(await database.Identities.FindProblemsAsync(database.Sql, cancellationToken));
        if (server[0] != "logical")
            problems.Add(
                server[6] == "t"
                    ? $"wal_level is {server[0]}. Enable logical replication in the service's parameters, and restart PostgreSQL."
                    : $"wal_level is {server[0]}. Run this, and restart PostgreSQL: ALTER SYSTEM SET wal_level = logical;"
            );
        if (server[4] != "t")
            problems.Add($"The user lacks the REPLICATION attribute. Run: ALTER ROLE {user} REPLICATION;");
        if (await database.Slot.ReadAsync(database.Sql, cancellationToken) is { } state)
            problems.AddRange(state.Conflict is { } conflict ? [conflict] : []);
        else if (server[5] != "t")
            problems.Add("All replication slots are in use. Drop an unused one with pg_drop_replication_slot, or raise max_replication_slots and restart.");

        if (isNew && (await database.Publication.PlanAsync(database.Sql, all, cancellationToken)).FindUnpublishable() is { Count: > 0 } blocked)
        {
            problems.Add(
                $"Publishing {List(blocked.Select(table => table.Name))} would make UPDATE and DELETE fail, because virtual generated columns cannot be "
                    + "published. Give each table a primary key and REPLICA IDENTITY DEFAULT, or leave it out of the table filters."
            );
        }

        var (name, mode) = (PostgreSqlText.Identifier(database.Publication.Name), config.Choice(PublicationPlan.ModeKey));
        var mayCreate = mode switch
        {
            "disabled" => false,
            "all_tables" => mayBeSuperuser,
            _ => server[3] == "t" && (mode == "no_tables" || tables.TrueForAll(table => table.IsOwned)),
        };
        if (!mayCreate && !await database.Publication.ExistsAsync(database.Sql, cancellationToken))
        {
            var reason = mode == "disabled" ? "publication.autocreate.mode is disabled" : "the user may not create it";
            var (logged, tree) = (tables.FindAll(table => table.IsLogged), new PartitionTree(all));
            var identities =
                from table in logged
                from part in tree.LeavesOf(table).Prepend(table).Distinct()
                where !part.HasIdentity
                select ReplicaIdentities.Statement(part.Name, "FULL") + "; ";
            var create = database.Publication.CreateStatement(logged.Count == 0 ? "" : $" FOR TABLE {Publication.ListOf(logged)}");
            problems.Add($"The publication {name} does not exist, and {reason}. Run as a superuser: {string.Concat(identities)}{create};");
        }
        return problems;
    }
}
