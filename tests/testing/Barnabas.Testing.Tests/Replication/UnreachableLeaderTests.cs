using Barnabas.Broker.Replication;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Replication;

public sealed class UnreachableLeaderTests
{
    private readonly ReplicationScenario _scenario = new(5, "leader.imbalance.check.interval.seconds=5");
    private readonly int[] _replicas;

    /// <summary>Makes the preferred leader hand over leadership. It can still connect to its followers.</summary>
    public UnreachableLeaderTests()
    {
        _replicas = [.. Enumerable.Range(1, 5).Where(id => id != _scenario.Cluster.Controller).Take(3)];
        _scenario.Create("words", _replicas);
        _scenario.Produce("words", 1);
        foreach (var id in _replicas[1..])
            _scenario.Cluster.Network.RefuseConnections(NodeOf(id).Machine, NodeOf(_replicas[0]).Machine);
        _scenario.Produce("words", 1);
        Assert.NotEqual(_replicas[0], _scenario.Registration("words").Leader);
    }

    [Fact]
    public void The_replica_is_not_elected_again_until_a_peer_can_connect_to_it()
    {
        var epoch = _scenario.Registration("words").LeaderEpoch;

        _scenario.Advance(90);
        Assert.Equal(epoch, _scenario.Registration("words").LeaderEpoch);

        _scenario.Cluster.Network.Heal();
        _scenario.Await(() => _scenario.Registration("words") is { Isr.Length: 3 } partition && partition.Leader == _replicas[0]);
        _scenario.Produce("words", 1);
    }

    [Fact]
    public void The_replica_rejoins_the_ISR_if_it_is_needed_and_resigns_again_when_it_is_elected()
    {
        NodeOf(_replicas[2]).Kill();
        _scenario.Await(() => _scenario.Registration("words").Isr.Contains(_replicas[0]));
        _scenario.Await(() => _scenario.Registration("words").Leader == _replicas[0]);
        _scenario.Await(() => _scenario.Registration("words").Leader == _replicas[1], seconds: 6);
        _scenario.Produce("words", 1);

        _scenario.Await(() => _scenario.Registration("words").Isr.Length == 2);
        NodeOf(_replicas[1]).Kill();
        _scenario.Advance(20);
        Assert.Equal(_replicas[0], _scenario.Registration("words").Leader);
    }

    [Fact]
    public void Without_reports_from_its_peers_the_replica_is_eligible_after_a_backoff_that_doubles()
    {
        var partition = _scenario.Registration("words");
        var first = Handover.Begin(null, nowMs: 0, leaderEpoch: 0);
        var second = Handover.Begin(first, nowMs: 100_000, leaderEpoch: 2);

        Assert.Equal([true, false], [IsIneligible(first, -1, 59_000), IsIneligible(first, -1, 60_000)]);
        Assert.Equal([true, false], [IsIneligible(second, -1, 219_000), IsIneligible(second, -1, 220_000)]);
        Assert.True(IsIneligible(first, failedAtMs: 500_000, 501_000));

        bool IsIneligible(Handover handover, long failedAtMs, long nowMs) => handover.IsIneligible(partition, _replicas[0], minIsr: 2, failedAtMs, nowMs);
    }

    private SimulatedNode NodeOf(int id) => _scenario.Cluster.Nodes[id - 1];
}
