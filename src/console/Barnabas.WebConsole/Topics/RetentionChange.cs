using System.Globalization;
using Barnabas.Client.Admin;

namespace Barnabas.WebConsole.Topics;

/// <summary>The ways in which a change of one topic setting deletes records that the topic would otherwise keep.</summary>
/// <param name="MaxAgeMs">The new age limit, or null unless it is stricter.</param>
/// <param name="MaxBytes">The new size limit of a partition, or null unless it is stricter.</param>
/// <param name="MayDeleteAny">Whether records of any age can go, as when compaction starts or the remote tier is dropped.</param>
internal sealed record RetentionChange(long? MaxAgeMs, long? MaxBytes, bool MayDeleteAny)
{
    public bool DeletesRecords => MaxAgeMs is not null || MaxBytes is not null || MayDeleteAny;

    /// <param name="configs">The topic's settings, with their synonyms.</param>
    /// <param name="name">The setting to change.</param>
    /// <param name="value">Its new value, or null for the default.</param>
    public static RetentionChange Of(IReadOnlyList<ConfigEntry> configs, string name, string? value)
    {
        var before = configs.ToDictionary(entry => entry.Name, entry => entry.Value);
        var after = new Dictionary<string, string?>(before) { [name] = value ?? DefaultOf(configs.FirstOrDefault(entry => entry.Name == name)) };
        return new(
            Stricter("retention.ms"),
            Stricter("retention.bytes"),
            (HasPolicy(after, "compact") && (!HasPolicy(before, "compact") || CompactsEarlier())) || (IsTiered(before) && !IsTiered(after))
        );

        bool CompactsEarlier() =>
            name is "delete.retention.ms" or "min.compaction.lag.ms" or "max.compaction.lag.ms" && NumberOf(after, name) < NumberOf(before, name);

        long? Stricter(string limit) => LimitOf(after, limit) is var next && next < LimitOf(before, limit) ? next : null;
    }

    /// <summary>Estimates the records that a size limit deletes from a partition. If its size is unknown, that may be all of them.</summary>
    public long CountOverSize(long records, long? bytes) =>
        MaxBytes is not { } limit || bytes <= limit ? 0
        : bytes is { } size ? (long)Math.Ceiling(records * (1 - ((double)limit / size)))
        : records;

    private static string? DefaultOf(ConfigEntry? entry) =>
        entry?.Synonyms.FirstOrDefault(one => one is { Source: not ConfigEntrySource.DynamicTopicConfig, Value: not null }) switch
        {
            { Name: "log.retention.hours" } hours => Multiply(hours.Value!, TimeSpan.MillisecondsPerHour),
            { Name: "log.retention.minutes" } minutes => Multiply(minutes.Value!, TimeSpan.MillisecondsPerMinute),
            // Without a reported default, assume the value that deletes the most.
            var other => other?.Value ?? (entry?.Name == "cleanup.policy" ? "delete" : "0"),
        };

    private static string Multiply(string count, long unit) => (long.Parse(count, CultureInfo.InvariantCulture) * unit).ToString(CultureInfo.InvariantCulture);

    private static bool HasPolicy(Dictionary<string, string?> configs, string policy) =>
        (configs.GetValueOrDefault("cleanup.policy") ?? "").Split(',', StringSplitOptions.TrimEntries).Contains(policy);

    private static bool IsTiered(Dictionary<string, string?> configs) => bool.TryParse(configs.GetValueOrDefault("remote.storage.enable"), out var on) && on;

    private static long LimitOf(Dictionary<string, string?> configs, string name) =>
        HasPolicy(configs, "delete") && NumberOf(configs, name) is long limit and >= 0 ? limit : long.MaxValue;

    private static long? NumberOf(Dictionary<string, string?> configs, string name) =>
        long.TryParse(configs.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var number) ? number : null;
}
