#nullable enable
using Barnabas.Client;
using TopicId = Barnabas.Protocol.Uuid;

namespace Confluent.Kafka;

// Storing, committing and querying offsets. Only position lookups need the consumer lock.
internal sealed partial class ByteConsumer
{
    private static readonly TimeSpan ShortCommit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongCommit = TimeSpan.FromMinutes(1);

    private ITimer? _commits;
    private Task _commit = Task.CompletedTask;

    public string MemberId => Open(_client.MemberId);

    public IConsumerGroupMetadata GroupMetadata => Open(new GroupMember(_client, _progress, () => _isClosed));

    /// <summary>Stores an offset for the topic with the given topic ID. If the ID is zero, uses the ID of the topic that was last read.</summary>
    /// <exception cref="KafkaException">Offsets are stored automatically, or the partition is not assigned.</exception>
    public void Store(TopicPartitionOffset offset, TopicId topicId = default)
    {
        ThrowIfClosed();
        if (Settings.Is("enable.auto.offset.store"))
            throw new KafkaException(
                new Error(ErrorCode.Local_InvalidArg, "Offsets are stored by Consume: set enable.auto.offset.store to false to store them yourself.")
            );
        if (
            !_progress.Change(offset.TopicPartition.ToBarnabas(), progress =>
                (progress.Stored, progress.StoredEpoch, progress.StoredTopicId) = (offset.Offset, offset.LeaderEpoch ?? -1, OrLastRead(topicId, progress))
            )
        )
            throw new KafkaException(new Error(ErrorCode.Local_State, $"{offset.TopicPartition} is not assigned to this consumer."));
    }

    /// <exception cref="KafkaException">There is nothing to commit, or the coordinator rejected the commit.</exception>
    public List<TopicPartitionOffset> Commit()
    {
        ThrowIfClosed();
        var offsets = _progress.Uncommitted();
        if (offsets.Count == 0)
            throw new KafkaException(ErrorCode.Local_NoOffset);
        Commit(offsets, areStored: true);
        return [.. offsets.Select(entry => new TopicPartitionOffset(entry.Key.ToConfluent(), entry.Value.Next.Offset))];
    }

    /// <summary>Commits offsets for the topic with the given topic ID. If the ID is zero, uses the IDs of the topics that were last read.</summary>
    /// <exception cref="KafkaException">All offsets are special offsets, the coordinator rejects the commit, or a topic was deleted.</exception>
    public void Commit(IEnumerable<TopicPartitionOffset> offsets, TopicId topicId = default)
    {
        ThrowIfClosed();
        var requested = offsets.ToList();
        var valid = requested.ToCommit();
        if (requested.Count > 0 && valid.Count == 0)
            throw new KafkaException(new Error(ErrorCode.Local_NoOffset, "No offset to commit: special offsets such as Offset.Beginning cannot be committed."));
        Commit(
            valid.ToDictionary(entry => entry.Key, entry => new PendingCommit(entry.Value, _progress.Of(entry.Key, progress => OrLastRead(topicId, progress)))),
            areStored: false
        );
    }

    public List<TopicPartitionOffset> Committed(IEnumerable<TopicPartition> partitions, TimeSpan timeout)
    {
        var requested = partitions.ToList();
        var found = RunQuery(() => _client.CommittedAsync([.. requested.Select(partition => partition.ToBarnabas()).Distinct()], Deadline.Finite(timeout)));
        return requested.ConvertAll(partition =>
            found.GetValueOrDefault(partition.ToBarnabas()) is { } offset
                ? new TopicPartitionOffset(partition, offset.Offset, offset.LeaderEpoch < 0 ? null : offset.LeaderEpoch)
                : new TopicPartitionOffset(partition, Offset.Unset)
        );
    }

    public TopicPartitionOffset Position(TopicPartition partition)
    {
        ThrowIfClosed();
        return _progress.Of(partition.ToBarnabas(), progress => new TopicPartitionOffset(
            partition,
            progress?.Position ?? Offset.Unset,
            progress?.Epoch is >= 0 and var epoch ? epoch : null
        ));
    }

    public List<TopicPartitionOffset> OffsetsForTimes(IEnumerable<TopicPartitionTimestamp> times, TimeSpan timeout)
    {
        timeout = Deadline.Finite(timeout);
        var requested = times.Select(time => (time.TopicPartition, Timestamp: time.Timestamp.UnixTimestampMs)).ToList();
        requested.ForEach(time => RequirePartition(time.TopicPartition, timeout));
        var offsets = new Dictionary<(TopicPartition, long), Offset>();
        // A request can name a partition only once.
        while (requested.Where(time => !offsets.ContainsKey(time)).DistinctBy(time => time.TopicPartition).ToList() is { Count: > 0 } round)
        {
            var found = RunQuery(() =>
                _client.OffsetsForTimesAsync(round.ToDictionary(time => time.TopicPartition.ToBarnabas(), time => time.Timestamp), timeout)
            );
            round.ForEach(time => offsets[time] = found[time.TopicPartition.ToBarnabas()]?.Offset ?? Offset.End);
        }
        return requested.ConvertAll(time => new TopicPartitionOffset(time.TopicPartition, offsets[time]));
    }

    public WatermarkOffsets QueryWatermarks(TopicPartition partition, TimeSpan timeout)
    {
        timeout = Deadline.Finite(timeout);
        RequirePartition(partition, timeout);
        BarnabasPartition[] requested = [partition.ToBarnabas()];
        return RunQuery(async () =>
        {
            var first = _client.BeginningOffsetsAsync(requested, timeout);
            var next = await _client.EndOffsetsAsync(requested, timeout);
            return new WatermarkOffsets((await first)[requested[0]], next[requested[0]]);
        });
    }

    /// <summary>The watermarks in the last fetch response.</summary>
    public WatermarkOffsets Watermarks(TopicPartition partition)
    {
        ThrowIfClosed();
        var offsets = _client.OffsetsOf(partition.ToBarnabas());
        return new WatermarkOffsets(OrUnset(offsets?.LogStartOffset), OrUnset(offsets?.HighWatermark));
    }

    private static Offset OrUnset(long? offset) => offset >= 0 ? offset.Value : Offset.Unset;

    private void RequirePartition(TopicPartition partition, TimeSpan timeout)
    {
        ThrowIfClosed();
        // The underlying client would retry an unknown topic until the timeout.
        using var missing = new CancellationTokenSource();
        var responseCount = 0;
        void Count(string topic, BarnabasErrorCode code)
        {
            if (topic == partition.Topic && code == BarnabasErrorCode.UnknownTopicOrPartition && ++responseCount == 2)
                missing.Cancel();
        }
        Events.TopicFailed += Count;
        try
        {
            if (RunQuery(() => _client.PartitionsForAsync(partition.Topic, timeout, missing.Token)).Count <= partition.Partition)
                throw new KafkaException(ErrorCode.Local_UnknownPartition);
        }
        catch (KafkaException error) when (error.Error.Code == ErrorCode.Local_TimedOut && missing.IsCancellationRequested)
        {
            throw new KafkaException(ErrorCode.Local_UnknownPartition);
        }
        finally
        {
            Events.TopicFailed -= Count;
        }
    }

    private T RunQuery<T>(Func<Task<T>> query)
    {
        ThrowIfClosed();
        try
        {
            return Blocking.Run(query);
        }
        catch (Exception error) when (error is BarnabasException or OperationCanceledException)
        {
            var failure = error.ToError();
            Events.ReportIfFatal(failure);
            throw new KafkaException(failure, error);
        }
    }

    private static TopicId OrLastRead(TopicId topicId, PartitionProgress? progress) => topicId != TopicId.Zero ? topicId : progress?.TopicId ?? TopicId.Zero;

    private static Error TopicDeleted(IEnumerable<BarnabasPartition> partitions) =>
        new(ErrorCode.UnknownTopicOrPart, $"The offsets of {string.Join(", ", partitions)} were not committed, because their topic was deleted.");

    private void Commit(Dictionary<BarnabasPartition, PendingCommit> offsets, bool areStored)
    {
        var deleted = RunQuery(async () =>
        {
            try
            {
                return await CommitAsync(offsets, areStored, ShortCommit);
            }
            catch (KafkaTimeoutException error) when (error.InnerException is not BarnabasException { ErrorCode: BarnabasErrorCode.UnknownTopicOrPartition })
            {
                return await CommitAsync(offsets, areStored, LongCommit);
            }
            catch (KafkaTimeoutException error)
            {
                // The underlying client retries, in case the partition is new.
                throw new BarnabasException(BarnabasErrorCode.UnknownTopicOrPartition, error.InnerException!.Message, error);
            }
        });
        if (deleted.Count > 0)
            throw new KafkaException(TopicDeleted(deleted));
    }

    // Returns the partitions of deleted topics. Their offsets are left out: they would skip messages of a new topic with the same name.
    private async Task<HashSet<BarnabasPartition>> CommitAsync(Dictionary<BarnabasPartition, PendingCommit> offsets, bool areStored, TimeSpan timeout)
    {
        var hasId = offsets.ToLookup(entry => entry.Value.TopicId != TopicId.Zero);
        HashSet<BarnabasPartition> deleted =
        [
            .. await _client.CommitToTopicsAsync(
                hasId[true].ToDictionary(entry => entry.Key, entry => entry.Value.Next),
                hasId[true].ToDictionary(entry => entry.Key, entry => entry.Value.TopicId),
                timeout,
                CancellationToken.None
            ),
        ];
        // Without a topic ID, only the cached metadata shows a deletion.
        if (areStored)
            deleted.UnionWith(hasId[false].Select(entry => entry.Key).Where(partition => IsMissing(partition.Topic)));
        await _client.CommitAsync(
            hasId[false].Where(entry => !deleted.Contains(entry.Key)).ToDictionary(entry => entry.Key, entry => entry.Value.Next),
            timeout
        );
        _progress.Committed(offsets, deleted);
        return deleted;
    }

    private bool IsMissing(string topic) =>
        !_client.Cluster.Metadata.Current.Topics.ContainsKey(topic) && _client.Cluster.Metadata.TopicError(topic) == BarnabasErrorCode.UnknownTopicOrPartition;

    private void StartCommits()
    {
        var interval = Settings.Time("auto.commit.interval.ms");
        if (Settings.Is("enable.auto.commit") && interval > TimeSpan.Zero)
            _commits = TimeProvider.System.CreateTimer(_ => CommitInBackground(), null, interval, interval);
    }

    private void StopCommits()
    {
        _commits?.Dispose();
        _commit.Wait(MaxCloseWait);
    }

    // Not during a join: the commit would wait behind it and then fail with its old generation.
    private void CommitInBackground()
    {
        if (!Events.IsJoining && Events.FatalError is null && _commit.IsCompleted && _progress.Uncommitted() is { Count: > 0 } offsets)
            _commit = CommitWithCallbackAsync(offsets);
    }

    // Commits before a revocation. A failure is reported, and the next owner rereads the uncommitted messages.
    private void CommitQuietly(IReadOnlyCollection<BarnabasPartition> partitions)
    {
        _commit.Wait(MaxCloseWait);
        if (Settings.Is("enable.auto.commit") && _progress.Uncommitted(partitions) is { Count: > 0 } offsets)
            Blocking.Run(() => CommitWithCallbackAsync(offsets));
    }

    private async Task CommitWithCallbackAsync(Dictionary<BarnabasPartition, PendingCommit> offsets)
    {
        Error error = ErrorCode.NoError;
        HashSet<BarnabasPartition> deleted = [];
        try
        {
            deleted = await CommitAsync(offsets, areStored: true, MaxCloseWait);
            if (deleted.Count > 0)
                error = TopicDeleted(deleted);
        }
        catch (Exception failure) when (ErrorTranslation.IsExpected(failure))
        {
            error = failure.ToError();
            Events.ReportIfFatal(error);
        }
        if (error.IsError)
            Events.Log(SyslogLevel.Warning, "COMMITFAIL", $"Failed to commit offsets: {error.Reason}");
        if (_handlers.Committed is { } handler)
        {
            var reported = offsets
                .Select(entry => new TopicPartitionOffsetError(
                    entry.Key.ToConfluent(),
                    entry.Value.Next.Offset,
                    deleted.Count == 0 || deleted.Contains(entry.Key) ? error : ErrorCode.NoError
                ))
                .ToList();
            Events.Callbacks.Post(() => Events.Guard(() => handler(new CommittedOffsets(reported, error))));
        }
    }
}
