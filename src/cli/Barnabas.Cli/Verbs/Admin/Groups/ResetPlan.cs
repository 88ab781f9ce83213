using System.Globalization;
using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Protocol;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>
/// Reads offsets from CSV rows of <c>topic,partition,offset</c>, with a leading group column for multiple groups. Also accepts a header row, quoted cells and
/// semicolon separators.
/// </summary>
internal static class ResetPlan
{
    private static readonly string[] PartitionHeaders = ["partition", "partitions"];
    private static readonly string[] OffsetHeaders = ["offset", "new-offset", "new offset"];

    /// <exception cref="VerbException">The file does not exist, or a line is malformed.</exception>
    public static Dictionary<string, Dictionary<TopicPartition, long>> Read(string path, string? onlyGroup)
    {
        var plan = new Dictionary<string, Dictionary<TopicPartition, long>>(StringComparer.Ordinal);
        using var reader = new StringReader(TextFile.Read(path));
        var isFirst = true;
        for (var number = 1; reader.ReadLine() is { } line; number++)
        {
            var cells = Cells(line);
            if (cells.Count == 0)
                continue;
            var isHeader = isFirst && IsHeader(cells);
            isFirst = false;
            if (isHeader)
                continue;
            if (cells.Count == 3 && onlyGroup is not null)
                cells.Insert(0, onlyGroup);
            if (
                cells.Count != 4
                || !int.TryParse(cells[2], NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
                || !long.TryParse(cells[3], NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            )
                throw new VerbException($"{path}, line {number}: '{line}' is not {(onlyGroup is null ? "group," : "")}topic,partition,offset");
            if (!plan.TryGetValue(cells[0], out var offsets))
                plan[cells[0]] = offsets = [];
            offsets[new TopicPartition(cells[1], partition)] = offset;
        }

        return plan;
    }

    /// <summary>Quotes a cell if necessary.</summary>
    public static string Quote(string cell) =>
        cell.AsSpan().IndexOfAny(',', '"', ' ') >= 0 ? $"\"{cell.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : cell;

    private static bool IsHeader(List<string> cells) =>
        cells.Count >= 3
        && PartitionHeaders.Contains(cells[^2], StringComparer.OrdinalIgnoreCase)
        && OffsetHeaders.Contains(cells[^1], StringComparer.OrdinalIgnoreCase);

    // Split on commas, falling back to semicolons and then tabs.
    private static List<string> Cells(string line)
    {
        var cells = Split(line, ',');
        if (cells.Count == 1)
            cells = Split(line, ';') is { Count: > 1 } other ? other : Split(line, '\t');
        while (cells.Count > 0 && cells[^1].Length == 0)
            cells.RemoveAt(cells.Count - 1);
        return cells;
    }

    private static List<string> Split(string line, char separator)
    {
        var cells = new List<string>();
        var cell = new StringBuilder();
        var isQuoted = false;
        for (var at = 0; at <= line.Length; at++)
        {
            if (at == line.Length || (line[at] == separator && !isQuoted))
            {
                cells.Add(cell.ToString().Trim());
                cell.Clear();
            }
            else if (line[at] != '"')
            {
                cell.Append(line[at]);
            }
            else if (isQuoted && at + 1 < line.Length && line[at + 1] == '"')
            {
                cell.Append(line[++at]);
            }
            else
            {
                isQuoted = !isQuoted;
            }
        }

        return cells;
    }
}
