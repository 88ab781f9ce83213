using System.Globalization;
using System.Net;
using System.Text;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Explains a topic setting: its value with a unit, and its description.</summary>
internal static class TopicSettingText
{
    /// <returns>The value with a unit, or null if it has none or is not a number.</returns>
    public static string? FormatValue(string name, string? value, bool isKorean)
    {
        if (name.EndsWith(".ratio", StringComparison.Ordinal))
            return double.TryParse(value, CultureInfo.InvariantCulture, out var ratio) ? ratio.ToString("0.##%", CultureInfo.InvariantCulture) : null;
        if (!long.TryParse(value, CultureInfo.InvariantCulture, out var number))
            return null;
        return number switch
        {
            long.MaxValue => Wording.Of("unlimited", isKorean),
            -1 when name.Contains("retention.", StringComparison.Ordinal) => Wording.Of("unlimited", isKorean),
            -2 when name.StartsWith("local.retention.", StringComparison.Ordinal) => "= " + name["local.".Length..],
            >= 0 when name.EndsWith(".ms", StringComparison.Ordinal) => RetentionText.FormatDuration(number, isKorean),
            >= 0 when name.EndsWith(".bytes", StringComparison.Ordinal) => FormatSize(number),
            _ => null,
        };
    }

    /// <summary>The description as plain text. Apache Kafka's descriptions contain HTML.</summary>
    public static string Describe(ConfigRow config, bool isKorean)
    {
        if (isKorean && KoreanTopicSettings.Descriptions.TryGetValue(config.Name, out var korean))
            return korean;
        var text = new StringBuilder();
        var rest = config.Documentation.AsSpan();
        while (rest.IndexOf('<') is >= 0 and var start && rest[start..].IndexOf('>') is > 0 and var length)
        {
            var isTag = char.IsAsciiLetter(rest[start + 1]) || rest[start + 1] == '/';
            text.Append(rest[..(isTag ? start : start + 1)]);
            if (rest.Slice(start, length) is "<p" or "<br" or "<br/" or "<li")
                text.Append(' ');
            rest = rest[(start + 1 + (isTag ? length : 0))..];
        }
        return WebUtility.HtmlDecode(text.Append(rest).ToString());
    }

    private static string FormatSize(long bytes)
    {
        var (size, unit) = ((decimal)bytes, 0);
        for (; size >= 1024; unit++)
            size /= 1024;
        return string.Create(CultureInfo.InvariantCulture, $"{(size == Math.Round(size, 1) ? "" : "≈ ")}{size:0.#} {Wording.SizeUnits[unit]}");
    }
}
