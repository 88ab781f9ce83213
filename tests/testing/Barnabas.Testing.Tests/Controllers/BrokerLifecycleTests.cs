using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Controllers;

public sealed class BrokerLifecycleTests
{
    private static readonly (string, string)[] TwoDataDirectories = [("log.dirs", "/data,/more"), ("metadata.log.dir", "/metadata")];

    [Fact]
    public void A_cleanly_stopped_ELR_member_is_elected_while_the_last_leader_is_down()
    {
        var cluster = new DedicatedCluster(2).Begin(minIsr: 2);
        cluster.Produce(3);
        cluster.Stop(2, 1);
        cluster.Start(2);
        Assert.Equal(2, cluster.Partition.Leader);
        Assert.Equal([1], cluster.Partition.Elr);
    }

    [Fact]
    public void A_broker_registers_its_directories_after_a_metadata_version_upgrade()
    {
        var cluster = new DedicatedCluster(2, release: "3.6", brokerProperties: TwoDataDirectories).Begin();
        cluster.SetFeature("metadata.version", 30);
        cluster.RunUntil(() => !cluster.Partition.Directories.Any(DirectoryId.IsReserved));
        Assert.Equal((1, 0), (cluster.Partition.Leader, cluster.Partition.LeaderEpoch));

        cluster.FailDirectory(1);
        cluster.RunUntil(() => cluster.Partition.Leader == 2, TimeSpan.FromSeconds(1));
        cluster.RunFor(TimeSpan.FromSeconds(40));
        Assert.False(cluster[1].Broker!.Failed.IsCompleted);
    }

    [Fact]
    public void A_broker_fails_and_loses_leadership_when_its_last_directory_fails()
    {
        var cluster = new DedicatedCluster(2, brokerProperties: [("metadata.log.dir", "/metadata")]).Begin();
        cluster.FailDirectory(1);
        cluster.RunUntil(() => cluster[1].Broker!.Failed.IsCompleted && cluster.Partition.Leader == 2, TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData("4.3", true)]
    [InlineData("3.6", false)]
    public void A_broker_fails_if_it_cannot_report_a_failed_directory_in_time(string release, bool isControllerDown)
    {
        var cluster = new DedicatedCluster(2, release: release, brokerProperties: [.. TwoDataDirectories, ("log.dir.failure.timeout.ms", "10000")]).Begin();
        if (isControllerDown)
            cluster.Kill(101);
        cluster.FailDirectory(1);
        cluster.RunFor(TimeSpan.FromSeconds(9));
        Assert.False(cluster[1].Broker!.Failed.IsCompleted);
        cluster.RunUntil(() => cluster[1].Broker!.Failed.IsCompleted, TimeSpan.FromSeconds(6));
    }

    [Theory]
    [InlineData(90, 0)]
    [InlineData(1000, 1)]
    public void A_running_broker_is_fenced_only_if_its_port_keeps_refusing_the_controller(int refusalMs, int leaderEpoch)
    {
        var cluster = new DedicatedCluster(2).Begin();

        cluster.Network.RefuseConnections(cluster[1].Machine, cluster[101].Machine);
        cluster.Network.RefuseConnections(cluster[101].Machine, cluster[1].Machine);
        cluster.RunFor(TimeSpan.FromMilliseconds(refusalMs));
        cluster.Network.Heal();
        cluster.RunFor(TimeSpan.FromSeconds(3));

        Assert.Equal(leaderEpoch, cluster.Partition.LeaderEpoch);
    }

    [Fact]
    public void The_active_controller_stays_if_its_port_refuses_the_other_voters_for_a_moment()
    {
        var cluster = new DedicatedCluster(1, controllers: 3).Begin();
        var before = cluster[1].Broker!.Core.Quorum.Raft.LeaderAndEpoch;

        foreach (var id in Enumerable.Range(101, 3).Where(id => id != before.LeaderId))
            cluster.Network.RefuseConnections(cluster[id].Machine, cluster[before.LeaderId!.Value].Machine);
        cluster.RunFor(TimeSpan.FromMilliseconds(90));
        cluster.Network.Heal();
        cluster.RunFor(TimeSpan.FromSeconds(3));

        Assert.Equal(before, cluster[1].Broker!.Core.Quorum.Raft.LeaderAndEpoch);
    }

    [Fact]
    public void A_broker_without_a_controller_fails_to_start_after_the_registration_timeout()
    {
        var cluster = new DedicatedCluster(1, brokerProperties: [("initial.broker.registration.timeout.ms", "5000")]);
        var started = cluster.BeginStart(1);
        cluster.RunFor(TimeSpan.FromSeconds(4));
        Assert.False(started.IsCompleted);
        cluster.RunUntil(() => started.IsCompleted, TimeSpan.FromSeconds(5));
        var error = Assert.IsType<KafkaException>(started.Exception!.InnerException);
        Assert.Contains("initial.broker.registration.timeout.ms=5000", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public void Controlled_shutdown_runs_only_if_enabled(string isEnabled)
    {
        var cluster = new DedicatedCluster(2, brokerProperties: [("controlled.shutdown.enable", isEnabled)]).Begin();
        cluster.Stop(1);
        cluster.RunUntil(() => cluster.Partition.Leader == 2);
        Assert.Equal(bool.Parse(isEnabled), cluster.Image.Cluster.Broker(1)!.InControlledShutdown);
    }

    [Fact]
    public void A_new_active_controller_detects_a_dead_broker_but_does_not_fence_one_whose_external_listener_is_unreachable()
    {
        var cluster = new DedicatedCluster(
            2,
            controllers: 3,
            brokerProperties:
            [
                ("listeners", "EXTERNAL://{host}:9095,INTERNAL://{host}:9092"),
                ("advertised.listeners", "EXTERNAL://{host}:19095,INTERNAL://{host}:9092"),
                ("listener.security.protocol.map", "EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"),
                ("inter.broker.listener.name", "INTERNAL"),
            ]
        ).Begin();
        var active = cluster[101].Controller!.LeaderId!.Value;
        cluster.Kill(active);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Start(active);
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.Equal(0, cluster.Partition.PartitionEpoch);

        cluster.Kill(1);
        cluster.RunUntil(() => cluster.Partition.Leader == 2, TimeSpan.FromSeconds(1));
    }
}
