namespace Barnabas.Bench.Results;

/// <summary>Prints the results table to the console.</summary>
internal static class TableWriter
{
    public static void Write(ResultSet results, TextWriter output)
    {
        WriteTable([Cells.Heads, .. results.Series.Select(s => Cells.Of(s, results.Limits))], column => column is >= 3 and <= 6, output);
        if (results.WarmUps.Count > 0)
            WriteTable([Cells.WarmUpHeads, .. Cells.OfWarmUps(results)], column => column >= 2, output);
        output.WriteLine(Cells.Legend);
        output.WriteLine($"limits of this machine: {results.Limits}");
        foreach (var skipped in results.Skipped)
            output.WriteLine($"SKIPPED: {skipped}");
        foreach (var failure in results.Failures)
            output.WriteLine($"FAILED: {failure}");
        var judged = results.Series.Where(s => s.IsMet is not null).ToList();
        output.WriteLine($"{judged.Count(s => s.IsMet == true)} of {judged.Count} goals met, {results.Failures.Count} runs failed");
    }

    private static void WriteTable(List<string[]> lines, Func<int, bool> isRightAligned, TextWriter output)
    {
        var widths = lines[0].Select((_, column) => lines.Max(line => line[column].Length)).ToArray();
        foreach (var line in lines)
        {
            var cells = line.Select((cell, column) => isRightAligned(column) ? cell.PadLeft(widths[column]) : cell.PadRight(widths[column]));
            output.WriteLine(string.Join("  ", cells).TrimEnd());
        }
        output.WriteLine();
    }
}
