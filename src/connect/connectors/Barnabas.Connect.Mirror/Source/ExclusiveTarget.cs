using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Mirror.Formats;
using Barnabas.Connect.Mirror.Settings;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>The state of a remote partition after the flow's last record.</summary>
internal enum TargetTail
{
    Exclusive,

    /// <summary>Another producer has committed records.</summary>
    Shared,

    /// <summary>Offsets after the flow's last transaction were deleted before they were checked.</summary>
    DeletedAfterCopy,

    /// <summary>The flow has committed no record, and the partition's first offsets were deleted before they were checked.</summary>
    DeletedBeforeCopy,
}

/// <summary>
/// Finds the committed records that other producers have appended to the remote partitions of an exclusive flow. Such a flow is exactly-once, and never
/// commits a record after another producer's (see <see cref="TargetContinuity"/>), so only the offsets after the last indexed record are read. Not thread-safe.
/// </summary>
internal sealed class ExclusiveTarget(FlowSession session) : IAsyncDisposable
{
    /// <summary>The internal setting with which <c>barnabas mirror</c> makes its flow exclusive.</summary>
    public const string Key = "barnabas.internal.exclusive.target";

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20);

    private readonly FlowConfig _config = session.Config;
    private readonly Dictionary<(TopicPartition Remote, Uuid Id), long> _indexedEnds = [];
    private readonly Dictionary<(TopicPartition Remote, Uuid Id), long> _checkedEnds = [];
    private InternalTopicReader? _index;

    public static bool IsRequiredBy(FlowConfig config) => config.Values.Originals.GetValueOrDefault(Key) == "true";

    /// <summary>The offset before which a partition is known to have no records of other producers.</summary>
    public long CheckedEnd(TopicPartition remote, Uuid topicId) => _checkedEnds.GetValueOrDefault((remote, topicId));

    /// <summary>Checks partitions up to their last stable offsets. The result omits those that cannot be read. The flow may be running.</summary>
    /// <param name="partitions">The remote partitions that have a leader, with the IDs of their topics.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="KafkaException">The offset index is unavailable.</exception>
    public async Task<Dictionary<TopicPartition, TargetTail>> CheckAsync(
        IReadOnlyDictionary<TopicPartition, Uuid> partitions,
        CancellationToken cancellationToken
    )
    {
        if (partitions.Count == 0)
            return [];
        var starts = await session.Target.ListOffsetsAsync(partitions.Keys, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, cancellationToken);

        // A transaction writes its blocks before it commits, so the index then covers all of the flow's records before these offsets.
        var ends = await ListEndsAsync(starts.Keys, IsolationLevel.ReadCommitted, cancellationToken);
        await ReadIndexAsync(cancellationToken);
        Dictionary<TopicPartition, TargetTail> tails = [];
        Dictionary<TopicPartition, (long From, long To)> unread = [];
        foreach (var (partition, end) in ends)
        {
            var markers = _indexedEnds.TryGetValue((partition, partitions[partition]), out var indexed) ? 1 : 0;
            var checkedEnd = CheckedEnd(partition, partitions[partition]);
            var explained = Math.Max(indexed + markers, checkedEnd);
            tails[partition] =
                Math.Min(starts[partition], end) <= explained ? TargetTail.Exclusive
                : explained == 0 ? TargetTail.DeletedBeforeCopy
                : TargetTail.DeletedAfterCopy;
            if (Math.Max(explained, starts[partition]) < end)
                unread[partition] = (Math.Max(indexed, checkedEnd), end);
        }

        foreach (var (partition, contents) in await SearchAsync(unread, cancellationToken))
        {
            if (contents == RangeContents.Records)
                tails[partition] = TargetTail.Shared;
            else if (contents == RangeContents.Unknown)
                tails.Remove(partition);
        }

        foreach (var partition in tails.Keys.Where(partition => tails[partition] != TargetTail.Shared))
            _checkedEnds[(partition, partitions[partition])] = ends[partition];
        return tails;
    }

    /// <summary>Returns the partitions that are known to have no open transaction, whose records <see cref="CheckAsync"/> would not see.</summary>
    public async Task<List<TopicPartition>> FindStableAsync(IEnumerable<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        var ends = await ListEndsAsync(partitions, IsolationLevel.ReadUncommitted, cancellationToken);
        var stable = await ListEndsAsync(ends.Keys, IsolationLevel.ReadCommitted, cancellationToken);
        return [.. stable.Keys.Where(partition => stable[partition] >= ends[partition])];
    }

    public ValueTask DisposeAsync() => _index?.DisposeAsync() ?? ValueTask.CompletedTask;

    private Task<Dictionary<TopicPartition, long>> ListEndsAsync(
        IEnumerable<TopicPartition> partitions,
        IsolationLevel isolation,
        CancellationToken cancellationToken
    ) => session.Target.ListOffsetsAsync(partitions, OffsetSpec.Latest, isolation, cancellationToken);

    // Reads up to the high watermark, because the markers of a transaction do not reach all of its partitions at the same time.
    private async Task ReadIndexAsync(CancellationToken cancellationToken)
    {
        var partition = new TopicPartition(_config.OffsetIndexTopic, 0);
        if (_index is null && (await session.Target.DescribeAsync([partition.Topic], cancellationToken)).Count == 0)
            return;
        _index ??= session.CreateReader(partition.Topic, _config.Target);
        var latest = new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest };
        var end = (await session.Target.Client.ListOffsetsAsync(latest, cancellationToken: cancellationToken))[partition].Value.Offset;
        for (var begin = session.Time.GetTimestamp(); ; await Task.Delay(PollTimeout, session.Time, cancellationToken))
        {
            await _index.ReadNewAsync(Add, _indexedEnds.Clear, cancellationToken);
            if (_index.Position >= end)
                return;
            if (session.Time.GetElapsedTime(begin) > _config.AdminTimeout)
                throw new KafkaTimeoutException($"Timed out waiting for a transaction in {partition.Topic} to end.");
        }
    }

    private void Add(in RecordView record)
    {
        if (IndexBlock.Parse(record.KeyBytes, record.ValueBytes) is { Runs: [.., var last], Log: var log })
            _indexedEnds[(new TopicPartition(_config.RemoteTopic(log.Partition.Topic), log.Partition.Partition), log.TargetId)] = last.DownstreamEnd;
    }

    private async Task<Dictionary<TopicPartition, RangeContents>> SearchAsync(
        Dictionary<TopicPartition, (long From, long To)> ranges,
        CancellationToken cancellationToken
    )
    {
        if (ranges.Count == 0)
            return [];
        var options = InternalTopicReader.OptionsFor(_config.Target);
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, session.Environment);
        return await RecordSearch.RunAsync(consumer, ranges, session.Time, cancellationToken);
    }
}
