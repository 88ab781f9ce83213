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
/// <param name="tellsMember">Whether OffsetFetch identifies the member, as in KIP-848 groups.</param>
internal sealed class OffsetCommitter(ConsumerContext context, Func<Generation> generation, Action<ErrorCode> outOfGroup, bool tellsMember = false)
{
    private readonly string _group = context.Options.GroupId!;
    private readonly Retrier _retrier = new(context.Cluster);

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
    /// <exception cref="CommitFailedException">The group rebalanced and this consumer is no longer a member.</exception>
    /// <exception cref="KafkaException">The commit failed, for example with REBALANCE_IN_PROGRESS or an authorization error.</exception>
    public Task CommitAsync(CommitOffsets commit, TimeSpan timeout, CancellationToken cancellationToken) =>
        commit.Offsets.Count == 0
            ? Task.CompletedTask
            : _retrier.RunAsync(
                "commit",
                timeout,
                token =>
                    AtCoordinatorAsync(
                        async connection =>
                        {
                            var deleted = await CommitOnceAsync(connection, commit.Offsets, UsableTopicIds(connection, commit), token);
                            if (deleted.Count == 0)
                                return deleted;
                            // The coordinator may not know a new topic yet.
                            var topics = (await context.Cluster.Metadata.RefreshAsync(token)).Topics;
                            return
                                deleted.FindAll(partition => topics.GetValueOrDefault(partition.Topic)?.TopicId == commit.TopicIds[partition])
                                    is [var existing, ..]
                                ? throw UnknownPartition(existing)
                                : deleted;
                        },
                        token
                    ),
                cancellationToken
            );

    // Manual commits can be frequent, so they do not look up the IDs for a coordinator that cannot check them.
    private static Dictionary<TopicPartition, Uuid>? UsableTopicIds(NodeConnection connection, CommitOffsets commit) =>
        OffsetRequests.CanCommitByTopicId(connection) && !commit.TopicIds.ContainsValue(Uuid.Zero) ? commit.TopicIds : null;

    /// <summary>Does not retry the partitions that the coordinator does not know, such as those of a deleted topic, but returns them.</summary>
    public async Task<List<TopicPartition>> CommitExistingAsync(CommitOffsets commit, TimeSpan timeout, CancellationToken cancellationToken) =>
        commit.Offsets.Count == 0
            ? []
            : await _retrier.RunAsync(
                "commit",
                timeout,
                token =>
                    AtCoordinatorAsync(
                        connection => CommitOnceAsync(connection, commit.Offsets, UsableTopicIds(connection, commit), token, skipsUnknown: true),
                        token
                    ),
                cancellationToken
            );

    public static KafkaException UnknownPartition(TopicPartition partition) =>
        ErrorCode.UnknownTopicOrPartition.ToException(
            $"The offset of partition {partition} cannot be committed: {ErrorCodes.Message(ErrorCode.UnknownTopicOrPartition)}"
        );

    /// <summary>Commits only the offsets whose topics still have the given IDs, and returns the partitions that were left out. A zero ID is unknown.</summary>
    public async Task<List<TopicPartition>> CommitAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        IReadOnlyDictionary<TopicPartition, Uuid> topicIds,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        if (offsets.Count == 0)
            return [];
        return await _retrier.RunAsync(
            "commit",
            timeout,
            token =>
                AtCoordinatorAsync(
                    async connection =>
                    {
                        if (topicIds.Values.All(id => id == Uuid.Zero))
                            return await CommitOnceAsync(connection, offsets, topicIds: null, token);
                        if (OffsetRequests.CanCommitByTopicId(connection) && topicIds.Values.All(id => id != Uuid.Zero))
                            return await CommitOnceAsync(connection, offsets, topicIds, token);

                        // The coordinator cannot check the IDs. The cached metadata does not suffice, because paused partitions never update it
                        // and it omits the topics of the previous subscription.
                        var existing = await TopicIdsAsync(connection, offsets.Keys, token);
                        var current = offsets
                            .Where(offset =>
                                existing.TryGetValue(offset.Key.Topic, out var id)
                                && (id == Uuid.Zero || topicIds[offset.Key] == Uuid.Zero || topicIds[offset.Key] == id)
                            )
                            .ToDictionary();
                        if (current.Count > 0)
                            await CommitOnceAsync(connection, current, topicIds: null, token);
                        return offsets.Keys.Except(current.Keys).ToList();
                    },
                    token
                ),
            cancellationToken
        );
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
        CancellationToken cancellationToken,
        bool skipsUnknown = false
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
                case ErrorCode.UnknownTopicOrPartition when skipsUnknown:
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
    private void OnMembershipError(Generation asked, ErrorCode error)
    {
        if (generation() == asked)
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
            var isMember = tellsMember && now.IsMember;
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

    private async Task<T> AtCoordinatorAsync<T>(Func<NodeConnection, Task<T>> ask, CancellationToken cancellationToken)
    {
        try
        {
            return await ask(await context.Cluster.ConnectToCoordinatorAsync(CoordinatorKind.Group, _group, cancellationToken));
        }
        catch (KafkaException error) when (ErrorClassification.NeedsCoordinatorLookup(error.ErrorCode))
        {
            context.Cluster.ForgetCoordinator(CoordinatorKind.Group, _group);
            throw;
        }
    }
}
