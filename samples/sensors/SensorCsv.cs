using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.Examples.Sensors;

/// <summary>A line of a sensor's file.</summary>
internal readonly record struct Measurement(DateTimeOffset Time, decimal Value);

/// <summary>
/// Reads <c>timestamp,value</c> CSV files. Accepts an optional header, quotes, blank lines, and spreadsheet exports with semicolons and decimal commas (69,88).
/// The order of day and month is inferred from the whole file; ambiguous dates are rejected.
/// </summary>
internal static partial class SensorCsv
{
    /// <exception cref="FormatException">A line is malformed or ambiguous. The message includes the file and line number.</exception>
    public static IEnumerable<Measurement> Read(string file)
    {
        var order = DateOrder.Unknown;
        var isFirst = true;
        var number = 0;
        // Decoded by the file's byte-order mark, or as UTF-8.
        foreach (var line in File.ReadLines(file))
        {
            number++;
            if (line.AsSpan().Trim("\"',;\t ").IsEmpty)
                continue;
            // Skip Excel's "sep=" line, which declares the delimiter.
            if (isFirst && line.AsSpan().TrimStart('"').StartsWith("sep=", StringComparison.OrdinalIgnoreCase))
                continue;
            var isHeader = isFirst && !char.IsAsciiDigit(line.AsSpan().TrimStart("\"\t ")[0]);
            isFirst = false;
            if (isHeader)
                continue;
            var cells = Line().Match(line);
            var date = NumberedDate().Match(cells.Groups["time"].Value);
            if (date.Success && order == DateOrder.Unknown)
                order = date.Groups["mark"].Value == "." ? DateOrder.DayFirst : FindOrder(file);
            if (date.Success && order == DateOrder.Unknown)
                throw new FormatException(
                    $"{file}: line {number}: {date.Value} is ambiguous, and no line shows whether the month comes first; write {date.Groups["year"]}-MM-DD"
                );
            if (!cells.Success || !TryParseTime(cells.Groups["time"].Value, date, order, out var time) || !TryParseValue(cells, out var value))
                throw new FormatException($"{file}: line {number} is not timestamp,value: {line}");
            yield return new Measurement(time, value);
        }
    }

    private static bool TryParseTime(string text, Match date, DateOrder order, out DateTimeOffset time)
    {
        if (date.Success)
        {
            var (day, month) = order == DateOrder.DayFirst ? ("first", "second") : ("second", "first");
            text = $"{date.Groups["year"]}-{date.Groups[month]}-{date.Groups[day]}{date.Groups["rest"]}";
        }
        time = default;
        if (text.EndsWith(" UTC", StringComparison.Ordinal))
            text = text[..^4];
        return YearFirst().IsMatch(text) && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
    }

    // Accept a decimal comma (69,88) if the comma is not the delimiter. Reject NaN and ambiguous forms such as 1.234,5.
    private static bool TryParseValue(Match cells, out decimal value)
    {
        var text = cells.Groups["value"].Value;
        if (
            text.Contains(',', StringComparison.Ordinal)
            && !text.Contains('.', StringComparison.Ordinal)
            && (cells.Groups["divider"].Value != "," || cells.Groups["quote"].Length > 0)
        )
            text = text.Replace(',', '.');
        return decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value);
    }

    // A number above 12 cannot be a month.
    private static DateOrder FindOrder(string file)
    {
        foreach (var line in File.ReadLines(file))
        {
            var date = NumberedDate().Match(Line().Match(line).Groups["time"].Value);
            if (date.Success && int.Parse(date.Groups["first"].ValueSpan, CultureInfo.InvariantCulture) > 12)
                return DateOrder.DayFirst;
            if (date.Success && int.Parse(date.Groups["second"].ValueSpan, CultureInfo.InvariantCulture) > 12)
                return DateOrder.MonthFirst;
        }
        return DateOrder.Unknown;
    }

    [GeneratedRegex("""^\s*"?(?<time>[^",;\t]+?)\s*"?\s*(?<divider>[,;\t])\s*(?<quote>"?)(?<value>[^";\t]+?)\s*"?[\s,;]*$""")]
    private static partial Regex Line();

    [GeneratedRegex(@"^(?<first>\d{1,2})(?<mark>[./-])(?<second>\d{1,2})\k<mark>(?<year>\d{4})(?<rest>\D.*)?$")]
    private static partial Regex NumberedDate();

    [GeneratedRegex(@"^\d{4}[/-]")]
    private static partial Regex YearFirst();

    private enum DateOrder
    {
        Unknown,
        DayFirst,
        MonthFirst,
    }
}
