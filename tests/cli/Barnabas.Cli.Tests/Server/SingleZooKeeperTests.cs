using Barnabas.Broker.Node;
using Barnabas.Cli.Tests.Support;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Server;
using Barnabas.Server.ZooKeeper;
using Barnabas.Storage.Disks;
using Barnabas.Testing;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Brokers whose zookeeper.connect lists one server.</summary>
public sealed class SingleZooKeeperTests
{
    private const string Secured = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer";

    private readonly MemoryTransport _transport = new(TimeProvider.System);
    private readonly MemoryDisk _disk = new(TimeProvider.System);

    [Fact]
    public async Task Three_brokers_share_one_controller_and_a_broker_does_not_take_the_controller_role_while_that_controller_is_down()
    {
        await using (var controller = await StartControllerAsync())
        {
            await using var a = await StartBrokerAsync(0);
            await using var b = await StartBrokerAsync(1);
            await using var c = await StartBrokerAsync(2);
            Assert.All([a, b, c], broker => Assert.Equal(controller.ClusterId, broker.ClusterId));
        }

        Assert.False((await ResolveAsync(0, "localhost:2181")).Config.IsController);
    }

    [Theory]
    [InlineData("zookeeper:2181", false)]
    [InlineData("10.0.0.1/kafka", false)]
    [InlineData("localhost:2181", true)]
    public async Task A_new_broker_waits_for_the_controller_if_the_ZooKeeper_address_is_remote_or_its_server_is_starting(string connect, bool isStarting)
    {
        var (config, warning) = await ResolveAsync(0, connect, isStarting: isStarting);

        Assert.Equal((false, 2181, null), (config.IsController, Assert.Single(config.QuorumVoters).Port, warning));
    }

    [Theory]
    [InlineData("localhost:2181")]
    [InlineData("127.0.0.1")]
    [InlineData("[::1]:2181/kafka")]
    public async Task A_new_broker_runs_alone_with_a_warning_if_nothing_listens_on_loopback(string connect)
    {
        var (config, warning) = await ResolveAsync(0, connect);

        Assert.True(config.IsCombined);
        Assert.Contains("nothing listens", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_broker_with_existing_single_node_data_stays_in_combined_mode(bool hasBootstrapSnapshot)
    {
        await (await StartBrokerAsync(0)).DisposeAsync();
        if (!hasBootstrapSnapshot)
            Assert.True(_disk.DeleteFile("/data0/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"));
        await using var controller = await StartControllerAsync();

        Assert.True((await ResolveAsync(0, "localhost:2181")).Config.IsCombined);
        Assert.True((await ResolveAsync(0, "zookeeper:2181")).Config.IsCombined);
    }

    [Fact]
    public async Task A_secured_broker_does_not_use_an_unsecured_controller()
    {
        await using var controller = await StartControllerAsync();

        Assert.False((await ResolveAsync(0, "localhost:2181", Secured)).Config.GetBoolean("barnabas.controller.listener.enable"));
        var error = await Assert.ThrowsAsync<HostException>(() => ResolveAsync(0, "zookeeper:2181", Secured));
        Assert.Contains("would default to PLAINTEXT", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("zookeeper:2181")]
    [InlineData("a:2181,b:2181")]
    public async Task A_ZooKeeper_era_broker_uses_the_single_node_defaults_only_if_it_already_has_single_node_data(string connect)
    {
        var defaults = PropertiesFile.Parse(
            """
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:0
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@localhost:9093
            log.dirs=/data
            barnabas.format.empty.directories=true
            """
        );
        var (configured, cancellation) = (PropertiesFile.Parse($"broker.id=1\nzookeeper.connect={connect}"), TestContext.Current.CancellationToken);
        var zooKeeper = new SingleZooKeeper(_transport, _disk, TimeProvider.System, Jvm.With(""), _ => false);
        Assert.True((await zooKeeper.ResolveWithDefaultsAsync(configured, defaults, cancellation)).Config is { IsController: false, LogDirs: ["/data"] });

        var single = await BrokerNode.StartAsync(
            BrokerConfig.Create(defaults),
            _transport,
            _disk,
            TimeProvider.System,
            new Random(1),
            NullLoggerFactory.Instance,
            cancellation
        );
        await single.DisposeAsync();

        Assert.Null((await zooKeeper.ResolveWithDefaultsAsync(configured, defaults, cancellation)).Config);
    }

    private async Task<(BrokerConfig Config, string? Warning)> ResolveAsync(int id, string connect, string lines = "", bool isStarting = false)
    {
        var written = PropertiesFile.Parse(
            $"broker.id={id}\nlisteners=PLAINTEXT://localhost:{9092 + id}\nlog.dirs=/data{id}\nzookeeper.connect={connect}\n{lines}"
        );
        var (time, jvm) = (new ManualTimeProvider(DateTimeOffset.UnixEpoch), Jvm.With(""));
        var resolving = new SingleZooKeeper(_transport, _disk, time, jvm, _ => isStarting).ResolveAsync(
            "server.properties",
            written,
            NodeConfiguration.Create(written, new Dictionary<string, string>(), jvm),
            TestContext.Current.CancellationToken
        );
        while (!resolving.IsCompleted)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }
        return await resolving;
    }

    private async Task<BrokerNode> StartBrokerAsync(int id) =>
        await BrokerNode.StartAsync(
            (await ResolveAsync(id, "localhost:2181")).Config,
            _transport,
            _disk,
            TimeProvider.System,
            new Random(id),
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken
        );

    private Task<ControllerNode> StartControllerAsync() =>
        ControllerNode.StartAsync(
            BrokerConfig.Create(ZooKeeperFile.Translate("zookeeper.properties", PropertiesFile.Parse("dataDir=/zookeeper\nclientPortAddress=localhost"))),
            _transport,
            _disk,
            TimeProvider.System,
            new Random(9),
            NullLoggerFactory.Instance,
            TestContext.Current.CancellationToken
        );
}
