using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer;

public sealed partial class Consumer<TKey, TValue>
{
    /// <summary>Sets the offset of the next record to read.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public void Seek(TopicPartition partition, long offset, int leaderEpoch = -1) => SeekInTopic(partition, offset, leaderEpoch, Uuid.Zero);

    /// <summary>Seeks to an offset of the topic with this ID. If the topic has been re-created, it is read from the beginning instead.</summary>
    internal void SeekInTopic(TopicPartition partition, long offset, int leaderEpoch, Uuid topicId)
    {
        using var entry = Enter();
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        if (IsInLateListener)
            return;
        lock (_context.Subscription.Gate)
        {
            var state = _context.Subscription.Get(partition);
            state.SeekTo(offset, leaderEpoch);
            state.PositionTopicId = topicId;
            _context.Unconfirmed.Confirm(state);
            _context.TransactionInput.OnSeek();
        }

        _context.Signal.Set();
    }

    /// <summary>Seeks to the beginning of the given partitions, or of all assigned partitions if none is given.</summary>
    /// <exception cref="InvalidOperationException">A partition is not assigned.</exception>
    public void SeekToBeginning(params IReadOnlyCollection<TopicPartition> partitions) => SeekTo(partitions, OffsetReset.Earliest);

    /// <summary>
    /// Seeks to the end of the given partitions, or of all assigned partitions if none is given. The end offset is looked up in the next poll or
    /// <see cref="PositionAsync"/> call, so records that are produced before that call are skipped.
    /// </summary>
    /// <exception cref="InvalidOperationException">A partition is not assigned.</exception>
    public void SeekToEnd(params IReadOnlyCollection<TopicPartition> partitions) => SeekTo(partitions, OffsetReset.Latest);

    /// <summary>Pauses partitions until <see cref="Resume"/>. Positions and group membership are unaffected.</summary>
    /// <exception cref="InvalidOperationException">A partition is not assigned.</exception>
    public void Pause(params IReadOnlyCollection<TopicPartition> partitions) => SetPaused(partitions, true);

    /// <summary>Resumes partitions after <see cref="Pause"/>.</summary>
    /// <exception cref="InvalidOperationException">A partition is not assigned.</exception>
    public void Resume(params IReadOnlyCollection<TopicPartition> partitions) => SetPaused(partitions, false);

    /// <summary>The partitions that are paused.</summary>
    public IReadOnlyCollection<TopicPartition> Paused
    {
        get
        {
            lock (_context.Subscription.Gate)
                return [.. _context.Subscription.Assigned.Where(state => state.IsPausedByApplication).Select(state => state.Partition)];
        }
    }

    /// <summary>Gets the offset of the next record, looking it up if necessary.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    /// <exception cref="KafkaTimeoutException">The lookup timed out. The timeout defaults to <c>default.api.timeout.ms</c>.</exception>
    public async Task<long> PositionAsync(TopicPartition partition, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        using var entry = Enter();
        if (_revokedPositions.Value?.Value?.Offsets.TryGetValue(partition, out var revoked) is true)
            return revoked.Offset;
        var limit = Networking.Timeouts.Limit(timeout ?? _options.ApiTimeout);
        var start = _context.Time.GetTimestamp();
        while (true)
        {
            lock (_context.Subscription.Gate)
            {
                var state = _context.Subscription.Get(partition);
                if (state.Phase == PositionPhase.Known)
                    return state.Position;
            }

            var finding = _positions.Start();
            var left = limit - _context.Time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
                throw new KafkaTimeoutException(
                    $"Timeout of {limit.TotalMilliseconds:0}ms expired before the position for partition {partition} could be determined"
                );
            try
            {
                await finding.WaitAsync(left, _context.Time, cancellationToken);
            }
            catch (TimeoutException)
            {
                continue;
            }

            _context.ThrowReported();
        }
    }

    /// <summary>
    /// Starts a background lookup of the missing partition positions, unless one is in progress. Lookup errors are only logged, and the next poll repeats the
    /// lookup. Not thread-safe, but other consumer methods may be called while the lookup runs.
    /// </summary>
    /// <returns>False if further attempts are useless: each position is known, or its lookup has failed with a non-retriable error.</returns>
    internal bool StartPositionLookup() => _positions.StartInBackground();

    /// <summary>The offset of the next record; null while it is being looked up.</summary>
    internal long? KnownPosition(TopicPartition partition)
    {
        lock (_context.Subscription.Gate)
            return _context.Subscription.Get(partition) is { Phase: PositionPhase.Known } state ? state.Position : null;
    }

    /// <summary>The offset of the next record, with the leader epoch of the previous one; null while it is being looked up.</summary>
    internal OffsetAndMetadata? KnownPositionAndEpoch(TopicPartition partition)
    {
        lock (_context.Subscription.Gate)
            return _context.Subscription.Find(partition) is { Phase: PositionPhase.Known } state ? new(state.Position, state.PositionEpoch) : null;
    }

    /// <summary>Resumes a partition. If it was fetched to its last known end, its lag is unknown until the next fetch, because it may have grown.</summary>
    internal void ResumeAndRefreshLag(TopicPartition partition)
    {
        lock (_context.Subscription.Gate)
        {
            var state = _context.Subscription.Get(partition);
            if (state.FetchOffset >= (_options.IsolationLevel == IsolationLevel.ReadCommitted ? state.LastStableOffset : state.HighWatermark))
                (state.HighWatermark, state.LastStableOffset) = (-1, -1);
        }
        Resume(partition);
    }

    /// <summary>The position and the watermarks of a partition; null if it is not assigned. Thread-safe.</summary>
    internal PartitionOffsets? OffsetsOf(TopicPartition partition)
    {
        lock (_context.Subscription.Gate)
        {
            if (_context.Subscription.Find(partition) is not { } state)
                return null;
            var position = state.Phase == PositionPhase.Known ? state.Position : -1;
            return new(
                position,
                state.PositionEpoch,
                state.HasAdvanced,
                state.LogStartOffset,
                state.LastStableOffset,
                state.HighWatermark,
                state.IsPositionConfirmed
            );
        }
    }

    /// <summary>
    /// The ID of the topic that a partition was last fetched from; zero if unknown. The cached metadata may already have a newer ID than the fetched records.
    /// </summary>
    internal Uuid FetchedTopicId(TopicPartition partition)
    {
        lock (_context.Subscription.Gate)
            return _context.Subscription.Find(partition)?.FetchedTopicId ?? Uuid.Zero;
    }

    /// <summary>
    /// Associates the position of a newly assigned partition with the topic ID in the cached metadata. This lets the consumer detect a topic that is re-created
    /// before the first fetch. If the metadata is stale, records are read again. Returns the topic ID, or zero if it is unknown.
    /// </summary>
    internal Uuid PinTopicId(TopicPartition partition)
    {
        var topicId = _context.Cluster.Metadata.Current.Topics.GetValueOrDefault(partition.Topic)?.TopicId ?? Uuid.Zero;
        lock (_context.Subscription.Gate)
        {
            if (_context.Subscription.Find(partition) is not { } state)
                return Uuid.Zero;
            if (state.PositionTopicId == Uuid.Zero)
                state.PositionTopicId = topicId;
            return state.PositionTopicId;
        }
    }

    /// <summary>Whether the cached metadata contains a partition. Returns false after the topic is deleted.</summary>
    internal bool IsInMetadata(TopicPartition partition) => _context.Cluster.Metadata.Current.Find(partition) is not null;

    /// <summary>The consumer's connections and metadata. Thread-safe.</summary>
    internal Networking.ClusterClient Cluster => _context.Cluster;

    /// <summary>
    /// Describes what the consumer is waiting for before it can return records, as a noun phrase. Returns null if the consumer is not waiting. Brief waits are
    /// normal.
    /// </summary>
    internal string? FindProblem()
    {
        var problem = _fetcher.FindProblem();
        if (problem is null && _membership is not null && (_membership.IsRebalancing || !_membership.Current.IsMember))
            problem = $"the Kafka coordinator of group {_options.GroupId} to assign partitions";
        return problem;
    }

    /// <summary>The consumer lag of a partition, or null if it is not known yet (KIP-695).</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public long? CurrentLag(TopicPartition partition)
    {
        lock (_context.Subscription.Gate)
        {
            var state = _context.Subscription.Get(partition);
            var end = _options.IsolationLevel == IsolationLevel.ReadCommitted ? state.LastStableOffset : state.HighWatermark;
            return end < 0 || state.Position < 0 ? null : Math.Max(0, end - state.Position);
        }
    }

    /// <summary>
    /// Finds each partition's first offset at or after a timestamp in Unix epoch milliseconds. A partition without a matching record maps to null.
    /// </summary>
    /// <exception cref="KafkaTimeoutException">The lookup timed out. The timeout defaults to <c>default.api.timeout.ms</c>.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, ListedOffset?>> OffsetsForTimesAsync(
        IReadOnlyDictionary<TopicPartition, long> timestamps,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        OneThread.LeaveCallersContext();
        ArgumentNullException.ThrowIfNull(timestamps);
        foreach (var (partition, timestamp) in timestamps)
        {
            if (timestamp < 0)
                throw new ArgumentException(
                    $"The target time for partition {partition} is {timestamp}. The target time cannot be negative.",
                    nameof(timestamps)
                );
        }

        var found = await _lookup.FindAsync(timestamps.ToDictionary(), timeout ?? _options.ApiTimeout, cancellationToken);
        return found.ToDictionary(entry => entry.Key, entry => entry.Value.Offset < 0 ? null : entry.Value);
    }

    /// <summary>The first offset of each partition.</summary>
    /// <exception cref="KafkaTimeoutException">The lookup timed out. The timeout defaults to <c>default.api.timeout.ms</c>.</exception>
    public Task<IReadOnlyDictionary<TopicPartition, long>> BeginningOffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => SpecialOffsetsAsync(partitions, -2, timeout, cancellationToken);

    /// <summary>The offset after the last readable record of each partition.</summary>
    /// <exception cref="KafkaTimeoutException">The lookup timed out. The timeout defaults to <c>default.api.timeout.ms</c>.</exception>
    public Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => SpecialOffsetsAsync(partitions, -1, timeout, cancellationToken);

    private async Task<IReadOnlyDictionary<TopicPartition, long>> SpecialOffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        long special,
        TimeSpan? timeout,
        CancellationToken cancellationToken
    )
    {
        var timestamps = partitions.Distinct().ToDictionary(partition => partition, _ => special);
        var found = await _lookup.FindAsync(timestamps, timeout ?? _options.ApiTimeout, cancellationToken);
        return found.ToDictionary(entry => entry.Key, entry => entry.Value.Offset);
    }

    private void SeekTo(IReadOnlyCollection<TopicPartition> partitions, OffsetReset reset)
    {
        using var entry = Enter();
        if (IsInLateListener)
            return;
        lock (_context.Subscription.Gate)
        {
            foreach (var partition in partitions.Count > 0 ? partitions : _context.Subscription.Partitions())
            {
                var state = _context.Subscription.Get(partition);
                state.RequestReset(reset);
                _context.Unconfirmed.Confirm(state);
            }

            _context.TransactionInput.OnSeek();
        }

        _context.Signal.Set();
    }

    private void SetPaused(IReadOnlyCollection<TopicPartition> partitions, bool isPaused)
    {
        using var entry = Enter();
        if (IsInLateListener)
            return;
        lock (_context.Subscription.Gate)
        {
            foreach (var partition in partitions)
                _context.Subscription.Get(partition).IsPausedByApplication = isPaused;
        }

        _context.Signal.Set();
    }
}
