using Barnabas.Metadata.Formatting;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using static Barnabas.Testing.Tests.Formation.FormationWorld;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>Upgrading a static quorum to kraft.version 1, and nodes whose configuration differs from the voter set.</summary>
public sealed class VoterSetTests
{
    private const string IgnoredWarning = "controller.quorum.voters does not set the voters";
    private static readonly int[] Ids = [1, 2, 3];
    private static readonly string Static = $"controller.quorum.voters={string.Join(',', Ids.Select(id => $"{id}@{ControllerOf(id)}"))}";

    private readonly FormationWorld _world = new(seed: 1);

    [Fact]
    public void The_KRaft_version_upgrade_stores_all_voter_directory_ids_and_keeps_the_leader()
    {
        var hosts = Serve(Static);
        var leader = hosts[0].Node!.Core.Quorum.Raft.LeaderAndEpoch;

        Assert.Equal(ErrorCode.None, Upgrade(hosts[0]).ErrorCode);

        Assert.Equal(Keys(hosts), StoredKeys(hosts[0]));
        _world.Advance(10);
        Assert.Equal(leader, hosts[0].Node!.Core.Quorum.Raft.LeaderAndEpoch);
        hosts[1].Kill();
        _world.Serve(hosts[1]);
        _world.Advance(10);
        Assert.Equal((0, 0), (_world.CountLogged(IgnoredWarning), _world.CountLogged("Another running controller")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_KRaft_version_upgrade_is_rejected_until_all_voter_directory_ids_are_known(bool validateOnly)
    {
        var hosts = Serve(Static);
        foreach (var host in hosts)
            host.Kill();
        _world.Serve(hosts[0], hosts[1]);

        var response = Upgrade(hosts[0], validateOnly);

        Assert.Equal(ErrorCode.InvalidUpdateVersion, response.ErrorCode);
        Assert.Contains("directory ids of the voters [3]", response.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(0, hosts[0].Node!.Core.Quorum.Raft.KRaftVersion);
        _world.Serve(hosts[2]);
        Assert.Equal(ErrorCode.None, Upgrade(hosts[0], validateOnly).ErrorCode);
    }

    [Fact]
    public void Voters_stored_without_a_directory_ID_update_their_entries()
    {
        var hosts = Ids.Select(id => _world.Add(id, $"controller.quorum.bootstrap.servers={string.Join(',', Ids.Select(ControllerOf))}")).ToArray();
        foreach (var host in hosts)
        {
            // The first leader writes its list to the log, where only its own entry has a directory.
            var voters = Ids.Select(id => $"{id}@{ControllerOf(id)}:{(id == host.Config.NodeId ? new Uuid(7, id) : Uuid.Zero)}");
            new StorageFormatter(host.Disk, new ManualTimeProvider(DateTimeOffset.UnixEpoch), new Random(host.Config.NodeId), TextWriter.Null).Run(
                new StorageFormatOptions
                {
                    Config = host.Config,
                    ClusterId = "MkU3OEVBNTcwNTJENDM2Qg",
                    InitialControllers = string.Join(',', voters),
                }
            );
        }

        _world.Serve(hosts);

        _world.Until(() => hosts.All(host => StoredKeys(host).SequenceEqual(Keys(hosts))));
        Assert.Equal(0, _world.CountLogged("Another running controller"));
    }

    [Fact]
    public void A_controller_warns_if_its_static_voters_differ_from_the_stored_voters()
    {
        var hosts = Serve(Static);
        Upgrade(hosts[0]);
        _world.Advance(2);
        hosts[0].Kill();

        hosts[0].Configure(Static.Replace(ControllerOf(3), "node-3:9999", StringComparison.Ordinal));
        _world.Serve(hosts[0]);

        Assert.Equal(1, _world.CountLogged(IgnoredWarning));
    }

    [Fact]
    public void A_broker_uses_the_reconfigured_address_of_the_only_voter_after_the_KRaft_version_upgrade()
    {
        var voters = $"controller.quorum.voters=1@{ControllerOf(1)}";
        var (controller, broker) = (_world.Add(1, voters), _world.Add(2, $"{voters}\n{BrokerOnly(2)}"));
        _world.Serve(controller, broker);
        Assert.Equal(ErrorCode.None, Upgrade(broker).ErrorCode);
        _world.Advance(2);
        controller.Kill();
        broker.Kill();

        controller.Configure("controller.quorum.voters=1@node-1:9999\nlisteners=PLAINTEXT://node-1:9092,CONTROLLER://node-1:9999");
        broker.Configure("controller.quorum.voters=1@node-1:9999");
        _world.Serve(controller, broker);

        Assert.Equal(0, _world.CountLogged(IgnoredWarning));
    }

    /// <summary>The configuration that ZooKeeper-era files translate to, if zookeeper.connect lists one of three servers.</summary>
    [Fact]
    public void A_broker_finds_the_leader_through_the_second_listener_of_a_follower()
    {
        var hosts = Ids.Select(id =>
                _world.Add(
                    id,
                    $"""
                    {Static}
                    listeners=PLAINTEXT://node-{id}:9092,CONTROLLER://{ControllerOf(id)},CLIENT://node-{id}:2181
                    controller.listener.names=CONTROLLER,CLIENT
                    """
                )
            )
            .ToArray();
        _world.Serve(hosts);
        var leader = hosts[0].Node!.Core.Quorum.Raft.LeaderAndEpoch.LeaderId!.Value;
        var broker = _world.Add(4, $"controller.quorum.voters=3000@node-{(leader % 3) + 1}:2181\n{BrokerOnly(4)}");

        _world.Serve(broker);
        var raft = broker.Node!.Core.Quorum.Raft;
        Assert.Equal(leader, raft.LeaderAndEpoch.LeaderId);
        hosts[leader - 1].Kill();

        _world.Until(() => raft.LeaderAndEpoch.LeaderId is { } next && next != leader);
        Assert.Equal(ErrorCode.None, Upgrade(broker, level: 0).ErrorCode);
    }

    [Fact]
    public void A_voter_without_the_controller_role_warns()
    {
        var hosts = Serve(Static);
        Upgrade(hosts[0]);
        _world.Advance(2);
        hosts[2].Kill();

        hosts[2].Configure($"{BrokerOnly(3)}\ncontroller.quorum.voters=\ncontroller.quorum.bootstrap.servers={ControllerOf(1)},{ControllerOf(2)}");
        _world.Serve(hosts[2]);

        Assert.Equal(1, _world.CountLogged("Node 3 is a voter, but cannot vote without the controller role"));
    }

    [Fact]
    public void An_unregistered_broker_logs_that_it_must_be_restarted()
    {
        var hosts = Serve(Static);

        Assert.Equal(ErrorCode.None, _world.Send(hosts[0], new UnregisterBrokerRequest { BrokerId = 3 }).ErrorCode);
        _world.Advance(10);

        Assert.Equal(1, _world.CountLogged("Restart it to register again"));
    }

    private static string BrokerOnly(int id) => $"process.roles=broker\nlisteners=PLAINTEXT://node-{id}:9092";

    private static ReplicaKey[] Keys(Host[] hosts) => [.. hosts.Select(host => host.Node!.Core.Quorum.Raft.Self.Key)];

    private static ReplicaKey[] StoredKeys(Host host) => [.. host.Node!.Core.Quorum.Raft.Describe().VoterNodes.Voters.Values.Select(voter => voter.Key)];

    private Host[] Serve(string lines)
    {
        var hosts = Ids.Select(id => _world.Add(id, lines)).ToArray();
        _world.Serve(hosts);
        _world.Advance(2);
        return hosts;
    }

    private UpdateFeaturesResponse Upgrade(Host host, bool validateOnly = false, short level = 1) =>
        _world.Send(
            host,
            new UpdateFeaturesRequest
            {
                TimeoutMs = 30_000,
                ValidateOnly = validateOnly,
                FeatureUpdates =
                [
                    new()
                    {
                        Feature = "kraft.version",
                        MaxVersionLevel = level,
                        UpgradeType = 1,
                    },
                ],
            }
        );
}
