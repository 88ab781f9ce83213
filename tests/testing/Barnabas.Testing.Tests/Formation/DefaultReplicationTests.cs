using Barnabas.Client.Admin;
using Barnabas.Client.Stores;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Tests.Controllers;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Testing.Tests.Formation.FormationWorld;

namespace Barnabas.Testing.Tests.Formation;

/// <summary>The replication of new topics follows the cluster, also while its nodes start.</summary>
public sealed class DefaultReplicationTests
{
    private const string MinIsr = "min.insync.replicas";
    private static readonly string Static = $"controller.quorum.voters=1@{ControllerOf(1)},2@{ControllerOf(2)},3@{ControllerOf(3)}";

    private readonly FormationWorld _world = new(seed: 1);

    [Fact]
    public void A_topic_waits_for_a_voter_that_has_never_started()
    {
        Host[] hosts = [_world.Add(1, Static), _world.Add(2, Static), _world.Add(3, Static)];
        var late = hosts[0];
        Array.ForEach(hosts, host => host.Start());
        _world.Until(() => (late = Array.Find(hosts, host => !host.IsFormatted) ?? late).IsFormatted);
        late.Kill();
        _world.Until(() => hosts.Count(host => host.Node is not null) == 2);
        var running = hosts.First(host => host != late);

        Assert.Contains($"have never started: {late.Config.NodeId}.", Create(running).Error?.Message, StringComparison.Ordinal);
        late.Start();

        Assert.Equal(3, Create(running).Value.ReplicationFactor);
    }

    [Fact]
    public void A_topic_waits_for_the_bootstrap_servers_that_will_join()
    {
        var joining = $"controller.quorum.bootstrap.servers={ControllerOf(1)},{ControllerOf(2)},{ControllerOf(3)}\ncontroller.quorum.auto.join.enable=true";
        var first = _world.Add(1, $"controller.quorum.bootstrap.servers={ControllerOf(1)}");
        _world.Serve(first);
        first.Kill();
        first.Configure(joining);
        _world.Serve(first, _world.Add(2, joining));

        Assert.Equal(ErrorCode.InvalidReplicationFactor, Create(first).Error?.ErrorCode);
        _world.Add(3, joining).Start();

        Assert.Equal(3, Create(first).Value.ReplicationFactor);
    }

    [Theory]
    [InlineData(null, "2")]
    [InlineData("1", "1")]
    public void A_topic_that_precedes_the_other_brokers_of_a_dedicated_controller_gets_three_replicas(string? ownMinIsr, string minIsr)
    {
        var quorum = $"controller.quorum.voters=1@{ControllerOf(1)}";
        _world.Add(1, $"{quorum}\nprocess.roles=controller\nlisteners=CONTROLLER://{ControllerOf(1)}").Start();
        Host[] brokers = [.. ((int[])[2, 3, 4]).Select(id => _world.Add(id, $"{quorum}\nprocess.roles=broker\nlisteners=PLAINTEXT://node-{id}:9092"))];
        _world.Serve(brokers[0]);
        var configs = ownMinIsr is null ? [] : new Dictionary<string, string?> { [MinIsr] = ownMinIsr };
        _world.Administer(brokers[0], admin => admin.CreateTopicsAsync([
                new NewTopic
                {
                    Name = "orders",
                    PartitionCount = 2,
                    Configs = configs,
                },
            ]));

        _world.Serve(brokers[1..]);

        _world.Until(() => brokers[0].Image.Topics.Find("orders")!.Partitions.All(pair => pair.Value is { Isr.Length: 3, IsReassigning: false }));
        Assert.Equal(minIsr, Describe(brokers[0], new(ConfigResourceType.Topic, "orders"), MinIsr));
    }

    [Fact]
    public void The_topic_of_a_service_gains_replicas_on_the_brokers_that_start_after_it()
    {
        var quorum = $"controller.quorum.voters=1@{ControllerOf(1)}";
        var first = _world.Add(1, quorum);
        _world.Serve(first);
        var topic = new NewTopic
        {
            Name = "configs",
            PartitionCount = 2,
            ReplicationFactor = 3,
            Configs = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" },
        };
        var store = new StoreTopic("config.storage", topic, null!, (message, cause) => new InvalidOperationException(message, cause))
        {
            Service = "cluster",
            Member = "worker",
            TopicSetting = "config.storage.topic",
            Remedy = "",
            LimitsReplicasToBrokers = true,
        };
        Host[] late = [.. ((int[])[2, 3]).Select(id => _world.Add(id, $"{quorum}\nprocess.roles=broker\nlisteners=PLAINTEXT://node-{id}:9092"))];
        List<int> inSync = [];

        _world.Administer(first, async admin =>
        {
            await using var growth = (await InternalTopic.EnsureAsync(admin, store, NullLogger.Instance, default)).Growth;
            Array.ForEach(late, host => host.Start());
            await Task.Delay(TimeSpan.FromSeconds(25), admin.Cluster.Time);
            inSync.AddRange((await admin.DescribeTopicsAsync([topic.Name]))[topic.Name].Value.Partitions.Select(one => one.InSyncReplicas.Count));
        });

        Assert.Equal([3, 3], inSync);
        Assert.Equal("2", Describe(first, new(ConfigResourceType.Topic, topic.Name), MinIsr));
    }

    [Theory]
    [InlineData(null, "2")]
    [InlineData("1", "1")]
    [InlineData("3", "2")]
    public void A_dedicated_controller_respects_the_minimum_in_the_files_of_the_brokers(string? inFiles, string minIsr)
    {
        var cluster = new DedicatedCluster(3, brokerProperties: inFiles is null ? [] : [(MinIsr, inFiles)]).Begin();
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "new",
            NumPartitions = -1,
            ReplicationFactor = -1,
        };

        var created = cluster.Send(new CreateTopicsRequest { Topics = [topic], TimeoutMs = 30_000 }).Topics[0];

        Assert.Equal((3, minIsr), (created.ReplicationFactor, created.Configs!.Single(config => config.Name == MinIsr).Value));
    }

    [Fact]
    public void Described_configurations_have_the_values_that_apply()
    {
        var a = _world.Add(1, Static);
        _world.Serve(a, _world.Add(2, Static), _world.Add(3, Static));
        Assert.True(Create(a).IsSuccess);
        ConfigResource topic = new(ConfigResourceType.Topic, "orders");
        ConfigResource all = new(ConfigResourceType.Broker, "");

        Assert.Equal("3", Describe(a, new(ConfigResourceType.Broker, "1"), "default.replication.factor"));
        Assert.Equal("2 = 2 1 2", Describe(a, topic, MinIsr, includesSynonyms: true));
        _world.Administer(a, admin =>
            admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [all] = [new(MinIsr, AlterConfigOperation.Set, "1")] }
            )
        );

        Assert.Equal(("1", "1 = 1 1"), (Describe(a, all, MinIsr), Describe(a, topic, MinIsr, includesSynonyms: true)));
    }

    private Outcome<CreatedTopic> Create(Host host)
    {
        List<Outcome<CreatedTopic>> outcomes = [];
        _world.Administer(host, async admin => outcomes.AddRange((await admin.CreateTopicsAsync([new NewTopic { Name = "orders" }])).Values));
        return outcomes.Single();
    }

    private string? Describe(Host host, ConfigResource resource, string key, bool includesSynonyms = false)
    {
        List<ConfigEntry> entries = [];
        _world.Advance(2);
        _world.Administer(host, async admin => entries.AddRange((await admin.DescribeConfigsAsync([resource], includeSynonyms: true))[resource].Value));
        var entry = entries.Single(one => one.Name == key);
        return includesSynonyms ? $"{entry.Value} = {string.Join(' ', entry.Synonyms.Select(synonym => synonym.Value))}" : entry.Value;
    }
}
