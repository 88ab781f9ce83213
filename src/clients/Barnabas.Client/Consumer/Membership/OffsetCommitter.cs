using Barnabas.Client.Admin;
using Barnabas.Client.Groups;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>Commits and reads offsets at the group's coordinator.</summary>
/// <param name="context">The consumer's shared state.</param>
/// <param name="generation">Returns the current member id and generation.</param>
/// <param name="outOfGroup">Called if the coordinator reports that the member was removed or a rebalance is in progress.</param>
/// <param name="identifiesMember">Whether OffsetFetch identifies the member, as in KIP-848 groups.</param>
internal sealed class OffsetCommitter(ConsumerContext context, Func<Generation> generation, Action<ErrorCode> outOfGroup, bool identifiesMember = false)
{
    private static readonly TimeSpan CheckLifetime = TimeSpan.FromSeconds(1);

    private readonly string _group = context.Options.GroupId!;
    private readonly Retrier _retrier = new(context.Cluster);
    private volatile TopicCheck? _lastCheck;

    public BackgroundCommits Background => LazyInitializer.EnsureInitialized(ref field, () => new(context, this));

    public async Task<Dictionary<TopicPartition, OffsetAndMetadata?>> FetchAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        await _retrier.RunAsync(
            "committed",
            timeout,
            token => AtCoordinatorAsync(connection => FetchOnceAsync(connection, partitions, token), token),
            cancellationToken
        );

    /// <summary>Commits offsets, retrying retriable errors until the timeout.</summary>
    /// <returns>The partitions that were omitted because their topics were deleted.</returns>
    /// <exception cref="CommitFailedException">The group rebalanced and this consumer is no longer a member.</exception>
    /// <exception cref="KafkaException">The commit failed, for example with REBALANCE_IN_PROGRESS or an authorization error.</exception>
    public async Task<List<TopicPartition>> CommitAsync(CommitOffsets commit, CommitKind kind, TimeSpan timeout, CancellationToken cancellationToken)
    {
        return commit.Offsets.Count == 0 ? [] : await _retrier.RunAsync("commit", timeout, AttemptAsync, cancellationToken);

        async Task<List<TopicPartition>> AttemptAsync(CancellationToken token)
        {
            var omitted = await AtCoordinatorAsync(connection => CommitExistingAsync(connection, commit, kind, token), token);
            if (omitted.Count > 0 && kind != CommitKind.Background)
                await ConfirmDeletionAsync(omitted, commit.TopicIds, token);
            return omitted;
        }
    }

    /// <summary>Returns the partitions whose topics no longer exist with the given IDs, for offsets that are committed by name.</summary>
    public Task<List<TopicPartition>> FindDeletedAsync(IReadOnlyDictionary<TopicPartition, Uuid> topicIds, CancellationToken cancellationToken) =>
        _retrier.RunAsync(
            "describeTopics",
            context.Options.ApiTimeout,
            async token =>
            {
                var deleted = await AtCoordinatorAsync(connection => FindDeletedAsync(connection, topicIds, token), token);
                await ConfirmDeletionAsync(deleted, topicIds, token);
                return deleted;
            },
            cancellationToken
        );

    public static KafkaException UnknownPartition(TopicPartition partition) =>
        ErrorCode.UnknownTopicOrPartition.ToException(
            $"The offset of partition {partition} cannot be committed: {ErrorCodes.Message(ErrorCode.UnknownTopicOrPartition)}"
        );

    private async Task<List<TopicPartition>> CommitExistingAsync(
        NodeConnection connection,
        CommitOffsets commit,
        CommitKind kind,
        CancellationToken cancellationToken
    )
    {
        var (offsets, topicIds) = (commit.Offsets, commit.TopicIds);
        var supportsIds = OffsetRequests.CanCommitByTopicId(connection);
        if (supportsIds && !topicIds.ContainsValue(Uuid.Zero))
            return await CommitOnceAsync(connection, offsets, topicIds, kind, cancellationToken);
        if ((!supportsIds && kind != CommitKind.Verified && WereCheckedRecently(topicIds.Values)) || topicIds.Values.All(id => id == Uuid.Zero))
            return await CommitOnceAsync(connection, offsets, topicIds: null, kind, cancellationToken);

        // The request cannot carry the IDs. The cached metadata does not suffice, because paused partitions never update it
        // and it omits the topics of the previous subscription.
        var omitted = await FindDeletedAsync(connection, topicIds, cancellationToken);
        var current = offsets.ExceptBy(omitted, offset => offset.Key).ToDictionary();
        if (current.Count > 0)
            omitted.AddRange(await CommitOnceAsync(connection, current, topicIds: null, kind, cancellationToken));
        return omitted;
    }

    private bool WereCheckedRecently(IEnumerable<Uuid> topicIds) =>
        _lastCheck is { } check && context.Time.GetElapsedTime(check.Timestamp) < CheckLifetime && topicIds.All(check.TopicIds.Contains);

    private async Task<List<TopicPartition>> FindDeletedAsync(
        NodeConnection connection,
        IReadOnlyDictionary<TopicPartition, Uuid> topicIds,
        CancellationToken cancellationToken
    )
    {
        var start = context.Time.GetTimestamp();
        var existing = await TopicIdsAsync(connection, topicIds.Keys, cancellationToken);
        _lastCheck = new(start, [Uuid.Zero, .. existing.Values]);
        return [.. topicIds.Where(entry => !Exists(entry.Key.Topic, entry.Value)).Select(entry => entry.Key)];

        bool Exists(string topic, Uuid topicId) => existing.TryGetValue(topic, out var id) && (id == Uuid.Zero || topicId == Uuid.Zero || topicId == id);
    }

    // The coordinator's metadata may not include a new topic yet. Throws a retriable error if the partition leader still has the topic.
    private async Task ConfirmDeletionAsync(
        List<TopicPartition> omitted,
        IReadOnlyDictionary<TopicPartition, Uuid> topicIds,
        CancellationToken cancellationToken
    )
    {
        var metadata = context.Cluster.Metadata.Current;
        foreach (var partition in omitted.DistinctBy(partition => (partition.Topic, topicIds[partition])))
        {
            var topicId = topicIds[partition];
            if (metadata.Topics.GetValueOrDefault(partition.Topic)?.TopicId != topicId || metadata.LeaderOf(partition) is not { } leader)
                continue;
            var connection = await context.Cluster.ConnectAsync(leader, ConnectionRole.Regular, cancellationToken);
            if ((await TopicIdsAsync(connection, [partition], cancellationToken)).TryGetValue(partition.Topic, out var id) && id == topicId)
                throw UnknownPartition(partition);
        }
    }

    // Omits deleted topics. A topic with any other error is included, so that the commit reports the error.
    private static async Task<Dictionary<string, Uuid>> TopicIdsAsync(
        NodeConnection connection,
        IEnumerable<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        var request = new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            Topics = [.. partitions.Select(partition => partition.Topic).Distinct().Select(name => new MetadataRequest.MetadataRequestTopic { Name = name })],
        };
        var response = await connection.SendAsync(request, connection.Versions.Choose(ApiKey.Metadata, lowest: 4), cancellationToken);
        return response.Topics.Where(topic => topic.ErrorCode != ErrorCode.UnknownTopicOrPartition).ToDictionary(topic => topic.Name!, topic => topic.TopicId);
    }

    // Returns the partitions whose topic IDs do not exist, and those that were skipped.
    private async Task<List<TopicPartition>> CommitOnceAsync(
        NodeConnection connection,
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        IReadOnlyDictionary<TopicPartition, Uuid>? topicIds,
        CommitKind kind,
        CancellationToken cancellationToken
    )
    {
        var now = generation();
        // A subscribed consumer cannot commit without a valid generation.
        bool isMember;
        lock (context.Subscription.Gate)
            isMember = context.Subscription.IsSubscribed;
        if (isMember && !now.IsMember)
            throw new CommitFailedException(ErrorCode.UnknownMemberId);

        var errors = await OffsetRequests.CommitAsync(
            connection,
            _group,
            now.MemberId,
            now.Id,
            context.Options.GroupInstanceId,
            offsets,
            topicIds,
            cancellationToken
        );
        List<TopicPartition> deleted = [];
        List<string>? unauthorized = null;
        foreach (var (partition, error) in errors)
        {
            switch (error)
            {
                case ErrorCode.None:
                    break;
                case ErrorCode.UnknownTopicId when topicIds is not null:
                case ErrorCode.UnknownTopicOrPartition when kind == CommitKind.Background:
                    deleted.Add(partition);
                    break;
                case ErrorCode.TopicAuthorizationFailed:
                    (unauthorized ??= []).Add(partition.Topic);
                    break;
                case ErrorCode.GroupAuthorizationFailed:
                    throw error.ToException($"Not authorized to access group: {_group}");
                case ErrorCode.RebalanceInProgress:
                    OnMembershipError(now, error);
                    throw error.ToException(
                        "Offset commit cannot be completed since the consumer is undergoing a rebalance for auto partition assignment. "
                            + "You can try completing the rebalance by calling poll() and then retry the operation."
                    );
                case ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration or ErrorCode.StaleMemberEpoch:
                    OnMembershipError(now, error);
                    throw new CommitFailedException(error);
                case ErrorCode.FencedInstanceId:
                    throw error.ToException();
                case ErrorCode.UnknownTopicOrPartition:
                    throw UnknownPartition(partition);
                default:
                    throw error.ToException();
            }
        }

        if (unauthorized is not null)
            throw ErrorClassification.TopicsNotAuthorized(unauthorized.Distinct());
        return deleted;
    }

    // Ignore errors that refer to an earlier generation.
    private void OnMembershipError(Generation sentGeneration, ErrorCode error)
    {
        if (generation() == sentGeneration)
            outOfGroup(error);
    }

    private async Task<Dictionary<TopicPartition, OffsetAndMetadata?>> FetchOnceAsync(
        NodeConnection connection,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    )
    {
        for (var failures = 1; ; failures++)
        {
            var now = generation();
            var isMember = identifiesMember && now.IsMember;
            try
            {
                return await OffsetRequests.FetchAsync(
                    connection,
                    _group,
                    partitions,
                    isMember ? now.MemberId : null,
                    isMember ? now.Id : -1,
                    connection.Versions.Supports(ApiKey.OffsetFetch, 7),
                    cancellationToken
                );
            }
            catch (KafkaException error) when (isMember && error.ErrorCode is ErrorCode.StaleMemberEpoch or ErrorCode.UnknownMemberId)
            {
                // The next heartbeat either updates the member epoch or ends the membership.
                OnMembershipError(now, error.ErrorCode);
            }

            await Task.Delay(context.Cluster.RetryBackoff.After(failures), context.Time, cancellationToken);
        }
    }

    private async Task<T> AtCoordinatorAsync<T>(Func<NodeConnection, Task<T>> send, CancellationToken cancellationToken)
    {
        try
        {
            return await send(await context.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, _group, cancellationToken));
        }
        catch (KafkaException error) when (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
        {
            context.Cluster.ForgetCoordinator(CoordinatorKind.Group, _group);
            throw;
        }
    }

    /// <summary>The topic IDs that the coordinator reported, and the time of the request.</summary>
    private sealed record TopicCheck(long Timestamp, HashSet<Uuid> TopicIds);
}
