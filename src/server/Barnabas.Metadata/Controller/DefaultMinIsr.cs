using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Gives a topic with three or more replicas <c>min.insync.replicas=2</c>, unless an operator has set that key. The value is stored on the topic, so that
/// Apache Kafka nodes apply it too. It is removed when the topic has fewer replicas, or an operator sets the cluster-wide value. Pure.
/// <para>
/// Two stored values have a leading zero, which every version parses and only this class interprets. It marks a topic's 2 as the default, and a cluster-wide
/// 1 as an operator's choice. Controllers store a plain 1 in every cluster that has eligible leader replicas (KIP-966).
/// </para>
/// </summary>
internal static class DefaultMinIsr
{
    public const string Key = "min.insync.replicas";

    /// <summary>The stored form of the default.</summary>
    public const string Stored = "02";

    /// <summary>The feature whose maximum level is the value in a broker's file. It appears only in broker registrations and is never finalized.</summary>
    public const string BrokerFeature = "barnabas.static.min.insync.replicas";

    private const string ExplicitOne = "01";

    /// <summary>Whether a topic that lacks its own value gets the default.</summary>
    /// <param name="image">The metadata.</param>
    /// <param name="node">This node's static configuration.</param>
    /// <param name="replicationFactor">The topic's replication factor.</param>
    public static bool Applies(MetadataImage image, BrokerConfig node, int replicationFactor)
    {
        if (replicationFactor < DefaultReplication.MaxFactor)
            return false;
        var inFiles = image
            .Cluster.Brokers.Values.Where(broker => broker.SupportedFeatures.ContainsKey(BrokerFeature))
            .Select(int (broker) => broker.SupportedFeatures[BrokerFeature].Max);
        if (node.IsSet(Key))
            inFiles = inFiles.Append(node.GetInt(Key));
        // The 1 that a controller has stored overrides the files, so a higher value there would leave the topic with less than the default.
        if (ValueOf(image, ConfigResource.DefaultBroker) is { } clusterWide)
            return clusterWide == "1" && image.Features.Level(FeatureControlManager.ElrVersion) > 0 && !inFiles.Contains(1);
        return !inFiles.Any() && image.Cluster.Brokers.Keys.All(id => ValueOf(image, ConfigResource.ForBroker(id)) is null);
    }

    /// <summary>Returns the stored form of a value that an operator sets.</summary>
    public static string? ToStored(ConfigResource resource, string name, string? value) =>
        name == Key && value == "1" && resource == ConfigResource.DefaultBroker ? ExplicitOne : value;

    /// <summary>
    /// Whether an AlterConfigs request leaves a stored value as it is. Such a request replaces the whole configuration, so it repeats the values that its
    /// client has read, or omits those that the client never set.
    /// </summary>
    public static bool IsKept(string name, string? stored, string? requested) =>
        name == Key && (requested is null ? stored == Stored : requested == ToDescribed(stored));

    /// <summary>Removes the marks from a described key. If a topic has the default, its default synonym is 2.</summary>
    public static ResolvedConfig Describe(ResolvedConfig entry)
    {
        if (entry.Name != Key)
            return entry;
        var isDefault = entry.Synonyms is [{ Value: Stored, Source: ConfigSource.DynamicTopicConfig }, ..];
        var synonyms = entry.Synonyms.Select(synonym =>
            synonym with
            {
                Value = ToDescribed(isDefault && synonym.Source == ConfigSource.DefaultConfig ? Stored : synonym.Value),
            }
        );
        return entry with { Value = ToDescribed(entry.Value), Synonyms = [.. synonyms] };
    }

    /// <summary>Adds the records that give the default to the topics whose last partition reaches three replicas with a change.</summary>
    public static ControllerResult<T> AddToGrown<T>(MetadataImage image, BrokerConfig node, ControllerResult<T> change)
    {
        var completions = change.Records.Select(versioned => versioned.Record).OfType<PartitionChangeRecord>().Where(record => record.AddingReplicas is []);
        List<VersionedRecord> additions =
        [
            .. from ofTopic in completions.GroupBy(record => record.TopicId)
            let topic = image.Topics.Find(ofTopic.Key)!
            where ValueOf(image, ConfigResource.ForTopic(topic.Name)) is null && Applies(image, node, DefaultReplication.MaxFactor)
            where !topic.Partitions.All(pair => IsReplicated(pair.Value)) && PartitionsAfter(topic, ofTopic).All(IsReplicated)
            select RecordOf(topic.Name, Stored),
        ];
        return additions.Count == 0 ? change : ControllerResult.Of([.. change.Records, .. additions], change.Response);

        static bool IsReplicated(PartitionRegistration partition) =>
            partition.Replicas.Length - partition.AddingReplicas.Length >= DefaultReplication.MaxFactor;
    }

    /// <summary>Adds the records that remove the default from the topics to which it no longer applies after a change.</summary>
    public static ControllerResult<T> RemoveObsolete<T>(MetadataImage image, ControllerResult<T> change)
    {
        var records = change.Records.Select(versioned => versioned.Record).ToList();
        var setsClusterWide = records.Exists(record =>
            record is ConfigRecord { ResourceType: (sbyte)ConfigResourceType.Broker, ResourceName: "", Name: Key, Value: not (null or "1") }
        );
        var topics = setsClusterWide ? image.Topics.All.Where(topic => HasDefault(image, topic)) : FindShrunk(image, records.OfType<PartitionChangeRecord>());
        var changed = records
            .OfType<ConfigRecord>()
            .Where(record => record is { ResourceType: (sbyte)ConfigResourceType.Topic, Name: Key })
            .Select(record => record.ResourceName);
        var removals = topics.Select(topic => topic.Name).Except(changed).Select(name => RecordOf(name, null));
        return ControllerResult.Of([.. change.Records, .. removals], change.Response);
    }

    private static VersionedRecord RecordOf(string topic, string? value) =>
        new(
            new ConfigRecord
            {
                ResourceType = (sbyte)ConfigResourceType.Topic,
                ResourceName = topic,
                Name = Key,
                Value = value,
            },
            0
        );

    private static IEnumerable<PartitionRegistration> PartitionsAfter(TopicImage topic, IEnumerable<PartitionChangeRecord> changes)
    {
        var byPartition = changes.ToLookup(change => change.PartitionId);
        return topic.Partitions.Select(pair => byPartition[pair.Key].Aggregate(pair.Value, (partition, change) => partition.Merge(change)));
    }

    /// <summary>The topics with the default whose partitions will all have fewer than three replicas.</summary>
    private static IEnumerable<TopicImage> FindShrunk(MetadataImage image, IEnumerable<PartitionChangeRecord> changes)
    {
        foreach (var ofTopic in changes.GroupBy(change => change.TopicId))
        {
            if (image.Topics.Find(ofTopic.Key) is not { } topic || !HasDefault(image, topic))
                continue;
            if (PartitionsAfter(topic, ofTopic).All(partition => partition.Replicas.Length - partition.RemovingReplicas.Length < DefaultReplication.MaxFactor))
                yield return topic;
        }
    }

    private static bool HasDefault(MetadataImage image, TopicImage topic) => ValueOf(image, ConfigResource.ForTopic(topic.Name)) == Stored;

    private static string? ValueOf(MetadataImage image, ConfigResource resource) => image.Configs.ConfigsOf(resource).GetValueOrDefault(Key);

    private static string? ToDescribed(string? stored) => stored is Stored or ExplicitOne ? stored[1..] : stored;
}
