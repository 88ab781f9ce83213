using Barnabas.Client.Admin;
using static Barnabas.Testing.Tests.Formation.FormationWorld;
using ConfigResource = Barnabas.Metadata.Image.ConfigResource;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>Automatic formatting never creates a second cluster or outvotes a node with data.</summary>
public sealed class FormationTests
{
    private static readonly string First = $"controller.quorum.bootstrap.servers={ControllerOf(1)}";
    private static readonly string Joining = $"{First}\ncontroller.quorum.auto.join.enable=true";
    private static readonly string Static = $"controller.quorum.voters=1@{ControllerOf(1)},2@{ControllerOf(2)},3@{ControllerOf(3)}";

    private readonly FormationWorld _world = new(seed: 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_first_node_rejoins_as_a_voter_after_its_disk_is_replaced(bool keepsRecord)
    {
        var (a, b, c) = GrowFromFirstNode();
        Assert.Equal(1, _world.CountLogged("lists only itself"));
        (keepsRecord ? (Action)a.ReplaceDataDisk : a.ReplaceMachine)();

        _world.Serve(a);

        Assert.Equal(b.Node!.ClusterId, a.Node!.ClusterId);
        _world.Until(() => a.IsVoter);
        _world.Advance(2);
        c.Kill();
        CreateTopic(a);
    }

    [Fact]
    public void The_first_node_does_not_format_an_empty_disk_while_its_cluster_is_down()
    {
        var (a, b, c) = GrowFromFirstNode();
        b.Kill();
        c.Kill();
        a.ReplaceDataDisk();

        a.Start();

        _world.Until(() => a.Failure is not null);
        Assert.Contains("list them in controller.quorum.bootstrap.servers", a.Failure!.Message, StringComparison.Ordinal);
        Assert.False(a.IsFormatted);
        a.Configure($"{First},{ControllerOf(2)},{ControllerOf(3)}");
        _world.Serve(a, b, c);
        _world.Until(() => a.IsVoter);
        Assert.Equal(b.Node!.ClusterId, a.Node!.ClusterId);
    }

    [Fact]
    public void A_node_that_lost_its_record_and_formed_a_second_cluster_stops_until_it_is_emptied()
    {
        var (a, b, _) = GrowFromFirstNode();
        a.ReplaceMachine();
        _world.Network.CutOff(a.Machine);
        _world.Serve(a);

        _world.Network.Heal();

        _world.Until(() => a.Failure is not null);
        Assert.Contains($"is a voter of cluster {b.Node!.ClusterId}", a.Failure!.Message, StringComparison.Ordinal);
        _world.Network.CutOff(a.Machine);
        a.Start();
        _world.Until(() => a.Failure is not null);
        Assert.Contains("/data/second-cluster", a.Failure.Message, StringComparison.Ordinal);

        _world.Network.Heal();
        a.ReplaceDataDisk();
        _world.Serve(a);
        Assert.Equal(b.Node.ClusterId, a.Node!.ClusterId);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Nodes_whose_disks_are_all_empty_create_a_cluster_only_without_their_records(int count)
    {
        var hosts = Enumerable.Range(1, count).Select(id => _world.Add(id, count == 1 ? First : Static)).ToList();
        _world.Serve([.. hosts]);
        var before = hosts[0].Node!.ClusterId;
        hosts.ForEach(host => host.ReplaceDataDisk());

        hosts.ForEach(host => host.Start());

        _world.Until(() => hosts[0].Failure is not null);
        _world.Advance(10);
        Assert.Contains($"held the data of cluster {before}", hosts[0].Failure!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(hosts, host => host.IsFormatted);
        hosts.ForEach(host => host.ReplaceMachine());
        _world.Serve([.. hosts]);
        Assert.NotEqual(before, hosts[0].Node!.ClusterId);
    }

    [Fact]
    public void A_new_installation_finds_the_record_in_the_state_directory()
    {
        var a = _world.Add(1, $"{First}\nbarnabas.membership.dir=");
        a.RecordDirectories = ["/old/logs", "/state"];
        _world.Serve(a);
        a.ReplaceDataDisk();
        a.RecordDirectories = ["/new/logs", "/state"];

        a.Start();

        _world.Until(() => a.Failure is not null);
        Assert.Contains("/state/.log-dirs-", a.Failure!.Message, StringComparison.Ordinal);
        Assert.False(a.IsFormatted);
    }

    [Fact]
    public void The_only_controller_of_several_brokers_does_not_format_an_empty_disk()
    {
        var (a, b) = (_world.Add(1, First), _world.Add(2, $"{First}\nprocess.roles=broker\nlisteners=PLAINTEXT://node-2:9092"));
        _world.Serve(a, b);
        a.ReplaceDataDisk();

        a.Start();
        _world.Advance(10);
        Assert.False(a.IsFormatted);

        a.ReplaceMachine();
        a.Start();
        _world.Advance(10);
        Assert.False(a.IsFormatted);
        Assert.NotEqual(0, _world.CountLogged("uses this address as a controller"));
    }

    [Fact]
    public void A_cluster_id_mismatch_with_the_controller_fails_startup_without_formatting()
    {
        var (a, b) = (_world.Add(1, First), _world.Add(2, $"{Joining}\nbarnabas.cluster.id=MkU3OEVBNTcwNTJENDM2Qk"));
        _world.Serve(a);

        b.Start();

        _world.Until(() => b.Failure is not null);
        Assert.Contains(a.Node!.ClusterId, b.Failure!.Message, StringComparison.Ordinal);
        Assert.False(b.IsFormatted);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public void Two_static_voters_with_empty_disks_wait_for_the_voter_that_has_the_data(int seed, int survivor)
    {
        var world = new FormationWorld(seed);
        Host[] hosts = [world.Add(1, Static), world.Add(2, Static), world.Add(3, Static)];
        world.Serve(hosts);
        world.Administer(hosts[0], admin => admin.CreateTopicsAsync([new NewTopic { Name = "orders" }]));
        world.Until(() => hosts.All(host => host.Image.Topics.Find("orders") is not null));
        hosts[survivor].Kill();
        var empty = hosts.Where(host => host != hosts[survivor]).ToList();
        empty.ForEach(host => host.ReplaceMachine());

        empty.ForEach(host => host.Start());
        world.Advance(30);

        Assert.DoesNotContain(empty, host => host.IsFormatted);
        hosts[survivor].Start();
        world.Until(() => hosts.All(host => host.Node is not null && host.Image.Topics.Find("orders") is not null));
    }

    [Fact]
    public void An_empty_static_voter_waits_while_a_voter_is_down_and_no_leader_exists()
    {
        var (a, b, c) = (_world.Add(1, Static), _world.Add(2, Static), _world.Add(3, Static));
        _world.Serve(a, b, c);
        b.Kill();
        a.ReplaceMachine();
        _world.Advance(10);

        a.Start();
        _world.Advance(30);

        Assert.False(a.IsFormatted);
        _world.Serve(b);
        _world.Until(() => a.Node is not null);
        _world.Advance(2);
        c.Kill();
        CreateTopic(a);
    }

    [Fact]
    public void A_second_controller_with_the_same_id_does_not_evict_a_running_voter()
    {
        var (_, _, c) = GrowFromFirstNode();
        var joins = _world.CountLogged("is now a voter of the metadata quorum");

        _world.Add(4, $"{Joining}\nnode.id=3").Start();
        _world.Advance(30);

        Assert.True(c.IsVoter);
        Assert.Equal((joins, 1), (_world.CountLogged("is now a voter of the metadata quorum"), _world.CountLogged("Give each node its own node.id")));
    }

    [Fact]
    public void Internal_topics_gain_replicas_as_the_cluster_grows()
    {
        var a = _world.Add(1, First);
        _world.Serve(a);
        CreateInternalTopics(a);
        Assert.Equal("1", MinIsr(a));

        _world.Serve(_world.Add(2, Joining));
        _world.Until(() => HasReplicas(a, 2));
        Assert.Equal("1", MinIsr(a));
        _world.Serve(_world.Add(3, Joining), _world.Add(4, Joining));

        _world.Until(() => HasReplicas(a, 3) && MinIsr(a) == "2");
        _world.Until(() => a.Image.Configs.ConfigsOf(ConfigResource.ForTopic("__consumer_offsets")).ContainsKey("min.insync.replicas"));
        Assert.Equal(0, _world.CountLogged("have only one replica"));
    }

    [Fact]
    public void An_explicit_replication_factor_is_kept_with_a_warning()
    {
        const string Explicit = "\noffsets.topic.replication.factor=1\ntransaction.state.log.replication.factor=1";
        var a = _world.Add(1, First + Explicit);
        _world.Serve(a, _world.Add(2, Joining + Explicit));

        CreateInternalTopics(a);
        _world.Advance(10);

        Assert.True(HasReplicas(a, 1));
        Assert.Equal(2, _world.CountLogged("4 partitions of __consumer_offsets have only one replica"));
    }

    private static string MinIsr(Host host) => host.Image.Configs.ConfigsOf(ConfigResource.ForTopic("__transaction_state"))["min.insync.replicas"];

    private static bool HasReplicas(Host host, int count) =>
        ((string[])["__consumer_offsets", "__transaction_state"])
            .SelectMany(topic => host.Image.Topics.Find(topic)!.Partitions)
            .All(pair => pair.Value.Replicas.Length == count && pair.Value.Isr.Length == count);

    private (Host, Host, Host) GrowFromFirstNode()
    {
        var (a, b, c) = (_world.Add(1, First), _world.Add(2, Joining), _world.Add(3, Joining));
        _world.Serve(a, b, c);
        _world.Until(() => b.IsVoter && c.IsVoter);
        _world.Advance(2);
        return (a, b, c);
    }

    private void CreateTopic(Host host)
    {
        _world.Advance(5);
        _world.Administer(host, admin => admin.CreateTopicsAsync([new NewTopic { Name = "orders" }]));
        _world.Until(() => host.Image.Topics.Find("orders") is not null);
    }

    private void CreateInternalTopics(Host host) => _world.Administer(host, async admin =>
        {
            await admin.DescribeConsumerGroupsAsync(["group"]);
            await admin.DescribeTransactionsAsync(["transaction"]);
        });
}
