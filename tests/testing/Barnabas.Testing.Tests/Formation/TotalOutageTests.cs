using Barnabas.Client.Admin;
using static Barnabas.Testing.Tests.Formation.FormationWorld;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>Three combined nodes crash at the same time, so no controller sees the order of the failures.</summary>
public sealed class TotalOutageTests
{
    private readonly FormationWorld _world = new(seed: 1);

    public static TheoryData<int, int, bool> Cases =>
        [
            .. from missing in (int[])[1, 2, 3]
            from start in ((int Seconds, bool Restarts)[])[(0, false), (3, false), (15, false), (0, true)]
            select (missing, start.Seconds, start.Restarts),
        ];

    [Theory]
    [MemberData(nameof(Cases))]
    public void All_partitions_get_a_leader_after_the_configured_wait_if_one_node_stays_down(int missing, int secondsBetweenStarts, bool restartsAgain)
    {
        var voters = string.Join(',', Enumerable.Range(1, 3).Select(id => $"{id}@{ControllerOf(id)}"));
        Host[] hosts = [.. Enumerable.Range(1, 3).Select(id => _world.Add(id, $"controller.quorum.voters={voters}\nbarnabas.election.replica.wait.ms=10000"))];
        _world.Serve(hosts);
        var topic = new NewTopic
        {
            Name = "orders",
            PartitionCount = 3,
            ReplicationFactor = 3,
            Configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "2" },
        };
        _world.Administer(hosts[0], admin => admin.CreateTopicsAsync([topic]));
        _world.Advance(5);
        Array.ForEach(hosts, host => host.Kill());

        Host[] returning = [.. hosts.Where(host => host.Config.NodeId != missing)];
        returning[0].Start();
        _world.Advance(secondsBetweenStarts);
        _world.Serve(returning[1]);
        if (restartsAgain)
        {
            _world.Advance(5);
            Array.ForEach(returning, host => host.Kill());
            _world.Serve(returning);
        }
        _world.Advance(25);

        Assert.All(returning[0].Image.Topics.Find("orders")!.Partitions, partition => Assert.Equal(2, partition.Value.Isr.Length));
    }
}
