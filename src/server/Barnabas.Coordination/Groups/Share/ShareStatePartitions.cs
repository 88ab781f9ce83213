using System.Collections.Immutable;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Share;

/// <summary>The initializing or initialized share partitions of one topic.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Partitions">The partitions.</param>
/// <param name="TimestampMs">The time at which the entry was recorded, in Unix epoch milliseconds.</param>
internal sealed record ShareStateTopic(string Name, ImmutableSortedSet<int> Partitions, long TimestampMs);

/// <summary>
/// Tracks which of a share group's partitions are initializing, initialized or being deleted in the share coordinator. Immutable; persisted as one record.
/// </summary>
internal sealed record ShareStatePartitions(
    ImmutableDictionary<Uuid, ShareStateTopic> Initializing,
    ImmutableDictionary<Uuid, ShareStateTopic> Initialized,
    ImmutableDictionary<Uuid, string> Deleting
)
{
    public static ShareStatePartitions Empty { get; } =
        new(ImmutableDictionary<Uuid, ShareStateTopic>.Empty, ImmutableDictionary<Uuid, ShareStateTopic>.Empty, ImmutableDictionary<Uuid, string>.Empty);

    public static ShareStatePartitions Of(ShareGroupStatePartitionMetadataValue value, long nowMs) =>
        new(
            Read(value.InitializingTopics, nowMs),
            Read(value.InitializedTopics, nowMs),
            value.DeletingTopics.ToImmutableDictionary(topic => topic.TopicId, topic => topic.TopicName)
        );

    /// <summary>All initializing and initialized topics.</summary>
    public ImmutableDictionary<Uuid, ShareStateTopic> Known => Union(Initialized, Initializing);

    /// <summary>Marks partitions as initializing and cancels any pending deletion of their topics.</summary>
    public ShareStatePartitions MarkInitializing(ImmutableDictionary<Uuid, ShareStateTopic> topics)
    {
        var initializing = Union(Initializing, topics);
        return this with { Initializing = initializing, Deleting = Deleting.RemoveRange(initializing.Keys) };
    }

    /// <summary>Marks partitions as initialized.</summary>
    public ShareStatePartitions MarkInitialized(ImmutableDictionary<Uuid, ShareStateTopic> topics) =>
        this with
        {
            Initializing = Except(Initializing, topics),
            Initialized = Union(Initialized, topics),
        };

    /// <summary>Removes partitions whose initialization failed.</summary>
    public ShareStatePartitions Cancel(ImmutableDictionary<Uuid, ShareStateTopic> topics) => this with { Initializing = Except(Initializing, topics) };

    /// <summary>Marks the given topics as deleting and clears all other entries.</summary>
    public ShareStatePartitions DeleteAll(ImmutableDictionary<Uuid, ShareStateTopic> candidates) =>
        Empty with
        {
            Deleting = candidates.ToImmutableDictionary(topic => topic.Key, topic => topic.Value.Name),
        };

    /// <summary>Removes topics that no longer exist.</summary>
    public ShareStatePartitions RemoveTopics(IEnumerable<Uuid> topicIds)
    {
        var deleted = topicIds.ToList();
        return new(Initializing.RemoveRange(deleted), Initialized.RemoveRange(deleted), Deleting.RemoveRange(deleted));
    }

    public ShareGroupStatePartitionMetadataValue ToValue() =>
        new()
        {
            InitializingTopics = Write(Initializing),
            InitializedTopics = Write(Initialized),
            DeletingTopics =
            [
                .. Deleting
                    .OrderBy(topic => topic.Key)
                    .Select(topic => new ShareGroupStatePartitionMetadataValue.TopicInfo { TopicId = topic.Key, TopicName = topic.Value }),
            ],
        };

    private static ImmutableDictionary<Uuid, ShareStateTopic> Read(List<ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo> topics, long nowMs) =>
        topics.ToImmutableDictionary(topic => topic.TopicId, topic => new ShareStateTopic(topic.TopicName, [.. topic.Partitions], nowMs));

    private static List<ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo> Write(ImmutableDictionary<Uuid, ShareStateTopic> topics) =>
        [
            .. topics
                .OrderBy(topic => topic.Key)
                .Select(topic => new ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo
                {
                    TopicId = topic.Key,
                    TopicName = topic.Value.Name,
                    Partitions = [.. topic.Value.Partitions],
                }),
        ];

    public static ImmutableDictionary<Uuid, ShareStateTopic> Union(
        ImmutableDictionary<Uuid, ShareStateTopic> topics,
        ImmutableDictionary<Uuid, ShareStateTopic> added
    ) =>
        topics.SetItems(
            added.Select(topic =>
                KeyValuePair.Create(
                    topic.Key,
                    topics.TryGetValue(topic.Key, out var known)
                        ? topic.Value with
                        {
                            Partitions = known.Partitions.Union(topic.Value.Partitions),
                        }
                        : topic.Value
                )
            )
        );

    private static ImmutableDictionary<Uuid, ShareStateTopic> Except(
        ImmutableDictionary<Uuid, ShareStateTopic> topics,
        ImmutableDictionary<Uuid, ShareStateTopic> removed
    )
    {
        foreach (var (topicId, deleted) in removed)
        {
            if (!topics.TryGetValue(topicId, out var known))
                continue;
            var left = known.Partitions.Except(deleted.Partitions);
            topics = left.IsEmpty ? topics.Remove(topicId) : topics.SetItem(topicId, known with { Partitions = left });
        }

        return topics;
    }
}
