using Barnabas.Metadata.Image;

namespace Barnabas.Broker.Replication;

/// <summary>Recognizes the topics whose segments Apache Kafka brokers of this cluster move to tiered storage (KIP-405).</summary>
internal static class TieredTopics
{
    /// <summary>Created by Apache Kafka's default remote log metadata manager, and never by Barnabas.</summary>
    private const string RemoteLogMetadataTopic = "__remote_log_metadata";

    public static bool HasTieredStorage(MetadataImage image) => image.Topics.Find(RemoteLogMetadataTopic) is not null;

    /// <summary>
    /// Whether a topic uses tiered storage. In a cluster without tiered storage, remote.storage.enable has no effect and all data stays local.
    /// </summary>
    public static bool IsTiered(MetadataImage image, string topic) =>
        HasTieredStorage(image) && EnablesRemoteStorage(image.Configs.ConfigsOf(ConfigResource.ForTopic(topic)));

    public static bool EnablesRemoteStorage(IReadOnlyDictionary<string, string> topicConfigs) =>
        bool.TryParse(topicConfigs.GetValueOrDefault("remote.storage.enable"), out var isEnabled) && isEnabled;
}
