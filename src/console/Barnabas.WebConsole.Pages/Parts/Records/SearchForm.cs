using System.Globalization;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts.Records;

/// <summary>The fields of a record search. They are stored in the URL, so that a search can be bookmarked and shared.</summary>
internal sealed class SearchForm
{
    public static readonly string[] Starts = ["newest", "oldest", "offset", "time"];
    public static readonly string[] Ends = ["no limit", "time"];
    public static readonly string[] Isolations = ["read_committed", "read_uncommitted"];
    public static readonly string[] Deserializers = Enum.GetNames<PayloadFormat>();

    public SearchForm(Query query, DateTimeOffset now)
    {
        (From, Isolation) = (Choose("from", Starts), Choose("isolation", Isolations));
        (KeyFormat, ValueFormat) = (Choose("keyFormat", Deserializers), Choose("valueFormat", Deserializers));
        Partition = int.TryParse(query["partition"], out var partition) ? $"{partition}" : null;
        var at = long.TryParse(query["at"], out var number) ? number : 0;
        Offset = From == "offset" ? $"{at}" : "0";
        Time = FormatTime(From == "time" ? query["at"] : "", now.AddHours(-1));
        (Until, EndTime) = (long.TryParse(query["until"], out _) ? "time" : "no limit", FormatTime(query["until"], now));
        Field = ((string[])["path", "key", "keyText"]).FirstOrDefault(name => query[name].Length > 0, "text");
        Text = query[Field];

        string Choose(string name, string[] values) => values.FirstOrDefault(value => value.Equals(query[name], StringComparison.OrdinalIgnoreCase), values[0]);
    }

    public string From { get; set; }

    public string? Offset { get; set; }

    /// <summary>The value of a <c>datetime-local</c> input, with or without seconds.</summary>
    public string? Time { get; set; }

    public string Until { get; set; }

    /// <inheritdoc cref="Time"/>
    public string? EndTime { get; set; }

    public string? Partition { get; set; }

    public string Field { get; set; }

    public string? Text { get; set; }

    public string KeyFormat { get; set; }

    public string ValueFormat { get; set; }

    public string Isolation { get; set; }

    public bool HasFilter => Sought.Length > 0;

    // Spaces are part of an exact key.
    private string Sought => (Field == "key" ? Text : Text?.Trim()) ?? "";

    /// <exception cref="FormatException">The offset or the partition is not an integer, or a time is missing.</exception>
    public string ToQuery()
    {
        var partition = Localizer.Parser.ParseOptionalInteger("Partition", Partition, int.MinValue);
        string?[] parts =
        [
            $"from={From}",
            From == "offset" ? $"at={Localizer.Parser.ParseInteger("Offset", Offset, long.MinValue, long.MaxValue)}" : null,
            From == "time" ? $"at={Math.Max(0, Localizer.Parser.ParseLocalTime("Start time", Time))}" : null,
            Until == "time" ? $"until={Math.Max(0, Localizer.Parser.ParseLocalTime("End time", EndTime))}" : null,
            partition is null ? null : $"partition={partition}",
            HasFilter ? $"{Field}={Uri.EscapeDataString(Sought)}" : null,
            KeyFormat == Deserializers[0] ? null : $"keyFormat={KeyFormat}",
            ValueFormat == Deserializers[0] ? null : $"valueFormat={ValueFormat}",
            $"isolation={Isolation}",
        ];
        return string.Join('&', parts.OfType<string>());
    }

    private static string FormatTime(string milliseconds, DateTimeOffset fallback) =>
        (long.TryParse(milliseconds, out var at) ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(at, 0, Localizer.MaxTimestamp)) : fallback)
            .ToLocalTime()
            .ToString("s", CultureInfo.InvariantCulture);
}
