using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups;

internal static partial class GroupCoordinatorLogMessages
{
    [LoggerMessage(
        101,
        LogLevel.Information,
        "Group {GroupId}: fenced member {MemberId} during {Operation} because group instance id {GroupInstanceId} belongs to member {ExistingMemberId}."
    )]
    public static partial void StaticMemberFenced(
        this ILogger logger,
        string groupId,
        string memberId,
        string groupInstanceId,
        string existingMemberId,
        string operation
    );

    [LoggerMessage(
        102,
        LogLevel.Information,
        "Group {GroupId}: leader {LeaderId} did not rejoin before the rebalance timeout. Elected member {MemberId} as the new leader."
    )]
    public static partial void LeaderReplaced(this ILogger logger, string groupId, string leaderId, string memberId);

    [LoggerMessage(
        103,
        LogLevel.Warning,
        "Group {GroupId}: failed to parse the subscriptions for protocol {ProtocolName}. Retaining the offsets of all topics."
    )]
    public static partial void SubscriptionUnreadable(this ILogger logger, Exception exception, string groupId, string protocolName);

    [LoggerMessage(104, LogLevel.Information, "Group {GroupId}: preparing to rebalance from generation {GenerationId} ({Reason}).")]
    public static partial void PreparingRebalance(this ILogger logger, string groupId, int generationId, string reason);

    [LoggerMessage(
        105,
        LogLevel.Information,
        "Group {GroupId}: started generation {GenerationId} with {MemberCount} members. Waiting for the leader's assignment."
    )]
    public static partial void Stabilized(this ILogger logger, string groupId, int generationId, int memberCount);

    [LoggerMessage(106, LogLevel.Information, "Group {GroupId}: generation {GenerationId} is empty. Its offsets expire as configured.")]
    public static partial void BecameEmpty(this ILogger logger, string groupId, int generationId);

    [LoggerMessage(107, LogLevel.Warning, "Group {GroupId}: no member rejoined. Delaying the rebalance until a member rejoins or the sessions expire.")]
    public static partial void NobodyRejoined(this ILogger logger, string groupId);

    [LoggerMessage(108, LogLevel.Information, "Group {GroupId}: removed members that did not rejoin in time: {MemberIds}.")]
    public static partial void MembersDidNotRejoin(this ILogger logger, string groupId, string memberIds);

    [LoggerMessage(109, LogLevel.Information, "Group {GroupId}: removed members that did not sync in time: {MemberIds}.")]
    public static partial void MembersDidNotSync(this ILogger logger, string groupId, string memberIds);

    [LoggerMessage(110, LogLevel.Information, "Group {GroupId}: removed member {MemberId} because its session expired.")]
    public static partial void SessionExpired(this ILogger logger, string groupId, string memberId);

    [LoggerMessage(111, LogLevel.Information, "Group {GroupId}: removed pending member {MemberId} because it did not join in time.")]
    public static partial void PendingMemberExpired(this ILogger logger, string groupId, string memberId);

    [LoggerMessage(112, LogLevel.Information, "Group {GroupId} in state {State}: assigned id {MemberId} to a new member, which must rejoin with this id.")]
    public static partial void MemberIdRequired(this ILogger logger, string groupId, string state, string memberId);

    [LoggerMessage(113, LogLevel.Information, "Group {GroupId}: member {MemberId} joined while the group was in state {State}.")]
    public static partial void MemberJoins(this ILogger logger, string groupId, string memberId, string state);

    [LoggerMessage(114, LogLevel.Information, "Group {GroupId}: static member {GroupInstanceId} rejoined. Member id {MemberId} replaces {OldMemberId}.")]
    public static partial void StaticMemberReplaced(this ILogger logger, string groupId, string groupInstanceId, string memberId, string oldMemberId);

    [LoggerMessage(
        115,
        LogLevel.Warning,
        "Group {GroupId}: failed to persist the new member id {MemberId} of static member {GroupInstanceId} ({Error}). Reverting to {OldMemberId}."
    )]
    public static partial void StaticMemberNotStored(
        this ILogger logger,
        string groupId,
        string memberId,
        string groupInstanceId,
        string error,
        string oldMemberId
    );

    [LoggerMessage(
        116,
        LogLevel.Information,
        "Group {GroupId}: assignment received from leader {MemberId} for generation {GenerationId} with {MemberCount} members, {StaticCount} of them static."
    )]
    public static partial void AssignmentReceived(this ILogger logger, string groupId, string memberId, int generationId, int memberCount, int staticCount);

    [LoggerMessage(
        117,
        LogLevel.Warning,
        "Group {GroupId}: failed to persist the assignment of generation {GenerationId} ({Error}). Starting a new rebalance."
    )]
    public static partial void AssignmentNotStored(this ILogger logger, string groupId, int generationId, string error);

    [LoggerMessage(
        118,
        LogLevel.Warning,
        "Group {GroupId}: failed to persist the group state ({Error}). Keeping the in-memory state; a restart would load the previous state."
    )]
    public static partial void GroupNotStored(this ILogger logger, string groupId, string error);

    [LoggerMessage(119, LogLevel.Information, "Group {GroupId}: member {MemberId} left ({Reason}).")]
    public static partial void MemberLeft(this ILogger logger, string groupId, string memberId, string reason);

    [LoggerMessage(120, LogLevel.Information, "Group {GroupId} was loaded in state {State} with {MemberCount} members.")]
    public static partial void GroupLoaded(this ILogger logger, string groupId, string state, int memberCount);

    [LoggerMessage(121, LogLevel.Information, "Deleted group {GroupId} and its {OffsetCount} offsets.")]
    public static partial void GroupDeleted(this ILogger logger, string groupId, int offsetCount);

    [LoggerMessage(122, LogLevel.Information, "Cleanup of {TopicPartition} generated {RecordCount} tombstones for expired offsets and groups.")]
    public static partial void CleanedUp(this ILogger logger, string topicPartition, int recordCount);

    [LoggerMessage(123, LogLevel.Information, "Generated {RecordCount} tombstones for the offsets of deleted topics {Topics}.")]
    public static partial void OffsetsOfDeletedTopics(this ILogger logger, string topics, int recordCount);

    [LoggerMessage(124, LogLevel.Information, "Group {GroupId}: converted the empty {Type} group to a classic group.")]
    public static partial void ConvertedToClassic(this ILogger logger, string groupId, string type);

    [LoggerMessage(125, LogLevel.Information, "Group {GroupId}: created a simple group for an offset commit.")]
    public static partial void SimpleGroupCreated(this ILogger logger, string groupId);

    [LoggerMessage(126, LogLevel.Error, "Failed to delete the offsets of deleted topics {Topics}. They are retained until they expire.")]
    public static partial void OffsetsOfDeletedTopicsKept(this ILogger logger, Exception exception, string topics);

    [LoggerMessage(127, LogLevel.Warning, "Failed to store the offsets of added partitions. Groups with offsets for the topic still start them at offset 0.")]
    public static partial void AddedPartitionsNotStored(this ILogger logger, Exception exception);

    [LoggerMessage(
        128,
        LogLevel.Warning,
        "Groups, offsets and transactions use {UsedBytes} of {LimitBytes} bytes of memory. New groups are rejected at that limit. Delete unused groups, "
            + "set offsets.retention.minutes, or raise barnabas.coordinator.state.max.bytes (docs/operate.md#group-state)."
    )]
    public static partial void MemoryShort(this ILogger logger, long usedBytes, long limitBytes);

    [LoggerMessage(129, LogLevel.Warning, "Failed to remove the groups without members and offsets. They are retained until the next check.")]
    public static partial void EmptyGroupsKept(this ILogger logger, Exception exception);
}
