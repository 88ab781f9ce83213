using Barnabas.Metadata.Image;
using Barnabas.Tiering.Metadata;

namespace Barnabas.Broker.Replication;

/// <summary>Recognizes the topics whose segments the brokers of this cluster move to tiered storage (KIP-405).</summary>
internal static class TieredTopics
{
    public static bool HasTieredStorage(MetadataImage image) => image.Topics.Find(RemoteLogRecords.Topic) is not null;

    /// <summary>
    /// Whether a topic uses tiered storage. In a cluster without tiered storage, remote.storage.enable has no effect and all data stays local.
    /// </summary>
    public static bool IsTiered(MetadataImage image, string topic) =>
        HasTieredStorage(image) && EnablesRemoteStorage(image.Configs.ConfigsOf(ConfigResource.ForTopic(topic)));

    public static bool EnablesRemoteStorage(IReadOnlyDictionary<string, string> topicConfigs) =>
        bool.TryParse(topicConfigs.GetValueOrDefault("remote.storage.enable"), out var isEnabled) && isEnabled;
}
