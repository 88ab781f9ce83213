using Barnabas.Client.Admin;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Client.Metadata;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Consumer;

public sealed partial class Consumer<TKey, TValue>
{
    // The fetched data that holds ReadAllAsync's current record.
    private Fetching.FetchedPartition? _currentFetch;

    /// <summary>Commits a record and all earlier records in its partition, so the group resumes at the next one. Waits for the coordinator.</summary>
    /// <exception cref="CommitFailedException">The group rebalanced and this consumer is no longer a member.</exception>
    /// <exception cref="KafkaException">A rebalance is in progress, or the coordinator rejected the commit.</exception>
    public Task CommitAsync(ConsumeResult<TKey, TValue> record, CancellationToken cancellationToken = default)
    {
        // Mark the record as consumed, so that the final auto-commit includes it if the loop exits now.
        if (_currentFetch is { } fetched && fetched.State.Partition == record.TopicPartition && fetched.Record.Offset == record.Offset)
            _reader.Advance(fetched);
        return CommitInOrderAsync(CommitOffsets.Of(ConsumeResults.NextOffsets([record])), timeout: null, cancellationToken);
    }

    /// <summary>
    /// Commits the positions of all assigned partitions and waits for the coordinator. In a <see cref="ReadAllAsync"/> loop, this excludes the current record;
    /// use <see cref="CommitAsync(ConsumeResult{TKey, TValue}, CancellationToken)"/> to include it. In a rebalance listener that disposal or unsubscribing
    /// calls, it excludes the records of the last poll.
    /// </summary>
    /// <exception cref="CommitFailedException">The group rebalanced and this consumer is no longer a member.</exception>
    /// <exception cref="KafkaException">A rebalance is in progress, or the coordinator rejected the commit.</exception>
    public Task CommitAsync(CancellationToken cancellationToken = default)
    {
        RequireGroup();
        return CommitInOrderAsync(PositionsToCommit(), timeout: null, cancellationToken);
    }

    /// <summary>Commits offsets and waits for the coordinator. Each offset identifies the next record to read.</summary>
    /// <param name="offsets">The offsets and metadata to commit.</param>
    /// <param name="timeout">The overall timeout, including retries. Defaults to <c>default.api.timeout.ms</c>.</param>
    /// <param name="cancellationToken">Cancels the wait. The commit may still succeed.</param>
    /// <exception cref="CommitFailedException">The group rebalanced and this consumer is no longer a member.</exception>
    /// <exception cref="KafkaException">A rebalance is in progress, or the coordinator rejected the commit.</exception>
    public async Task CommitAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        OneThread.LeaveCallersContext();
        await CommitInOrderAsync(CommitOffsets.Of(offsets), timeout, cancellationToken);
    }

    private async Task CommitInOrderAsync(CommitOffsets commit, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        ThrowIfDisposed();
        RequireGroup();
        _context.Unconfirmed.Confirm(commit);
        _context.TransactionInput.OnCommitted(commit.Offsets);
        var remaining = Networking.Timeouts.Limit(timeout ?? _options.ApiTimeout);
        remaining = await _membership!.Committer.Background.WaitAsync(remaining, cancellationToken);
        // A topic's deletion causes a rebalance, so a listener's topic IDs are checked even if that takes a metadata request.
        await _membership.Committer.CommitAsync(commit, _inListener.Value ? CommitKind.Verified : CommitKind.Manual, remaining, cancellationToken);
    }

    /// <summary>
    /// Commits each offset only if its topic still has the given topic ID. Returns the partitions that were not committed. A topic ID of zero means unknown.
    /// </summary>
    internal async Task<List<TopicPartition>> CommitToTopicsAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        IReadOnlyDictionary<TopicPartition, Uuid> topicIds,
        TimeSpan? timeout,
        CancellationToken cancellationToken
    )
    {
        OneThread.LeaveCallersContext();
        ThrowIfDisposed();
        RequireGroup();
        var commit = new CommitOffsets();
        foreach (var (partition, offset) in offsets)
            commit.Set(partition, offset, topicIds.GetValueOrDefault(partition));
        return await _membership!.Committer.CommitAsync(commit, CommitKind.Verified, timeout ?? _options.ApiTimeout, cancellationToken);
    }

    /// <inheritdoc cref="OffsetCommitter.FindDeletedAsync(IReadOnlyDictionary{TopicPartition, Uuid}, CancellationToken)"/>
    internal Task<List<TopicPartition>> FindDeletedAsync(IReadOnlyDictionary<TopicPartition, Uuid> topicIds, CancellationToken cancellationToken) =>
        _membership!.Committer.FindDeletedAsync(topicIds, cancellationToken);

    /// <summary>Starts a commit and returns. Later commits and disposal wait for it. <paramref name="completed"/> is called on another thread.</summary>
    /// <param name="offsets">The offsets to commit, or null for the positions of all assigned partitions.</param>
    /// <param name="completed">Receives the offsets and the error, if any.</param>
    public void CommitInBackground(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets = null,
        Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, Exception?>? completed = null
    )
    {
        ThrowIfDisposed();
        RequireGroup();
        var commit = offsets is null ? PositionsToCommit() : CommitOffsets.Of(offsets);
        _context.Unconfirmed.Confirm(commit);
        _context.TransactionInput.OnCommitted(commit.Offsets);
        _ = _membership!.Committer.Background.AddWithCallbackAsync(commit, completed);
    }

    /// <summary>Gets the group's committed offsets. A partition without one maps to null.</summary>
    /// <exception cref="KafkaException">The request was rejected or timed out. The timeout defaults to <c>default.api.timeout.ms</c>.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata?>> CommittedAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        OneThread.LeaveCallersContext();
        ThrowIfDisposed();
        RequireGroup();
        return await _membership!.Committer.FetchAsync([.. partitions], timeout ?? _options.ApiTimeout, cancellationToken);
    }

    /// <summary>The partitions of a topic.</summary>
    /// <exception cref="KafkaTimeoutException">The topic was not found in time. The timeout defaults to <c>default.api.timeout.ms</c>.</exception>
    public async Task<IReadOnlyList<PartitionMetadata>> PartitionsForAsync(
        string topic,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        OneThread.LeaveCallersContext();
        ThrowIfDisposed();
        var retrier = new Networking.Retrier(_context.Cluster);
        var found = await retrier.RunAsync(
            "partitionsFor",
            timeout ?? _options.ApiTimeout,
            async token => await _context.Cluster.Metadata.GetTopicAsync(topic, token),
            cancellationToken
        );
        return found.Partitions;
    }

    /// <summary>Lets automatic commits cover the records of the last poll.</summary>
    internal void ConfirmPolled() => _context.Unconfirmed.ConfirmAll();

    // Disposal and unsubscribing call the listener, also if an exception has ended the loop in the middle of a poll's records.
    private CommitOffsets PositionsToCommit()
    {
        RewindToUnread();
        return _revokedPositions.Value?.Value ?? _membership!.AutoCommitter.Positions(onlyConfirmed: _inListener.Value);
    }

    private void RewindToUnread()
    {
        foreach (var record in _polled?.Unread ?? [])
            _context.Unconfirmed.Rewind(record.TopicPartition, record.Offset, record.LeaderEpoch);
    }
}
