using Barnabas.Configuration;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>A table, and its relation to the connector's publication and user.</summary>
/// <param name="Name">The table.</param>
/// <param name="HasEvents">False for a partitioned table whose changes are reported for its partitions, and for the partitions in the opposite case.</param>
/// <param name="IsPublished">Whether the publication reports its changes.</param>
/// <param name="HasIdentity">Whether it has a replica identity. Otherwise PostgreSQL rejects its updates and deletes once it is published.</param>
/// <param name="IsReadable">Whether the user may select its rows.</param>
/// <param name="IsOwned">Whether the user may add it to a publication.</param>
/// <param name="IsLogged">False for an unlogged table, which cannot be published.</param>
internal sealed record PublishedTable(TableName Name, bool HasEvents, bool IsPublished, bool HasIdentity, bool IsReadable, bool IsOwned, bool IsLogged)
{
    public uint Oid { get; init; }

    public bool IsPartitioned { get; init; }

    /// <summary>The OID of a partition's parent, or 0.</summary>
    public uint Parent { get; init; }

    /// <summary>The transaction that attached a partition, or null.</summary>
    public string? Attachment { get; init; }

    /// <summary>The OID of the catalog row that puts the table or its schema into the publication, "all" for FOR ALL TABLES, or null.</summary>
    public string? Membership { get; init; }
}

/// <summary>Creates the connector's publication, and finds the tables that it omits or harms.</summary>
internal sealed class Publication
{
    private readonly PostgreSqlDatabase _database;
    private readonly CdcConfig _config;
    private readonly CaptureStatus _status;
    private readonly List<(NameFilter Tables, string Identity)> _identities = [];
    private volatile HashSet<TableName> _partitioned = [];

    /// <exception cref="ConfigException">A replica identity is invalid.</exception>
    public Publication(PostgreSqlDatabase database, CdcConfig config, CaptureStatus status)
    {
        const string Key = "replica.identity.autoset.values";
        (_database, _config, _status, Name) = (database, config, status, config.Values.GetString("publication.name"));
        foreach (var entry in config.Values.GetList(Key))
        {
            var colon = Math.Max(0, entry.LastIndexOf(':'));
            var identity = entry[colon..].Split([':', ' '], StringSplitOptions.RemoveEmptyEntries) switch
            {
                [var word] when word.ToUpperInvariant() is "FULL" or "DEFAULT" or "NOTHING" => word.ToUpperInvariant(),
                [var word, var index] when word.Equals("INDEX", StringComparison.OrdinalIgnoreCase) => "USING INDEX " + PostgreSqlText.Identifier(index),
                _ => throw new ConfigException(Key, entry, "Each entry must be table:FULL, table:DEFAULT, table:NOTHING or table:INDEX name"),
            };
            _identities.Add((new NameFilter(Key, entry[..colon]), identity));
        }
    }

    public string Name { get; }

    private bool AsksForRoots => _config.Values.GetBoolean("publish.via.partition.root");

    /// <summary>Whether a table was partitioned when the tables were last listed.</summary>
    public bool IsPartitioned(TableName table) => _partitioned.Contains(table);

    public async Task<bool> ExistsAsync(SqlSession sql, CancellationToken cancellationToken) => await ReadAsync(sql, cancellationToken) is not null;

    /// <summary>Lists the user's tables. Thread-safe.</summary>
    public async Task<List<PublishedTable>> ListTablesAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        var usesRoots = (await ReadAsync(sql, cancellationToken))?[1] is { } setting ? setting == "true" : AsksForRoots;
        var schemaMembership = _database.Version < 15 ? "null" : "(select oid::text from pg_publication_namespace where pnpubid = pub.oid and pnnspid = n.oid)";
        var query = $"""
            select n.nspname, c.relname, c.relkind = 'p', c.relispartition, p.tablename is not null,
                c.relreplident = 'f' or exists (
                    select from pg_index i
                    where i.indrelid = c.oid and i.indimmediate and (c.relreplident = 'd' and i.indisprimary or c.relreplident = 'i' and i.indisreplident)),
                has_schema_privilege(n.oid, 'usage') and has_any_column_privilege(c.oid, 'select'), pg_has_role(c.relowner, 'usage'), c.relpersistence = 'p',
                c.oid, coalesce(h.inhparent, 0), h.xmin, case when pub.puballtables then 'all' else coalesce(r.oid::text, {schemaMembership}) end
            from pg_class c join pg_namespace n on n.oid = c.relnamespace
            left join pg_inherits h on h.inhrelid = c.oid and c.relispartition
            left join pg_publication pub on pub.pubname = {PostgreSqlText.Literal(Name)}
            left join pg_publication_rel r on r.prpubid = pub.oid and r.prrelid = c.oid
            left join pg_publication_tables p on p.pubname = {PostgreSqlText.Literal(Name)} and p.schemaname = n.nspname and p.tablename = c.relname
            where c.relkind in ('r', 'p') and c.relpersistence <> 't' and n.nspname not in ('pg_catalog', 'information_schema')
                and c.relname <> 'spatial_ref_sys'
            order by 1, 2
            """;
        var tables = (await sql.QueryAsync(query, cancellationToken)).ConvertAll(row =>
        {
            return new PublishedTable(new TableName(row[0]!, row[1]!), Is(4) || !Is(usesRoots ? 3 : 2), Is(4), Is(5), Is(6), Is(7), Is(8))
            {
                IsPartitioned = Is(2),
                Oid = uint.Parse(row[9]!, CultureInfo.InvariantCulture),
                Parent = uint.Parse(row[10]!, CultureInfo.InvariantCulture),
                Attachment = row[11],
                Membership = row[12],
            };

            bool Is(int column) => row[column] == "t";
        });
        _partitioned = [.. tables.Where(table => table.IsPartitioned).Select(table => table.Name)];
        return tables;
    }

    /// <summary>Sets the configured replica identities, and creates or extends the publication.</summary>
    /// <remarks>It never removes a table, which another connector may need.</remarks>
    public async Task PrepareAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        foreach (var table in _identities.Count > 0 ? await ListTablesAsync(sql, cancellationToken) : [])
            if (_config.IsCaptured(table.Name) && _identities.Find(entry => entry.Tables.Matches(table.Name.ToString())).Identity is { } identity)
                await SetIdentityAsync(sql, table.Name, identity, cancellationToken);

        if (!await ExistsAsync(sql, cancellationToken))
        {
            var wanted = await FindMissingAsync(sql, await ListTablesAsync(sql, cancellationToken), cancellationToken);
            var scope =
                _config.Choice("publication.autocreate.mode") == "all_tables" ? " FOR ALL TABLES"
                : wanted.Count > 0 ? " FOR TABLE " + ListOf(wanted)
                : "";
            var options = AsksForRoots ? " WITH (publish_via_partition_root = true)" : "";
            await RunAsync(sql, $"CREATE PUBLICATION {PostgreSqlText.Identifier(Name)}{scope}{options}", cancellationToken);
        }
        await ExtendAsync(sql, addsKeyless: true, cancellationToken);
    }

    /// <summary>Adds new captured tables to a filtered publication, and updates the warnings. Thread-safe.</summary>
    /// <remarks>A running task adds no table without a replica identity, because a migration may still be updating it.</remarks>
    public async Task ExtendAsync(SqlSession sql, bool addsKeyless, CancellationToken cancellationToken)
    {
        if (await ReadAsync(sql, cancellationToken) is not { } publication)
            return;
        var tables = await ListTablesAsync(sql, cancellationToken);
        var missing = publication[2] == "t" ? await FindMissingAsync(sql, tables, cancellationToken) : [];
        if (missing.FindAll(table => addsKeyless || table.HasIdentity) is { Count: > 0 } wanted)
        {
            await AddAsync(sql, wanted, cancellationToken);
            tables = await ListTablesAsync(sql, cancellationToken);
        }
        UpdateWarnings(publication, tables);
    }

    // VACUUM and index builds hold a conflicting lock. The other tables must not wait for them, and the missed rows are copied later.
    private async Task AddAsync(SqlSession sql, List<PublishedTable> tables, CancellationToken cancellationToken)
    {
        await sql.ExecuteAsync("set lock_timeout = '3s'", cancellationToken);
        try
        {
            await RunAsync(sql, $"ALTER PUBLICATION {PostgreSqlText.Identifier(Name)} ADD TABLE {ListOf(tables)}", cancellationToken);
        }
        catch (Npgsql.PostgresException error) when (error.SqlState == Npgsql.PostgresErrorCodes.LockNotAvailable)
        {
            CdcLogMessages.PublishingDelayed(_status.Logger, error.MessageText);
        }
        await sql.ExecuteAsync("reset lock_timeout", cancellationToken);
    }

    private static string ListOf(List<PublishedTable> tables) =>
        string.Join(", ", tables.Select(table => (table.IsPartitioned ? "" : "ONLY ") + PostgreSqlText.Identifier(table.Name)));

    private void UpdateWarnings(string?[] publication, List<PublishedTable> tables)
    {
        var name = PostgreSqlText.Identifier(Name);
        Warn(
            "identity",
            table => table is { IsPublished: true, HasIdentity: false } && publication[0] == "t",
            list =>
                $"The publication {name} makes UPDATE and DELETE fail on these tables, because they have no primary key or replica identity: {list}. "
                + "For each, run ALTER TABLE name REPLICA IDENTITY FULL, or use a publication without it."
        );
        Warn(
            "unpublished",
            table => table is { HasEvents: true, IsPublished: false } && _config.IsRead(table.Name),
            list =>
                $"The publication {name} lacks captured tables, so their changes are missed. Give each a primary key or REPLICA IDENTITY FULL, "
                + $"unless it is only inserted into, and run: ALTER PUBLICATION {name} ADD TABLE {list};"
        );
        Warn(
            "partitions",
            table => !table.HasEvents && _config.IsCaptured(table.Name) && !tables.Exists(other => IsRelated(table, other)),
            list =>
                $"These tables get no events, because the publication {name} uses the names of their partitions or parents: {list}. "
                + $"Capture those names, or run: ALTER PUBLICATION {name} SET (publish_via_partition_root = {(publication[1] == "true" ? "false" : "true")});"
        );
        var capturesAny = tables.Exists(table => _config.IsCaptured(table.Name));
        _status.SetWarning("filters", capturesAny ? null : "No table matches the filters yet. table.include.list needs the form schema.table.");

        // Partitions are conventionally named after their parent.
        bool IsRelated(PublishedTable table, PublishedTable other) =>
            other.HasEvents
            && _config.IsCaptured(other.Name)
            && (other.Name.Name.StartsWith(table.Name.Name, StringComparison.Ordinal) || table.Name.Name.StartsWith(other.Name.Name, StringComparison.Ordinal));

        void Warn(string key, Predicate<PublishedTable> isAffected, Func<string, string> describe) =>
            _status.SetWarning(
                key,
                tables.FindAll(isAffected) is { Count: > 0 } found ? describe(PostgreSqlChecks.List(found.Select(table => table.Name))) : null
            );
    }

    // Since PostgreSQL 13, publishing a partitioned table covers its future partitions.
    private async Task<List<PublishedTable>> FindMissingAsync(SqlSession sql, List<PublishedTable> tables, CancellationToken cancellationToken)
    {
        if (_config.Choice("publication.autocreate.mode") != "filtered")
            return [];
        var query = $"""
            select rn.nspname, r.relname, n.nspname, c.relname
            from pg_class r join pg_namespace rn on rn.oid = r.relnamespace
            cross join pg_partition_tree(r.oid) t join pg_class c on c.oid = t.relid join pg_namespace n on n.oid = c.relnamespace
            where r.relkind = 'p' and not r.relispartition and not exists (
                select from pg_publication p
                where p.pubname = {PostgreSqlText.Literal(Name)}
                    and (p.puballtables or exists (select from pg_publication_rel where prpubid = p.oid and prrelid = r.oid)))
            """;
        var roots = (_database.Version >= 13 ? await sql.QueryAsync(query, cancellationToken) : [])
            .Where(row => _config.IsRead(new TableName(row[2]!, row[3]!)))
            .Select(row => new TableName(row[0]!, row[1]!))
            .ToHashSet();

        // Without a replica identity, publishing a root would make updates of its other partitions fail.
        return tables.FindAll(table =>
            table is { IsOwned: true, IsLogged: true, IsPublished: false }
            && (table.HasEvents ? _config.IsRead(table.Name) : roots.Contains(table.Name) && (table.HasIdentity || _config.IsRead(table.Name)))
        );
    }

    /// <returns>Whether it publishes updates or deletes, whether it uses partition roots, and whether the user owns it. Null if it does not exist.</returns>
    private async Task<string?[]?> ReadAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        const string Select =
            "select pubupdate or pubdelete, coalesce(to_jsonb(p) ->> 'pubviaroot', 'false'), pg_has_role(pubowner, 'usage') from pg_publication p";
        return (await sql.QueryAsync($"{Select} where pubname = {PostgreSqlText.Literal(Name)}", cancellationToken)).FirstOrDefault();
    }

    // ALTER TABLE takes an exclusive lock, so it runs only if it changes the identity.
    private async Task SetIdentityAsync(SqlSession sql, TableName table, string identity, CancellationToken cancellationToken)
    {
        var name = PostgreSqlText.Identifier(table);
        var query = $"""
            select case relreplident when 'f' then 'FULL' when 'd' then 'DEFAULT' when 'n' then 'NOTHING' else (
                select 'USING INDEX "' || x.relname || '"' from pg_index i join pg_class x on x.oid = i.indexrelid
                where i.indrelid = c.oid and i.indisreplident) end
            from pg_class c where c.oid = to_regclass({PostgreSqlText.Literal(name)})
            """;
        if (await sql.ValueAsync(query, cancellationToken) != identity)
            await RunAsync(sql, $"ALTER TABLE {name} REPLICA IDENTITY {identity}", cancellationToken);
    }

    private async Task RunAsync(SqlSession sql, string statement, CancellationToken cancellationToken)
    {
        try
        {
            await sql.ExecuteAsync(statement, cancellationToken);
            CdcLogMessages.StatementRun(_status.Logger, statement);
        }
        catch (Npgsql.PostgresException error) when (error.SqlState == Npgsql.PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new ConnectException($"Failed to prepare the publication: {error.MessageText}. Run as a superuser: {statement};", error);
        }
    }
}
