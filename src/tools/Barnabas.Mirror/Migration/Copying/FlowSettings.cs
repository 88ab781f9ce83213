using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Source;

namespace Barnabas.Mirror.Migration.Copying;

/// <summary>The worker and connector configurations of a migration. They stay in memory, so the credentials in them reach no topic.</summary>
internal sealed class FlowSettings(
    string alias,
    IReadOnlyDictionary<string, string> source,
    IReadOnlyDictionary<string, string> target,
    int targetBrokers,
    int tasks
)
{
    public const string TargetAlias = "target";
    public const string SourceConnector = "MirrorSourceConnector";
    public const string CheckpointConnector = "MirrorCheckpointConnector";

    private const string Package = "org.apache.kafka.connect.mirror.";
    private const string Converter = "org.apache.kafka.connect.converters.ByteArrayConverter";
    private const int BatchBytes = 128 * 1024;
    private const string MaxInFlight = "max.in.flight.requests.per.connection";
    private const int MaxIdempotentInFlight = 5;

    public string Alias => alias;

    private string GroupId => $"mm2-{alias}";

    /// <summary>Returns a list of patterns that matches exactly the given topics.</summary>
    public static string PatternOf(IEnumerable<string> topics) => string.Join(',', topics.Select(topic => topic.Replace(".", @"\.", StringComparison.Ordinal)));

    public string TransactionalId(string connector, int task) => $"{GroupId}-{connector}-{task}";

    public Dictionary<string, string> Worker()
    {
        var settings = new Dictionary<string, string>
        {
            ["group.id"] = GroupId,
            ["key.converter"] = Converter,
            ["value.converter"] = Converter,
            ["header.converter"] = Converter,
            ["exactly.once.source.support"] = "enabled",
            ["offset.storage.topic"] = $"mm2-offsets.{alias}.internal",
            ["offset.storage.partitions"] = "1",
            ["offset.storage.replication.factor"] = $"{Math.Min(3, targetBrokers)}",
            // Required keys. A single-process worker creates neither topic.
            ["config.storage.topic"] = $"mm2-configs.{alias}.internal",
            ["status.storage.topic"] = $"mm2-status.{alias}.internal",
        };
        Add(settings, "", target, ConfigDefinitions.Admin);
        Add(settings, "admin.", target, ConfigDefinitions.Admin);
        Add(settings, "consumer.", target, ConfigDefinitions.Admin);
        Add(settings, "producer.", target, ConfigDefinitions.Producer);
        return settings;
    }

    /// <summary>The source connector's configuration.</summary>
    /// <param name="topics">The topics to copy.</param>
    /// <param name="maxBatchBytes">The lowest <c>max.message.bytes</c> of the topics. The producer would have to split and resend each larger batch.</param>
    public Dictionary<string, string> Source(IEnumerable<string> topics, long maxBatchBytes)
    {
        var settings = new Dictionary<string, string>(Connector(SourceConnector, topics))
        {
            ["exactly.once.support"] = "required",
            [MirrorKeys.ExclusiveTarget] = "true",
            ["refresh.topics.interval.seconds"] = "2",
            ["sync.topic.configs.enabled"] = "false",
            ["sync.topic.acls.enabled"] = "false",
            ["heartbeats.replication.enabled"] = "false",
        };
        if (!target.ContainsKey("batch.size"))
            settings["producer.override.batch.size"] = $"{Math.Min(maxBatchBytes, BatchBytes)}";
        return settings;
    }

    public Dictionary<string, string> Checkpoints(IEnumerable<string> topics, MigrationScope scope) =>
        new(Connector(CheckpointConnector, topics))
        {
            ["groups"] = scope.Groups?.Anchored ?? ".*",
            ["groups.exclude"] = scope.ExcludedGroups?.Anchored ?? "",
            ["refresh.groups.interval.seconds"] = "2",
            ["emit.checkpoints.interval.seconds"] = "1",
            ["sync.group.offsets.enabled"] = "true",
            ["sync.group.offsets.interval.seconds"] = "1",
        };

    private Dictionary<string, string> Connector(string name, IEnumerable<string> topics)
    {
        var settings = new Dictionary<string, string>
        {
            ["name"] = name,
            ["connector.class"] = Package + name,
            ["tasks.max"] = name == SourceConnector ? $"{tasks}" : "1",
            ["task.restart.enable"] = "false",
            ["source.cluster.alias"] = alias,
            ["target.cluster.alias"] = TargetAlias,
            ["replication.policy.class"] = Package + "IdentityReplicationPolicy",
            [MirrorKeys.KeepsAllNames] = "true",
            ["topics"] = PatternOf(topics),
            ["topics.exclude"] = "",
            // The offset index is sufficient, and offset syncs would be written to the source.
            ["emit.offset-syncs.enabled"] = "false",
        };
        Add(settings, "source.cluster.", source, ConfigDefinitions.Admin);
        Add(settings, "source.consumer.", source, ConfigDefinitions.Consumer);
        Add(settings, "target.cluster.", target, ConfigDefinitions.Admin);
        settings["source.consumer.isolation.level"] = "read_committed";
        settings["source.consumer.auto.offset.reset"] = "earliest";
        return settings;
    }

    // A file that applications also use may have settings that would break the mirror's guarantees.
    private static void Add(Dictionary<string, string> settings, string prefix, IReadOnlyDictionary<string, string> client, ConfigDefinition definition)
    {
        foreach (var (key, value) in client)
        {
            if (!definition.Contains(key) || key is "acks" or "enable.idempotence" or "transactional.id" or "retries")
                continue;
            var isTooHigh = key == MaxInFlight && int.TryParse(value, CultureInfo.InvariantCulture, out var requests) && requests > MaxIdempotentInFlight;
            settings[prefix + key] = isTooHigh ? $"{MaxIdempotentInFlight}" : value;
        }
    }
}
