using System.Buffers;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.WebConsole.Records;

/// <summary>Formats untrusted text as a CSV cell. An apostrophe stops spreadsheets from evaluating or converting the text that follows it.</summary>
internal static partial class CsvCell
{
    private static readonly SearchValues<char> Quoted = SearchValues.Create(",;|\t\"\r\n");

    /// <summary>Null is an empty cell and the empty string is quoted, as in PostgreSQL.</summary>
    public static string Format(string? text)
    {
        if (text is null)
            return "";
        if (PlainNumber().IsMatch(text))
            return text;
        var isConverted = text is ['\t' or '\r' or '\n', ..] || double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);
        text = isConverted ? "'" + text : text;
        // The regular expression tests every position, and most text has no place where a formula could start.
        if (text is not ['{' or '[' or (>= '0' and <= '9') or (>= 'A' and <= 'Z') or (>= 'a' and <= 'z'), ..] || text.AsSpan().IndexOfAny(";|\t\r\n") >= 0)
            text = FormulaStart().Replace(text, "'");
        return text.Length == 0 || text.AsSpan().ContainsAny(Quoted) ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }

    /// <summary>Escapes the formulas in a message that is written without quotes.</summary>
    public static string EscapeLine(string text) => string.Join(',', text.Split(',').Select(cell => FormulaStart().Replace(cell, "'")));

    // Spreadsheets keep 15 digits.
    [GeneratedRegex(@"\A-?(0|[1-9][0-9]{0,14})(\.[0-9]+)?\z")]
    private static partial Regex PlainNumber();

    // A spreadsheet with another separator ignores the quotes, because they do not begin its cell. It starts a cell after each separator and line break, and
    // may drop spaces, quotes and invisible characters there. East Asian versions accept full-width signs.
    [GeneratedRegex(@"(?<=\A|[;|\t\r\n])(?=[\s\p{Cc}\p{Cf}""-[\t\r\n]]*[-=+@\uFF0D\uFF1D\uFF0B\uFF20])")]
    private static partial Regex FormulaStart();
}
