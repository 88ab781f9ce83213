using System.Data.Common;
using System.Text.RegularExpressions;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Warns about captured tables whose foreign keys change rows that the binlog omits. Thread-safe.</summary>
internal sealed partial class CascadingKeys(MySqlDatabase database, CdcConfig config, CaptureStatus status)
{
    private const int MaxNames = 20;

    private volatile bool _isChecked;

    /// <summary>Called after a DDL statement, so that the next check reads the catalog.</summary>
    public void Invalidate() => _isChecked = false;

    public async Task CheckAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        // MySQL 9.6 introduced this variable, and logs cascades if it is off.
        var isLogged = database.Variables.GetValueOrDefault("innodb_native_foreign_keys") == "OFF";
        if (_isChecked || isLogged || !config.Snapshot.Streams)
            return;
        _isChecked = true;
        try
        {
            status.SetWarning("cascades", Describe(await FindAsync(sql, cancellationToken)));
        }
        catch
        {
            Invalidate();
            throw;
        }
    }

    [GeneratedRegex(@"^  CONSTRAINT .* FOREIGN KEY .*\bON (DELETE|UPDATE) (CASCADE|SET NULL)\b", RegexOptions.Multiline)]
    private static partial Regex CascadingConstraint();

    private static string? Describe(List<TableName> tables) =>
        tables.Count == 0
            ? null
            : "Sinks miss the changes that ON DELETE or ON UPDATE with CASCADE or SET NULL makes in these tables, because the server does not log them: "
                + $"{string.Join(", ", tables.Take(MaxNames))}{(tables.Count > MaxNames ? $" and {tables.Count - MaxNames} others" : "")}. "
                + "Change the child rows first, in the application or in a BEFORE trigger of the parent table, or use MySQL 9.6 with "
                + "innodb_native_foreign_keys=OFF. To correct a sink, let it catch up, empty its tables, and run this connector once with "
                + "snapshot.mode=always. This warning remains while the tables have such keys.";

    // MariaDB hides information_schema.referential_constraints from a user who has only SELECT.
    private async Task<List<TableName>> FindAsync(SqlSession sql, CancellationToken cancellationToken)
    {
        var query = database.IsMariaDb
            ? "SELECT DISTINCT table_schema, table_name FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL ORDER BY 1, 2"
            : "SELECT DISTINCT constraint_schema, table_name FROM information_schema.referential_constraints "
                + "WHERE delete_rule IN ('CASCADE', 'SET NULL') OR update_rule IN ('CASCADE', 'SET NULL') ORDER BY 1, 2";
        List<TableName> tables = [];
        foreach (var table in (await sql.QueryAsync(query, cancellationToken)).Select(row => new TableName(row[0]!, row[1]!)).Where(config.IsCaptured))
            if (!database.IsMariaDb || await MayCascadeAsync(sql, table, cancellationToken))
                tables.Add(table);
        return tables;
    }

    private async Task<bool> MayCascadeAsync(SqlSession sql, TableName table, CancellationToken cancellationToken)
    {
        try
        {
            return CascadingConstraint().IsMatch((await sql.QueryAsync($"SHOW CREATE TABLE {database.From(table)}", cancellationToken))[0][1]!);
        }
        catch (DbException error) when (database.IsPermanent(error))
        {
            // The user has only column privileges, or the table was dropped, whose statement causes another check.
            return true;
        }
    }
}
