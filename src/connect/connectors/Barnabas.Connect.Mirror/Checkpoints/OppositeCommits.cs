using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Mirror.Translation;
using Barnabas.Operations.Mirroring;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Checkpoints;

/// <summary>
/// Recognizes the offsets that an opposite flow has committed on this flow's source, from that flow's checkpoints. Syncing them back would undo a rewind.
/// The session owns its readers. Not thread-safe.
/// </summary>
internal sealed class OppositeCommits(FlowSession session)
{
    private readonly Dictionary<string, Topic> _topics = [];

    /// <summary>Reads the new checkpoints of the flows with the given indexes. The groups' offsets must have been fetched before.</summary>
    public async Task ReadAsync(IEnumerable<OffsetIndex> indexes, CancellationToken cancellationToken)
    {
        foreach (var index in indexes.Distinct())
        {
            var (alias, separator) = OffsetIndexName.Parse(index.Topic)!;
            var name = new ReplicationPolicy(IsIdentity: false, separator, separator).CheckpointsTopic(alias);
            if ((await session.Source.DescribeAsync([name], cancellationToken)).Count == 0)
                continue;
            if (!_topics.TryGetValue(index.Topic, out var topic))
                _topics[index.Topic] = topic = new Topic(session.Own(session.CreateReader(name, session.Config.Source)));
            await topic.ReadAsync(cancellationToken);
        }
    }

    public bool Contains(OffsetIndex index, string group, TopicPartition partition, long offset) =>
        _topics.GetValueOrDefault(index.Topic)?.Contains((group, partition), offset) == true;

    private sealed class Topic(InternalTopicReader reader)
    {
        // A checkpoint may be replaced between the fetch of an offset and the read, so the replaced values count until the next read.
        private readonly HashSet<((string Group, TopicPartition Partition) Key, long Offset)> _replaced = [];
        private readonly Dictionary<(string Group, TopicPartition Partition), long[]> _latest = [];

        public bool Contains((string, TopicPartition) key, long offset) =>
            _latest.GetValueOrDefault(key, []).Contains(offset) || _replaced.Contains((key, offset));

        public async Task ReadAsync(CancellationToken cancellationToken)
        {
            var isFirst = reader.Position == 0;
            _replaced.Clear();
            await reader.ReadNewAsync(Add, _latest.Clear, cancellationToken);

            void Add(in RecordView record)
            {
                var checkpoint = Checkpoint.Parse(record.KeyBytes, record.ValueBytes);
                var key = (checkpoint.Group, checkpoint.Partition);
                _replaced.UnionWith(_latest.GetValueOrDefault(key, []).Where(_ => !isFirst).Select(offset => (key, offset)));
                _latest[key] =
                [
                    checkpoint.Downstream,
                    .. (SyncedHeaders.Parse(record.KeyBytes, record.Headers.ToArray())?.Earlier ?? []).Select(earlier => earlier.Downstream),
                ];
            }
        }
    }
}
