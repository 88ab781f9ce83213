using Barnabas.Coordination.Groups.Streams;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Support;

/// <summary>Heartbeats of an application that repartitions a topic in subtopology 0 and counts it in subtopology 1.</summary>
internal static class StreamsRequests
{
    public static void CreateInternalTopics(TestTopics topics, int partitions)
    {
        topics.Create("repartition", partitions);
        topics.Create("changelog", partitions);
    }

    public static StreamsGroupHeartbeatRequest Heartbeat(string groupId, string memberId, int epoch, MemberTasks owned, string processId, string source) =>
        new()
        {
            GroupId = groupId,
            MemberId = memberId,
            MemberEpoch = epoch,
            RebalanceTimeoutMs = 20_000,
            ProcessId = processId,
            UserEndpoint = new() { Host = processId, Port = 8080 },
            ActiveTasks = ToRequest(owned.Active),
            StandbyTasks = ToRequest(owned.Standby),
            WarmupTasks = [],
            Topology =
                epoch != 0
                    ? null
                    : new()
                    {
                        Subtopologies =
                        [
                            new()
                            {
                                SubtopologyId = "0",
                                SourceTopics = [source],
                                RepartitionSinkTopics = ["repartition"],
                            },
                            new()
                            {
                                SubtopologyId = "1",
                                RepartitionSourceTopics = [new() { Name = "repartition" }],
                                StateChangelogTopics = [new() { Name = "changelog" }],
                            },
                        ],
                    },
        };

    private static List<StreamsGroupHeartbeatRequest.TaskIds> ToRequest(TaskSet tasks) =>
        [.. tasks.Partitions.Select(entry => new StreamsGroupHeartbeatRequest.TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] })];
}
