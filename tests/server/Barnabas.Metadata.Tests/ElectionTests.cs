using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests;

public sealed class ElectionTests
{
    private const string MinIsr = "min.insync.replicas";

    [Fact]
    public void A_reassignment_that_lowers_the_replication_factor_waits_for_all_target_replicas()
    {
        var harness = Start(minIsr: 2);
        SetIsr(harness, 1, 2);
        Reassign(harness, 1, 3);
        Assert.Equal([2], Partition(harness).RemovingReplicas);
        Assert.Equal([1, 2], Partition(harness).Isr);
        SetIsr(harness, 1, 2, 3);
        Assert.Equal([1, 3], Partition(harness).Replicas);
    }

    [Fact]
    public void Replacing_a_replica_completes_with_a_clean_election_despite_a_lagging_replica()
    {
        var harness = Start(minIsr: 2);
        harness.StartBrokers(4);
        SetIsr(harness, 1, 2);
        Reassign(harness, 4, 2, 3);
        SetIsr(harness, 1, 2, 4);
        Assert.Equal([4, 2, 3], Partition(harness).Replicas);
        Assert.Equal(4, Partition(harness).Leader);
        Assert.Equal(0, harness.Controller.UncleanElectionCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Changing_min_insync_replicas_clears_the_ELR(bool isTopicLevel)
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1, 2, 3);
        var resource = isTopicLevel ? ConfigResource.ForTopic("t") : ConfigResource.DefaultBroker;
        harness.Create(
            "t",
            assignments:
            [
                [1, 2, 3],
            ]
        );
        harness.Alter(resource, (MinIsr, 0, "2"));
        SetIsr(harness, 1);
        Assert.Equal([2, 3], Partition(harness).Elr);
        harness.Alter(resource, (MinIsr, 0, "1"));
        Assert.Empty(Partition(harness).Elr);
    }

    [Fact]
    public void Lowering_min_ISR_keeps_the_ELR_of_an_offline_partition_until_a_leader_is_elected()
    {
        var harness = Start(minIsr: 2);
        foreach (var id in (int[])[3, 2, 1])
            harness.Heartbeat(id, wantFence: true);
        harness.Alter(ConfigResource.ForTopic("t"), (MinIsr, 0, "1"));
        Assert.Equal([1, 2], Partition(harness).Elr);
        harness.Heartbeat(2);
        Assert.Equal(2, Partition(harness).Leader);
        Assert.Empty(Partition(harness).Elr);
    }

    [Fact]
    public void An_unregistered_broker_leaves_the_ELR()
    {
        var harness = Start(minIsr: 2);
        SetIsr(harness, 1);
        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, new UnregisterBrokerRequest { BrokerId = 2 }));
        Assert.Equal([3], Partition(harness).Elr);
    }

    [Fact]
    public void A_heartbeat_that_reports_a_failed_directory_does_not_elect_its_replicas()
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1);
        harness.Create("t", 1, 1);
        var (failed, working) = (new Uuid(5000, 1), new Uuid(6000, 1));
        var registration = new BrokerRegistrationRequest
        {
            BrokerId = 1,
            ClusterId = ControllerHarness.ClusterId,
            IncarnationId = new Uuid(9, 9),
            LogDirs = [failed, working],
        };
        foreach (var (name, range) in harness.Options.SupportedFeatures)
            registration.Features.Add(
                new()
                {
                    Name = name,
                    MinSupportedVersion = range.Min,
                    MaxSupportedVersion = range.Max,
                }
            );
        var epoch = harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, registration)).BrokerEpoch;
        var heartbeat = new BrokerHeartbeatRequest
        {
            BrokerId = 1,
            BrokerEpoch = epoch,
            CurrentMetadataOffset = long.MaxValue,
            OfflineLogDirs = [failed],
        };
        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, heartbeat));
        Assert.False(harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, heartbeat)).IsFenced);
        Assert.False(Partition(harness).HasLeader);
    }

    [Fact]
    public void Unclean_elections_run_at_the_configured_interval_and_are_counted()
    {
        var harness = new ControllerHarness(new() { ["unclean.leader.election.interval.ms"] = "2000" });
        harness.StartBrokers(1, 2);
        harness.Create(
            "t",
            assignments:
            [
                [1, 2],
            ]
        );
        SetIsr(harness, 1);
        harness.Heartbeat(1, wantFence: true);
        harness.Alter(ConfigResource.ForTopic("t"), ("unclean.leader.election.enable", 0, "true"));
        Assert.False(Partition(harness).HasLeader);
        harness.Advance(TimeSpan.FromSeconds(2));
        // The election waits for the reports of the replicas.
        harness.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(2, Partition(harness).Leader);
        Assert.Equal(1, harness.Controller.UncleanElectionCount);
    }

    [Fact]
    public void One_imbalance_check_elects_all_preferred_leaders_even_if_the_elections_need_several_batches()
    {
        var harness = new ControllerHarness(new() { ["leader.imbalance.check.interval.seconds"] = "2" });
        harness.StartBrokers(1, 2);
        harness.Create("t", assignments: [.. Enumerable.Repeat<int[]>([1, 2], 1100)]);
        var request = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "t" }] };
        request
            .Topics[0]
            .Partitions.AddRange(
                Enumerable
                    .Range(0, 1100)
                    .Select(index => new AlterPartitionReassignmentsRequest.ReassignablePartition { PartitionIndex = index, Replicas = [2, 1] })
            );
        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, request));
        harness.Advance(TimeSpan.FromSeconds(2));
        harness.Advance(TimeSpan.FromSeconds(1));
        Assert.All(harness.Image.Topics.Find("t")!.Partitions, partition => Assert.Equal(2, partition.Value.Leader));
    }

    [Fact]
    public void Cancelling_a_reassignment_elects_an_ELR_member_if_only_added_replicas_are_in_sync()
    {
        var harness = Start(minIsr: 2);
        harness.StartBrokers(4, 5);
        Reassign(harness, 4, 5, 3);
        SetIsr(harness, 1, 2, 4);
        foreach (var id in (int[])[1, 2])
            harness.Heartbeat(id, wantFence: true);
        harness.Heartbeat(1);
        harness.Heartbeat(2);
        Assert.Equal([4], Partition(harness).Isr);
        Reassign(harness, null);
        Assert.Equal(2, Partition(harness).Leader);
    }

    [Fact]
    public void Partitions_added_during_a_reassignment_have_the_target_replication_factor()
    {
        var harness = Start(minIsr: 1);
        harness.StartBrokers(4);
        Reassign(harness, 1, 2, 4);
        var request = new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = "t",
                    Count = 2,
                    Assignments = null,
                },
            ],
        };
        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, request));
        Assert.Equal(3, harness.Image.Topics.FindPartition("t", 1)!.Replicas.Length);
    }

    private static ControllerHarness Start(int minIsr)
    {
        var harness = new ControllerHarness();
        harness.StartBrokers(1, 2, 3);
        harness.Create(
            "t",
            -1,
            -1,
            [
                [1, 2, 3],
            ],
            (MinIsr, minIsr.ToString(System.Globalization.CultureInfo.InvariantCulture))
        );
        return harness;
    }

    private static PartitionRegistration Partition(ControllerHarness harness) => harness.Image.Topics.FindPartition("t", 0)!;

    private static void Reassign(ControllerHarness harness, params int[]? replicas)
    {
        var request = new AlterPartitionReassignmentsRequest();
        request.Topics.Add(new() { Name = "t", Partitions = [new() { PartitionIndex = 0, Replicas = replicas?.ToList() }] });
        Assert.Equal(ErrorCode.None, harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, request)).Responses[0].Partitions[0].ErrorCode);
    }

    private static void SetIsr(ControllerHarness harness, params int[] isr)
    {
        var (image, partition) = (harness.Image, Partition(harness));
        var change = new AlterPartitionRequest.PartitionData { LeaderEpoch = partition.LeaderEpoch, PartitionEpoch = partition.PartitionEpoch };
        foreach (var id in isr)
            change.NewIsrWithEpochs.Add(new() { BrokerId = id });
        var request = new AlterPartitionRequest { BrokerId = partition.Leader, BrokerEpoch = image.Cluster.Broker(partition.Leader)!.Epoch };
        request.Topics.Add(new() { TopicId = image.Topics.Find("t")!.Id, Partitions = [change] });
        harness.Run(harness.Controller.AskAsync(ControllerHarness.Context, request));
    }
}
