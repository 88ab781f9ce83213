using Barnabas.Connect.Distributed;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Tests;

/// <summary>Incremental cooperative assignment (KIP-415), round by round. The members "b" and "b#2" have the same URL.</summary>
public sealed class CooperativeAssignorTests
{
    private const int MaxDelayMs = 300_000;

    private readonly IncrementalCooperativeAssignor _assignor = new(MaxDelayMs);
    private readonly Dictionary<string, ConnectorsAndTasks> _members = [];
    private ConnectorsAndTasks _configured = Work(2, 4);
    private long _nowMs;

    [Fact]
    public void New_work_is_distributed_evenly_and_assignments_are_sticky()
    {
        Join("a", "b");
        Round();
        Assert.All(_members.Values, member => Assert.Equal((1, 4), (member.Connectors.Count, member.Tasks.Count)));
        var before = _members.Values.Select(member => member.ToString()).ToList();
        Round();
        Assert.Equal(before, _members.Values.Select(member => member.ToString()));
    }

    [Fact]
    public void A_new_worker_gets_its_share_in_the_round_after_revocation()
    {
        Join("a");
        Round();
        Join("b");
        var first = Round();
        Assert.Equal((1, 4), (first.Revoked["a"].Connectors.Count, first.Revoked["a"].Tasks.Count));
        Assert.True(first.Added["b"].IsEmpty);
        Round();
        Assert.All(_members.Values, member => Assert.Equal((1, 4), (member.Connectors.Count, member.Tasks.Count)));
    }

    [Fact]
    public void Work_of_a_departed_worker_is_reassigned_after_the_delay()
    {
        Join("a", "b");
        Round();
        _members.Remove("b");
        var waiting = Round();
        Assert.Equal((MaxDelayMs, 4), (waiting.DelayMs, _members["a"].Tasks.Count));
        _nowMs += MaxDelayMs - 1;
        Assert.Equal((1, 4), (Round().DelayMs, _members["a"].Tasks.Count));
        _nowMs += 1;
        Assert.Equal((0, 8), (Round().DelayMs, _members["a"].Tasks.Count));
    }

    [Fact]
    public void A_new_worker_with_a_different_URL_gets_the_tasks_of_a_departed_worker_after_the_rebalance_delay()
    {
        Join("a", "b");
        Round();
        var lost = _members["b"].ToString();
        _members.Remove("b");
        Round();
        Join("b2");
        _nowMs += 1000;
        Assert.Equal(MaxDelayMs - 1000, Round().DelayMs);
        _nowMs += MaxDelayMs;
        Round();
        Assert.Equal(lost, _members["b2"].ToString());
        Assert.Equal(4, _members["a"].Tasks.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_worker_that_returns_with_a_new_member_ID_gets_its_work_at_once(bool wasMissed)
    {
        Join("a", "b");
        Round();
        var lost = _members["b"].ToString();
        _members.Remove("b");
        if (wasMissed)
            Assert.Equal(lost, Round().Lost.ToString());
        Join("b#2");
        var round = Round();
        Assert.Equal((0, lost, true), (round.DelayMs, _members["b#2"].ToString(), round.Lost.IsEmpty));
    }

    [Fact]
    public void A_new_worker_that_leaves_before_receiving_any_tasks_causes_no_rebalance_delay()
    {
        Join("a");
        Round();
        Join("b");
        Round();
        _members.Remove("b");
        Assert.Equal((0, 8), (Round().DelayMs, _members["a"].Tasks.Count));
    }

    [Fact]
    public void A_new_leader_revokes_deleted_connectors()
    {
        _members["a"] = Work(3, 4);
        Round();
        Assert.Equal(_configured.ToString(), _members["a"].ToString());
    }

    [Fact]
    public void Deleting_the_connectors_of_a_departed_worker_ends_the_rebalance_delay()
    {
        _configured = Work(2, 0);
        Join("a", "b");
        Round();
        _members.Remove("b");
        Assert.Equal(MaxDelayMs, Round().DelayMs);
        _configured = Work(1, 0);
        Assert.Equal(0, Round().DelayMs);
    }

    [Fact]
    public void Workers_that_join_during_consecutive_revocations_get_their_share()
    {
        _configured = Work(4, 6);
        foreach (var member in "abcd")
        {
            Join(member.ToString());
            _nowMs += Round().DelayMs;
        }

        for (var round = 0; round < 4; round++)
            _nowMs += Round().DelayMs;
        Assert.All(_members.Values, member => Assert.Equal((1, 6), (member.Connectors.Count, member.Tasks.Count)));
        Assert.InRange(_nowMs, 1, 2000);
    }

    [Fact]
    public void A_duplicated_task_is_revoked_from_both_workers_and_assigned_once()
    {
        Join("a", "b");
        Round();
        _members["b"] = _members["b"].And(new ConnectorsAndTasks([], [_members["a"].Tasks.First()]));
        Round();
        Round();
        Assert.Equal(_configured.Tasks.Count, _members.Values.Sum(member => member.Tasks.Count));
        Assert.Equal(_configured.Tasks.Count, ConnectorsAndTasks.Union(_members.Values).Tasks.Count);
    }

    [Fact]
    public void Each_task_is_assigned_to_exactly_one_worker_after_random_membership_changes()
    {
        const int Seed = 20261;
        var random = new Random(Seed);
        Join("w0");
        for (var step = 1; step < 300; step++)
        {
            if (random.Next(3) == 0)
                Join("w" + step);
            else if (_members.Count > 1 && random.Next(2) == 0)
                _members.Remove(_members.Keys.ElementAt(random.Next(_members.Count)));
            if (random.Next(4) == 0)
                _configured = Work(random.Next(1, 6), random.Next(1, 5));
            Round();
            AssertNothingRunsTwice(step);
            _nowMs += random.Next(MaxDelayMs / 2);
        }

        for (var round = 0; round < 12; round++)
        {
            _nowMs += MaxDelayMs;
            Round();
        }

        AssertNothingRunsTwice(Seed);
        Assert.Equal(_configured.ToString(), ConnectorsAndTasks.Union(_members.Values).ToString());
        Assert.InRange(_members.Values.Max(member => member.Tasks.Count) - _members.Values.Min(member => member.Tasks.Count), 0, 1);
    }

    private static ConnectorsAndTasks Work(int connectors, int tasks)
    {
        var names = Enumerable.Range(0, connectors).Select(connector => $"c{connector}").ToList();
        return new ConnectorsAndTasks(names, names.SelectMany(name => Enumerable.Range(0, tasks).Select(task => new ConnectorTaskId(name, task))));
    }

    private void AssertNothingRunsTwice(int step)
    {
        var twice = _members
            .Values.SelectMany(member => member.Tasks)
            .GroupBy(task => task)
            .Where(group => group.Skip(1).Any())
            .Select(group => group.Key)
            .ToList();
        Assert.True(twice.Count == 0, $"step {step}: {string.Join(", ", twice)} runs twice");
    }

    private void Join(params string[] members)
    {
        foreach (var member in members)
            _members[member] = ConnectorsAndTasks.Empty;
    }

    private ClusterAssignment Round()
    {
        var states = _members.ToDictionary(
            member => member.Key,
            member => new WorkerState(
                member.Key.Split('#')[0],
                0,
                new ConnectAssignment
                {
                    Leader = "",
                    LeaderUrl = "",
                    ConfigOffset = 0,
                    Assigned = member.Value,
                }
            )
        );
        var assignment = _assignor.Assign(_configured, states, _nowMs);
        foreach (var member in _members.Keys.ToList())
            _members[member] = _members[member].Without(assignment.Revoked[member]).And(assignment.Added[member]);
        return assignment;
    }
}
