using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Streams;

public sealed class EndpointInformationTests
{
    private readonly ShardHarness _harness = new();
    private readonly Dictionary<string, StreamsGroupHeartbeatResponse> _latest = [];
    private readonly Dictionary<string, List<StreamsGroupHeartbeatResponse.EndpointToPartitions>> _endpoints = [];

    public EndpointInformationTests()
    {
        _harness.Topics.Create("in", 2);
        StreamsRequests.CreateInternalTopics(_harness.Topics, 2);
    }

    [Fact]
    public void The_threads_of_one_instance_are_reported_in_one_entry()
    {
        Settle("p1", "p2");
        Assert.Equal([("in", 2), ("repartition", 2)], Assert.Single(_endpoints["p1"]).ActivePartitions.Select(topic => (topic.Topic, topic.Partitions.Count)));
    }

    [Fact]
    public void An_instance_without_tasks_is_no_longer_reported_after_it_leaves()
    {
        Settle("a", "b", "c", "d");
        Settle("a", "b", "c", "d", "e");
        Assert.Equal(5, _endpoints["a"].Count);
        Send(StreamsRequests.Heartbeat("g", "e", -1, MemberTasks.Empty, "e", "in"));
        Settle("a", "b", "c", "d");
        Assert.Equal(["a", "b", "c", "d"], _endpoints["a"].Select(endpoint => endpoint.UserEndpoint.Host));
    }

    /// <summary>Sends heartbeats until the group is stable. The first letter of a member id names its instance.</summary>
    private void Settle(params string[] memberIds)
    {
        foreach (var memberId in Enumerable.Repeat(memberIds, 5).SelectMany(round => round))
        {
            var previous = _latest.GetValueOrDefault(memberId);
            var owned = previous is null ? MemberTasks.Empty : ((StreamsGroup)_harness.Shard.Groups.Get("g")).Members[memberId].Assigned;
            var request = StreamsRequests.Heartbeat("g", memberId, previous?.MemberEpoch ?? 0, owned, memberId[..1], "in");
            request.EndpointInformationEpoch = previous?.EndpointInformationEpoch ?? 0;
            _latest[memberId] = Send(request);
            if (_latest[memberId].PartitionsByUserEndpoint is { } endpoints)
                _endpoints[memberId] = endpoints;
        }
    }

    private StreamsGroupHeartbeatResponse Send(StreamsGroupHeartbeatRequest request) =>
        _harness.Run(shard => shard.Streams.Heartbeat(GroupClient.AtVersion(0), request)).Response;
}
