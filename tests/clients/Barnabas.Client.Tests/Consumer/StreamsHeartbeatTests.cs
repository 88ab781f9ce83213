using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Membership.ServerSide;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Consumer;

public sealed class StreamsHeartbeatTests
{
    [Fact]
    public async Task Member_requests_its_tasks_if_a_heartbeat_response_may_have_been_lost()
    {
        await using var mock = await MockBroker.StartAsync();
        var (beats, memberId) = (0, "");
        mock.On<FindCoordinatorRequest>(
            (_, _) =>
                new FindCoordinatorResponse
                {
                    Coordinators =
                    [
                        new()
                        {
                            Key = "shop",
                            NodeId = 1,
                            Host = "localhost",
                            Port = mock.Port,
                        },
                    ],
                }
        );
        mock.On<StreamsGroupHeartbeatRequest>(
            (request, _) =>
                new StreamsGroupHeartbeatResponse
                {
                    ErrorCode = ++beats == 2 ? ErrorCode.NotCoordinator : ErrorCode.None,
                    MemberId = memberId = request.MemberId,
                    MemberEpoch = 1,
                    HeartbeatIntervalMs = 10,
                }
        );
        mock.On<StreamsGroupDescribeRequest>(
            (_, _) =>
                new StreamsGroupDescribeResponse
                {
                    Groups =
                    [
                        new()
                        {
                            Members =
                            [
                                new()
                                {
                                    MemberId = memberId,
                                    Assignment = new() { StandbyTasks = [new() { Partitions = [7] }] },
                                },
                            ],
                        },
                    ],
                }
        );
        List<StreamsGroupHeartbeatResponse.TaskIds>? told = null;
        var member = new StreamsMember
        {
            Topology = new(),
            ProcessId = "process",
            OnHeartbeatResponse = answer => told ??= answer.StandbyTasks,
        };
        await using var consumer = new Consumer<string, string>(
            new() { BootstrapServers = [mock.BootstrapServer], GroupId = "shop" },
            null,
            null,
            mock.Environment,
            member
        );
        consumer.Subscribe("orders");
        var tooLate = TestTimeout.Token;
        while (told is null)
            await consumer.PollAsync(TimeSpan.FromMilliseconds(20), tooLate);
        Assert.Equal([7], Assert.Single(told).Partitions);
    }
}
