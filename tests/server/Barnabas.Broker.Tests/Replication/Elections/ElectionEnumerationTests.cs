using static Barnabas.Broker.Tests.Replication.Elections.ElectionState;

namespace Barnabas.Broker.Tests.Replication.Elections;

/// <summary>Checks the election of a leader in every <see cref="ElectionState"/>.</summary>
public sealed class ElectionEnumerationTests
{
    private static readonly Lazy<(ElectionState State, int Leader)[]> s_outcomes = new(() => [.. All.Select(state => (state, new ElectionModel(state).Run()))]);

    [Fact]
    public void The_outcomes_are_those_of_version_0_2_0()
    {
        // One line per membership, min.insync.replicas and trigger, with one character per combination of replicas: the leader, or a period.
        var path = Path.Combine(Repository.Root, "tests/server/Barnabas.Broker.Tests/Replication/Elections/leaders-0.2.0.txt");
        if (Environment.GetEnvironmentVariable("BARNABAS_UPDATE") == "1")
        {
            var rows = s_outcomes.Value.GroupBy(
                o => $"{o.State.Membership} {o.State.MinIsr} {o.State.Trigger}",
                o => o.Leader < 0 ? '.' : (char)('0' + o.Leader)
            );
            File.WriteAllLines(path, rows.Select(row => $"{row.Key} {string.Concat(row)}"));
        }
        var pinned = File.ReadLines(path).SelectMany(line => line.Split(' ')[^1]).Select(leader => leader == '.' ? -1 : leader - '0');
        Assert.Equal(All.Zip(pinned), s_outcomes.Value);
    }

    [Fact]
    public void Safety_a_leader_always_has_an_available_log() => Check((_, leader) => leader > 0, (state, leader) => state.EndOf(leader) is not null);

    [Fact]
    public void Safety_an_emptied_replica_never_makes_another_one_truncate_its_log() =>
        Check(
            (state, leader) => leader > 0 && state[leader] is Replica.Replaced or Replica.Wiped,
            (state, _) => Brokers.All(broker => state.CommittedRecordsOf(broker) <= 0)
        );

    [Fact]
    public void Safety_no_unlisted_replica_is_elected_before_the_wait_ends_while_a_broker_is_down() =>
        Check((state, leader) => state.Trigger == Trigger.Compared && IsElectedByComparison(state, leader), (state, _) => !state.Has(Replica.Down));

    [Fact]
    public void Safety_a_last_leader_that_may_have_committed_alone_is_never_replaced_without_its_log() =>
        Check(
            (state, leader) =>
                state is { IsUnclean: false, MinIsr: 1, Membership: not Membership.None, Second: Replica.Down or Replica.FailedDirectory or Replica.Replaced }
                && IsElectedByComparison(state, leader),
            (state, _) => Brokers.All(broker => state.CommittedRecordsOf(broker) == 0)
        );

    [Fact]
    public void Safety_a_missing_last_leader_is_replaced_only_if_a_replica_was_eligible() =>
        Check(
            (state, leader) =>
                state is { IsUnclean: false, Membership: not Membership.None, Second: Replica.Down or Replica.FailedDirectory }
                && IsElectedByComparison(state, leader),
            (state, _) => state.Has(Replica.TailLost) || state.Has(Replica.Complete)
        );

    [Fact]
    public void Safety_a_comparison_of_Barnabas_replicas_keeps_all_available_committed_records() =>
        Check((state, leader) => !state.IsUnclean && !state.Has(Replica.Kafka) && IsElectedByComparison(state, leader), HasMostCommittedRecords);

    [Fact]
    public void Safety_a_requested_unclean_election_among_Barnabas_replicas_keeps_all_available_committed_records() =>
        Check(
            (state, leader) =>
                state is { Trigger: Trigger.RequestedUnclean, Membership: not Membership.None }
                && !state.Has(Replica.Kafka)
                && IsElectedByComparison(state, leader),
            HasMostCommittedRecords
        );

    [Fact]
    public void Liveness_a_listed_replica_with_its_log_is_elected_at_once() =>
        Check((state, _) => Brokers.Any(broker => state.IsListed(broker) && state.CommittedRecordsOf(broker) > 0), (state, leader) => state.IsListed(leader));

    [Fact]
    public void Liveness_a_leader_is_elected_without_a_wait_if_all_brokers_return_with_their_original_logs() =>
        Check(
            (state, _) =>
                state is { Membership: Membership.OnlyLastLeader, IsUnclean: false }
                && Brokers.All(broker => state[broker] is not (Replica.Down or Replica.FailedDirectory or Replica.Replaced or Replica.Kafka)),
            (_, leader) => leader > 0
        );

    [Fact]
    public void Liveness_two_logs_of_which_one_was_eligible_suffice_after_the_wait() =>
        Check(
            (state, _) =>
                state is { Trigger: Trigger.Waited, MinIsr: 2, Membership: not (Membership.LastLeaderInIsr or Membership.None) }
                && state is { First: Replica.Complete, Second: Replica.Down or Replica.FailedDirectory or Replica.Replaced }
                && state.Third is Replica.Lagging or Replica.Diverged or Replica.TailLost or Replica.Complete,
            (_, leader) => leader > 0
        );

    [Fact]
    public void Liveness_a_requested_unclean_election_succeeds_if_any_log_is_available() =>
        Check((state, _) => state.Trigger == Trigger.RequestedUnclean && Brokers.Any(broker => state.EndOf(broker) is not null), (_, leader) => leader > 0);

    [Fact]
    public void Liveness_an_automatic_unclean_election_succeeds_if_any_log_has_records() =>
        Check(
            (state, _) => state.Trigger == Trigger.AutomaticUnclean && Brokers.Any(broker => state.CommittedRecordsOf(broker) > 0),
            (_, leader) => leader > 0
        );

    // The controller elects an ISR or ELR member, and a last leader on Apache Kafka, without a comparison.
    private static bool IsElectedByComparison(ElectionState state, int leader) =>
        leader > 0 && !state.IsListed(leader) && !(leader == LastLeader && state.Second == Replica.Kafka);

    private static bool HasMostCommittedRecords(ElectionState state, int leader) => state.CommittedRecordsOf(leader) == Brokers.Max(state.CommittedRecordsOf);

    private static void Check(Func<ElectionState, int, bool> applies, Func<ElectionState, int, bool> holds)
    {
        var outcomes = Array.FindAll(s_outcomes.Value, outcome => applies(outcome.State, outcome.Leader));
        Assert.NotEmpty(outcomes);
        var violations = Array.FindAll(outcomes, outcome => !holds(outcome.State, outcome.Leader));
        Assert.True(violations.Length == 0, $"{violations.Length} violations, such as:\n{string.Join('\n', violations.Take(12))}");
    }
}
