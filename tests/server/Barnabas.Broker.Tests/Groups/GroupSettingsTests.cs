using Barnabas.Broker.Coordination;
using Barnabas.Broker.Tests.Support;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Groups;

public sealed class GroupSettingsTests
{
    [Fact]
    public async Task A_dynamic_assignment_interval_takes_effect_without_a_restart()
    {
        await using var broker = await Brokers.StartAsync(
            ("group.consumer.assignment.interval.ms", "600000"),
            ("group.consumer.max.assignment.interval.ms", "600000")
        );
        await using var client = await TopicClient.CreateAsync(broker);
        var epoch = (await JoinAsync(client.Raw, "a")).MemberEpoch;
        Assert.Equal(epoch, (await JoinAsync(client.Raw, "b")).MemberEpoch);

        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = "" };
        resource.Configs.Add(new() { Name = "group.consumer.assignment.interval.ms", Value = "0" });
        Assert.Equal(ErrorCode.None, (await client.Raw.CallAsync(new IncrementalAlterConfigsRequest { Resources = [resource] }, 1)).Responses[0].ErrorCode);

        Assert.Equal(epoch + 1, (await JoinAsync(client.Raw, "b")).MemberEpoch);
        Assert.Contains(broker.ReadMetrics(), sample =>
            sample.Name == "kafka_server_group_coordinator_metrics_num_partitions" && sample.Labels.Contains(("state", "active")) && sample.Value > 0
        );
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("1", 5_000)]
    [InlineData(" 7000 ", 7_000)]
    [InlineData("99000", 15_000)]
    public void A_stored_group_value_is_limited_to_the_bounds_of_the_broker(string? stored, int? expected)
    {
        var config = BrokerConfig.Create(
            new Dictionary<string, string>
            {
                ["process.roles"] = "broker",
                ["node.id"] = "1",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.voters"] = "2@localhost:9093",
            }
        );
        Assert.Equal(expected, CoordinatorConfigs.GroupSetting(config, "consumer.heartbeat.interval.ms", stored));
    }

    private static async Task<ConsumerGroupHeartbeatResponse> JoinAsync(RawClient client, string memberId)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = memberId,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["words"],
            TopicPartitions = [],
        };
        while (true)
        {
            await client.CallAsync(new FindCoordinatorRequest { CoordinatorKeys = ["g"] }, 4);
            var response = await client.CallAsync(request, 1);
            if (response.ErrorCode is ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator)
                continue;
            Assert.Equal(ErrorCode.None, response.ErrorCode);
            return response;
        }
    }
}
