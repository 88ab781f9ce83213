using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Finds the partitions that another flow copies in the opposite direction. With the identity policy, topic names do not show this, but that flow's offset
/// index on the source cluster has the same pair of topic IDs, reversed.
/// </summary>
internal sealed class LoopDetector(FlowSession session, IReadOnlyList<ReplicatedPartition> partitions)
{
    private readonly FlowConfig _config = session.Config;

    /// <summary>Returns the partitions that would loop, and reports them in the status.</summary>
    public async Task<IReadOnlyCollection<ReplicatedPartition>> FindAsync(CancellationToken cancellationToken)
    {
        if (!_config.KeepsTopicNames || _config.HasTransforms)
            return [];
        var listed = await session.Source.Client.ListTopicsAsync(cancellationToken: cancellationToken);
        List<string> indexes = [.. listed.Select(topic => topic.Name).Where(_config.Policy.IsOffsetIndexTopic)];
        if (indexes.Count == 0)
            return [];
        var remote = await session.Target.DescribeAsync(partitions.Select(partition => partition.Target.Topic), cancellationToken);
        var reversed = partitions
            .Where(partition => partition.Pass.TopicId != Uuid.Zero && remote.ContainsKey(partition.Target.Topic))
            .ToDictionary(partition => new ReplicatedLog(partition.Target, remote[partition.Target.Topic].TopicId, partition.Pass.TopicId));
        HashSet<ReplicatedPartition> looping = [];
        foreach (var index in indexes)
        {
            HashSet<ReplicatedPartition> found = [];
            await using var blocks = session.CreateReader(index, _config.Source);
            try
            {
                await blocks.ReadNewAsync(Find, found.Clear, cancellationToken);
            }
            catch (KafkaException error) when (error.ErrorCode == ErrorCode.TopicAuthorizationFailed)
            {
                session.Warnings.Set(index, $"Checking for replication loops needs the Read operation on topic {index} of cluster {_config.Source.Alias}.");
            }

            looping.UnionWith(found);
            foreach (var topic in found.Select(partition => partition.Source.Topic).Distinct())
            {
                session.Warnings.Set(
                    $"loop {topic}",
                    $"Topic {topic} is not replicated, because another flow copies it in the opposite direction, and its records would loop. Exclude it from "
                        + $"one flow. If that flow no longer copies it, delete topic {index} on cluster {_config.Source.Alias} and restart this connector."
                );
            }

            void Find(in RecordView record)
            {
                if (reversed.TryGetValue(IndexBlock.Parse(record.KeyBytes, record.ValueBytes).Log, out var partition))
                    found.Add(partition);
            }
        }

        return looping;
    }
}
