using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests;

public sealed class DefaultReplicationTests
{
    private const string MinIsr = "min.insync.replicas";
    private const sbyte Set = 0;

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(2, 2, 1)]
    [InlineData(3, 3, 2)]
    [InlineData(5, 3, 2)]
    public void A_new_topic_gets_one_replica_per_broker_up_to_three(int brokers, short factor, int minIsr)
    {
        var harness = new ControllerHarness();
        harness.StartBrokers([.. Enumerable.Range(1, brokers)]);

        var created = harness.Create("t");

        Assert.Equal((factor, $"{minIsr}"), (created.ReplicationFactor, created.Configs!.Single(config => config.Name == MinIsr).Value));
        Assert.Equal(minIsr > 1 ? minIsr : null, OverrideOf(harness, "t"));
    }

    [Fact]
    public void Brokers_that_are_starting_or_stopping_get_replicas_but_do_not_lead()
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1, 2);
        harness.RegisterBroker(3);
        harness.Create(
            "led",
            assignments:
            [
                [2, 1],
            ]
        );
        harness.Heartbeat(2, wantShutDown: true);
        Assert.True(harness.Image.Cluster.Broker(2) is { InControlledShutdown: true, Fenced: false });

        Assert.Equal(3, harness.Create("t").ReplicationFactor);

        Assert.Equal([1], harness.Image.Topics.FindPartition("t", 0)!.Isr.ToArray());
    }

    [Theory]
    [InlineData("default.replication.factor", "1", 1, 1, null)]
    [InlineData("default.replication.factor", "3", 1, 3, 2)]
    [InlineData(MinIsr, "1", 1, 3, null)]
    [InlineData(MinIsr, "1", 0, 3, null)]
    [InlineData(MinIsr, "3", 1, 3, null)]
    [InlineData(MinIsr, "3", 0, 3, null)]
    public void A_static_setting_takes_precedence(string key, string value, short elr, short factor, int? minIsr)
    {
        var harness = ThreeBrokers(new() { [key] = value }, elr);

        Assert.Equal((factor, minIsr), (harness.Create("t").ReplicationFactor, OverrideOf(harness, "t")));
    }

    [Theory]
    [InlineData("1")]
    [InlineData("3")]
    public void A_cluster_wide_minimum_applies_to_old_and_new_topics_without_their_own(string value)
    {
        var harness = ThreeBrokers();
        harness.Create("old");
        harness.Create("own", configs: (MinIsr, "2"));

        harness.Alter(ConfigResource.DefaultBroker, (MinIsr, Set, value));
        harness.Create("new");

        Assert.Equal((null, 2, null), (OverrideOf(harness, "old"), OverrideOf(harness, "own"), OverrideOf(harness, "new")));
    }

    [Fact]
    public void A_lower_factor_removes_the_default_minimum_with_the_last_partition_and_keeps_an_explicit_one()
    {
        var harness = ThreeBrokers();
        harness.Create("t", partitions: 2);
        harness.Create("own");
        harness.Alter(ConfigResource.ForTopic("own"), (MinIsr, Set, "2"));

        Reassign(harness, "t", 0, 1, 2);
        Assert.Equal(2, OverrideOf(harness, "t"));
        Reassign(harness, "t", 1, 1, 2);
        Reassign(harness, "own", 0, 1, 2);

        Assert.Equal((null, 2), (OverrideOf(harness, "t"), OverrideOf(harness, "own")));
    }

    [Fact]
    public void Replacing_a_whole_configuration_keeps_the_default_minimum()
    {
        var harness = ThreeBrokers();
        harness.Create("t");
        var request = new AlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = (sbyte)ConfigResourceType.Topic,
                    ResourceName = "t",
                    Configs = [new() { Name = "retention.ms", Value = "1000" }],
                },
                new()
                {
                    ResourceType = (sbyte)ConfigResourceType.Broker,
                    ResourceName = "",
                    Configs = [new() { Name = MinIsr, Value = "1" }],
                },
            ],
        };

        var response = harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, request));
        harness.Create("new");

        Assert.All(response.Responses, result => Assert.Equal(ErrorCode.None, result.ErrorCode));
        Assert.Equal((2, 2), (OverrideOf(harness, "t"), OverrideOf(harness, "new")));
    }

    [Theory]
    [InlineData(9, 3)]
    [InlineData(11, 1)]
    public void A_topic_with_the_default_factor_gains_replicas_on_the_brokers_that_join_within_ten_minutes(int minutes, int factor)
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1);
        harness.Create("default");
        harness.Create("explicit", replicationFactor: 1);
        harness.Create("reassigned");
        Reassign(harness, "reassigned", 0, 1);
        harness.Advance(TimeSpan.FromMinutes(minutes));

        harness.Heartbeat(1);
        foreach (var id in (int[])[2, 3, 4])
        {
            harness.StartBrokers(id);
            harness.Heartbeat(id);
        }

        Assert.Equal(
            [factor, 1, 1],
            ((string[])["default", "explicit", "reassigned"]).Select(name => harness.Image.Topics.FindPartition(name, 0)!.Replicas.Length)
        );
    }

    private static ControllerHarness ThreeBrokers(Dictionary<string, string>? properties = null, short elr = 1)
    {
        var harness = new ControllerHarness(properties, elr);
        harness.StartBrokers(1, 2, 3);
        return harness;
    }

    private static int? OverrideOf(ControllerHarness harness, string topic) =>
        int.TryParse(harness.Image.Configs.ConfigsOf(ConfigResource.ForTopic(topic)).GetValueOrDefault(MinIsr), out var value) ? value : null;

    private static void Reassign(ControllerHarness harness, string topic, int partition, params int[] replicas)
    {
        var request = new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Replicas = [.. replicas] }] }],
        };
        Assert.Equal(ErrorCode.None, harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, request)).Responses[0].Partitions[0].ErrorCode);
    }
}
