using System.Text.RegularExpressions;
using MySqlConnector;

namespace Barnabas.Connect.Cdc.MySql;

/// <summary>Reads the labels and defaults that may have 4-byte characters, for which <c>information_schema</c> has question marks. Not thread-safe.</summary>
internal sealed partial class SupplementaryText(SqlSession sql, bool isMariaDb)
{
    /// <summary>Whether the server has denied reading some labels.</summary>
    public bool WasDenied { get; private set; }

    public static bool MayBeLossy(MySqlColumn column, string? text) =>
        column.Charset is "utf8mb4" or "utf16" or "utf16le" or "utf32" or "gb18030" && text?.Contains('?', StringComparison.Ordinal) == true;

    /// <summary>Returns text as the catalog has it.</summary>
    public static string ToLossy(string text) => SurrogatePair().Replace(text, "?");

    public async Task<MySqlTable> RestoreAsync(MySqlTable table, CancellationToken cancellationToken)
    {
        var from = $"{Quote(table.Name.Namespace)}.{Quote(table.Name.Name)}";
        var columns = table.Columns.ToArray();
        foreach (var (index, column) in table.Columns.Index())
        {
            try
            {
                if (MayBeLossy(column, column.Default))
                    columns[index] = columns[index] with { Default = await ReadDefaultAsync(from, column, cancellationToken) };
                if (column.Labels.Any(label => MayBeLossy(column, label)))
                    columns[index] = columns[index] with { Labels = await ReadLabelsAsync(table.Name, from, column, cancellationToken) };
            }
            catch (MySqlException error) when (Jdbc.Dialects.MySqlFailures.RejectsQuery(error) || error.Number is 1290 or 1787 or 1792)
            {
                // The server is read-only, the user lacks a privilege, or the table has just changed.
                WasDenied = true;
            }
        }
        return table with { Columns = columns };
    }

    private static string Quote(string identifier) => Jdbc.Dialects.MySqlText.Identifier(identifier);

    [GeneratedRegex(@"[\uD800-\uDBFF][\uDC00-\uDFFF]")]
    private static partial Regex SurrogatePair();

    private async Task<string?> ReadDefaultAsync(string from, MySqlColumn column, CancellationToken cancellationToken)
    {
        var name = Quote(column.Name);
        if (isMariaDb)
            return await sql.ValueAsync(
                $"SELECT DEFAULT({name}) FROM (SELECT {name} FROM {from} LIMIT 0) a RIGHT JOIN (SELECT 1) b ON FALSE",
                cancellationToken
            );

        // MySQL prints such a default in hexadecimal.
        var lines = (await sql.QueryAsync($"SHOW CREATE TABLE {from}", cancellationToken))[0][1]!.Split('\n');
        var line = Array.Find(lines, text => text.StartsWith($"  {name} ", StringComparison.Ordinal)) ?? "";
        return HexadecimalDefault().Match(line) is { Success: true } match
            ? MySqlCharsets.EncodingOf(column.Charset)!.GetString(Convert.FromHexString(match.Groups[1].Value))
            : column.Default;
    }

    [GeneratedRegex(@"^(?>[^'`]|'[^']*'|`[^`]*`)*? DEFAULT 0x((?:[0-9A-F]{2})+)")]
    private static partial Regex HexadecimalDefault();

    // A label can be read only by storing its number in a column of the same type.
    private async Task<List<string>> ReadLabelsAsync(TableName table, string from, MySqlColumn column, CancellationToken cancellationToken)
    {
        var wanted = column.Labels.Index().Where(label => MayBeLossy(column, label.Item));
        var numbers = string.Join(
            " UNION ALL ",
            wanted.Select(label =>
                FormattableString.Invariant($"SELECT {label.Index} AS i, {(column.DataType == "set" ? 1UL << label.Index : (ulong)label.Index + 1)} AS n")
            )
        );
        var name = Quote(column.Name);
        var rows = isMariaDb
            ? await sql.QueryAsync(
                $"""
                WITH RECURSIVE labels (i, label) AS (
                    SELECT -100000, b.{name} FROM (SELECT 1) a LEFT JOIN {from} b ON FALSE
                    UNION ALL SELECT numbers.i, numbers.n FROM labels JOIN ({numbers}) numbers WHERE labels.i < 0)
                SELECT i, label FROM labels WHERE i >= 0
                """,
                cancellationToken
            )
            : await ReadThroughTableAsync(
                $"{Quote(table.Namespace)}.barnabas_labels",
                $"SELECT 0 AS i, {name} AS label FROM {from}",
                numbers,
                cancellationToken
            );
        var labels = column.Labels.ToList();
        foreach (var row in rows)
            labels[int.Parse(row[0]!, CultureInfo.InvariantCulture)] = row[1] ?? "";
        return labels;
    }

    private async Task<List<string?[]>> ReadThroughTableAsync(string temporary, string shape, string rows, CancellationToken cancellationToken)
    {
        await sql.ExecuteAsync($"CREATE TEMPORARY TABLE {temporary} (PRIMARY KEY (i)) {shape} LIMIT 0", cancellationToken);
        await sql.ExecuteAsync($"INSERT INTO {temporary} (i, label) {rows}", cancellationToken);
        var labels = await sql.QueryAsync($"SELECT i, label FROM {temporary}", cancellationToken);
        await sql.ExecuteAsync($"DROP TEMPORARY TABLE {temporary}", cancellationToken);
        return labels;
    }
}
