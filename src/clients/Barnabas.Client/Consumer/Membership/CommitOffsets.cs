using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>Offsets to commit, with the IDs of the topics that they belong to, so that they cannot be applied to a re-created topic.</summary>
internal sealed class CommitOffsets
{
    public Dictionary<TopicPartition, OffsetAndMetadata> Offsets { get; private init; } = [];

    /// <summary>The topic ID of each offset; zero if it is unknown.</summary>
    public Dictionary<TopicPartition, Uuid> TopicIds { get; private init; } = [];

    /// <summary>Validates and copies the application's own offsets, whose topic IDs are unknown.</summary>
    public static CommitOffsets ByName(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) =>
        new() { Offsets = OffsetRequests.ValidatedCopy(offsets), TopicIds = offsets.Keys.ToDictionary(partition => partition, _ => Uuid.Zero) };

    public void Set(TopicPartition partition, OffsetAndMetadata offset, Uuid topicId) => (Offsets[partition], TopicIds[partition]) = (offset, topicId);
}
