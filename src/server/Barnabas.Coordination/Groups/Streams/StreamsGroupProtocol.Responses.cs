using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

internal sealed partial class StreamsGroupProtocol
{
    private StreamsGroupHeartbeatResponse BuildResponse(
        StreamsGroup group,
        StreamsGroupHeartbeatRequest heartbeat,
        StreamsGroupMember member,
        StreamsGroupMember next,
        List<StreamsGroupMember> members,
        StreamsGroupTopologyValue topology,
        ConfiguredTopology configured
    )
    {
        var response = new StreamsGroupHeartbeatResponse
        {
            MemberId = next.MemberId,
            MemberEpoch = next.MemberEpoch,
            HeartbeatIntervalMs = Setting(group.GroupId, "streams.heartbeat.interval.ms", config.HeartbeatIntervalMs),
        };
        if (heartbeat.MemberEpoch == 0 || !next.Assigned.Equals(member.Assigned))
        {
            response.ActiveTasks = ToResponse(next.Assigned.Active);
            response.StandbyTasks = ToResponse(next.Assigned.Standby);
            response.WarmupTasks = ToResponse(next.Assigned.Warmup);
            if (next.UserEndpoint is not null)
                group.EndpointInformationEpoch++;
        }

        if (group.EndpointInformationEpoch != heartbeat.EndpointInformationEpoch)
        {
            // The Java client keeps only the last entry of each endpoint, so the threads of one instance share an entry.
            response.PartitionsByUserEndpoint =
            [
                .. members
                    .Select(one => one.MemberId == next.MemberId ? next : one)
                    .Where(one => one.UserEndpoint is not null)
                    .OrderBy(one => one.MemberId, StringComparer.Ordinal)
                    .GroupBy(one => one.UserEndpoint!.Value, one => one.Assigned)
                    .Select(instance => Endpoint(instance.Key, instance.Aggregate((all, tasks) => all.Union(tasks)), topology, configured)),
            ];
        }

        // A group created by this request does not retain the epoch, so omit it and let the first member request the endpoints again.
        if (groups.TryGet(group.GroupId, out var kept) && ReferenceEquals(kept, group))
            response.EndpointInformationEpoch = group.EndpointInformationEpoch;
        return response;
    }

    private StreamsGroupHeartbeatResponse.EndpointToPartitions Endpoint(
        (string Host, ushort Port) endpoint,
        MemberTasks tasks,
        StreamsGroupTopologyValue topology,
        ConfiguredTopology configured
    ) =>
        new()
        {
            UserEndpoint = new() { Host = endpoint.Host, Port = endpoint.Port },
            ActivePartitions = configured.IsReady ? Partitions(tasks.Active, topology) : [],
            StandbyPartitions = configured.IsReady ? Partitions(tasks.Standby, topology) : [],
        };

    /// <summary>Maps tasks to source topic partitions, skipping partitions that do not exist in the smaller source topics.</summary>
    private List<StreamsGroupHeartbeatResponse.TopicPartition> Partitions(TaskSet tasks, StreamsGroupTopologyValue topology)
    {
        var partitions = new List<StreamsGroupHeartbeatResponse.TopicPartition>();
        var seen = topics();
        foreach (var subtopology in topology.Subtopologies)
        {
            var taskPartitions = tasks[subtopology.SubtopologyId];
            foreach (var name in subtopology.SourceTopics.Concat(subtopology.RepartitionSourceTopics.Select(topic => topic.Name)))
            {
                if (seen.TryGet(name, out var topic) && taskPartitions.Where(partition => partition < topic.PartitionCount).ToList() is { Count: > 0 } present)
                    partitions.Add(new() { Topic = name, Partitions = present });
            }
        }

        return partitions;
    }

    private static List<StreamsGroupHeartbeatResponse.TaskIds> ToResponse(TaskSet tasks) =>
        [.. tasks.Partitions.Select(entry => new StreamsGroupHeartbeatResponse.TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] })];
}
