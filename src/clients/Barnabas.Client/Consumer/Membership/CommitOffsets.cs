using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>Offsets to commit, with the IDs of the topics that they belong to, so that they cannot be applied to a re-created topic.</summary>
internal sealed class CommitOffsets
{
    public Dictionary<TopicPartition, OffsetAndMetadata> Offsets { get; private init; } = [];

    /// <summary>The topic ID of each offset; zero if it is unknown.</summary>
    public Dictionary<TopicPartition, Uuid> TopicIds { get; private init; } = [];

    /// <summary>Validates and copies the application's offsets. Their topic IDs are known only if they were taken from records.</summary>
    public static CommitOffsets Of(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) =>
        new()
        {
            Offsets = OffsetRequests.ValidatedCopy(offsets),
            TopicIds = offsets.Keys.ToDictionary(
                partition => partition,
                partition => (offsets as RecordOffsets)?.TopicIds.GetValueOrDefault(partition) ?? Uuid.Zero
            ),
        };

    public void Set(TopicPartition partition, OffsetAndMetadata offset, Uuid topicId) => (Offsets[partition], TopicIds[partition]) = (offset, topicId);
}

/// <summary>The offsets after consumed records, with the IDs of the topics that those were read from.</summary>
internal sealed class RecordOffsets : Dictionary<TopicPartition, OffsetAndMetadata>
{
    public Dictionary<TopicPartition, Uuid> TopicIds { get; } = [];
}
