using System.Collections.Immutable;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Share;

/// <summary>Tracks the initialization, modification and deletion of a group's share partition state in the share coordinator.</summary>
internal sealed partial class ShareGroupProtocol
{
    /// <summary>Marks newly subscribed partitions as initializing and returns the request for the share coordinator, if any.</summary>
    private InitializeShareGroupStateRequest? MaybeInitializeState(
        ShareGroup group,
        int groupEpoch,
        List<ShareGroupMember> members,
        IGroupTopics seen,
        List<CoordinatorRecord> records
    )
    {
        var state = group.StatePartitions ?? ShareStatePartitions.Empty;
        var underWay = ShareStatePartitions.Union(
            state.Initialized,
            state.Initializing.Where(topic => Math.Abs(context.NowMs - topic.Value.TimestampMs) < config.InitializeRetryIntervalMs).ToImmutableDictionary()
        );
        var toInitialize = ImmutableDictionary.CreateBuilder<Uuid, ShareStateTopic>();
        foreach (var name in members.SelectMany(member => member.SubscribedTopicNames).Distinct(StringComparer.Ordinal))
        {
            if (!seen.TryGet(name, out var topic))
                continue;
            var missing = Enumerable
                .Range(0, topic.PartitionCount)
                .Except(underWay.TryGetValue(topic.Id, out var known) ? known.Partitions : [])
                .ToImmutableSortedSet();
            if (!missing.IsEmpty)
                toInitialize[topic.Id] = new ShareStateTopic(name, missing, context.NowMs);
        }

        if (toInitialize.Count == 0)
            return null;

        // The client would not see a rejection by the share coordinator, and would wait for an assignment indefinitely.
        if (state.Initialized.IsEmpty)
            context.Memory.Require(toInitialize.Values.Sum(topic => topic.Partitions.Count * ShareCoordinatorShard.SizeOf(group.GroupId, 0)), GrowthKind.New);
        records.Add(ShareGroupRecords.StatePartitions(group.GroupId, state.MarkInitializing(toInitialize.ToImmutable())));
        // share.auto.offset.reset applies to a new subscription. All records of a partition that is added later are new to the group (KAFKA-20742).
        return InitializeRequest(
            group.GroupId,
            groupEpoch,
            toInitialize.Select(topic =>
                (topic.Key, topic.Value.Partitions.Select(partition => (partition, state.Initialized.ContainsKey(topic.Key) ? 0L : -1)))
            )
        );
    }

    /// <summary>Marks the given partitions as initialized.</summary>
    public CoordinatorResult<bool> OnStateInitialized(string groupId, IReadOnlyDictionary<Uuid, IReadOnlyList<int>> partitions) =>
        ChangeState(groupId, state => state.MarkInitialized(Topics(partitions)));

    /// <summary>Clears the initializing status of partitions whose initialization failed.</summary>
    public CoordinatorResult<bool> OnStateInitializationFailed(string groupId, IReadOnlyDictionary<Uuid, IReadOnlyList<int>> partitions) =>
        ChangeState(groupId, state => state.Initializing.IsEmpty ? state : state.Cancel(Topics(partitions)));

    /// <summary>Returns the group's initialized partitions.</summary>
    public IReadOnlyDictionary<Uuid, IReadOnlyList<int>> InitializedPartitions(string groupId) =>
        groups.TryGet(groupId, out var found) && found is ShareGroup { StatePartitions: { } state }
            ? state.Initialized.ToDictionary(topic => topic.Key, topic => (IReadOnlyList<int>)[.. topic.Value.Partitions])
            : new Dictionary<Uuid, IReadOnlyList<int>>();

    /// <summary>Marks the topics of an empty share group as deleting, and returns the share coordinator request to send before deleting the group.</summary>
    /// <returns>Null if there is no state to delete or the group deletion will be rejected.</returns>
    public CoordinatorResult<DeleteShareGroupStateRequest?> BeginDeletion(string groupId)
    {
        if (!groups.TryGet(groupId, out var found) || found is not ShareGroup { IsEmpty: true, StatePartitions: { } state })
            return new([], null);

        // Retry unfinished deletions of topics that still exist.
        var seen = topics();
        var candidates = state.Known.SetItems(
            state
                .Deleting.Where(topic => seen.TryGet(topic.Key, out _))
                .Select(topic =>
                {
                    seen.TryGet(topic.Key, out var known);
                    return KeyValuePair.Create(topic.Key, new ShareStateTopic(known.Name, [.. Enumerable.Range(0, known.PartitionCount)], -1));
                })
        );
        // The share coordinator cleans up deleted topics independently.
        var existing = candidates.Where(topic => seen.TryGet(topic.Key, out _)).ToList();
        return new(
            [ShareGroupRecords.StatePartitions(groupId, state.DeleteAll(candidates))],
            existing.Count == 0 ? null : DeleteRequest(groupId, existing.Select(topic => (topic.Key, topic.Value.Partitions)))
        );
    }

    /// <summary>Starts a DeleteShareGroupOffsets request by marking the eligible topics as deleting.</summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP.</exception>
    public CoordinatorResult<(DeleteShareGroupStateRequest? Delete, DeleteShareGroupOffsetsResponse Errors)> BeginDeleteOffsets(
        DeleteShareGroupOffsetsRequest request
    )
    {
        var group = Get(request.GroupId);
        group.ValidateDeleteGroup();
        var errors = new DeleteShareGroupOffsetsResponse();
        if (group.StatePartitions is not { } state)
            return new([], (null, errors));

        var seen = topics();
        var deleted = new List<(Uuid, ImmutableSortedSet<int>)>();
        foreach (var topic in request.Topics)
        {
            if (!seen.TryGet(topic.TopicName, out var known))
                errors.Responses.Add(
                    new()
                    {
                        TopicName = topic.TopicName,
                        ErrorCode = ErrorCode.UnknownTopicOrPartition,
                        ErrorMessage = ErrorCodes.Message(ErrorCode.UnknownTopicOrPartition),
                    }
                );
            else if (state.Initialized.TryGetValue(known.Id, out var initialized))
                deleted.Add((known.Id, initialized.Partitions));
            else if (state.Deleting.ContainsKey(known.Id))
                deleted.Add((known.Id, [.. Enumerable.Range(0, known.PartitionCount)]));
            else
                errors.Responses.Add(
                    new()
                    {
                        TopicName = topic.TopicName,
                        ErrorCode = ErrorCode.UnknownTopicOrPartition,
                        ErrorMessage = "There is no offset information to delete.",
                    }
                );
        }

        var next = state with
        {
            Initialized = state.Initialized.RemoveRange(deleted.Select(topic => topic.Item1)),
            Deleting = state.Deleting.SetItems(
                deleted.Select(topic => KeyValuePair.Create(topic.Item1, seen.TryGet(topic.Item1, out var known) ? known.Name : ""))
            ),
        };
        return new([ShareGroupRecords.StatePartitions(group.GroupId, next)], (deleted.Count == 0 ? null : DeleteRequest(group.GroupId, deleted), errors));
    }

    /// <summary>Completes a DeleteShareGroupOffsets request after the share coordinator has deleted the topics' state.</summary>
    public CoordinatorResult<bool> EndDeleteOffsets(string groupId, IReadOnlyList<Uuid> topicIds) =>
        ChangeState(groupId, state => state with { Deleting = state.Deleting.RemoveRange(topicIds) });

    /// <summary>Handles an AlterShareGroupOffsets request. Marks the partitions as initializing and returns the request for the share coordinator.</summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND if the group is not a share group, or NON_EMPTY_GROUP.</exception>
    public CoordinatorResult<(AlterShareGroupOffsetsResponse Response, InitializeShareGroupStateRequest? Initialize)> AlterOffsets(
        AlterShareGroupOffsetsRequest request
    )
    {
        var group = Find(request.GroupId, create: true);
        group.ValidateDeleteGroup();
        var seen = topics();
        var response = new AlterShareGroupOffsetsResponse();
        var toInitialize = ImmutableDictionary.CreateBuilder<Uuid, ShareStateTopic>();
        var offsets = new List<(Uuid, IEnumerable<(int, long)>)>();
        foreach (var topic in request.Topics)
        {
            var exists = seen.TryGet(topic.TopicName, out var known);
            var altered = new AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic
            {
                TopicName = topic.TopicName,
                TopicId = exists ? known.Id : Uuid.Zero,
            };
            response.Responses.Add(altered);
            foreach (var partition in topic.Partitions)
            {
                var found = exists && partition.PartitionIndex >= 0 && partition.PartitionIndex < known.PartitionCount;
                altered.Partitions.Add(
                    new()
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = found ? ErrorCode.None : ErrorCode.UnknownTopicOrPartition,
                        ErrorMessage = found ? null : ErrorCodes.Message(ErrorCode.UnknownTopicOrPartition),
                    }
                );
            }

            var valid = topic.Partitions.FindAll(partition => exists && partition.PartitionIndex >= 0 && partition.PartitionIndex < known.PartitionCount);
            if (valid.Count == 0)
                continue;
            var startOffsets = valid.ConvertAll(partition => (Index: partition.PartitionIndex, partition.StartOffset));
            // The other partitions of a topic that is new to the group follow share.auto.offset.reset. Later, they would count as added, and start at 0.
            if (group.StatePartitions?.Initialized.ContainsKey(known.Id) != true && !toInitialize.ContainsKey(known.Id))
                startOffsets.AddRange([
                    .. Enumerable.Range(0, known.PartitionCount).Except(startOffsets.Select(one => one.Index)).Select(index => (index, -1L)),
                ]);
            toInitialize[known.Id] = new ShareStateTopic(known.Name, [.. startOffsets.Select(one => one.Index)], context.NowMs);
            offsets.Add((known.Id, startOffsets));
        }

        if (toInitialize.Count == 0)
            return new([], (response, null));

        // The new epoch fences the writes of share partitions that were loaded before this reset (KAFKA-20910).
        var epoch = group.GroupEpoch + 1;
        List<CoordinatorRecord> records =
        [
            ShareGroupRecords.Group(group.GroupId, epoch, group.TopicsHash),
            ShareGroupRecords.StatePartitions(
                group.GroupId,
                (group.StatePartitions ?? ShareStatePartitions.Empty).MarkInitializing(toInitialize.ToImmutable())
            ),
        ];
        return new(records, (response, InitializeRequest(group.GroupId, epoch, offsets))) { CheckGrowth = groups.CreateGrowthCheck(group.GroupId, records) };
    }

    /// <summary>Removes deleted topics from all share groups. The share coordinator is notified separately.</summary>
    public IEnumerable<CoordinatorRecord> OnTopicsDeleted(IReadOnlyList<DeletedTopic> deleted)
    {
        foreach (var group in groups.All.OfType<ShareGroup>())
        {
            if (group.StatePartitions is { } state && deleted.Any(topic => state.Known.ContainsKey(topic.Id) || state.Deleting.ContainsKey(topic.Id)))
                yield return ShareGroupRecords.StatePartitions(group.GroupId, state.RemoveTopics(deleted.Select(topic => topic.Id)));
        }
    }

    /// <summary>Removes topics whose deletion this shard missed, for example because it was not loaded.</summary>
    public IEnumerable<CoordinatorRecord> CleanUpDeletedTopics()
    {
        var seen = topics();
        foreach (var group in groups.All.OfType<ShareGroup>())
        {
            if (group.StatePartitions is not { } state)
                continue;
            var deleted = state.Known.Keys.Concat(state.Deleting.Keys).Where(topicId => !seen.TryGet(topicId, out _)).ToList();
            if (deleted.Count > 0)
                yield return ShareGroupRecords.StatePartitions(group.GroupId, state.RemoveTopics(deleted));
        }
    }

    private CoordinatorResult<bool> ChangeState(string groupId, Func<ShareStatePartitions, ShareStatePartitions> change)
    {
        if (!groups.TryGet(groupId, out var found) || found is not ShareGroup group)
            return new([], false);

        var state = group.StatePartitions ?? ShareStatePartitions.Empty;
        var next = change(state);
        return ReferenceEquals(next, state) ? new([], true) : new([ShareGroupRecords.StatePartitions(groupId, next)], true);
    }

    private ImmutableDictionary<Uuid, ShareStateTopic> Topics(IReadOnlyDictionary<Uuid, IReadOnlyList<int>> partitions)
    {
        var seen = topics();
        return partitions.ToImmutableDictionary(
            topic => topic.Key,
            topic => new ShareStateTopic(seen.TryGet(topic.Key, out var known) ? known.Name : "<UNKNOWN>", [.. topic.Value], context.NowMs)
        );
    }

    private static InitializeShareGroupStateRequest InitializeRequest(
        string groupId,
        int stateEpoch,
        IEnumerable<(Uuid TopicId, IEnumerable<(int Partition, long StartOffset)> Partitions)> topics
    ) =>
        new()
        {
            GroupId = groupId,
            Topics =
            [
                .. topics.Select(topic => new InitializeShareGroupStateRequest.InitializeStateData
                {
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. topic.Partitions.Select(partition => new InitializeShareGroupStateRequest.PartitionData
                        {
                            Partition = partition.Partition,
                            StateEpoch = stateEpoch,
                            StartOffset = partition.StartOffset,
                        }),
                    ],
                }),
            ],
        };

    private static DeleteShareGroupStateRequest DeleteRequest(string groupId, IEnumerable<(Uuid TopicId, ImmutableSortedSet<int> Partitions)> topics) =>
        new()
        {
            GroupId = groupId,
            Topics =
            [
                .. topics.Select(topic => new DeleteShareGroupStateRequest.DeleteStateData
                {
                    TopicId = topic.TopicId,
                    Partitions = [.. topic.Partitions.Select(partition => new DeleteShareGroupStateRequest.PartitionData { Partition = partition })],
                }),
            ],
        };
}
