using Barnabas.Broker.Replication;
using Barnabas.Client.Admin;

namespace Barnabas.Broker.Tiering;

/// <summary>Finds the topics whose recorded segments are newer than their settings or partitions, as after the restore of older metadata.</summary>
internal static class OutdatedMetadata
{
    public static IEnumerable<UnexplainedTopic> FindTopics(TieringContext context, TieredTopicHistory history, List<TieredReplica> replicas)
    {
        var topics = context.Metadata.Image.Topics;
        var untiered =
            from replica in replicas
            let partition = replica.Partition
            let count = context.Segments.Find(partition.Id)?.Usage.Count ?? 0
            where history.IsSuspended(partition.TopicId) || (count > 0 && KeepsSegments(partition))
            select (partition.Id, Reason: UnexplainedReason.NotTiered, Count: count);
        var missing =
            from replay in context.Segments.Replays
            from remote in replay.Catalog.Partitions
            where remote.Usage.Count > 0 && topics.Find(remote.Id.TopicId) is { } topic && topic.Partition(remote.Id.Partition) is null
            select (remote.Id, Reason: UnexplainedReason.MissingPartitions, remote.Usage.Count);
        return untiered
            .Concat(missing)
            .GroupBy(static found => (found.Id.Topic, found.Id.TopicId, found.Reason))
            .Select(static topic => new UnexplainedTopic(topic.Key.Topic, topic.Key.TopicId, topic.Key.Reason, topic.Sum(static found => found.Count)));
    }

    private static bool KeepsSegments(Partition partition) => partition.Log.Config is { Tiering: null, DeletesRemoteLogOnDisable: false };
}
