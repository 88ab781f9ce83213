using System.Data.Common;

namespace Barnabas.Connect.Cdc.Capture;

/// <summary>
/// Marks tables as due for a copy: automatically if upserting their rows is enough, and otherwise on request. Only a request writes a truncate event, in the
/// batch whose offset marks the table, so a copy always follows. Not thread-safe.
/// </summary>
internal sealed class TableRepair(CdcConfig config, IDatabase database, CaptureStatus status, TableCoverage coverage, StaleTables stale)
{
    private readonly HashSet<TableName> _failed = [];

    // The uncopied tables that need a request.
    private readonly HashSet<TableName> _declined = [];

    public bool HasWork(List<TablePart> parts) => FindRequests().Any() || FindOutdated(parts).Any();

    /// <summary>Excludes a table from automatic copies until the session ends.</summary>
    public void OnFailed(TableName table)
    {
        _failed.Add(table);
        stale.OnNotCopied(table, "its copy has failed");
    }

    /// <summary>Called between transactions, at the end of the log. Returns the tables that must be copied from their first row.</summary>
    public async Task<HashSet<TableName>> StartAsync(List<TablePart> parts, EventWriter writer, CancellationToken cancellationToken)
    {
        HashSet<TableName> started = [];
        foreach (var request in FindRequests().ToList())
            started.UnionWith(await RebuildAsync(request, parts, writer, cancellationToken));
        foreach (var name in FindOutdated(parts).ToList())
        {
            var obstacle = FindObstacle(name, writer);
            if (obstacle is null)
            {
                if (await DefineAsync([name], cancellationToken) is not [var table])
                    continue;
                if (!Exists(table))
                    stale.OnCopied(name);
                obstacle = table.KeySchema is null ? "it has no key, so a copy would duplicate its rows" : null;
            }
            if (obstacle is null)
            {
                started.Add(name);
                continue;
            }
            _declined.Add(name);
            stale.OnNotCopied(name, obstacle);
        }
        coverage.SetDue(started, true);
        return started;
    }

    private static bool Exists(TableSchema table) => table.Definition.Columns.Count > 0;

    private IEnumerable<string> FindRequests() => stale.Requests.Pending.Where(request => !_failed.Any(table => RebuildRequests.Selects(request, table)));

    private IEnumerable<TableName> FindOutdated(List<TablePart> parts) =>
        stale
            .Reports.Where(report => report is { Kind: Staleness.Values, Obstacle: null })
            .Select(report => report.Table)
            .Union(parts.Select(part => part.Table).Where(table => coverage.IsUncopied(table) && !_declined.Contains(table) && !_failed.Contains(table)))
            .Where(table => !coverage.IsDue(table));

    private string? FindObstacle(TableName table, EventWriter writer) =>
        _failed.Contains(table) ? "its copy has failed"
        : !config.Snapshot.CopiesRows || !config.SnapshotTables.Accepts(table.ToString()) ? "the snapshot settings exclude it"
        : config.SnapshotQueries.ContainsKey(table.ToString()) ? "its query in snapshot.select.statement.overrides may omit rows"
        : writer.RouteTruncate(new TableSchema(new(table, [], []), config, status), SourceOf(table)).IsOutbox ? "a copy would send its outbox messages again"
        : null;

    private async Task<List<TableName>> RebuildAsync(string request, List<TablePart> parts, EventWriter writer, CancellationToken cancellationToken)
    {
        // A reported table may no longer exist, such as a dropped partition.
        var removals = stale.Reports.Where(report => report.Kind == Staleness.Rows).Select(report => report.Table).ToHashSet();
        var truncatesAll = removals.Remove(StaleTables.AllTables);
        List<TableName> names = [.. parts.Select(part => part.Table).Union(removals).Where(table => RebuildRequests.Selects(request, table))];
        if (names.Count == 0)
            status.Warn($"Ignored {request} in {RebuildRequests.Key}, because no captured table has that name.");
        if (await DefineAsync(names, cancellationToken) is not { } tables)
            return [];
        foreach (var table in tables)
        {
            var isEmptied = truncatesAll || removals.Contains(table.Name);
            if (isEmptied)
                Truncate(table, writer);
            stale.OnRebuilding(table.Name);
            if (Exists(table))
                writer.Keys.OnRebuilding(table, isEmptied);
            else
                stale.OnCopied(table.Name);
        }
        if (RebuildRequests.Selects(request, StaleTables.AllTables))
            stale.OnTruncated(StaleTables.AllTables);
        stale.Requests.OnStarted(request);
        List<TableName> due = [.. tables.Where(Exists).Select(table => table.Name)];
        coverage.SetDue(due, true);
        return due;
    }

    private void Truncate(TableSchema table, EventWriter writer)
    {
        if (writer.WriteTruncate(table, SourceOf(table.Name), isNew: true) is { } obstacle)
            status.Warn($"The copy of {table.Name} has no truncate event, because {obstacle}. A sink keeps its removed rows unless you have emptied it.");
    }

    private Struct SourceOf(TableName table) => database.Log.SnapshotSource(table, "true", EventSchemas.ToMicros(status.Time.GetUtcNow()));

    // Returns null unless all tables can be read, because a sink must not be emptied otherwise. A dropped table has no columns.
    private async Task<List<TableSchema>?> DefineAsync(List<TableName> names, CancellationToken cancellationToken)
    {
        List<TableSchema> tables = [];
        foreach (var name in names)
        {
            try
            {
                await database.BeginReadAsync(cancellationToken);
                var table = new TableSchema(await database.OpenTableAsync(name, cancellationToken) ?? new(name, [], []), config, status);
                if (config.SnapshotQueries.GetValueOrDefault(name.ToString()) is { } query && Exists(table))
                    await database.Sql.ExecuteAsync($"SELECT 1 FROM ({query}) AS custom_query LIMIT 0", cancellationToken);
                else if (Exists(table))
                    await database.Sql.ExecuteAsync(new TableScan(database, table, []).NoRows(), cancellationToken);
                await database.EndReadAsync(cancellationToken);
                tables.Add(table);
            }
            catch (DbException error) when (database.IsPermanent(error))
            {
                await database.Sql.ExecuteAsync("ROLLBACK", cancellationToken);
                status.Warn($"Failed to copy {name} again: {error.Message.TrimEnd('.')}. Correct this, and restart the task.");
                OnFailed(name);
                return null;
            }
        }
        return tables;
    }
}
