using System.Data.Common;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>Finds the changes without row events by comparing the catalog with the history, because the log has no DDL statements. Thread-safe.</summary>
internal sealed class CatalogSurvey(PostgreSqlDatabase database, CdcConfig config, CaptureStatus status, TableHistory history)
{
    private const int MaxNames = 20;
    private const int SampledRows = 10_000;

    /// <summary>Returns the captured tables and their parts from one listing, and a transaction before which all others had ended.</summary>
    public async Task<(CatalogTable[] Tables, List<TablePart> Parts, uint Horizon)> ReadAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        var horizon = await sql.ValueAsync("select txid_snapshot_xmin(txid_current_snapshot()) % 4294967296", cancellationToken);
        var listed = await database.Publication.ListTablesAsync(sql, cancellationToken);

        // Copies start from this listing. A warning from any other could outlive them.
        var capturesAny = listed.Exists(table => config.IsCaptured(table.Name));
        status.SetWarning("filters", capturesAny ? null : "No table matches the filters yet. table.include.list needs the form schema.table.");
        var tree = new PartitionTree(listed);
        var captured = listed.FindAll(table => table.HasEvents && config.IsCaptured(table.Name));
        var described = await database.Catalog.DescribeAsync(sql, captured.Select(table => table.Oid), cancellationToken);
        var tables =
            from table in captured
            join description in described on table.Oid equals description.Oid
            select description with
            {
                Name = table.Name,
                Storage = [.. tree.LeavesOf(table).Select(leaf => new StoredRelation(leaf.Oid, leaf.Name, leaf.FileNode, leaf.Writer))],
                Parents = table.Parent == 0 ? null : [.. tree.AncestorsOf(table).Select(parent => parent.Name)],
            };
        return ([.. tables], database.Rows.ListParts(listed), uint.Parse(horizon!, CultureInfo.InvariantCulture));
    }

    public async Task<CatalogChanges> FindChangesAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        var state = history.State;
        var (tables, parts, horizon) = await ReadAsync(sql, cancellationToken);
        var descriptions = state.Tables.Concat(state.Logged).ToLookup(table => table.Oid);
        tables = Array.ConvertAll(tables, table =>
            table with
            {
                FormerColumns = FormerColumnsOf(table, descriptions[table.Oid]),
                FirstAddedNumber = FirstAddedNumberOf(table, descriptions[table.Oid]),
            }
        );
        status.SetWarning("added generated columns", await DescribeOmittedColumnsAsync(sql, tables, cancellationToken));
        var isSame = TableHistory.Serialize(tables).AsSpan().SequenceEqual(TableHistory.Serialize(state.Tables));
        var byName = tables.ToDictionary(table => table.Name);
        List<Finding> findings = [];
        foreach (var earlier in (isSame ? [] : state.Tables).Concat(state.Logged).Where(table => config.IsCaptured(table.Name)))
        {
            if (!byName.TryGetValue(earlier.Name, out var current))
                findings.Add(new(DescribeMissing(earlier, tables)));
            else if (current.Oid != earlier.Oid)
                findings.Add(new(new(earlier.Name, Staleness.Replaced, "it was replaced")));
            else
                findings.AddRange(await CompareAsync(sql, earlier, current, state.Horizon, cancellationToken));
        }
        return new(parts, HasChanges: !isSame || !state.Logged.IsEmpty, Apply);

        List<StaleReport> Apply()
        {
            history.Advance(state, isSame ? state.Tables : tables, horizon);
            return
            [
                .. from finding in findings where finding.Truncation is not var (table, writer) || !history.WasTruncated(table, writer) select finding.Report,
            ];
        }
    }

    private static string[]? FormerColumnsOf(CatalogTable table, IEnumerable<CatalogTable> descriptions)
    {
        var names = descriptions.SelectMany(earlier => earlier.Columns.Select(column => column.Name).Concat(earlier.FormerColumns ?? []));
        return names.Except(table.Columns.Select(column => column.Name)).Order(StringComparer.Ordinal).ToArray() is { Length: > 0 } former ? former : null;
    }

    private static int FirstAddedNumberOf(CatalogTable table, IEnumerable<CatalogTable> descriptions) =>
        descriptions.FirstOrDefault(earlier => !earlier.IsFromLog) switch
        {
            { FirstAddedNumber: > 0 } earlier => earlier.FirstAddedNumber,
            { } earlier when earlier.LastNumber < table.LastNumber => earlier.LastNumber + 1,
            _ => 0,
        };

    // The rows of a dropped partition are also missing from its table, which still exists.
    private static StaleReport DescribeMissing(CatalogTable earlier, CatalogTable[] tables) =>
        earlier.Parents is [.., var root]
        && Array.Exists(tables, table => table.Parents?.Contains(root) == true)
        && !Array.Exists(tables, table => table.Oid == earlier.Oid)
            ? new(earlier.Name, Staleness.Rows, $"this partition of {root} was dropped")
            : new(earlier.Name, Staleness.Dropped, "it was dropped or renamed");

    // A copy omits these columns too, so the warning does not end with one.
    private async Task<string?> DescribeOmittedColumnsAsync(SqlSession sql, CatalogTable[] tables, CancellationToken cancellationToken)
    {
        var extended = tables.Where(table => table.FirstAddedNumber > 0).ToDictionary(table => table.Oid);
        if (extended.Count == 0 || database.Version < 12)
            return null;
        var query =
            $"select attrelid, attnum, attname from pg_attribute where attrelid = any({PostgreSqlText.Oids(extended.Keys)}) "
            + "and attgenerated <> '' and not attisdropped order by 1, 2";
        List<string> names =
        [
            .. from row in await sql.QueryAsync(query, cancellationToken)
            let table = extended[uint.Parse(row[0]!, CultureInfo.InvariantCulture)]
            where int.Parse(row[1]!, CultureInfo.InvariantCulture) >= table.FirstAddedNumber && table.Find(row[2]!) is null
            where config.Columns.Accepts([.. (table.Parents ?? []).Prepend(table.Name).Select(name => $"{name}.{row[2]}")])
            select $"{table.Name}.{row[2]}",
        ];
        return names.Count == 0
            ? null
            : "Sinks get no values for these new generated columns, even from a copy, because the publication omits them: "
                + $"{string.Join(", ", names.Take(MaxNames))}{(names.Count > MaxNames ? " and others" : "")}. "
                + "Compute them in the sink, and add them to column.exclude.list.";
    }

    private async Task<List<Finding>> CompareAsync(
        SqlSession sql,
        CatalogTable earlier,
        CatalogTable current,
        uint horizon,
        CancellationToken cancellationToken
    )
    {
        var (comparison, isRewritten) = (new TableComparison(earlier, current, config), false);
        List<Finding> findings = [];
        foreach (var moved in comparison.Moved)
        {
            var rows = $"select xmin as writer from only {PostgreSqlText.Identifier(moved.Name)} limit {SampledRows}";
            if (await ProbeAsync(sql, $"select 1 from ({rows}) sample where age(writer) > age('{horizon}'::xid)", cancellationToken) == true)
                continue;
            isRewritten = true;

            // The log has no message for the truncation of a partition whose events have the name of its table.
            var subject = moved.Oid == current.Oid ? "it" : $"its partition {moved.Name}";
            if (moved.Oid != current.Oid || !await database.Publication.HasTruncationsAsync(sql, cancellationToken))
                findings.Add(new(new(current.Name, Staleness.Rows, $"{subject} was truncated or rewritten"), (current.Oid, moved.Writer)));
            else if (!comparison.HasAlteredColumn && await ProbeAsync(sql, IsRewrittenBy(rows, moved.Writer), cancellationToken) == true)
                findings.Add(new(new(current.Name, Staleness.Rows, "it was rewritten, and may have been unlogged"), (current.Oid, moved.Writer)));
        }
        foreach (var change in comparison.FindChanges(isRewritten))
        {
            if (change.Rows == AffectedRows.Always || await ProbeAsync(sql, QueryFor(change, current), cancellationToken) != false)
                findings.Add(new(new(current.Name, change.Kind, change.Reason) { IsWidening = change.IsWidening }));
        }
        return findings;
    }

    // SET LOGGED writes all rows again in its own transaction, unlike VACUUM FULL.
    private static string IsRewrittenBy(string rows, uint writer) => $"select 1 from ({rows}) sample where writer = '{writer}'::xid";

    private string QueryFor(DefinitionChange change, CatalogTable table)
    {
        var hasValue = $"not ({PostgreSqlText.Identifier(change.Column)} is null)";
        var hasDefault = $"""
            select from pg_attribute a
            where attrelid = any({PostgreSqlText.Oids(table.Storage.Select(partition => partition.Oid))})
                and attname = {PostgreSqlText.Literal(change.Column)} and to_jsonb(a) ->> 'atthasmissing' = 'true'
            """;
        var nulls = $"select 1 from {database.From(table.Name)} where not ({hasValue})";
        return change.Rows switch
        {
            AffectedRows.Any => $"select 1 from {database.From(table.Name)}",
            AffectedRows.WithValue => $"select 1 from {database.From(table.Name)} where {hasValue}",
            AffectedRows.WithNull => nulls,
            AffectedRows.WithNullIfUnsent => $"""
                {nulls} and not exists (
                    select from {database.From(table.Name)} where {hasValue} and age(xmin) > age('{table.Find(change.Column)!.Writer}'::xid))
                """,
            _ => $"select 1 where exists ({hasDefault})",
        };
    }

    // Returns whether a query has a row, or null if the table is locked, too large, unreadable or already altered again.
    private async Task<bool?> ProbeAsync(SqlSession sql, string query, CancellationToken cancellationToken)
    {
        bool? hasRow = null;
        await sql.ExecuteAsync("begin; set local statement_timeout = '3s'", cancellationToken);
        try
        {
            hasRow = await sql.ValueAsync($"{query} limit 1", cancellationToken) is not null;
        }
        catch (DbException error) when (database.IsPermanent(error) || error.SqlState == Npgsql.PostgresErrorCodes.QueryCanceled)
        {
            // The caller then assumes that rows are affected.
        }
        await sql.ExecuteAsync("rollback", cancellationToken);
        return hasRow;
    }

    /// <summary>A report, which is omitted if the log has the given truncation of a table by a transaction.</summary>
    private sealed record Finding(StaleReport Report, (uint Table, uint Writer)? Truncation = null);
}
