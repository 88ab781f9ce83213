using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Protocol.Messages;
using static Barnabas.Coordination.Memory.HeapSizes;

namespace Barnabas.Coordination.Groups;

/// <summary>Estimates the heap size of the parts of a group, in bytes. The constants are the sizes of the objects without their variable parts.</summary>
internal static class GroupSizes
{
    public static long OfEmptyGroup(GroupType type, string groupId) =>
        Of(groupId)
        + type switch
        {
            GroupType.Classic => 560,
            GroupType.Consumer => 1_400,
            _ => 800,
        };

    /// <summary>A member's ID with its entry and timers, whose keys contain the group ID and the member ID.</summary>
    public static long OfMembership(string groupId, string memberId) => Entry + Of(memberId) + 360 + (4L * (groupId.Length + memberId.Length));

    public static long OfMember(string groupId, ClassicGroupMember member) =>
        400
        + OfMembership(groupId, member.MemberId)
        + Of(member.GroupInstanceId)
        + Of(member.ClientId)
        + Of(member.ClientHost)
        + Of(member.ProtocolType)
        + member.Protocols.SizeBytes
        + OfBytes(member.Assignment.Length);

    public static long OfMember(string groupId, ConsumerGroupMember member) =>
        180
        + OfMembership(groupId, member.MemberId)
        + Of(member.InstanceId)
        + Of(member.RackId)
        + Of(member.ClientId)
        + Of(member.ClientHost)
        + Of(member.SubscribedTopicNames)
        + Of(member.SubscribedTopicRegex)
        + Of(member.ServerAssignorName)
        + OfAssignment(member.AssignedPartitions)
        + OfAssignment(member.PartitionsPendingRevocation)
        + ((long)member.AssignmentEpochs.Count * MapNode)
        + (member.ClassicMemberMetadata?.SupportedProtocols.Sum(protocol => OfProtocol(protocol.Name, protocol.Metadata.Length)) ?? 0);

    public static long OfMember(string groupId, ShareGroupMember member) =>
        80
        + OfMembership(groupId, member.MemberId)
        + Of(member.RackId)
        + Of(member.ClientId)
        + Of(member.ClientHost)
        + Of(member.SubscribedTopicNames)
        + OfAssignment(member.AssignedPartitions);

    public static long OfMember(string groupId, StreamsGroupMember member) =>
        240
        + OfMembership(groupId, member.MemberId)
        + Of(member.InstanceId)
        + Of(member.RackId)
        + Of(member.ClientId)
        + Of(member.ClientHost)
        + Of(member.ProcessId)
        + Of(member.UserEndpoint?.Host)
        + member.ClientTags.Sum(tag => SetNode + Of(tag.Key) + Of(tag.Value))
        + OfTasks(member.Assigned)
        + OfTasks(member.PendingRevocation)
        + ((long)member.AssignmentEpochs.Count * MapNode);

    public static long OfProtocol(string name, int metadataLength) => 60 + Of(name) + OfBytes(metadataLength);

    public static long OfTarget(string memberId, Assignment target) => Entry + Of(memberId) + OfAssignment(target);

    public static long OfTarget(string memberId, MemberTasks target) => Entry + Of(memberId) + OfTasks(target);

    public static long OfPattern(string pattern, ResolvedPattern resolved) => Dictionary + Of(pattern) + Of(resolved.Topics);

    public static long OfStatePartitions(ShareStatePartitions? state) =>
        state is null
            ? 0
            : (4 * Collection)
                + state.Initializing.Values.Concat(state.Initialized.Values).Sum(topic => OfPartitions(topic.Partitions.Count) + Of(topic.Name))
                + state.Deleting.Values.Sum(name => MapNode + Of(name));

    /// <summary>Includes the <see cref="ConfiguredTopology"/>, which repeats the internal topics that are missing.</summary>
    public static long OfTopology(StreamsGroupTopologyValue? topology) =>
        topology is null
            ? 0
            : (2 * Dictionary)
                + topology.Subtopologies.Sum(subtopology =>
                    260
                    + Of(subtopology.SubtopologyId)
                    + Of(subtopology.SourceTopics)
                    + Of(subtopology.SourceTopicRegex)
                    + Of(subtopology.RepartitionSinkTopics)
                    + subtopology.StateChangelogTopics.Concat(subtopology.RepartitionSourceTopics).Sum(OfInternalTopic)
                    + subtopology.CopartitionGroups.Sum(group =>
                        200 + (2L * (group.SourceTopics.Count + group.SourceTopicRegex.Count + group.RepartitionSourceTopics.Count))
                    )
                );

    private static long OfInternalTopic(StreamsGroupTopologyValue.TopicInfo topic) =>
        260 + Of(topic.Name) + topic.TopicConfigs.Sum(config => 100 + Of(config.Key) + Of(config.Value));

    private static long OfAssignment(Assignment assignment) => Collection + assignment.Partitions.Sum(topic => OfPartitions(topic.Value.Count));

    private static long OfTasks(MemberTasks tasks) => Collection + OfTasks(tasks.Active) + OfTasks(tasks.Standby) + OfTasks(tasks.Warmup);

    private static long OfTasks(TaskSet tasks) => Collection + tasks.Partitions.Sum(entry => OfPartitions(entry.Value.Count) + Of(entry.Key));

    private static long OfPartitions(int count) => MapNode + Collection + ((long)count * SetNode);
}
