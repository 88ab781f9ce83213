using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>Creates streams group records in the format of Apache Kafka 4.3.</summary>
internal static class StreamsGroupRecords
{
    public const string StandbyReplicasConfig = "num.standby.replicas";

    // Kafka numbers the states of streams members from 1, and those of consumer members from 0.
    private const sbyte StableState = 1;
    private const sbyte UnrevokedTasksState = 2;
    private const sbyte UnreleasedTasksState = 3;

    /// <summary>
    /// Decodes a member's persisted state. Also accepts the numbering of earlier Barnabas versions, which started at 0. An ambiguous value is resolved by
    /// checking for tasks pending revocation, which a member has only in the unrevoked state.
    /// </summary>
    public static MemberState ReadState(sbyte state, bool hasPendingRevocation) =>
        state switch
        {
            StableState or UnrevokedTasksState when hasPendingRevocation => MemberState.UnrevokedPartitions,
            0 or StableState => MemberState.Stable,
            UnrevokedTasksState or UnreleasedTasksState => MemberState.UnreleasedPartitions,
            _ => MemberState.Unknown,
        };

    public static CoordinatorRecord Group(string groupId, int epoch, long topicsHash, int validatedTopologyEpoch, string? standbyReplicas) =>
        new(
            new StreamsGroupMetadataKey { GroupId = groupId },
            new StreamsGroupMetadataValue
            {
                Epoch = epoch,
                MetadataHash = topicsHash,
                ValidatedTopologyEpoch = validatedTopologyEpoch,
                LastAssignmentConfigs = standbyReplicas is null ? [] : [new() { Key = StandbyReplicasConfig, Value = standbyReplicas }],
            },
            0
        );

    public static CoordinatorRecord Topology(string groupId, StreamsGroupTopologyValue topology) =>
        new(new StreamsGroupTopologyKey { GroupId = groupId }, topology, 0);

    public static CoordinatorRecord Member(string groupId, StreamsGroupMember member) =>
        new(
            new StreamsGroupMemberMetadataKey { GroupId = groupId, MemberId = member.MemberId },
            new StreamsGroupMemberMetadataValue
            {
                InstanceId = member.InstanceId,
                RackId = member.RackId,
                ClientId = member.ClientId,
                ClientHost = member.ClientHost,
                RebalanceTimeoutMs = member.RebalanceTimeoutMs,
                TopologyEpoch = member.TopologyEpoch,
                ProcessId = member.ProcessId,
                UserEndpoint = member.UserEndpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
                ClientTags = [.. member.ClientTags.Select(tag => new StreamsGroupMemberMetadataValue.KeyValue { Key = tag.Key, Value = tag.Value })],
            },
            0
        );

    public static CoordinatorRecord TargetEpoch(string groupId, int epoch, long nowMs) =>
        new(
            new StreamsGroupTargetAssignmentMetadataKey { GroupId = groupId },
            new StreamsGroupTargetAssignmentMetadataValue { AssignmentEpoch = epoch, AssignmentTimestamp = nowMs },
            0
        );

    public static CoordinatorRecord Target(string groupId, string memberId, MemberTasks target) =>
        new(
            new StreamsGroupTargetAssignmentMemberKey { GroupId = groupId, MemberId = memberId },
            new StreamsGroupTargetAssignmentMemberValue
            {
                ActiveTasks = ToTargets(target.Active),
                StandbyTasks = ToTargets(target.Standby),
                WarmupTasks = ToTargets(target.Warmup),
            },
            0
        );

    public static CoordinatorRecord Current(string groupId, StreamsGroupMember member) =>
        new(
            new StreamsGroupCurrentMemberAssignmentKey { GroupId = groupId, MemberId = member.MemberId },
            new StreamsGroupCurrentMemberAssignmentValue
            {
                MemberEpoch = member.MemberEpoch,
                PreviousMemberEpoch = member.PreviousMemberEpoch,
                State = member.State switch
                {
                    MemberState.Stable => StableState,
                    MemberState.UnrevokedPartitions => UnrevokedTasksState,
                    MemberState.UnreleasedPartitions => UnreleasedTasksState,
                    _ => (sbyte)MemberState.Unknown,
                },
                ActiveTasks = ToCurrent(member.Assigned.Active, member),
                StandbyTasks = ToCurrent(member.Assigned.Standby),
                WarmupTasks = ToCurrent(member.Assigned.Warmup),
                ActiveTasksPendingRevocation = ToCurrent(member.PendingRevocation.Active, member),
                StandbyTasksPendingRevocation = ToCurrent(member.PendingRevocation.Standby),
                WarmupTasksPendingRevocation = ToCurrent(member.PendingRevocation.Warmup),
            },
            0
        );

    /// <summary>Adds tombstones for a member's current assignment, target assignment and metadata, in that order.</summary>
    public static void AddMemberTombstones(List<CoordinatorRecord> records, string groupId, string memberId)
    {
        records.Add(CoordinatorRecord.Tombstone(new StreamsGroupCurrentMemberAssignmentKey { GroupId = groupId, MemberId = memberId }));
        records.Add(CoordinatorRecord.Tombstone(new StreamsGroupTargetAssignmentMemberKey { GroupId = groupId, MemberId = memberId }));
        records.Add(CoordinatorRecord.Tombstone(new StreamsGroupMemberMetadataKey { GroupId = groupId, MemberId = memberId }));
    }

    private static List<StreamsGroupTargetAssignmentMemberValue.TaskIds> ToTargets(TaskSet tasks) =>
        [.. tasks.Partitions.Select(entry => new StreamsGroupTargetAssignmentMemberValue.TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] })];

    private static List<StreamsGroupCurrentMemberAssignmentValue.TaskIds> ToCurrent(TaskSet tasks, StreamsGroupMember? epochsOf = null) =>
        [
            .. tasks.Partitions.Select(entry => new StreamsGroupCurrentMemberAssignmentValue.TaskIds
            {
                SubtopologyId = entry.Key,
                Partitions = [.. entry.Value],
                AssignmentEpochs = epochsOf is null
                    ? null
                    : [.. entry.Value.Select(partition => epochsOf.AssignmentEpochs.GetValueOrDefault(new StreamsTask(entry.Key, partition)))],
            }),
        ];
}
