using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups;

/// <summary>
/// The group coordinator's state machine for one partition of <c>__consumer_offsets</c>. Holds groups and their offsets and performs no I/O. The runtime calls
/// it from one thread at a time. Throws <see cref="KafkaException"/> if a whole request fails.
/// </summary>
public sealed class GroupCoordinatorShard : ICoordinatorShard
{
    private const string CleanUpKey = "expire-group-metadata";
    private const string AddedPartitionsKey = "initialize-added-partitions";

    private readonly CoordinatorShardContext _context;
    private readonly GroupCoordinatorConfig _config;
    private bool _isLoaded;

    /// <summary>Creates an empty shard.</summary>
    /// <param name="context">The runtime services available to the shard.</param>
    /// <param name="config">The broker's configuration.</param>
    /// <param name="topics">Returns the current topic metadata.</param>
    public GroupCoordinatorShard(CoordinatorShardContext context, GroupCoordinatorConfig config, Func<IGroupTopics> topics)
        : this(context, config, topics, new GroupCounters()) { }

    internal GroupCoordinatorShard(CoordinatorShardContext context, GroupCoordinatorConfig config, Func<IGroupTopics> topics, GroupCounters counters)
    {
        _context = context;
        _config = config;
        Groups = new GroupRegistry(context, counters);
        Classic = new ClassicGroupProtocol(context, Groups, config);
        Consumer = new ConsumerGroupProtocol(context, Groups, config, Classic, topics);
        Share = new ShareGroupProtocol(context, Groups, config.Share, topics);
        Streams = new StreamsGroupProtocol(context, Groups, config.Streams, topics);
        Offsets = new OffsetManager(context, Groups, Classic, config, topics);
    }

    internal GroupRegistry Groups { get; }

    internal ClassicGroupProtocol Classic { get; }

    /// <inheritdoc cref="CoordinatorShardContext.NowMs"/>
    internal long NowMs => _context.NowMs;

    internal ConsumerGroupProtocol Consumer { get; }

    internal ShareGroupProtocol Share { get; }

    internal StreamsGroupProtocol Streams { get; }

    internal OffsetManager Offsets { get; }

    /// <summary>Handles a JoinGroup request. The response may be deferred.</summary>
    public CoordinatorResult Join(GroupRequestContext context, JoinGroupRequest request, ParkedReply<JoinGroupResponse> reply) =>
        FindNonEmptyConsumerGroup(request.GroupId) is { } group ? Consumer.Join(group, context, request, reply) : Classic.Join(context, request, reply);

    /// <summary>Handles a SyncGroup request. The response may be deferred.</summary>
    public CoordinatorResult Sync(SyncGroupRequest request, ParkedReply<SyncGroupResponse> reply) =>
        FindNonEmptyConsumerGroup(request.GroupId) is { } group ? Consumer.Sync(group, request, reply) : Classic.Sync(request, reply);

    /// <summary>Handles a Heartbeat request.</summary>
    /// <exception cref="KafkaException">The heartbeat is rejected.</exception>
    public CoordinatorResult<HeartbeatResponse> Heartbeat(HeartbeatRequest request) =>
        new([], FindNonEmptyConsumerGroup(request.GroupId) is { } group ? Consumer.Heartbeat(group, request) : Classic.Heartbeat(request));

    /// <summary>Handles a LeaveGroup request in the batched format of version 3 and later.</summary>
    public CoordinatorResult<LeaveGroupResponse> Leave(LeaveGroupRequest request) =>
        Groups.TryGet(request.GroupId, out var found) && found is ConsumerGroup group ? Consumer.Leave(group, request) : Classic.Leave(request);

    /// <summary>Lists the groups that match the state and type filters, ignoring case. An empty filter matches all groups.</summary>
    public List<ListGroupsResponse.ListedGroup> ListGroups(IReadOnlyCollection<string> states, IReadOnlyCollection<string> types)
    {
        var stateFilter = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var state in states)
            stateFilter.Add(state.Trim());
        var typeFilter = new HashSet<GroupType>();
        foreach (var type in types)
            typeFilter.Add(GroupTypes.Parse(type));

        var listed = new List<ListGroupsResponse.ListedGroup>();
        foreach (var group in Groups.All.OrderBy(group => KafkaOrder.Of(group.GroupId)))
        {
            if ((stateFilter.Count > 0 && !stateFilter.Contains(group.StateName)) || (typeFilter.Count > 0 && !typeFilter.Contains(group.Type)))
                continue;

            listed.Add(
                new ListGroupsResponse.ListedGroup
                {
                    GroupId = group.GroupId,
                    ProtocolType = group.ProtocolTypeName,
                    GroupState = group.StateName,
                    GroupType = GroupTypes.NameOf(group.Type),
                }
            );
        }

        return listed;
    }

    /// <summary>Deletes a group with its offsets.</summary>
    /// <exception cref="KafkaException">GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP.</exception>
    public CoordinatorResult<bool> Delete(string groupId)
    {
        var group = Groups.Get(groupId);
        group.ValidateDeleteGroup();
        var records = new List<CoordinatorRecord>();
        var offsetCount = Offsets.DeleteAll(groupId, records);
        AddGroupTombstones(group, records);
        _context.Logger.GroupDeleted(groupId, offsetCount);
        // The tombstones of a group with many offsets exceed one batch.
        return new CoordinatorResult<bool>(records, true) { IsAtomic = false };
    }

    /// <summary>Deletes the offsets of deleted topics.</summary>
    public CoordinatorResult<bool> OnTopicsDeleted(IReadOnlyList<DeletedTopic> topics)
    {
        var records = Offsets.OnTopicsDeleted(topics);
        if (records.Count > 0)
            _context.Logger.OffsetsOfDeletedTopics(string.Join(", ", topics.Select(topic => topic.Name)), records.Count);
        records = [.. records, .. Share.OnTopicsDeleted(topics)];
        return new CoordinatorResult<bool>(records, true) { IsAtomic = false };
    }

    /// <inheritdoc/>
    public void OnLoaded()
    {
        _isLoaded = true;
        Groups.OnLoaded();
        Classic.OnLoaded();
        // No record stores when a group became empty.
        Consumer.OnLoaded(lastLeaveMs: _context.NowMs);
        Share.OnLoaded();
        Streams.OnLoaded(lastLeaveMs: _context.NowMs);
        ScheduleCleanUp();
        ScheduleAddedPartitions(delayMs: 0);
    }

    /// <inheritdoc/>
    public void OnUnloaded() => Classic.OnUnloaded();

    /// <inheritdoc/>
    public void Replay(long offset, long producerId, CoordinatorRecord record)
    {
        if (_isLoaded)
            Groups.Counters.CountRecord(record);
        switch (record.Key)
        {
            case OffsetCommitKey key:
                Offsets.Replay(offset, producerId, key, (OffsetCommitValue?)record.Value);
                break;
            case GroupMetadataKey key:
                Classic.Replay(key, (GroupMetadataValue?)record.Value);
                break;
            default:
                if (!Consumer.Replay(record) && !Share.Replay(record) && !Streams.Replay(record))
                    throw new InvalidOperationException($"Record type {record.Type} is not a group coordinator record.");
                break;
        }
    }

    /// <inheritdoc/>
    public void ReplayEndTransactionMarker(long producerId, bool committed) => Offsets.ReplayEndTransactionMarker(producerId, committed);

    /// <inheritdoc cref="OffsetManager.OnPartitionsAdded"/>
    internal CoordinatorResult<bool> OnPartitionsAdded(IReadOnlyList<GrownTopic> topics) => new(Offsets.OnPartitionsAdded(topics), true) { IsAtomic = false };

    /// <summary>Removes expired offsets, and groups that have neither members nor offsets.</summary>
    internal CoordinatorResult CleanUp()
    {
        var records = new List<CoordinatorRecord>();
        foreach (var group in Groups.All)
        {
            if (group.ShouldExpire && Offsets.CleanUpExpired(group, records) && group.IsEmpty)
                AddGroupTombstones(group, records);
        }

        records.AddRange(Share.CleanUpDeletedTopics());
        if (records.Count > 0)
            _context.Logger.CleanedUp(_context.TopicPartition.ToString(), records.Count);
        return new CoordinatorResult(records) { IsAtomic = false };
    }

    /// <summary>Returns the KIP-848 group with this id, or null if it is missing or empty. A classic group may replace an empty one.</summary>
    private ConsumerGroup? FindNonEmptyConsumerGroup(string groupId) =>
        Groups.TryGet(groupId, out var found) && found is ConsumerGroup { IsEmpty: false } group ? group : null;

    private void ScheduleCleanUp() => _context.Timer.Schedule(CleanUpKey, _config.OffsetsRetentionCheckIntervalMs, () =>
        {
            ScheduleCleanUp();
            return CleanUp();
        });

    private void ScheduleAddedPartitions(long delayMs) => _context.Timer.Schedule(AddedPartitionsKey, delayMs, () =>
        {
            ScheduleAddedPartitions(_config.OffsetsRetentionCheckIntervalMs);
            return new CoordinatorResult(Offsets.InitializeAddedPartitions()) { IsAtomic = false };
        });

    private void AddGroupTombstones(Group group, List<CoordinatorRecord> records)
    {
        group.AddTombstones(records);
        if (group is ClassicGroup classicGroup)
            Classic.CancelTimers(classicGroup);
        else if (group is ConsumerGroup consumerGroup)
            Consumer.CancelTimers(consumerGroup);
        else if (group is ShareGroup shareGroup)
            Share.CancelTimers(shareGroup);
        else if (group is StreamsGroup streamsGroup)
            Streams.CancelTimers(streamsGroup);
    }
}
