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

    /// <summary>Returns the partitions that have records of other producers before their last stable offset. The flow may be running.</summary>
    /// <param name="partitions">The remote partitions, with the IDs of their topics.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    /// <exception cref="KafkaException">A partition is unavailable.</exception>
    public async Task<List<TopicPartition>> FindSharedAsync(IReadOnlyDictionary<TopicPartition, Uuid> partitions, CancellationToken cancellationToken)
    {
        if (partitions.Count == 0)
            return [];

        // A transaction writes its blocks before it commits, so the index then covers all of the flow's records before these offsets.
        var ends = await ListEndsAsync(partitions.Keys, IsolationLevel.ReadCommitted, cancellationToken);
        await ReadIndexAsync(cancellationToken);
        Dictionary<TopicPartition, long> starts = [];
        foreach (var (partition, id) in partitions)
        {
            var isIndexed = _indexedEnds.TryGetValue((partition, id), out var indexed);
            var hasOnlyMarker = isIndexed && ends[partition] == indexed + 1;
            if (!hasOnlyMarker && Math.Max(indexed, CheckedEnd(partition, id)) is var start && start < ends[partition])
                starts[partition] = start;
        }

        var shared = starts.Count == 0 ? [] : await FindRecordsAsync(starts, ends, cancellationToken);
        foreach (var partition in partitions.Keys.Except(shared))
            _checkedEnds[(partition, partitions[partition])] = ends[partition];
        return shared;
    }

    /// <summary>Requires that the markers of earlier transactions have been written. A late marker would look like another producer's record.</summary>
    /// <exception cref="KafkaException">A partition is unavailable, or has an open transaction.</exception>
    public async Task RequireNoTransactionAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        var ends = await ListEndsAsync(partitions, IsolationLevel.ReadUncommitted, cancellationToken);
        foreach (var (partition, stable) in await ListEndsAsync(partitions, IsolationLevel.ReadCommitted, cancellationToken))
        {
            if (stable < ends[partition])
                throw new KafkaException(ErrorCode.ConcurrentTransactions, $"{partition} has an open transaction on the target.");
        }
    }

    public ValueTask DisposeAsync() => _index?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task<Dictionary<TopicPartition, long>> ListEndsAsync(
        IEnumerable<TopicPartition> partitions,
        IsolationLevel isolation,
        CancellationToken cancellationToken
    )
    {
        var specs = partitions.ToDictionary(partition => partition, _ => OffsetSpec.Latest);
        var listed = await session.Target.Client.ListOffsetsAsync(specs, isolation, cancellationToken: cancellationToken);
        return listed.ToDictionary(pair => pair.Key, pair => pair.Value.Value.Offset);
    }

    // Reads up to the high watermark, because the markers of a transaction do not reach all of its partitions at the same time.
    private async Task ReadIndexAsync(CancellationToken cancellationToken)
    {
        var partition = new TopicPartition(_config.OffsetIndexTopic, 0);
        if (_index is null && (await session.Target.DescribeAsync([partition.Topic], cancellationToken)).Count == 0)
            return;
        _index ??= session.CreateReader(partition.Topic, _config.Target);
        var end = (await ListEndsAsync([partition], IsolationLevel.ReadUncommitted, cancellationToken))[partition];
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

    private async Task<List<TopicPartition>> FindRecordsAsync(
        Dictionary<TopicPartition, long> starts,
        Dictionary<TopicPartition, long> ends,
        CancellationToken cancellationToken
    )
    {
        var options = InternalTopicReader.OptionsFor(_config.Target);
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, session.Environment);
        consumer.Assign(starts.Keys);
        foreach (var (partition, start) in starts)
            consumer.Seek(partition, start);
        HashSet<TopicPartition> pending = [.. starts.Keys];
        HashSet<TopicPartition> found = [];
        for (var begin = session.Time.GetTimestamp(); pending.Count > 0; )
        {
            if (session.Time.GetElapsedTime(begin) > _config.AdminTimeout)
                throw new KafkaTimeoutException($"Timed out reading {pending.First()} from the target.");
            foreach (var record in await consumer.PollAsync(PollTimeout, cancellationToken))
            {
                if (record.Offset < ends[record.TopicPartition])
                    found.Add(record.TopicPartition);
            }

            var finished = pending.Where(partition => found.Contains(partition) || consumer.OffsetsOf(partition)?.Position >= ends[partition]).ToList();
            consumer.Pause(finished);
            pending.ExceptWith(finished);
        }

        return [.. found];
    }
}
