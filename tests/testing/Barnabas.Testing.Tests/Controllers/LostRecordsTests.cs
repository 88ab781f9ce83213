using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Testing.Tests.Controllers;

public sealed class LostRecordsTests
{
    private const string LogPath = "/data/orders-0";
    private const string SegmentPath = LogPath + "/00000000000000000000.log";
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(3);

    [Theory]
    [InlineData(".log")]
    [InlineData("")]
    public void The_last_known_leader_is_not_elected_if_its_segments_are_missing(string deletedSuffix)
    {
        var cluster = new DedicatedCluster(2).Begin();
        cluster.Produce(5);
        cluster.Stop(2, 1);
        foreach (var file in cluster[1].Disk.List(LogPath).Where(file => file.Name.EndsWith(deletedSuffix, StringComparison.Ordinal)))
            cluster[1].Disk.DeleteFile($"{LogPath}/{file.Name}");
        cluster.Start(1, 2);
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.False(cluster.Partition.HasLeader);
        cluster.ElectUncleanly();
        AssertRecovers(cluster, leader: 2, endOffset: 5);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_last_known_leader_keeps_its_log_if_its_partition_metadata_file_is_missing(int brokers)
    {
        var cluster = new DedicatedCluster(brokers).Begin();
        var ids = cluster.Partition.Replicas;
        cluster.Produce(5);
        cluster.Stop([.. ids.OrderDescending()]);
        cluster[1].Disk.DeleteFile($"{LogPath}/partition.metadata");
        cluster.Start(ids);
        AssertRecovers(cluster, leader: 1, endOffset: 5);
    }

    [Fact]
    public void A_corrupt_eligible_replica_is_truncated_only_after_it_has_left_the_ELR()
    {
        var cluster = new DedicatedCluster(2).Begin(minIsr: 2);
        cluster.Produce(5);
        cluster.Stop(2);
        var bytes = cluster[2].Disk.ReadAllBytes(SegmentPath);
        bytes[^2] ^= 1;
        cluster[2].Disk.WriteAtomically(SegmentPath, bytes);

        cluster.Start(2);
        cluster.RunFor(ShortWait);
        Assert.Equal([1], cluster.Partition.Isr);
        Assert.Equal(bytes, cluster[2].Disk.ReadAllBytes(SegmentPath));

        cluster.Stop(2);
        cluster.Start(2);
        AssertRecovers(cluster, leader: 1, endOffset: 5);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void The_last_known_leader_is_reelected_immediately_after_a_clean_shutdown_if_its_log_is_intact(int records)
    {
        var cluster = new DedicatedCluster(2).Begin();
        cluster.Produce(records);
        cluster.Stop(2, 1);
        cluster.Start(1);
        Assert.Equal(1, cluster.Partition.Leader);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_last_known_leader_becomes_a_follower_of_a_complete_replica_if_it_restarts_with_a_stale_disk(int minIsr)
    {
        var cluster = new DedicatedCluster(3).Begin(minIsr);
        cluster.Produce(2);
        cluster.Stop(1);
        var stale = cluster.ReplaceDisk(1);
        cluster.Start(1);
        cluster.RunUntil(() => cluster.Partition.Isr.Length == 3);
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster[1].Disk = stale;
        foreach (var id in (int[])[1, 2, 3])
            cluster.Start(id);
        AssertRecovers(cluster, leader: 2, endOffset: 7);
    }

    [Fact]
    public void The_replica_with_the_longest_log_is_elected_if_the_last_known_leader_lost_its_newest_records()
    {
        var cluster = LoseTailOfLastLeader();
        cluster.Start(1, 2, 3);
        AssertRecovers(cluster, leader: 3, endOffset: 7);
    }

    [Fact]
    public void The_best_available_replica_is_elected_if_a_broker_never_returns()
    {
        var cluster = LoseTailOfLastLeader();
        cluster.Start(1, 3);
        cluster.RunFor(TimeSpan.FromSeconds(290));
        Assert.False(cluster.Partition.HasLeader);
        cluster.RunUntil(() => cluster.Partition is { Leader: 3, Isr.Length: 2 }, TimeSpan.FromSeconds(12));
        Assert.Equal(7, cluster.EndOffset(1));
    }

    [Fact]
    public void An_unclean_election_during_the_wait_elects_the_replica_that_is_ahead_of_the_last_known_leader()
    {
        var cluster = LoseTailOfLastLeader();
        cluster.Start(1, 3);
        cluster.RunFor(ShortWait);
        cluster.ElectUncleanly();
        cluster.RunUntil(() => cluster.Partition is { Leader: 3, Isr.Length: 2 }, ShortWait);
        Assert.Equal(7, cluster.EndOffset(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_unclean_election_elects_the_most_complete_live_replica_while_an_ELR_member_is_missing(bool stopsBest)
    {
        var cluster = new DedicatedCluster(3).Begin(minIsr: 2);
        cluster.Produce(2);
        cluster.Stop(1);
        cluster.Produce(5);
        KillInTurn(cluster, 2, 3);
        cluster.Start(1, 2);
        cluster.RunFor(TimeSpan.FromSeconds(60));
        Assert.False(cluster.Partition.HasLeader);
        if (stopsBest)
            KillInTurn(cluster, 2);

        cluster.ElectUncleanly();

        cluster.RunUntil(() => cluster.Partition.Isr.Contains(1), ShortWait);
        Assert.Equal(stopsBest ? 2 : 7, cluster.EndOffset(1));
    }

    public static MatrixTheoryData<string, int, string> TotalOutages => new(["123", "132", "213", "231", "312", "321"], [1, 2, 3], ["missing", "emptied"]);

    /// <summary>The result must depend neither on the order of fencing nor on the broker that the metadata names as the last leader.</summary>
    [Theory]
    [MemberData(nameof(TotalOutages))]
    public void Two_of_three_replicas_recover_all_committed_records_after_crashes_in_any_order(string order, int third, string fault)
    {
        var cluster = new DedicatedCluster(3, brokerProperties: ("barnabas.election.replica.wait.ms", "5000")).Begin(minIsr: 2);
        int[] ids = [.. order.Select(digit => digit - '0')];
        cluster.Produce(2);
        KillInTurn(cluster, ids[0]);
        cluster.Produce(3);
        KillInTurn(cluster, ids[1..]);
        int[] intact = [.. ids.Where(id => id != third)];
        if (fault == "emptied")
            cluster.ReplaceDisk(third);

        cluster.Start(fault == "emptied" ? ids : intact);

        cluster.RunUntil(() => cluster.Partition.Isr.Length >= 2, TimeSpan.FromSeconds(10));
        Assert.All(cluster.Partition.Isr, id => Assert.Equal(5, cluster.EndOffset(id)));
    }

    [Fact]
    public void The_election_does_not_wait_for_a_log_that_its_running_broker_cannot_open()
    {
        var cluster = new DedicatedCluster(3).Begin(minIsr: 2);
        cluster.Produce(2);
        cluster.Produce(3);
        KillInTurn(cluster, 3, 2, 1);
        var bytes = cluster[1].Disk.ReadAllBytes(SegmentPath);
        // A record of the first batch.
        bytes[64] ^= 1;
        cluster[1].Disk.WriteAtomically(SegmentPath, bytes);
        cluster.Start(2, 3);
        Assert.False(cluster.Partition.HasLeader);

        cluster.Start(1);

        Assert.Null(cluster[1].Broker!.Replicas.Find(DedicatedCluster.Orders));
        cluster.RunUntil(() => cluster.Partition.Isr.Length >= 2, TimeSpan.FromSeconds(10));
        Assert.Equal(5, cluster.EndOffset(cluster.Partition.Leader));
    }

    [Fact]
    public void Restarting_an_available_replica_does_not_prolong_the_wait_for_a_missing_one()
    {
        var cluster = new DedicatedCluster(3, brokerProperties: ("barnabas.election.replica.wait.ms", "60000")).Begin(minIsr: 2);
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster.Start(2, 3);
        cluster.RunFor(TimeSpan.FromSeconds(40));

        cluster.Stop(3);
        cluster.Start(3);

        cluster.RunUntil(() => cluster.Partition.HasLeader, TimeSpan.FromSeconds(25));
    }

    [Fact]
    public void An_ELR_member_is_awaited_indefinitely_if_no_live_replica_was_eligible_when_it_crashed()
    {
        var cluster = new DedicatedCluster(3, brokerProperties: ("barnabas.election.replica.wait.ms", "5000")).Begin(minIsr: 2);
        cluster.Produce(2);
        KillInTurn(cluster, 3);
        var stale = cluster[2].Disk.ReadAllBytes(SegmentPath);
        cluster.Produce(3);
        KillInTurn(cluster, 2, 1);
        // Broker 2 has left the ELR, and has only part of the log, as during a disk replacement.
        cluster.Start(2);
        KillInTurn(cluster, 2);
        cluster[2].Disk.WriteAtomically(SegmentPath, stale);

        cluster.Start(2, 3);
        cluster.RunFor(TimeSpan.FromSeconds(30));

        Assert.False(cluster.Partition.HasLeader);
        cluster.Start(1);
        AssertRecovers(cluster, leader: 1, endOffset: 5);
    }

    [Fact]
    public void Another_replica_nominates_the_leader_if_the_log_directory_of_the_last_known_leader_fails()
    {
        var cluster = new DedicatedCluster(3, brokerProperties: [("log.dirs", "/a,/b"), ("metadata.log.dir", "/data")]).Begin(minIsr: 2);
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster.Start(1, 2);
        cluster.FailDirectory(1);

        cluster.Start(3);

        cluster.RunFor(TimeSpan.FromSeconds(290));
        Assert.False(cluster.Partition.HasLeader);
        cluster.RunUntil(() => cluster.Partition.Isr.Length == 2, TimeSpan.FromSeconds(15));
        Assert.Equal(5, cluster.EndOffset(2));
    }

    [Fact]
    public void Replicas_that_were_not_eligible_never_replace_the_last_known_leader_even_after_the_minimum_ISR_is_raised()
    {
        var cluster = new DedicatedCluster(3, brokerProperties: ("barnabas.election.replica.wait.ms", "1000")).Begin(minIsr: 1);
        cluster.Produce(2);
        KillInTurn(cluster, 3, 2);
        cluster.Produce(3);
        var change = new IncrementalAlterConfigsRequest.AlterConfigsResource { ResourceType = 2, ResourceName = "orders" };
        change.Configs.Add(new() { Name = "min.insync.replicas", Value = "2" });
        Assert.Equal(ErrorCode.None, cluster.Send(new IncrementalAlterConfigsRequest { Resources = [change] }).Responses[0].ErrorCode);
        KillInTurn(cluster, 1);
        var disk = cluster.ReplaceDisk(1);

        cluster.Start(1, 2, 3);
        cluster.RunFor(TimeSpan.FromSeconds(30));
        // After a restart, the replacement must not count as the original log.
        KillInTurn(cluster, 1);
        cluster.Start(1);
        cluster.RunFor(TimeSpan.FromSeconds(30));

        Assert.False(cluster.Partition.HasLeader);
        cluster.Stop(1);
        cluster[1].Disk = disk;
        cluster.Start(1);
        AssertRecovers(cluster, leader: 1, endOffset: 5);
    }

    [Theory]
    [InlineData(1)]
    [LongScenarioData(2)]
    public void An_emptied_last_known_leader_is_replaced_only_if_it_cannot_have_committed_records_alone(int minIsr)
    {
        var cluster = new DedicatedCluster(3).Begin(minIsr);
        cluster.Produce(2);
        KillInTurn(cluster, 2);
        cluster.Produce(3);
        KillInTurn(cluster, 3, 1);
        cluster.ReplaceDisk(1);
        cluster.Start(1, 2);
        cluster.RunFor(TimeSpan.FromSeconds(310));
        Assert.False(cluster.Partition.HasLeader);

        cluster.Start(3);

        cluster.RunFor(TimeSpan.FromSeconds(290));
        Assert.False(cluster.Partition.HasLeader);
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.Equal(minIsr == 2, cluster.Partition.HasLeader);
        if (minIsr == 1)
            cluster.ElectUncleanly();
        AssertRecovers(cluster, leader: 3, endOffset: 5);
    }

    [Theory]
    [InlineData(1, new[] { 1 })]
    [InlineData(2, new[] { 1, 2 })]
    public void The_most_complete_replica_is_elected_if_a_power_failure_empties_the_other_logs(int minIsr, int[] emptied)
    {
        var cluster = new DedicatedCluster(3).Begin(minIsr);
        cluster.Produce(5);
        // The high watermark is checkpointed.
        cluster.RunFor(TimeSpan.FromSeconds(10));
        KillInTurn(cluster, 3, 2, 1);
        foreach (var id in emptied)
            cluster[id].Disk.WriteAtomically(SegmentPath, "");

        cluster.Start(1, 2, 3);

        AssertRecovers(cluster, leader: emptied.Length + 1, endOffset: 5);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void An_empty_last_known_leader_nominates_another_replica_after_more_restarts(bool hasHighWatermark, bool crashesDuringStartup)
    {
        var cluster = new DedicatedCluster(3).Begin();
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster[1].Disk.WriteAtomically(SegmentPath, "");
        cluster[1].Disk.WriteAtomically("/data/replication-offset-checkpoint", hasHighWatermark ? "0\n1\norders 0 5\n" : "0\n0\n");
        cluster.Start(2);
        for (var restart = 0; restart < 2; restart++)
        {
            _ = cluster.BeginStart(1);
            cluster.RunUntil(() => cluster.Partition.Directory(1) == DirectoryId.Lost);
            if (!crashesDuringStartup)
                cluster.RunFor(ShortWait);
            KillInTurn(cluster, 1);
        }

        cluster.Start(1, 3);

        AssertRecovers(cluster, leader: 2, endOffset: 5);
    }

    [Fact]
    public void The_last_known_leader_is_elected_after_the_configured_wait_if_no_other_broker_restarts()
    {
        var cluster = new DedicatedCluster(3, brokerProperties: ("barnabas.election.replica.wait.ms", "10000")).Begin();
        cluster.Produce(5);
        KillInTurn(cluster, 3, 2, 1);
        cluster.Start(1);
        cluster.RunUntil(() => cluster.Partition.Leader == 1, TimeSpan.FromSeconds(12));
        Assert.Equal(5, cluster.EndOffset(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void The_last_known_leader_is_elected_without_delay_if_its_log_is_intact_and_all_brokers_restart(int brokers)
    {
        var cluster = new DedicatedCluster(brokers).Begin();
        var ids = cluster.Partition.Replicas;
        cluster.Produce(5);
        KillInTurn(cluster, [.. ids.OrderDescending()]);
        cluster.Start(ids);
        cluster.RunUntil(() => cluster.Partition.Leader == 1, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void A_last_known_leader_without_the_nomination_feature_is_elected_when_it_is_unfenced()
    {
        var cluster = new DedicatedCluster(2).Begin();
        KillInTurn(cluster, 2, 1);
        cluster.Start(2);
        var previous = cluster.Image.Cluster.Broker(1)!;
        var registration = new BrokerRegistrationRequest
        {
            BrokerId = 1,
            ClusterId = "AAAAAAAAAAEAAAAAAAAAAg",
            IncarnationId = new Uuid(1, 1),
            LogDirs = [.. previous.Directories],
            PreviousBrokerEpoch = -1,
        };
        foreach (var (name, range) in previous.SupportedFeatures.Where(feature => feature.Key != "barnabas.leader.nomination"))
            registration.Features.Add(
                new()
                {
                    Name = name,
                    MinSupportedVersion = range.Min,
                    MaxSupportedVersion = range.Max,
                }
            );
        var epoch = cluster.Send(registration).BrokerEpoch;
        Assert.False(
            cluster
                .Send(
                    new BrokerHeartbeatRequest
                    {
                        BrokerId = 1,
                        BrokerEpoch = epoch,
                        CurrentMetadataOffset = long.MaxValue,
                    }
                )
                .IsFenced
        );
        cluster.RunUntil(() => cluster.Partition.Leader == 1, TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AlterPartition_without_a_report_is_accepted_only_from_the_leader(bool isOffline)
    {
        var cluster = new DedicatedCluster(2).Begin();
        if (isOffline)
        {
            KillInTurn(cluster, 2, 1);
            cluster.Start(2);
        }
        var (partition, epoch) = (cluster.Partition, cluster.Image.Cluster.Broker(2)!.Epoch);
        var topic = new AlterPartitionRequest.TopicData { TopicId = cluster.Image.Topics.Find("orders")!.Id };
        topic.Partitions.Add(
            new()
            {
                LeaderEpoch = partition.LeaderEpoch,
                PartitionEpoch = partition.PartitionEpoch,
                NewIsrWithEpochs = [new() { BrokerId = 2, BrokerEpoch = epoch }],
            }
        );
        var response = cluster.Send(
            new AlterPartitionRequest
            {
                BrokerId = 2,
                BrokerEpoch = epoch,
                Topics = [topic],
            }
        );
        Assert.Equal(ErrorCode.InvalidRequest, response.Topics[0].Partitions[0].ErrorCode);
    }

    [Theory]
    [InlineData(0, 5, false)]
    [InlineData(0, 5, true)]
    [InlineData(2, 2, false)]
    [InlineData(2, 2, true)]
    public void A_log_directory_that_is_added_back_stays_online_and_its_log_replaces_only_an_empty_replica(
        int producedMeanwhile,
        long expected,
        bool isListedFirst
    )
    {
        var cluster = new DedicatedCluster(1, brokerProperties: [("log.dirs", "/a,/b"), ("metadata.log.dir", "/data")]).Begin();
        var home = cluster[1].Broker!.Replicas.Find(DedicatedCluster.Orders)!.Log.LogDirectory.Path;
        var spare = home == "/a" ? "/b" : "/a";
        cluster.Produce(5);
        RestartWith(spare, leader: -1);
        cluster.ElectUncleanly();
        cluster.RunFor(ShortWait);
        cluster.Produce(producedMeanwhile);
        RestartWith(isListedFirst ? $"{home},{spare}" : $"{spare},{home}");
        Assert.Equal(expected, cluster.EndOffset(1));
        Assert.Equal(2, cluster.Image.Cluster.Broker(1)!.Directories.Count);
        Assert.Single(cluster[1].Disk.List(producedMeanwhile == 0 ? spare : home), entry => entry.Name.EndsWith("-stray", StringComparison.Ordinal));

        void RestartWith(string logDirs, int leader = 1)
        {
            cluster.Stop(1);
            cluster[1].Configure("log.dirs", logDirs);
            cluster.Start(1);
            cluster.RunFor(ShortWait);
            Assert.Equal(leader, cluster.Partition.Leader);
        }
    }

    /// <summary>All brokers are down. Broker 1 led last and has 2 of its 7 records left, broker 2 has 4, and broker 3 has all.</summary>
    private static DedicatedCluster LoseTailOfLastLeader()
    {
        var cluster = new DedicatedCluster(3).Begin();
        cluster.Produce(2);
        var flushed = cluster[1].Disk.ReadAllBytes(SegmentPath);
        cluster.Produce(2);
        KillInTurn(cluster, 2);
        cluster.Produce(3);
        KillInTurn(cluster, 3, 1);
        using var segment = cluster[1].Disk.Open(SegmentPath, DiskFileMode.CreateOrTruncate);
        segment.Write(flushed, 0);
        return cluster;
    }

    internal static void KillInTurn(DedicatedCluster cluster, params int[] ids)
    {
        foreach (var id in ids)
        {
            cluster.Kill(id);
            // Longer than the broker's session.
            cluster.RunFor(TimeSpan.FromSeconds(12));
        }
    }

    internal static void AssertRecovers(DedicatedCluster cluster, int leader, long endOffset)
    {
        cluster.RunUntil(() => cluster.Partition.Isr.Length == cluster.Partition.Replicas.Length, ShortWait);
        Assert.All(cluster.Partition.Replicas, id => Assert.Equal(endOffset, cluster.EndOffset(id)));
        Assert.Equal(leader, cluster.Partition.Leader);
    }
}
