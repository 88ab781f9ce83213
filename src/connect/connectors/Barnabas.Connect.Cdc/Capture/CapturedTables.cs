using System.Data.Common;

namespace Barnabas.Connect.Cdc.Capture;

/// <summary>Whether the log has all rows of a part that is new to the connector.</summary>
internal enum LoggedRows
{
    All,

    /// <summary>Some rows were written before the log reported the part's changes.</summary>
    Incomplete,

    /// <summary>Rows may be missing, and the user is not allowed to read them.</summary>
    Unreadable,

    /// <summary>The result depends on a running transaction.</summary>
    Undecided,
}

/// <summary>The result of checking a part, with the SQL condition that selects its rows from its table, or null if it is the whole table.</summary>
internal sealed record PartCheck(TablePart Part, LoggedRows Rows, string? Condition = null);

/// <summary>All captured parts at one time, with the checks of those that were not covered.</summary>
internal sealed record TableSurvey(List<TablePart> Parts, List<PartCheck> Checks);

/// <summary>The parts of a table that a snapshot copies, with the SQL condition that selects their rows, or null.</summary>
internal sealed record TableCopy(TableName Name, List<TablePart> Parts, string? Condition = null);

/// <summary>
/// Ensures that each captured row is copied, is in the log, or is reported as missing. A table that the user adds to the filters is only reported, as
/// Debezium does not copy it either. Rows that the log has missed under unchanged filters are copied. Only <see cref="SurveyAsync"/> is thread-safe.
/// </summary>
internal sealed class CapturedTables(CdcConfig config, IDatabase database, CaptureStatus status, TableCoverage coverage)
{
    private const int MaxNames = 20;

    private List<TablePart> _parts = [];

    /// <summary>Returns the tables that the initial snapshot has not copied yet.</summary>
    public async Task<List<TableCopy>> PlanSnapshotAsync(CancellationToken cancellationToken)
    {
        var parts = await database.ListPartsAsync(database.Sql, cancellationToken);
        coverage.Add(parts.Where(part => !IsCopied(part.Table)));
        return [.. parts.GroupBy(part => part.Table).Where(table => !table.Any(coverage.Covers)).Select(table => new TableCopy(table.Key, [.. table]))];
    }

    /// <summary>Covers the tables of an offset that does not list them, and those that were added to the filters. Called if no snapshot is due.</summary>
    public async Task AdoptAsync(CancellationToken cancellationToken)
    {
        if (coverage is { IsStored: true, HasOtherFilters: false })
            return;
        var parts = await database.ListPartsAsync(database.Sql, cancellationToken);
        foreach (var table in parts.GroupBy(part => part.Table).ToList())
        {
            if (coverage.IsStored && (table.Any(coverage.Covers) || table.Any(coverage.CoversPredecessor)))
                continue;
            if (coverage.IsStored && IsCopied(table.Key) && await MayHaveRowsAsync(table.Key, cancellationToken))
                coverage.SetUncopied(table.Key, true);
            coverage.Add(table);
        }
    }

    public async Task<TableSurvey> SurveyAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        var survey = new TableSurvey(await database.ListPartsAsync(sql, cancellationToken), []);
        foreach (var part in survey.Parts.Where(part => !coverage.Covers(part)))
            survey.Checks.Add(await database.CheckAsync(sql, part, cancellationToken));
        await CheckColumnPatternsAsync(sql, cancellationToken);
        return survey;
    }

    /// <summary>Updates the coverage and the warnings, and returns the rows that must be copied.</summary>
    public List<TableCopy> Apply(TableSurvey survey)
    {
        List<PartCheck> incomplete = [];
        List<TablePart> covered = [];
        foreach (var check in survey.Checks.Where(check => check.Rows != LoggedRows.Undecided && !coverage.Covers(check.Part)))
        {
            var table = check.Part.Table;
            if (check.Rows == LoggedRows.Incomplete && coverage.CoversPredecessor(check.Part))
                status.Warn($"The log lacks some changes of {table}, which was replaced, detached or unpublished. Rows deleted meanwhile have no events.");
            if (check.Rows == LoggedRows.Incomplete && IsCopied(table))
            {
                incomplete.Add(check);
                continue;
            }
            covered.Add(check.Part);
            if (check.Rows != LoggedRows.All && IsCopied(table))
                coverage.SetUncopied(table, true);
            else if (check.Rows != LoggedRows.All)
                status.Warn($"Rows of {table} that were written before it was published have no events. To copy them, request an incremental snapshot.");
        }
        coverage.Add(covered);

        // The name of a replaced table is needed until its new part has been decided.
        if (survey.Checks.TrueForAll(check => check.Rows != LoggedRows.Undecided))
            coverage.Retain(survey.Parts);
        _parts = survey.Parts;
        ReportUncopied();
        return
        [
            .. from check in incomplete
            group check by check.Part.Table into table
            let condition = table.Any(check => check.Condition is null) ? null : string.Join(" OR ", table.Select(check => $"({check.Condition})"))
            select new TableCopy(table.Key, [.. table.Select(check => check.Part)], condition),
        ];
    }

    /// <summary>Leaves the tables of a failed copy to an incremental snapshot.</summary>
    public void Abandon(List<TableCopy> copies)
    {
        foreach (var copy in copies.Where(copy => !copy.Parts.TrueForAll(coverage.Covers)))
        {
            coverage.SetUncopied(copy.Name, true);
            coverage.Add(copy.Parts);
        }
        ReportUncopied();
    }

    /// <summary>Called when all rows of a table have been copied.</summary>
    public void OnCopied(TableName table)
    {
        coverage.SetUncopied(table, false);
        ReportUncopied();
    }

    private bool IsCopied(TableName table) => config.Snapshot.CopiesRows && config.SnapshotTables.Accepts(table.ToString());

    private void ReportUncopied()
    {
        var tables = _parts.Select(part => part.Table).Distinct().Where(table => coverage.IsUncopied(table) && IsCopied(table)).ToList();
        var names = string.Join(", ", tables.Take(MaxNames)) + (tables.Count > MaxNames ? " and others" : "");
        status.SetWarning(
            "uncopied",
            tables.Count == 0
                ? null
                : $"These tables were added after the snapshot, and their earlier rows have no events: {names}. Request an incremental snapshot, "
                    + "or reset the offsets. If the rows are not needed, leave the tables out of snapshot.include.collection.list."
        );
    }

    private async Task<bool> MayHaveRowsAsync(TableName table, CancellationToken cancellationToken)
    {
        try
        {
            return await database.Sql.ValueAsync($"SELECT 1 FROM {database.From(table)} LIMIT 1", cancellationToken) is not null;
        }
        catch (DbException error) when (database.IsPermanent(error))
        {
            // The user may stream a table without being allowed to read it.
            return true;
        }
    }

    // A misspelled pattern or a renamed column would publish the values that the user wants to hide.
    private async Task CheckColumnPatternsAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        if (config.HidingFilters.Count == 0)
            return;
        var columns = (await sql.QueryAsync(database.ColumnsQuery, cancellationToken)).ConvertAll(row => string.Join('.', row));
        var unmatched = string.Join(", ", config.HidingFilters.SelectMany(filter => filter.FindUnmatched(columns)));
        status.SetWarning(
            "columns",
            unmatched.Length == 0
                ? null
                : $"These patterns of column masks or column.exclude.list match no column, so they hide nothing: {unmatched}. "
                    + $"They need the form {config.Kind.NamespaceKey}.table.column."
        );
    }
}
