using System.Globalization;
using Barnabas.Client.Admin;

namespace Barnabas.Mirror.Migration;

/// <summary>Decides the configuration of a target topic.</summary>
internal static class TopicConfigPlan
{
    private const string TimestampType = "message.timestamp.type";
    private const string MaxTimestampAge = "message.timestamp.before.max.ms";
    private const string MaxTimestampLead = "message.timestamp.after.max.ms";
    private const string MaxTimestampDifference = "message.timestamp.difference.max.ms";
    private const string MinInSyncReplicas = "min.insync.replicas";
    private const string MaxMessageBytes = "max.message.bytes";
    private const string Unlimited = "9223372036854775807";
    private const long MinSegmentBytes = 1024 * 1024;

    // These decide which records a topic accepts and keeps, so they are copied even if they come from the source's broker defaults.
    private static readonly HashSet<string> DataKeys =
    [
        "cleanup.policy",
        "compression.type",
        "delete.retention.ms",
        "max.compaction.lag.ms",
        "min.compaction.lag.ms",
        "retention.bytes",
        "retention.ms",
        MaxMessageBytes,
        MaxTimestampAge,
        MaxTimestampLead,
        MinInSyncReplicas,
        TimestampType,
    ];

    /// <summary>Returns the values that the target topic lacks.</summary>
    /// <param name="source">The source topic.</param>
    /// <param name="target">The target topic.</param>
    /// <param name="scope">Selects the keys.</param>
    /// <param name="isCopying">Whether the mirror is writing. The target must then accept old timestamps and must not overwrite them.</param>
    public static SortedDictionary<string, string> Changes(TopicSnapshot source, TopicSnapshot target, MigrationScope scope, bool isCopying)
    {
        var changes = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, current) in target.Configs)
        {
            if (!scope.HasConfig(key) || IsClusterSpecific(key))
                continue;
            var wanted = (isCopying, key) switch
            {
                (true, TimestampType) => "CreateTime",
                (true, MaxTimestampAge) => Unlimited,
                _ => Wanted(source, target, current),
            };
            if (wanted is not null && Normalize(wanted) != Normalize(current.Value))
                changes[key] = wanted;
        }

        return changes;
    }

    /// <summary>Whether <see cref="Changes"/> would make retention delete the target's records earlier.</summary>
    public static bool ShortensRetention(TopicSnapshot source, TopicSnapshot target, MigrationScope scope)
    {
        var changes = Changes(source, target, scope, isCopying: true);
        return Shortens("retention.ms") || Shortens("retention.bytes");

        bool Shortens(string key) => RetentionLimit(Planned, key) < RetentionLimit(Current, key);
        string? Current(string key) => target.Configs.GetValueOrDefault(key)?.Value;
        string? Planned(string key) => changes.GetValueOrDefault(key) ?? Current(key);
    }

    /// <summary>Returns the keys that are set on the source topic and are not copied.</summary>
    public static IEnumerable<string> Omitted(TopicSnapshot source, TopicSnapshot target) =>
        source
            .Configs.Values.Where(entry => IsOverride(entry) && entry.Name != MaxTimestampDifference)
            .Where(entry => IsClusterSpecific(entry.Name) || entry.Value is null || !target.Configs.ContainsKey(entry.Name))
            .Select(entry => entry.Name);

    public static long? NumberOf(ConfigEntry? entry) =>
        long.TryParse(entry?.Value, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string? Wanted(TopicSnapshot source, TopicSnapshot target, ConfigEntry current)
    {
        var key = current.Name;
        var entry = source.Configs.GetValueOrDefault(key);
        // Kafka 3.6 split one limit into two. Until 4.0, the old one applies if the new one has its default.
        if (key is MaxTimestampAge or MaxTimestampLead && entry?.Value is null or Unlimited)
            entry = source.Configs.GetValueOrDefault(MaxTimestampDifference) ?? entry;
        if (entry is null || !(IsOverride(entry) || DataKeys.Contains(key)))
            return null;
        if (NumberOf(entry) is not { } number)
            return entry.Value;
        var wanted = key switch
        {
            MinInSyncReplicas => Math.Min(number, target.ReplicationFactor),
            "segment.bytes" => Math.Max(number, MinSegmentBytes),
            _ => number,
        };

        // A higher limit loses nothing. It stays if the source has only a default, or if an operator raised it to let a record through.
        var mayBeHigher = key switch
        {
            MaxMessageBytes or MaxTimestampLead => !IsOverride(entry) || IsOverride(current),
            MinInSyncReplicas when IsOverride(current) => !IsOverride(entry) && NumberOf(current) <= target.ReplicationFactor,
            // A default that requires every replica would reject acks=all writes whenever one broker restarts.
            MinInSyncReplicas => !IsOverride(entry) && NumberOf(current) < target.ReplicationFactor,
            _ => false,
        };
        return mayBeHigher && NumberOf(current) >= wanted ? null : wanted.ToString(CultureInfo.InvariantCulture);
    }

    private static long RetentionLimit(Func<string, string?> valueOf, string key)
    {
        var deletes = valueOf("cleanup.policy")?.Contains("delete", StringComparison.Ordinal) == true;
        return deletes && long.TryParse(valueOf(key), CultureInfo.InvariantCulture, out var limit) && limit >= 0 ? limit : long.MaxValue;
    }

    // Throttles name brokers, and tiered storage needs a remote store.
    private static bool IsClusterSpecific(string key) =>
        key.EndsWith(".replication.throttled.replicas", StringComparison.Ordinal)
        || key.StartsWith("remote.", StringComparison.Ordinal)
        || key.StartsWith("local.retention.", StringComparison.Ordinal);

    private static bool IsOverride(ConfigEntry entry) => entry.Source == ConfigEntrySource.DynamicTopicConfig;

    private static string Normalize(string? value) =>
        string.Join(',', (value ?? "").Split(',', StringSplitOptions.TrimEntries).Distinct().Order(StringComparer.Ordinal));
}
