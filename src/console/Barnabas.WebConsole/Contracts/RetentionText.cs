using System.Globalization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Summarizes a topic's <c>cleanup.policy</c>, <c>retention.ms</c> and <c>retention.bytes</c>.</summary>
internal static class RetentionText
{
    public static readonly (long Milliseconds, string English, string Korean)[] Units =
    [
        (86_400_000, " d", "일"),
        (3_600_000, " h", "시간"),
        (60_000, " min", "분"),
        (1_000, " s", "초"),
        (1, " ms", "밀리초"),
    ];

    /// <returns>Null if the broker does not report the cleanup policy.</returns>
    public static string? Describe(IReadOnlyList<ConfigRow> configs, bool isKorean)
    {
        if (ValueOf("cleanup.policy")?.Split(',', StringSplitOptions.TrimEntries) is not { } policies)
            return null;
        var limits = new List<string>();
        if (LimitOf("retention.ms") is { } milliseconds)
            limits.Add(FormatDuration(milliseconds, isKorean));
        if (LimitOf("retention.bytes") is { } bytes)
            limits.Add(isKorean ? $"파티션당 {Wording.Bytes(bytes)}" : $"{Wording.Bytes(bytes)} per partition");
        var text = string.Join(isKorean ? " 또는 " : " or ", limits);
        if (policies.Contains("compact"))
            return (isKorean ? "컴팩션" : "Compacted") + (limits.Count == 0 ? "" : ", " + text);
        return limits.Count > 0 ? text
            : isKorean ? "무제한"
            : "Unlimited";

        string? ValueOf(string name) => configs.FirstOrDefault(config => config.Name == name)?.Value;

        long? LimitOf(string name) =>
            policies.Contains("delete") && long.TryParse(ValueOf(name), CultureInfo.InvariantCulture, out var limit) && limit >= 0 ? limit : null;
    }

    public static string FormatDuration(long milliseconds, bool isKorean)
    {
        var parts = new List<string>();
        foreach (var unit in Units)
        {
            (var count, milliseconds) = Math.DivRem(milliseconds, unit.Milliseconds);
            if (count > 0 || (unit.Milliseconds == 1 && parts.Count == 0))
                parts.Add(Wording.Count(count) + (isKorean ? unit.Korean : unit.English));
        }
        return string.Join(' ', parts);
    }
}
