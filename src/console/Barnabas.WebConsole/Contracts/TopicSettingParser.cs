using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Converts a topic setting, as <see cref="TopicSettingText"/> displays it in either language, to the value that brokers accept.</summary>
internal static partial class TopicSettingParser
{
    private static readonly Dictionary<string, decimal> Durations = new(
        RetentionText
            .Units.SelectMany(unit => new[] { unit.English.Trim(), unit.Korean }.Select(name => KeyValuePair.Create(name, (decimal)unit.Milliseconds)))
            .Concat([new("day", 86_400_000), new("days", 86_400_000), new("hour", 3_600_000), new("hours", 3_600_000)]),
        StringComparer.OrdinalIgnoreCase
    );

    private static readonly Dictionary<string, decimal> Sizes = new(
        Wording
            .SizeUnits.Select((name, power) => KeyValuePair.Create(name, (decimal)(1L << (10 * power))))
            .Concat([new("KB", 1e3m), new("MB", 1e6m), new("GB", 1e9m), new("TB", 1e12m)]),
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>Returns the value of a number, a duration, a size or a ratio, and the text of any other setting.</summary>
    /// <exception cref="FormatException">The text is not a value of the setting. The message is localized.</exception>
    public static string Parse(string name, string? text, bool isKorean) =>
        TryParse(name, text) ?? throw new FormatException($"{name}: {Wording.Of(HintOf(name), isKorean)}");

    /// <returns>Null if the text is invalid.</returns>
    public static string? TryParse(string name, string? text)
    {
        text = (text ?? "").Trim();
        var suffix = name[(name.LastIndexOf('.') + 1)..];
        if (suffix == "ratio")
            return (text is [.. var percent, '%'] ? ParseNumber(percent) / 100 : ParseNumber(text))?.ToString(CultureInfo.InvariantCulture);
        if (suffix is not ("ms" or "bytes" or "messages" or "replicas" or "level") || name.Contains("throttled", StringComparison.Ordinal))
            return text;
        if (text.Equals("unlimited", StringComparison.OrdinalIgnoreCase) || text == Wording.Of("unlimited", isKorean: true))
            return name is "retention.ms" or "retention.bytes" or "local.retention.ms" or "local.retention.bytes" ? "-1" : $"{long.MaxValue}";
        var number = ParseNumber(text) ?? (suffix is "ms" or "bytes" ? ParseQuantity(text, suffix == "ms" ? Durations : Sizes) : null);
        return number is >= long.MinValue and <= long.MaxValue && decimal.IsInteger(number.Value)
            ? ((long)number).ToString(CultureInfo.InvariantCulture)
            : null;
    }

    private static string HintOf(string name) =>
        name[(name.LastIndexOf('.') + 1)..] switch
        {
            "ms" => "enter milliseconds, or a duration such as 3 d or 1 h 30 min.",
            "bytes" => "enter bytes, or a size such as 512 MiB or 1 GiB.",
            "ratio" => "enter a ratio such as 0.5 or 50%.",
            _ => "enter a whole number without a unit.",
        };

    // FormParser rejects a comma that is not a thousands separator, as in 1,5.
    private static decimal? ParseNumber(string text) =>
        FormParser.TryParseNumber(text) is > -1e19 and < 1e19
        && decimal.TryParse(text, NumberStyles.Float | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static decimal? ParseQuantity(string text, Dictionary<string, decimal> units)
    {
        if (Quantity().Match(text) is not { Success: true, Groups: var groups })
            return null;
        decimal? sum = 0;
        foreach (var (count, unit) in groups["count"].Captures.Zip(groups["unit"].Captures))
            sum +=
                units.TryGetValue(unit.Value, out var size) && ParseNumber(count.Value) is { } number && number <= long.MaxValue / size ? number * size : null;
        return sum is { } total ? Math.Round(total) : null;
    }

    [GeneratedRegex(@"\A(?>(?<count>[0-9][0-9,.]*)\s*(?<unit>\p{L}+)\s*)+\z")]
    private static partial Regex Quantity();
}
