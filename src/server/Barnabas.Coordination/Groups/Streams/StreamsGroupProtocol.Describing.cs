using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

internal sealed partial class StreamsGroupProtocol
{
    /// <summary>Describes a group for a StreamsGroupDescribe response.</summary>
    public StreamsGroupDescribeResponse.DescribedGroup Describe(string groupId)
    {
        if (!groups.TryGet(groupId, out var found) || found is not StreamsGroup group)
        {
            return new()
            {
                GroupId = groupId,
                ErrorCode = ErrorCode.GroupIdNotFound,
                ErrorMessage = found is null ? $"Group {groupId} not found." : $"Group {groupId} is not a streams group.",
            };
        }

        return new()
        {
            GroupId = groupId,
            GroupState = group.StateName,
            GroupEpoch = group.GroupEpoch,
            AssignmentEpoch = group.TargetEpoch,
            Topology = StreamsTopologies.ToDescription(group.Topology, group.Configured),
            Members =
            [
                .. group.Members.Values.Select(member => new StreamsGroupDescribeResponse.Member
                {
                    MemberId = member.MemberId,
                    MemberEpoch = member.MemberEpoch,
                    InstanceId = member.InstanceId,
                    RackId = member.RackId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    TopologyEpoch = member.TopologyEpoch,
                    ProcessId = member.ProcessId,
                    UserEndpoint = member.UserEndpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
                    ClientTags = [.. member.ClientTags.Select(tag => new StreamsGroupDescribeResponse.KeyValue { Key = tag.Key, Value = tag.Value })],
                    Assignment = ToDescription(member.Assigned),
                    TargetAssignment = ToDescription(group.TargetOf(member.MemberId)),
                }),
            ],
        };
    }

    private static StreamsGroupDescribeResponse.Assignment ToDescription(MemberTasks tasks) =>
        new()
        {
            ActiveTasks = ToDescription(tasks.Active),
            StandbyTasks = ToDescription(tasks.Standby),
            WarmupTasks = ToDescription(tasks.Warmup),
        };

    private static List<StreamsGroupDescribeResponse.TaskIds> ToDescription(TaskSet tasks) =>
        [.. tasks.Partitions.Select(entry => new StreamsGroupDescribeResponse.TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] })];
}
