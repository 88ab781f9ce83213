using static Barnabas.Broker.Tests.Replication.Elections.ElectionState;

namespace Barnabas.Broker.Tests.Replication.Elections;

/// <summary>Checks the election of a leader in every <see cref="ElectionState"/>.</summary>
public sealed class ElectionEnumerationTests
{
    private static readonly Lazy<(ElectionState State, int Leader)[]> s_outcomes = new(() => [.. All.Select(state => (state, new ElectionModel(state).Run()))]);
    private static readonly Lazy<Dictionary<ElectionState, int>> s_previousLeaders = new(ReadPreviousLeaders);

    [Fact]
    public void Elections_that_are_not_unclean_choose_the_same_leader_as_version_0_2_0() =>
        Check((state, _) => !state.IsUnclean, (state, leader) => leader == s_previousLeaders.Value[state]);

    /// <summary>Version 0.2.0 compared no logs for an automatic election, and none for a requested one if the metadata had no candidate.</summary>
    [Fact]
    [LongScenario]
    public void Unclean_elections_differ_from_version_0_2_0_only_by_choosing_a_log_that_is_at_least_as_complete() =>
        Check((state, leader) => state.IsUnclean && leader != s_previousLeaders.Value[state], IsAtLeastAsCompleteAsBefore);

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
    public void Safety_an_unclean_election_among_Barnabas_replicas_keeps_all_available_committed_records() =>
        Check((state, leader) => state.IsUnclean && !state.Has(Replica.Kafka) && IsElectedByComparison(state, leader), HasMostCommittedRecords);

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

    // The file has one line per membership, min.insync.replicas and trigger, with one character per combination of replicas: the leader, or a period.
    private static Dictionary<ElectionState, int> ReadPreviousLeaders()
    {
        var path = Path.Combine(Repository.Root, "tests/server/Barnabas.Broker.Tests/Replication/Elections/leaders-0.2.0.txt");
        return All.Zip(File.ReadLines(path).SelectMany(line => line.Split(' ')[^1]), (state, leader) => (state, leader == '.' ? -1 : leader - '0'))
            .ToDictionary();
    }

    private static bool IsAtLeastAsCompleteAsBefore(ElectionState state, int leader)
    {
        var previous = s_previousLeaders.Value[state];
        if (leader < 0 || previous < 0)
            return false;
        // Apache Kafka does not report the epoch of its log, so only offsets are compared, which cannot reveal a diverged log.
        var isComparable = !state.Has(Replica.Kafka) || !state.Has(Replica.Diverged);
        return !isComparable || state.CommittedRecordsOf(leader) >= state.CommittedRecordsOf(previous);
    }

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
