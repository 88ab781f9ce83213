using System.Globalization;
using Barnabas.Cli.Verbs.Admin.Apply.Files;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>Plans the changes of topics, and finds those that lose records or cannot be undone.</summary>
internal static class TopicPlanner
{
    private static readonly Dictionary<string, string> Limits = new()
    {
        ["retention.ms"] = "deletes older records",
        ["retention.bytes"] = "deletes older records",
        ["local.retention.ms"] = "deletes older records from the brokers' disks",
        ["local.retention.bytes"] = "deletes older records from the brokers' disks",
        ["delete.retention.ms"] = "removes tombstones earlier",
        ["min.compaction.lag.ms"] = "compacts records earlier",
        ["max.compaction.lag.ms"] = "compacts records earlier",
    };

    private static readonly Dictionary<string, string> Switches = new()
    {
        ["unclean.leader.election.enable"] = "lets a replica that lacks records become the leader",
        ["remote.log.delete.on.disable"] = "lets the records in remote storage be deleted",
        ["remote.log.copy.disable"] = "stops copying records to remote storage",
    };

    public static void Add(Plan plan, Definitions wanted, ClusterSnapshot cluster)
    {
        var metricNames = new Dictionary<string, string>();
        foreach (var (name, topic) in wanted.Topics)
        {
            if (cluster.Topics.TryGetValue(name, out var stored))
                Update(plan, name, topic, stored);
            // A broker that only validates compares a name with the existing topics, but not with the other new ones.
            else if (name.Replace('.', '_') is var metricName && !metricNames.TryAdd(metricName, name))
                plan.Errors.Add(new(topic.Place, $"The name collides with {metricNames[metricName]}, because Kafka treats . and _ as equal."));
            else
                plan.Changes.Add(Create(name, topic));
        }
    }

    private static CreateTopic Create(string name, TopicDefinition topic)
    {
        var settings = topic.Config.Where(setting => setting.Value.Value is not null).ToList();
        var request = new NewTopic
        {
            Name = name,
            PartitionCount = topic.Partitions?.Value ?? -1,
            ReplicationFactor = (short)(topic.ReplicationFactor?.Value ?? -1),
            Configs = settings.ToDictionary(setting => setting.Key, setting => setting.Value.Value),
        };
        return new(request, topic.Place)
        {
            IsCreation = true,
            Differences =
            [
                .. Count("partitions", topic.Partitions),
                .. Count("replication.factor", topic.ReplicationFactor),
                .. settings.Select(setting => new Difference(setting.Key, null, setting.Value.Value, setting.Value.Place)),
            ],
        };

        static Difference[] Count(string key, Located<int>? count) => count is null ? [] : [new(key, null, $"{count.Value}", count.Place)];
    }

    private static void Update(Plan plan, string name, TopicDefinition topic, StoredTopic stored)
    {
        if (topic.ReplicationFactor is { } factor && factor.Value != stored.ReplicationFactor)
            plan.Errors.Add(new(factor.Place, $"The topic has {stored.ReplicationFactor} replicas. Change that with barnabas topics set-replication first."));

        var (differences, settings) = (new List<Difference>(), new List<AlterConfig>());
        foreach (var (key, (value, place)) in topic.Config)
        {
            var entry = stored.Config.GetValueOrDefault(key);
            var isOwn = entry?.Source == ConfigEntrySource.DynamicTopicConfig;
            // An inherited value that equals the file's is set too, so that a change of the brokers' default cannot affect the topic.
            if (value is null ? !isOwn : isOwn && (entry!.IsSensitive || Normalize(key, entry.Value) == Normalize(key, value)))
                continue;
            var from = isOwn || entry?.Value is null ? entry?.Value : $"{entry.Value} (inherited)";
            differences.Add(new(key, from, value, place) { Risk = FindRisk(key, value, topic, stored) });
            settings.Add(new(key, value is null ? AlterConfigOperation.Delete : AlterConfigOperation.Set, value));
        }
        if (settings.Count > 0)
            plan.Changes.Add(new ConfigureTopic(name, settings, topic.Place) { Differences = differences });
        if (stored.Overrides.Where(entry => !topic.Config.ContainsKey(entry.Name)).Select(entry => $"{entry.Name}={entry.Value}").ToList() is [_, ..] kept)
            plan.Warnings.Add(new(topic.Place, $"The topic keeps {string.Join(", ", kept)}, which the file omits. The value default removes a setting."));

        if (topic.Partitions is not var (total, origin) || total == stored.Partitions)
            return;
        var growth = new Difference("partitions", $"{stored.Partitions}", $"{total}", origin) { Risk = "moves keys to other partitions, and cannot be undone" };
        if (total > stored.Partitions)
            plan.Changes.Add(new AddPartitions(name, total, origin) { Differences = [growth] });
        else
            plan.Errors.Add(new(origin, $"The topic has {stored.Partitions} partitions, and partitions cannot be removed."));
    }

    private static string? Normalize(string key, string? value) =>
        !ConfigDefinitions.Topic.TryGet(key, out var known) ? value?.Trim()
        : ConfigValue.Parse(key, value, known.Type) is var parsed && parsed is IReadOnlyList<string> list
            ? string.Join(',', list.Distinct().Order(StringComparer.Ordinal))
        : ConfigValue.ToText(parsed);

    // Brokers do not reliably report the value that a removed setting would inherit, so a removal is assumed to be the worst case.
    private static string? FindRisk(string key, string? value, TopicDefinition topic, StoredTopic stored)
    {
        var old = Old(key);
        var risk = key switch
        {
            "cleanup.policy" when value is null || ConfigValue.SplitList(value).Except(ConfigValue.SplitList(old ?? "")).Any() =>
                "removes records that the old policy keeps",
            "remote.storage.enable" when value != old => old == "true" ? "deletes the records in remote storage" : "cannot be undone without deleting records",
            _ when Limits.TryGetValue(key, out var loss) && (LimitOf(key, New) ?? 0) < (LimitOf(key, Old) ?? long.MaxValue) => loss,
            _ when Switches.TryGetValue(key, out var loss) && value != "false" && old != "true" => loss,
            _ => null,
        };
        return value is null && risk is not null ? $"inherits a value that possibly {risk}" : risk;

        string? Old(string name) => Normalize(name, stored.Config.GetValueOrDefault(name)?.Value);

        string? New(string name) => topic.Config.TryGetValue(name, out var setting) ? setting.Value : Old(name);
    }

    // A local limit of -2 means the topic's overall limit, and any other negative value is unlimited.
    private static long? LimitOf(string key, Func<string, string?> valueOf) =>
        !long.TryParse(valueOf(key), CultureInfo.InvariantCulture, out var limit) ? null
        : limit == -2 && key.StartsWith("local.", StringComparison.Ordinal) ? LimitOf(key["local.".Length..], valueOf)
        : limit < 0 ? long.MaxValue
        : limit;
}
