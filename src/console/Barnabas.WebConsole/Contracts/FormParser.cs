using System.Globalization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Parses the text of form fields. Invalid text throws a <see cref="FormatException"/> with a localized message, and is never corrected.</summary>
internal sealed class FormParser(bool isKorean)
{
    /// <summary>Parses a finite number, or returns null. Commas must be thousands separators as the console displays them.</summary>
    public static double? TryParseNumber(string? text) =>
        double.TryParse(text, NumberStyles.Float | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
        && (!text.Contains(',', StringComparison.Ordinal) || text.Trim() == number.ToString("#,0.##########", CultureInfo.InvariantCulture))
            ? number
            : null;

    /// <summary>Parses an integer, with or without the thousands separators that the console displays.</summary>
    public long ParseInteger(string label, string? text, long min, long max)
    {
        text = (text ?? "").Trim();
        var isInteger = long.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var number);
        if (!isInteger || (text.Contains(',', StringComparison.Ordinal) && text.TrimStart('+') != number.ToString("N0", CultureInfo.InvariantCulture)))
            throw Invalid(Wording.Of(label, isKorean), "enter a whole number without a unit.");
        return number >= min && number <= max ? number : throw Invalid(Wording.Of(label, isKorean), "the number is out of range.");
    }

    /// <summary>Returns null if the text is blank.</summary>
    public int? ParseOptionalInteger(string label, string? text, int min, int max = int.MaxValue) =>
        string.IsNullOrWhiteSpace(text) ? null : (int)ParseInteger(label, text, min, max);

    /// <summary>Converts the value of a <c>datetime-local</c> input, with or without seconds, to Unix epoch milliseconds.</summary>
    public long ParseLocalTime(string label, string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var time)
            ? time.ToUnixTimeMilliseconds()
            : throw Invalid(Wording.Of(label, isKorean), "enter a date and a time.");

    /// <summary>Parses one header per line. A name alone has a null value. Empty names, JSON and the HTTP header syntax are rejected.</summary>
    public List<NewHeader> ParseHeaders(string? text) =>
        [
            .. SplitLines(text)
                .Select(pair =>
                    pair switch
                    {
                        [var name, var value] when IsHeaderName(name) => new NewHeader(name, value),
                        [var name] when IsHeaderName(name) && !name.Contains(':', StringComparison.Ordinal) => new NewHeader(name, null),
                        _ => throw Invalid(string.Join('=', pair), "use the form name=value."),
                    }
                ),
        ];

    public Dictionary<string, string> ParseConfigs(string? text)
    {
        var configs = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var pair in SplitLines(text))
        {
            if (pair is not [var name, var value])
                throw Invalid(pair[0], "use the form name=value.");
            if (!configs.TryAdd(name, TopicSettingParser.Parse(name, value, isKorean)))
                throw Invalid(name, "the name is repeated.");
        }
        return configs;
    }

    // JSON and HTTP headers can also contain an equals sign, for example as Base64 padding.
    private static bool IsHeaderName(string name) => name is [not ('{' or '[' or '"'), ..] && !name.Contains(": ", StringComparison.Ordinal);

    private static IEnumerable<string[]> SplitLines(string? text) =>
        (text ?? "")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries));

    private FormatException Invalid(string subject, string reason) => new($"{subject}: {Wording.Of(reason, isKorean)}");
}
