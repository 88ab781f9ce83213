using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using static Barnabas.Testing.Tests.Controllers.LostRecordsTests;

namespace Barnabas.Testing.Tests.Controllers;

/// <summary>Automatic unclean elections. Brokers 1, 2 and 3 have 2, 10 and 11 records, and are all down.</summary>
public sealed class UncleanElectionTests
{
    private static readonly TimeSpan LongerThanTheWait = TimeSpan.FromMilliseconds(5500);

    [Theory]
    [InlineData("4.3", true)]
    [InlineData("4.3", false)]
    [InlineData("3.9", false)]
    [InlineData("3.6", false)]
    public void A_more_complete_replica_that_starts_a_moment_later_is_elected(string release, bool crashes)
    {
        var cluster = StopAll(new DedicatedCluster(3, release: release), crashes);
        cluster.Start(1);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster.Start(2);
        cluster.RunUntil(() => cluster.Partition.HasLeader, TimeSpan.FromMilliseconds(2500));
        AssertLeads(cluster, 2, endOffset: 10);
    }

    [Fact]
    public void A_replica_that_starts_alone_is_elected_after_the_wait()
    {
        var cluster = StopAll(new DedicatedCluster(3), crashes: true);
        cluster.Start(1);
        cluster.RunUntil(() => cluster.Partition.HasLeader, LongerThanTheWait);
        Assert.Equal(1, cluster.Partition.Leader);
    }

    [Fact]
    public void The_election_does_not_wait_if_all_replicas_have_reported()
    {
        var cluster = StopAll(new DedicatedCluster(3), crashes: true);
        cluster.ReplaceDisk(3);
        cluster.Start(3, 1, 2);
        cluster.RunUntil(() => cluster.Partition.HasLeader, TimeSpan.FromSeconds(1));
        AssertLeads(cluster, 2, endOffset: 10);
    }

    [Fact]
    public void A_last_known_leader_that_has_lost_records_is_not_elected_just_because_it_starts_first()
    {
        var cluster = StopAll(new DedicatedCluster(3), crashes: true);
        cluster[3].Disk.WriteAtomically("/data/orders-0/00000000000000000000.log", "");
        cluster[3].Disk.WriteAtomically("/data/replication-offset-checkpoint", "0\n0\n");
        cluster.Start(3);
        cluster.Start(2);
        cluster.RunUntil(() => cluster.Partition.HasLeader, LongerThanTheWait);
        AssertLeads(cluster, 2, endOffset: 10);
    }

    [Fact]
    public void An_emptied_replica_that_starts_alone_is_not_elected_after_the_wait()
    {
        var cluster = StopAll(new DedicatedCluster(3), crashes: true);
        cluster.ReplaceDisk(1);
        cluster.Start(1);
        cluster.RunFor(TimeSpan.FromSeconds(20));
        cluster.Start(2);
        cluster.RunUntil(() => cluster.Partition.HasLeader, LongerThanTheWait);
        AssertLeads(cluster, 2, endOffset: 10);
    }

    [Fact]
    public void The_most_complete_log_is_elected_if_the_brokers_cannot_reach_each_other()
    {
        var cluster = StopAll(new DedicatedCluster(3), crashes: true);
        cluster.Network.Cut(cluster[1].Machine, cluster[2].Machine);
        cluster.Start(1, 2);
        cluster.RunUntil(() => cluster.Partition.HasLeader, LongerThanTheWait);
        Assert.Equal(2, cluster.Partition.Leader);
    }

    [Fact]
    public void The_election_continues_if_the_controller_restarts_during_the_wait()
    {
        var cluster = StopAll(new DedicatedCluster(3, release: "3.6"), crashes: true);
        cluster.Start(1, 2);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Kill(101);
        cluster.Start(101);
        cluster.RunUntil(() => cluster.Partition.HasLeader, TimeSpan.FromSeconds(15));
        AssertLeads(cluster, 2, endOffset: 10);
    }

    private static DedicatedCluster StopAll(DedicatedCluster cluster, bool crashes)
    {
        cluster.Begin();
        var change = new IncrementalAlterConfigsRequest.AlterConfigsResource { ResourceType = 2, ResourceName = "orders" };
        change.Configs.Add(new() { Name = "unclean.leader.election.enable", Value = "true" });
        Assert.Equal(ErrorCode.None, cluster.Send(new IncrementalAlterConfigsRequest { Resources = [change] }).Responses[0].ErrorCode);
        foreach (var (id, records) in ((int, int)[])[(1, 2), (2, 8), (3, 1)])
        {
            cluster.RunUntil(() => cluster.Partition.Leader == id);
            cluster.Produce(records);
            if (crashes)
                KillInTurn(cluster, id);
            else
                cluster.Stop(id);
        }
        return cluster;
    }

    private static void AssertLeads(DedicatedCluster cluster, int leader, long endOffset)
    {
        Assert.Equal(leader, cluster.Partition.Leader);
        cluster.RunUntil(() => cluster.Partition.Isr.Length > 1);
        Assert.All(cluster.Partition.Isr, id => Assert.Equal(endOffset, cluster.EndOffset(id)));
    }
}
