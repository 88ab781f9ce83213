using Barnabas.Client.Producer;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using static Barnabas.Testing.Tests.Controllers.LostRecordsTests;

namespace Barnabas.Testing.Tests.Controllers;

public sealed class LogOriginTests
{
    private const string OriginPath = "/data/orders-0/log-origin";
    private const string LegacyPath = "/data/eligible-replica-checkpoint";
    private const string SegmentPath = "/data/orders-0/00000000000000000000.log";
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(3);

    [Fact]
    public void Neither_a_new_topic_nor_a_clean_restart_stores_an_origin()
    {
        var cluster = new DedicatedCluster(2).Begin(minIsr: 2);
        Assert.False(cluster[1].Disk.FileExists(OriginPath));
        cluster.Stop(2, 1);
        cluster.Start(2);
        Assert.False(cluster[2].Disk.FileExists(OriginPath));
    }

    [Fact]
    public void A_replacement_that_restarts_before_its_first_fetch_is_withheld_until_it_has_caught_up()
    {
        var cluster = ReplaceDiskOfIsolatedFollower(new DedicatedCluster(2));
        cluster.Stop(2, 1);
        cluster.Start(2);
        Assert.Equal(DirectoryId.Lost, cluster.Partition.Directory(2));

        cluster.Network.Heal();
        cluster.Start(1);
        cluster.RunUntil(() => cluster.Partition.Isr.Length == 2 && !cluster[2].Disk.FileExists(OriginPath));
        Assert.Equal(5, cluster.EndOffset(2));
    }

    [Fact]
    public void A_move_between_log_directories_keeps_the_origin()
    {
        var cluster = ReplaceDiskOfIsolatedFollower(new DedicatedCluster(2, brokerProperties: [("log.dirs", "/data,/more")]));
        var (member, disk) = (cluster[2], cluster[2].Disk);
        var destination = disk.DirectoryExists("/data/orders-0") ? "/more" : "/data";
        member.Process!.Do(() =>
        {
            var logs = member.Broker!.Core.Logs;
            logs.GetOrCreateFutureLog(DedicatedCluster.Orders, logs.Directories.Single(directory => directory.Path == destination));
            logs.ReplaceWithFuture(DedicatedCluster.Orders, member.Broker.Replicas.Find(DedicatedCluster.Orders)!.ReplaceLog);
        });
        cluster.RunUntil(() => disk.DirectoryExists($"{destination}/orders-0"));
        Assert.EndsWith(" 0 replacement\n", disk.ReadAllText($"{destination}/orders-0/log-origin"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_outdated_replacement_file_does_not_keep_a_wiped_last_leader_from_nominating()
    {
        var cluster = ReplaceDiskOfIsolatedFollower(new DedicatedCluster(2));
        var outdated = cluster[2].Disk.ReadAllText(OriginPath);
        cluster.Network.Heal();
        cluster.RunUntil(() => cluster.Partition.Isr.Length == 2);
        KillInTurn(cluster, 1, 2);
        // Apache Kafka and version 0.2.0 would have left the file.
        cluster[2].Disk.WriteAtomically(OriginPath, outdated);
        cluster[2].Disk.WriteAtomically(SegmentPath, "");

        cluster.Start(1, 2);

        AssertRecovers(cluster, leader: 1, endOffset: 5);
    }

    [Theory]
    [InlineData("stored", true)]
    [InlineData("legacy", true)]
    [InlineData("earlier epoch", false)]
    [InlineData("other end offset", false)]
    [InlineData("other topic", false)]
    [InlineData("corrupt", false)]
    public void A_replica_replaces_the_missing_last_leader_after_more_restarts_only_if_a_current_file_shows_that_it_was_eligible(string file, bool isElected)
    {
        var cluster = new DedicatedCluster(3, brokerProperties: ("barnabas.election.replica.wait.ms", "1000")).Begin(minIsr: 2);
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster.Start(2);
        var (topicId, epoch, disk) = (cluster.Image.Topics.Find("orders")!.Id, cluster.Partition.LeaderEpoch, cluster[2].Disk);
        KillInTurn(cluster, 2);
        Assert.Equal($"0\n1\n{topicId} {epoch} 5 eligible\n", disk.ReadAllText(OriginPath));
        if (file != "stored")
        {
            disk.DeleteFile(OriginPath);
            var entry = file switch
            {
                "legacy" => $"{topicId} 0 {epoch} 5",
                "earlier epoch" => $"{topicId} {epoch - 1} 5 eligible",
                "other end offset" => $"{topicId} {epoch} 6 eligible",
                "other topic" => $"{new Uuid(7, 7)} {epoch} 5 eligible",
                _ => "\0\0",
            };
            disk.WriteAtomically(file == "legacy" ? LegacyPath : OriginPath, $"0\n1\n{entry}\n");
        }
        cluster.Start(2);
        KillInTurn(cluster, 2);
        Assert.False(disk.FileExists(LegacyPath));
        Assert.Equal(isElected, disk.FileExists(OriginPath));

        cluster.Start(2, 3);
        cluster.RunFor(ShortWait);

        Assert.Equal(isElected, cluster.Partition.HasLeader);
    }

    [Fact]
    public void The_legacy_checkpoint_entry_of_an_empty_last_leader_is_migrated()
    {
        var cluster = new DedicatedCluster(3).Begin();
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster[1].Disk.WriteAtomically(SegmentPath, "");
        cluster.Start(1, 2);
        cluster.RunUntil(() => cluster.Partition.Directory(1) == DirectoryId.Lost);
        KillInTurn(cluster, 1);
        cluster[1].Disk.DeleteFile(OriginPath);
        cluster[1].Disk.WriteAtomically(LegacyPath, $"0\n1\n{cluster.Image.Topics.Find("orders")!.Id} 0 {cluster.Partition.LeaderEpoch} 0 original\n");
        cluster.Start(1);
        KillInTurn(cluster, 1);
        Assert.False(cluster[1].Disk.FileExists(LegacyPath));

        cluster.Start(1, 3);

        AssertRecovers(cluster, leader: 2, endOffset: 5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_ELR_the_last_ISR_member_is_elected_after_a_failure_that_took_its_empty_log_offline(bool restarts)
    {
        var cluster = new DedicatedCluster(2).Begin();
        cluster.SetFeature("eligible.leader.replicas.version", 0, isDowngrade: true);
        cluster.Network.Cut(cluster[1].Machine, cluster[2].Machine);
        cluster.Produce(1, Acks.Leader);
        FailurePoint.InjectIn(cluster[2].Process!, step =>
        {
            if (step == "replica.role.change")
                throw new InsufficientMemoryException();
        });
        cluster.Kill(1);
        cluster.RunUntil(() => cluster.Partition.Directory(2) == DirectoryId.Lost);
        cluster.Network.Heal();
        cluster.Start(1);

        FailurePoint.InjectIn(cluster[2].Process!, null);
        if (restarts)
        {
            KillInTurn(cluster, 2);
            cluster.Start(2);
        }

        AssertRecovers(cluster, leader: 2, endOffset: 0);
    }

    /// <summary>Broker 1 leads with 5 records. Broker 2 runs on a new disk, and cannot reach it.</summary>
    private static DedicatedCluster ReplaceDiskOfIsolatedFollower(DedicatedCluster cluster)
    {
        cluster.Begin().Produce(5);
        cluster.Stop(2);
        cluster.Network.Cut(cluster[1].Machine, cluster[2].Machine);
        cluster.ReplaceDisk(2);
        cluster.Start(2);
        return cluster;
    }
}
