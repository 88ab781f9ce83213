using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Tests.Replication;

namespace Barnabas.Testing.Tests.Aging;

/// <summary>A group keeps its position through added partitions and long pauses.</summary>
public sealed class GroupPositionTests
{
    private const string Topic = "events";
    private static readonly TopicPartition First = new(Topic, 0);
    private static readonly TopicPartition Added = new(Topic, 1);

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public void A_running_group_without_commits_reads_an_added_partition_from_its_start(GroupProtocol protocol)
    {
        var scenario = Create(1);
        scenario.Run(async environment =>
        {
            var options = Options(scenario, "readers") with { GroupProtocol = protocol, MetadataMaxAge = TimeSpan.FromSeconds(5) };
            await using var consumer = new Consumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, environment);
            consumer.Subscribe([Topic]);
            while (consumer.Assignment.Count == 0)
                await consumer.PollAsync(TimeSpan.FromSeconds(1));
            await scenario.StartAdmin(admin => admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [Topic] = new(2) }));
            await scenario.StartProducing(Topic, 1, partition: 1);
            Assert.Equal(Added, Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(60))).TopicPartition);
        });
    }

    [Fact]
    public void A_coordinator_with_outdated_metadata_does_not_report_an_added_partition_as_having_no_offset()
    {
        var scenario = Create(3, "offsets.topic.num.partitions=3", "offsets.topic.replication.factor=1");
        string[] groups = ["a", "b", "c"];
        foreach (var name in groups)
            Commit(scenario, name);
        var controller = scenario.Cluster.Controller!.Value;
        var group = groups.First(name => CoordinatorOf(name) != controller);
        scenario.Run(async environment =>
        {
            await using var consumer = new Consumer<string?, string?>(Options(scenario, group), Deserializers.Utf8, Deserializers.Utf8, environment);
            Assert.Null((await consumer.CommittedAsync([Added])).GetValueOrDefault(Added));
            var nodes = scenario.Cluster.Nodes;
            scenario.Cluster.Network.Cut(nodes[CoordinatorOf(group) - 1].Machine, nodes[controller - 1].Machine);
            var request = new CreatePartitionsRequest
            {
                Topics =
                [
                    new()
                    {
                        Name = Topic,
                        Count = 2,
                        Assignments = null,
                    },
                ],
                TimeoutMs = 10_000,
            };
            Assert.Equal(ErrorCode.None, (await scenario.Node(controller).Core.Controller.SendAsync(request)).Results.Single().ErrorCode);

            scenario.Cluster.Network.After(TimeSpan.FromSeconds(5), scenario.Cluster.Network.Heal);
            Assert.Equal(0, (await consumer.CommittedAsync([Added])).GetValueOrDefault(Added)?.Offset);
        });

        int CoordinatorOf(string name) => scenario.Registration(GroupCoordinatorService.TopicName, GroupPartitioner.PartitionFor(name, 3)).Leader;
    }

    [Theory]
    [InlineData("offsets.retention.minutes=10080", 0)]
    [InlineData("num.partitions=1", 1)]
    public void Offsets_expire_by_time_only_if_their_retention_is_set(string setting, int remaining)
    {
        var scenario = Create(1, "offsets.retention.check.interval.ms=1000", setting);
        Commit(scenario, "readers");
        scenario.World.SkippedTime = TimeSpan.FromDays(400);
        scenario.Advance(5);
        Assert.Equal(remaining, ListGroups(scenario).Count);
    }

    [Fact]
    public void A_coordinator_that_is_short_of_memory_rejects_new_groups_and_keeps_the_offsets_of_old_ones()
    {
        var scenario = Create(1, "barnabas.coordinator.state.max.bytes=1048576", "offsets.topic.num.partitions=5");
        // The limit holds about 25 of these groups. One appears each day.
        var names = Enumerable.Range(10, 40).Select(number => $"{number}".PadRight(10_000, 'g')).ToList();
        List<string> accepted = [];
        foreach (var name in names)
        {
            scenario.Await(
                scenario.StartAdmin(async admin =>
                {
                    var outcome = (await admin.AlterGroupOffsetsAsync(name, new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(0) }))[First];
                    if (outcome.IsSuccess)
                        accepted.Add(name);
                    else
                        Assert.Equal(ErrorCode.PolicyViolation, outcome.Error!.ErrorCode);
                })
            );
            scenario.World.SkippedTime += TimeSpan.FromDays(1);
        }

        Assert.InRange(accepted.Count, 20, 30);
        Assert.Equal(names[..accepted.Count], ListGroups(scenario));
    }

    private static ReplicationScenario Create(int nodes, params string[] properties)
    {
        var scenario = new ReplicationScenario(nodes, ["offsets.topic.num.partitions=1", .. properties]);
        scenario.Create(Topic, [1]);
        return scenario;
    }

    private static ConsumerOptions Options(ReplicationScenario scenario, string group) =>
        new()
        {
            BootstrapServers = scenario.Cluster.BootstrapServers,
            GroupId = group,
            EnableAutoCommit = false,
        };

    private static void Commit(ReplicationScenario scenario, string group) =>
        scenario.Admin(admin => admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(0) }));

    private static List<string> ListGroups(ReplicationScenario scenario)
    {
        List<string> names = [];
        scenario.Await(scenario.StartAdmin(async admin => names.AddRange((await admin.ListGroupsAsync([], [])).Select(group => group.GroupId))));
        return [.. names.Order(StringComparer.Ordinal)];
    }
}
