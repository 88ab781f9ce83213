using Barnabas.Configuration;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>Applies <c>replica.identity.autoset.values</c>, unless that would make the application's statements fail.</summary>
internal sealed class ReplicaIdentities
{
    private const string Key = "replica.identity.autoset.values";

    /// <summary>Every query of the table waits behind a waiting ALTER TABLE.</summary>
    public static readonly TimeSpan LockTimeout = TimeSpan.FromMilliseconds(250);

    private readonly PostgreSqlDatabase _database;
    private readonly CdcConfig _config;
    private readonly List<(NameFilter Tables, string Identity)> _identities = [];

    /// <exception cref="ConfigException">An entry is invalid.</exception>
    public ReplicaIdentities(PostgreSqlDatabase database, CdcConfig config)
    {
        (_database, _config) = (database, config);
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

    public static string Statement(TableName table, string identity) => $"ALTER TABLE {PostgreSqlText.Identifier(table)} REPLICA IDENTITY {identity}";

    /// <summary>Whether a table has no other configured identity.</summary>
    public bool AllowsFull(TableName table) => IdentityOf(table) is null or "FULL";

    /// <summary>Finds the tables whose updates and deletes PostgreSQL would reject with a full identity, because a publication omits a column.</summary>
    public async Task<List<string>> FindProblemsAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        List<string> problems = [];
        var (changes, tree) = await FindChangesAsync(sql, cancellationToken);
        foreach (var (table, _) in changes.Where(change => change.Identity == "FULL" && _database.Version >= 15))
        {
            var problem = $"{Key} would make UPDATE and DELETE fail on {PostgreSqlText.Identifier(table.Name)}";
            if (table.Generated == GeneratedColumns.Virtual)
            {
                problems.Add($"{problem}, because its virtual generated columns cannot be published. Remove the table from that setting.");
                continue;
            }
            var members = PostgreSqlText.Oids(tree.AncestorsOf(table).Prepend(table).Select(member => member.Oid));
            var query = $"""
                select quote_ident(p.pubname), exists (
                    select from pg_publication_rel where prpubid = p.oid and prattrs is not null and prrelid = any({members})),
                    to_jsonb(p) ->> 'pubgencols' = 's'
                from pg_publication p
                where (pubupdate or pubdelete) and exists (
                    select from pg_get_publication_tables(p.pubname::text) t where t.relid = any({members}))
                """;
            foreach (var row in await sql.QueryAsync(query, cancellationToken))
            {
                if (row[1] == "t")
                    problems.Add($"{problem}, because the publication {row[0]} has a column list for it. Remove the list, or the table from that setting.");
                else if (table.Generated == GeneratedColumns.Stored && row[2] != "t")
                    problems.Add($"{problem}, because the publication {row[0]} omits its generated columns. Run: {Publication.PublishGenerated(row[0]!)}");
            }
        }
        return problems;
    }

    /// <exception cref="TimeoutException">A table is in use.</exception>
    public async Task SetAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        foreach (var (table, identity) in (await FindChangesAsync(sql, cancellationToken)).Changes)
            await _database.RunDdlAsync(sql, Statement(table.Name, identity), LockTimeout, cancellationToken);
    }

    private string? IdentityOf(TableName table) => _identities.Find(entry => entry.Tables.Matches(table.ToString())).Identity;

    private async Task<(List<(PublishedTable Table, string Identity)> Changes, PartitionTree Tree)> FindChangesAsync(
        SqlSession sql,
        CancellationToken cancellationToken
    )
    {
        List<(PublishedTable, string)> changes = [];
        var tables = _identities.Count > 0 ? await _database.Publication.ListTablesAsync(sql, cancellationToken) : [];
        foreach (var table in tables.Where(table => _config.IsCaptured(table.Name)))
        {
            var query = $"""
                select case relreplident when 'f' then 'FULL' when 'd' then 'DEFAULT' when 'n' then 'NOTHING' else (
                    select 'USING INDEX "' || x.relname || '"' from pg_index i join pg_class x on x.oid = i.indexrelid
                    where i.indrelid = c.oid and i.indisreplident) end
                from pg_class c where c.oid = {table.Oid}
                """;
            var identity = IdentityOf(table.Name);
            if (identity is not null && await sql.ValueAsync(query, cancellationToken) != identity)
                changes.Add((table, identity));
        }
        return (changes, new(tables));
    }
}
