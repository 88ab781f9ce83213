using static Barnabas.Testing.Tests.Formation.FormationWorld;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>A dynamic quorum whose controllers all get new addresses while they are stopped.</summary>
public sealed class MovedVotersTests
{
    private static readonly string First = $"controller.quorum.bootstrap.servers={ControllerOf(1)}";

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public void The_voters_find_each_other_through_the_bootstrap_servers_and_store_their_addresses(int seed, int restarted)
    {
        var world = new FormationWorld(seed);
        var voters = Grow(world);
        var broker = world.Add(4, $"{First}\nprocess.roles=broker\nlisteners=PLAINTEXT://node-4:9092");
        world.Serve(broker);
        broker.Kill();
        Move(voters, NewAddresses);
        broker.Configure($"controller.quorum.bootstrap.servers={NewAddressOf(1)}");

        world.Serve([.. voters[..restarted], broker]);
        world.Serve(voters[restarted..]);

        world.Until(() => broker.Node!.Core.Quorum.Raft.Describe().VoterNodes.Voters.All(voter => voter.Value.Endpoints[0].Port == 7000 + voter.Key));
    }

    [Theory]
    [InlineData(1)]
    [LongScenarioData(2)]
    public void The_voter_with_the_longest_log_finds_the_others_if_it_is_the_only_bootstrap_server(int seed)
    {
        var world = new FormationWorld(seed);
        var voters = Grow(world);
        voters[1].Kill();
        voters[2].Kill();
        world.Advance(2);
        Move(voters, NewAddressOf(1));

        world.Serve(voters);

        world.Until(() => voters[0].Node!.Core.Quorum.Raft.Describe().VoterNodes.Voters.All(voter => voter.Value.Endpoints[0].Port == 7000 + voter.Key));
    }

    [Fact]
    public void A_node_of_another_cluster_or_with_another_directory_is_not_taken_for_a_voter()
    {
        var world = new FormationWorld(seed: 1);
        var voters = Grow(world);
        var otherCluster = world.Add(5, $"node.id=2\ncontroller.quorum.bootstrap.servers={ControllerOf(5)}");
        var otherDirectory = world.Add(6, $"node.id=3\n{First}\ncontroller.quorum.auto.join.enable=false");
        world.Serve(otherCluster);
        voters[2].Kill();
        world.Serve(otherDirectory);
        Move(voters, $"{NewAddressOf(1)},{ControllerOf(5)},{ControllerOf(6)}");

        voters[0].Start();
        world.Advance(15);

        Assert.Null(voters[0].Node);
        Assert.Null(otherDirectory.Failure);
        Assert.Equal(0, world.CountLogged("Found voter"));
    }

    private static string NewAddresses => string.Join(',', Enumerable.Range(1, 3).Select(NewAddressOf));

    private static string NewAddressOf(int machine) => $"node-{machine}:{7000 + machine}";

    private static void Move(Host[] voters, string bootstrapServers)
    {
        foreach (var (index, host) in voters.Index())
        {
            host.Kill();
            host.Configure(
                $"listeners=PLAINTEXT://node-{index + 1}:9092,CONTROLLER://{NewAddressOf(index + 1)}\ncontroller.quorum.bootstrap.servers={bootstrapServers}"
            );
        }
    }

    private static Host[] Grow(FormationWorld world)
    {
        var joining = $"{First}\ncontroller.quorum.auto.join.enable=true";
        Host[] voters = [world.Add(1, First), world.Add(2, joining), world.Add(3, joining)];
        world.Serve(voters);
        world.Until(() => voters.All(host => host.IsVoter));
        world.Advance(5);
        return voters;
    }
}
