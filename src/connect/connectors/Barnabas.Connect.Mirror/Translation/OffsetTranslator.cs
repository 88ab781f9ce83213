using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Translation;

/// <summary>A consumer position on the source cluster.</summary>
/// <param name="Partition">The source partition.</param>
/// <param name="Offset">The offset of the next record to consume.</param>
/// <param name="Previous">An earlier checkpoint of the same consumer, below which an inexact translation need not fall.</param>
internal readonly record struct SourceOffset(TopicPartition Partition, long Offset, Checkpoint? Previous = null);

/// <summary>
/// A consumer position on the target cluster. It skips no record. If it is not exact, it may repeat some, or the mirror has not reached it yet.
/// </summary>
internal readonly record struct TranslatedOffset(long Offset, bool IsExact);

/// <summary>Translates source offsets with the offset index, or else with offset syncs. The session owns its clients. Not thread-safe.</summary>
internal sealed class OffsetTranslator(FlowSession session)
{
    private readonly FlowConfig _config = session.Config;
    private readonly Dictionary<TopicPartition, OffsetSyncHistory> _syncs = [];
    private OffsetIndex? _index;
    private InternalTopicReader? _syncsReader;

    /// <summary>
    /// Translates positions. The result omits a position past the source's log end, and a partition that is not replicated or is offline on the target.
    /// </summary>
    /// <exception cref="KafkaException">A cluster is unavailable.</exception>
    public async Task<Dictionary<SourceOffset, TranslatedOffset>> TranslateAsync(IReadOnlyCollection<SourceOffset> offsets, CancellationToken cancellationToken)
    {
        await CatchUpAsync(cancellationToken);
        List<TopicPartition> partitions = [.. offsets.Select(offset => offset.Partition).Distinct()];
        var sources = await session.Source.DescribeAsync(partitions.Select(partition => partition.Topic), cancellationToken);
        var targets = await session.Target.DescribeAsync(sources.Keys.Select(_config.RemoteTopic), cancellationToken);
        var logs = new Dictionary<TopicPartition, ReplicatedLog>();
        foreach (var partition in partitions.Where(partition => sources.ContainsKey(partition.Topic)))
            if (targets.GetValueOrDefault(_config.RemoteTopic(partition.Topic)) is { } target && ClusterAdmin.IsOnline(targets, RemoteOf(partition)))
                logs[partition] = new ReplicatedLog(partition, sources[partition.Topic].TopicId, target.TopicId);

        List<SourceOffset> known = [.. offsets.Distinct().Where(offset => logs.ContainsKey(offset.Partition))];
        var lookups = _index is null ? [] : await _index.LookUpAsync(known.Select(offset => (logs[offset.Partition], offset.Offset)), cancellationToken);

        // The source's end offsets matter if the index does not cover a position, or the last record has several copies. They must be listed after the
        // index is read.
        var undecided = known
            .Where(offset => lookups.GetValueOrDefault((logs[offset.Partition], offset.Offset)) is not { IsDecided: true })
            .Select(offset => offset.Partition)
            .Where(partition => ClusterAdmin.IsOnline(sources, partition));
        var sourceEnds = await session.Source.ListOffsetsAsync(undecided, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellationToken);
        var starts = await session.Target.ListOffsetsAsync(logs.Keys.Select(RemoteOf), OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, cancellationToken);
        var ends = await session.Target.ListOffsetsAsync(logs.Keys.Select(RemoteOf), OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellationToken);

        // A consumer would reset such a position, so it does not show that any record has been read.
        var pastEnd = known.FindAll(offset => offset.Offset > sourceEnds.GetValueOrDefault(offset.Partition, long.MaxValue));
        session.Warnings.SetAll(
            "past the log end",
            [.. pastEnd.Select(offset => $"A group's offset {offset.Offset} is past the end of {offset.Partition}, and is not translated. Reset it.")]
        );
        var translated = new Dictionary<SourceOffset, TranslatedOffset>();
        foreach (var offset in known.Except(pastEnd))
        {
            var (log, remote) = (logs[offset.Partition], RemoteOf(offset.Partition));
            if (!starts.TryGetValue(remote, out var start) || !ends.TryGetValue(remote, out var end))
                continue;
            if (_index?.IsReplicated(log) != true && !_syncs.ContainsKey(offset.Partition))
                continue;
            var isSourceEnd = offset.Offset >= sourceEnds.GetValueOrDefault(offset.Partition, long.MaxValue);

            // An empty partition has no block, and a group at its beginning has read nothing that it could repeat.
            var indexed =
                offset.Offset == 0 && end == 0 ? new TranslatedOffset(0, IsExact: true) : lookups.GetValueOrDefault((log, offset.Offset))?.Result(isSourceEnd);
            translated[offset] = Choose(indexed, LowerBounds(offset, log), start, end);
        }

        return translated;
    }

    /// <summary>
    /// Chooses the latest position that is known to skip nothing. A position past the log end belongs to a log that was truncated, and one below the log start
    /// would leave the choice to the consumer's <c>auto.offset.reset</c>.
    /// </summary>
    public static TranslatedOffset Choose(TranslatedOffset? indexed, IEnumerable<long?> lowerBounds, long logStart, long logEnd) =>
        indexed is { IsExact: true, Offset: var exact } && exact <= logEnd
            ? new TranslatedOffset(Math.Max(exact, logStart), IsExact: true)
            : new TranslatedOffset(lowerBounds.Append(indexed?.Offset).OfType<long>().Where(bound => bound <= logEnd).Append(logStart).Max(), IsExact: false);

    private TopicPartition RemoteOf(TopicPartition partition) => new(_config.RemoteTopic(partition.Topic), partition.Partition);

    // Syncs and checkpoints have no topic ID, so they are not trusted once the remote topic has been re-created.
    private long?[] LowerBounds(SourceOffset offset, ReplicatedLog log) =>
        _index?.HasOtherTarget(log) == true
            ? []
            :
            [
                _syncs.GetValueOrDefault(offset.Partition)?.LowerBound(offset.Offset),
                offset.Previous?.Upstream <= offset.Offset ? offset.Previous.Downstream : null,
            ];

    private async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        await ReadIfExistsAsync(
            session.Target,
            _config.OffsetIndexTopic,
            () => (_index ??= new OffsetIndex(session.Own(session.CreateReader(_config.OffsetIndexTopic, _config.Target)))).CatchUpAsync(cancellationToken),
            cancellationToken
        );
        if (!_config.UsesOffsetSyncs)
            return;
        await ReadIfExistsAsync(
            session.OffsetSyncsCluster,
            _config.OffsetSyncsTopic,
            () =>
                (_syncsReader ??= session.Own(session.CreateReader(_config.OffsetSyncsTopic, _config.OffsetSyncsCluster))).ReadNewAsync(
                    AddSync,
                    _syncs.Clear,
                    cancellationToken
                ),
            cancellationToken
        );
    }

    private async Task ReadIfExistsAsync(ClusterAdmin cluster, string topic, Func<Task> read, CancellationToken cancellationToken)
    {
        try
        {
            var described = await cluster.DescribeAsync([topic], cancellationToken);
            var isOnline = ClusterAdmin.IsOnline(described, new TopicPartition(topic, 0));
            if (isOnline)
                await read();
            session.Warnings.Set(topic, isOnline || described.Count == 0 ? null : $"Topic {topic} is offline, so offset translation may repeat records.");
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.TopicAuthorizationFailed)
        {
            session.Warnings.Set(topic, $"Offset translation needs the Read operation on topic {topic} of cluster {cluster.Alias}.");
        }
    }

    private void AddSync(in RecordView record)
    {
        var sync = OffsetSync.Parse(record.KeyBytes, record.ValueBytes);
        if (!_syncs.TryGetValue(sync.Partition, out var history))
            _syncs[sync.Partition] = history = new OffsetSyncHistory();
        history.Add(sync);
    }
}
