using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Mirror.Support;
using Barnabas.Connect.Records;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Mirror.Source;

/// <summary>
/// Reads a task's source partitions as source records. The consumer never resets a position itself, so that every break in a log is reported. Belongs to the
/// task's loop, except for the methods that measure lag.
/// </summary>
internal sealed class SourceReader : IAsyncDisposable
{
    private readonly FlowSession _session;
    private readonly MirrorJournal _journal;
    private readonly BatchForwarding? _forwarding;
    private readonly Dictionary<TopicPartition, ReplicatedPartition> _partitions;
    private readonly ConsumerOptions _options;
    private readonly Consumer<byte[]?, byte[]?> _consumer;
    private readonly List<SourceRecord> _records = [];
    private readonly Dictionary<TopicPartition, InvalidPosition> _invalid = [];
    private readonly HashSet<TopicPartition> _excluded = [];
    private readonly ILookup<string, TopicPartition> _partitionsByTopic;
    private readonly DeniedTopics _denied;

    public SourceReader(FlowSession session, IReadOnlyList<ReplicatedPartition> partitions, MirrorJournal journal, BatchForwarding? forwarding)
    {
        (_session, _journal, _forwarding) = (session, journal, forwarding);
        _partitions = partitions.ToDictionary(partition => partition.Source);
        _partitionsByTopic = _partitions.Keys.ToLookup(partition => partition.Topic);
        _denied = new DeniedTopics(session.Source.Alias, session.Warnings, session.Time);
        _options = session.Config.Source.Consumer();
        var options = _options with { AutoOffsetReset = OffsetReset.None };
        _consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, session.Environment);
        _consumer.Assign(_partitions.Keys);
    }

    /// <summary>Seeks to the stored offsets, or as <c>auto.offset.reset</c> says. Returns the start offsets that a restart would not find again.</summary>
    /// <param name="stored">The stored offset of each partition, in order.</param>
    /// <param name="cancellationToken">Cancels the lookups.</param>
    public async Task<IReadOnlyList<SourceRecord>> SeekAsync(IReadOnlyList<IReadOnlyDictionary<string, object?>?> stored, CancellationToken cancellationToken)
    {
        var topics = await _session.Source.DescribeAsync(_partitions.Keys.Select(partition => partition.Topic), cancellationToken);
        List<ReplicatedPartition> unstarted = [];
        foreach (var (partition, offset) in _partitions.Values.Zip(stored))
        {
            var topicId = topics.GetValueOrDefault(partition.Source.Topic)?.TopicId ?? Uuid.Zero;
            if (SourcePosition.Parse(offset) is not var (next, storedId))
            {
                BeginPass(partition, topicId, start: null);
                unstarted.Add(partition);
            }
            else if (LogBreak.IsRecreated(storedId, topicId))
            {
                Apply(partition, LogBreak.Recreated(partition.Source, next), topicId);
            }
            else
            {
                BeginPass(partition, storedId == Uuid.Zero ? topicId : storedId, next, SourcePosition.LeaderEpochOf(offset));
            }
        }

        if (unstarted.Count == 0)
            return [];
        if (_options.AutoOffsetReset == OffsetReset.Earliest)
            return await FindLogStartsAsync(unstarted, topics, cancellationToken);
        if (_options.AutoOffsetReset == OffsetReset.None)
            throw new ConnectException($"No offset is stored for {unstarted[0].Source}, and consumer.auto.offset.reset is none.");
        unstarted.RemoveAll(partition => !topics.ContainsKey(partition.Source.Topic));
        var starts = await FindResetOffsetsAsync([.. unstarted.Select(partition => partition.Source)], cancellationToken);
        foreach (var partition in unstarted)
            BeginPass(partition, partition.Pass.TopicId, starts[partition.Source]);
        return [.. unstarted.Select(partition => OffsetOnly(partition.Pass))];
    }

    public void Pause(IReadOnlyCollection<ReplicatedPartition> partitions)
    {
        _excluded.UnionWith(partitions.Select(partition => partition.Source));
        _consumer.Pause([.. _excluded]);
    }

    /// <summary>Returns the next records. The list is valid until the next call.</summary>
    /// <exception cref="RetriableException">The source cluster is unavailable, or denies an offset lookup.</exception>
    public async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        _records.Clear();
        foreach (var topic in _denied.TakeDue())
            _consumer.Resume([.. _partitionsByTopic[topic].Except(_excluded).Except(_invalid.Keys)]);
        try
        {
            if (_invalid.Count > 0)
                await RecoverAsync(cancellationToken);
            await FetchAsync(cancellationToken);
        }
        catch (KafkaException error) when (error.ErrorCode is ErrorCode.RequestTimedOut or ErrorCode.TopicAuthorizationFailed)
        {
            // The consumer reports a lasting error again, and the records that were read must not be lost.
            if (_records.Count == 0)
                throw new RetriableException($"Failed to read from cluster {_session.Source.Alias}: {error.Message}", error);
        }

        AddOffsetsWithNewProblems();
        return _records;
    }

    /// <summary>The number of source offsets that are not acknowledged by the target yet; null if the position is not known. Thread-safe.</summary>
    public long? LagOf(ReplicatedPartition partition)
    {
        if (_consumer.OffsetsOf(partition.Source) is not { Position: >= 0 } offsets)
            return null;
        var fetchedEnd = _options.IsolationLevel == IsolationLevel.ReadCommitted ? offsets.LastStableOffset : offsets.HighWatermark;
        var inFlight = partition.Polled - partition.Delivered - partition.Dropped;
        return Math.Max(0, Math.Max(fetchedEnd, partition.ListedEnd) - offsets.Position) + Math.Max(0, inFlight);
    }

    /// <summary>Updates the end offsets. Fetch responses are not enough: the task stops fetching while the target is unavailable. Thread-safe.</summary>
    public async Task<IReadOnlyList<string>> RefreshEndOffsetsAsync(CancellationToken cancellationToken)
    {
        var topics = await _session.Source.DescribeAsync(_partitions.Keys.Select(partition => partition.Topic), cancellationToken);
        var online = topics.Values.SelectMany(topic =>
            topic.Partitions.Where(partition => partition.Leader is not null).Select(partition => new TopicPartition(topic.Name, partition.Partition))
        );
        var ends = await _session.Source.ListOffsetsAsync(online.Where(_partitions.ContainsKey), OffsetSpec.Latest, _options.IsolationLevel, cancellationToken);
        foreach (var (partition, end) in ends)
            _partitions[partition].ListedEnd = end;
        List<TopicPartition> unavailable = [.. _partitions.Keys.Where(partition => !ends.ContainsKey(partition))];
        return unavailable.Count == 0
            ? []
            : [$"{unavailable.Count} source partitions, such as {unavailable[0]}, are offline, deleted or not authorized, and cannot be replicated."];
    }

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    private static SourceRecord OffsetOnly(LogPass pass, long? position = null) => OffsetOnly(new SourcePosition(pass, (position ?? pass.Position) - 1, -1));

    private static SourceRecord OffsetOnly(SourcePosition position) =>
        new()
        {
            Topic = position.Pass.Partition.Target.Topic,
            SourcePartition = position.Pass.Partition.SourcePartition,
            SourceOffset = position,
            IsOffsetOnly = true,
        };

    private static SourceRecord Convert(in RecordView record, SourcePosition position) =>
        new()
        {
            Topic = position.Pass.Partition.Target.Topic,
            Partition = position.Pass.Partition.Target.Partition,
            KeySchema = Schema.OptionalBytes,
            Key = record.Key?.ToArray(),
            ValueSchema = Schema.OptionalBytes,
            Value = record.Value?.ToArray(),
            Timestamp = record.Timestamp < 0 ? null : record.Timestamp,
            Headers =
                record.HeaderCount == 0
                    ? ConnectHeaders.Empty
                    : new ConnectHeaders(
                        record.Headers.ToArray().Select(header => new ConnectHeader(header.Key, Schema.OptionalBytes, header.Value?.ToArray()))
                    ),
            SourcePartition = position.Pass.Partition.SourcePartition,
            SourceOffset = position,
        };

    private static SourceRecord Convert(ForwardedBatch batch, SourcePosition last, int leaderEpoch)
    {
        var (partition, lastIndex) = (last.Pass.Partition, batch.RecordCount - 1);
        return new()
        {
            Topic = partition.Target.Topic,
            Partition = partition.Target.Partition,
            Timestamp = batch.LastTimestamp,
            SourcePartition = partition.SourcePartition,
            SourceOffset = last,
            Batch = new SourceBatch(batch, index => index == lastIndex ? last : new SourcePosition(last.Pass, last.Offset - lastIndex + index, leaderEpoch)),
        };
    }

    // Without a stored offset, a restart would not notice that retention has deleted a partition's first records. Offline partitions are left out.
    private async Task<IReadOnlyList<SourceRecord>> FindLogStartsAsync(
        List<ReplicatedPartition> partitions,
        Dictionary<string, TopicDescription> topics,
        CancellationToken cancellationToken
    )
    {
        var online = partitions
            .Select(partition => partition.Source)
            .Where(source => topics.GetValueOrDefault(source.Topic)?.Partitions.ElementAtOrDefault(source.Partition)?.Leader is not null);
        var starts = await _session.Source.ListOffsetsAsync(online, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, cancellationToken);
        return [.. starts.Select(start => OffsetOnly(_partitions[start.Key].Pass, start.Value))];
    }

    private async Task<Dictionary<TopicPartition, long>> FindResetOffsetsAsync(List<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        var offsets = (await _consumer.EndOffsetsAsync(partitions, cancellationToken: cancellationToken)).ToDictionary();
        if (_options.AutoOffsetReset.Duration is not { } duration)
            return offsets;
        var since = Math.Max(0, (_session.Time.GetUtcNow() - duration).ToUnixTimeMilliseconds());
        var found = await _consumer.OffsetsForTimesAsync(partitions.ToDictionary(partition => partition, _ => since), cancellationToken: cancellationToken);
        return offsets.ToDictionary(pair => pair.Key, pair => found[pair.Key]?.Offset ?? pair.Value);
    }

    private async ValueTask FetchAsync(CancellationToken cancellationToken)
    {
        var (timeout, count, bytes) = (_session.Config.PollTimeout, 0, 0L);
        while (Math.Max(count, _records.Count) < _options.MaxPollRecords && bytes < _options.MaxPollBytes)
        {
            try
            {
                using var fetched = await _consumer.PollInPlaceAsync(timeout, cancellationToken);
                if (fetched is null)
                    return;
                bytes += Read(fetched, _options.MaxPollRecords - count);
                count += fetched.Count;
            }
            catch (OffsetOutOfRangeException error)
            {
                // An error can still be queued when the position has already been corrected.
                if (_consumer.OffsetsOf(error.Partition)?.Position == error.Offset)
                    Invalidate(error.Partition, new InvalidPosition(error.Offset, null));
            }
            catch (LogTruncationException error)
            {
                Invalidate(error.Partition, new InvalidPosition(_partitions[error.Partition].Pass.Position, error.DivergentOffset));
            }
            catch (KafkaException error) when (DeniedTopics.NamedBy(error) is { Length: > 0 } topics)
            {
                // The consumer throws queued errors before it returns records, so fetching a denied topic would starve the others.
                foreach (var topic in topics)
                {
                    _denied.Add(topic);
                    _consumer.Pause([.. _partitionsByTopic[topic]]);
                }
            }

            timeout = TimeSpan.Zero;
        }
    }

    // A forwarded batch is not divided, so the last one can exceed the record limit.
    private long Read(FetchedRecords fetched, int maxRecords)
    {
        var partition = _partitions[fetched.TopicPartition];
        var (pass, topicId) = (partition.Pass, _consumer.FetchedTopicId(partition.Source));

        // The consumer accepts another topic ID only while it has no position in the old topic.
        if (topicId != Uuid.Zero && topicId != pass.TopicId)
            pass = partition.Pass = new LogPass(partition, topicId, pass.Position);
        var bytes = 0L;
        SourcePosition? last = null;
        while (fetched.Count < maxRecords && fetched.MoveNext())
        {
            if (_forwarding is not null && fetched.TryReadBatch(_forwarding, partition.Target.Topic) is { } batch)
            {
                _records.Add(Convert(batch, last = new SourcePosition(pass, fetched.NextOffset - 1, fetched.LeaderEpoch), fetched.LeaderEpoch));
                bytes += batch.SizeInBytes;
                continue;
            }

            ref readonly var record = ref fetched.Current;
            _records.Add(Convert(record, last = new SourcePosition(pass, record.Offset, fetched.LeaderEpoch)));
            bytes += record.SizeInBytes;
        }

        if (last is not null)
        {
            partition.LastPolled = last;
            partition.Polled += fetched.Count;
            pass.Position = pass.PolledEnd = last.Offset + 1;
            if (_records[^1].Timestamp is { } timestamp)
                (last.SampledTimestamp, partition.RecordAgeMs) = (timestamp, _session.Time.GetUtcNow().ToUnixTimeMilliseconds() - timestamp);
        }

        // Without this offset, a restart after retention has deleted the trailing markers would report them as lost records.
        if (fetched.NextOffset > pass.Position)
        {
            pass.Position = fetched.NextOffset;
            _journal.OnGap(pass, pass.PolledEnd, pass.Position);
            AddOffset(pass, fetched.LeaderEpoch);
        }

        return bytes;
    }

    private void AddOffset(LogPass pass, int leaderEpoch)
    {
        pass.Partition.LastPolled = new SourcePosition(pass, pass.Position - 1, leaderEpoch);
        _records.Add(OffsetOnly(pass.Partition.LastPolled));
    }

    // The journal can find a problem after the offset of its records was stored, and an idle partition has no later offset for the counter.
    private void AddOffsetsWithNewProblems()
    {
        foreach (var partition in _partitions.Values)
        {
            var problems = partition.TargetResets + partition.ForeignOffsets;
            if (problems == partition.PolledTargetProblems || partition.LastPolled is not { } last)
                continue;
            partition.PolledTargetProblems = problems;
            _records.Add(OffsetOnly(last));
        }
    }

    private void Invalidate(TopicPartition partition, InvalidPosition position)
    {
        _invalid[partition] = position;
        _consumer.Pause(partition);
    }

    private async Task RecoverAsync(CancellationToken cancellationToken)
    {
        var source = _session.Source;
        var topics = await source.DescribeAsync(_invalid.Keys.Select(partition => partition.Topic), cancellationToken);
        List<TopicPartition> existing =
        [
            .. _invalid.Keys.Where(partition => topics.GetValueOrDefault(partition.Topic)?.Partitions.Count > partition.Partition),
        ];
        var starts = await source.ListOffsetsAsync(existing, OffsetSpec.Earliest, IsolationLevel.ReadUncommitted, cancellationToken);
        var ends = await source.ListOffsetsAsync(existing, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellationToken);
        foreach (var key in existing.Where(key => starts.ContainsKey(key) && ends.ContainsKey(key)))
        {
            var (partition, topicId) = (_partitions[key], topics[key.Topic].TopicId);
            _invalid.Remove(key, out var position);
            if (LogBreak.Diagnose(key, position, partition.Pass.TopicId, topicId, starts[key], ends[key]) is { } logBreak)
            {
                Apply(partition, logBreak, topicId);
                AddOffset(partition.Pass, leaderEpoch: -1);
            }
            else
            {
                _consumer.SeekInTopic(key, position.Offset, -1, partition.Pass.TopicId);
            }

            _consumer.Resume(key);
        }
    }

    private void Apply(ReplicatedPartition partition, LogBreak logBreak, Uuid topicId)
    {
        _session.Warnings.Set($"break {partition.Source}", logBreak.Message);
        if (logBreak.MissedOffsets == 0)
        {
            partition.Resets++;
            partition.ListedEnd = 0;
            BeginPass(partition, topicId, logBreak.ResumeAt);
            return;
        }

        var pass = partition.Pass;
        partition.MissedOffsets += logBreak.MissedOffsets;
        pass.Position = logBreak.ResumeAt!.Value;
        _journal.OnGap(pass, pass.PolledEnd, pass.Position);
        _consumer.SeekInTopic(partition.Source, pass.Position, -1, pass.TopicId);
    }

    private void BeginPass(ReplicatedPartition partition, Uuid topicId, long? start, int leaderEpoch = -1)
    {
        partition.Pass = new LogPass(partition, topicId, start ?? 0);
        if (start is { } offset)
            _consumer.SeekInTopic(partition.Source, offset, leaderEpoch, topicId);
        else
            _consumer.SeekToBeginning(partition.Source);
    }
}
