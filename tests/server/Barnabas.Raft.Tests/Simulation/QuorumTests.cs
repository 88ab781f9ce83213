namespace Barnabas.Raft.Tests.Simulation;

public sealed class QuorumTests
{
    [Fact]
    public void Three_voters_elect_a_leader_and_all_replicas_receive_its_records()
    {
        using var quorum = new SimulatedQuorum(seed: 1, voters: 3, observers: 1);
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
        var value = quorum.Append();
        quorum.RunUntil(() => quorum.Replicas.All(replica => replica.Values.SequenceEqual([value!])), 100, "replication to all replicas");
    }

    [Fact]
    public void Failover_completes_within_500_ms_after_the_leader_is_killed()
    {
        foreach (var seed in TestSeeds.Range(200))
        {
            using var quorum = new SimulatedQuorum(seed, voters: 3);
            quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
            quorum.Append();
            quorum.Run(700);
            var killed = quorum.Leader!;
            killed.Kill();
            quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true } leader && leader != killed, 500, "another leader");
        }
    }

    [Fact]
    public void Observer_finds_the_new_leader_while_the_old_one_stays_down()
    {
        using var quorum = new SimulatedQuorum(seed: 2, voters: 3, observers: 1);
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
        quorum.Run(700);
        var killed = quorum.Leader!;
        killed.Kill();
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true } leader && leader != killed, 500, "another leader");
        var value = quorum.Append();
        quorum.RunUntil(() => quorum.Replicas[3].Values.SequenceEqual([value!]), 500, "replication to the observer");
    }

    [Fact]
    public void A_new_leader_is_elected_immediately_after_a_resignation()
    {
        using var quorum = new SimulatedQuorum(seed: 3, voters: 3);
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
        quorum.Run(700);
        var former = quorum.Leader!;
        _ = former.ResignAsync();
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true } leader && leader != former, 200, "another leader");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-3600)]
    public void A_partitioned_leader_resigns_regardless_of_wall_clock_changes(int secondsAhead)
    {
        using var quorum = new SimulatedQuorum(seed: 4, voters: 3);
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
        var former = quorum.Leader!;
        quorum.Run(100);
        former.ClockError = TimeSpan.FromSeconds(secondsAhead);
        foreach (var other in quorum.Replicas.Where(replica => replica != former))
            quorum.Disconnect(former.Id, other.Id);
        quorum.RunUntil(() => !former.Driver.LeaderAndEpoch.IsLeader(former.Id), 4_000, "the end of its leadership");
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 4_000, "another leader");
    }

    [Fact]
    public void A_leader_with_a_full_disk_resigns_and_catches_up_when_space_is_freed()
    {
        using var quorum = new SimulatedQuorum(seed: 5, voters: 3);
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
        var values = new List<string> { quorum.Append()! };
        quorum.Run(700);
        var former = quorum.Leader!;
        former.IsFull = true;
        quorum.Append();
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true } leader && leader != former, 200, "another leader");
        values.Add(quorum.Append()!);
        quorum.Run(10_000);
        Assert.NotEqual(former, quorum.Leader);
        Assert.Equal(values, quorum.Leader!.Values);
        Assert.Equal(values[..1], former.Values);
        former.IsFull = false;
        quorum.RunUntil(() => former.Values.SequenceEqual(values), 3_000, "the former leader's catch-up");
    }

    [Fact]
    public void The_only_voter_resumes_when_disk_space_is_freed()
    {
        using var quorum = new SimulatedQuorum(seed: 6, voters: 1);
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "an election");
        quorum.Append();
        quorum.Run(100);
        quorum.Replicas[0].IsFull = true;
        quorum.Append();
        quorum.Run(10_000);
        Assert.Null(quorum.Leader);
        Assert.Single(quorum.Committed);
        quorum.Replicas[0].IsFull = false;
        quorum.RunUntil(() => quorum.Leader is { IsLeadershipDelivered: true }, 3_000, "another epoch");
        quorum.Append();
        quorum.RunUntil(() => quorum.Committed.Count == 2, 100, "the next value");
    }

    /// <summary>Additional invariants: committed values are never lost, and the quorum recovers within seconds after the faults stop.</summary>
    [Fact]
    public void Committed_values_survive_message_loss_network_partitions_and_crashes()
    {
        foreach (var seed in TestSeeds.Range(200, 175438665))
        {
            var random = new Random(seed);
            using var quorum = new SimulatedQuorum(seed, voters: 1 + (2 * random.Next(3)), observers: random.Next(2)) { LossRate = random.Next(3) * 0.05 };
            for (var step = 0; step < 60; step++)
            {
                var target = quorum.Replicas[random.Next(quorum.Replicas.Count)];
                switch (random.Next(11))
                {
                    case 0:
                        target.Kill();
                        break;
                    case 1 or 2:
                        if (!target.IsUp)
                            target.Start();
                        break;
                    case 3:
                        quorum.Disconnect(target.Id, 1 + random.Next(quorum.Replicas.Count));
                        break;
                    case 4:
                        quorum.Heal();
                        break;
                    case 5:
                        if (target.IsUp)
                            target.Snapshot();
                        break;
                    case 6:
                        target.IsFull = !target.IsFull;
                        break;
                    default:
                        quorum.Append();
                        break;
                }
                quorum.Run(random.Next(200));
            }
            quorum.Heal();
            quorum.LossRate = 0;
            foreach (var replica in quorum.Replicas)
                replica.IsFull = false;
            foreach (var replica in quorum.Replicas.Where(replica => !replica.IsUp))
                replica.Start();
            var (last, epoch) = ((string?)null, 0);
            quorum.RunUntil(
                () =>
                {
                    // The leader may change again, which loses the previous leader's uncommitted records.
                    if (quorum.Leader is { IsLeadershipDelivered: true } leader && leader.Driver.LeaderAndEpoch.Epoch != epoch)
                        (last, epoch) = (quorum.Append(), leader.Driver.LeaderAndEpoch.Epoch);
                    return last is not null && quorum.Replicas.All(replica => replica.Values.Count > 0 && replica.Values[^1] == last);
                },
                10_000,
                "replication to all replicas after the faults"
            );
            Assert.All(quorum.Replicas, replica => Assert.Equal(quorum.Committed, replica.Values));
        }
    }
}
