using Barnabas.Broker.Node;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Server;
using Barnabas.Server.Container;
using Barnabas.Server.ZooKeeper;
using Barnabas.Storage.Disks;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Cli.Tests.Server;

/// <summary>Containers that set zookeeper.connect, and the stand-in that they connect to.</summary>
public sealed class ContainerQuorumTests
{
    private const string Secured = "KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer";

    private readonly MemoryTransport _transport = new(TimeProvider.System);
    private readonly MemoryDisk _disk = new(TimeProvider.System);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Brokers_get_distinct_stable_ids_and_a_second_chroot_is_rejected()
    {
        await using var standIn = await StartStandInAsync();
        var id = (await ResolveAsync(9092)).NodeId;

        Assert.Equal(id, (await ResolveAsync(9092)).NodeId);
        Assert.NotEqual(id, (await ResolveAsync(9094)).NodeId);
        await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9095, "KAFKA_ZOOKEEPER_CONNECT=localhost:2181/other"));
    }

    [Fact]
    public async Task A_secured_broker_runs_alone_and_further_brokers_are_rejected()
    {
        await using var standIn = await StartStandInAsync();

        Assert.False((await ResolveAsync(9092, Secured)).GetBoolean(BrokerConfig.ControllerListenerEnable));
        await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9094, Secured));
        await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9094));
    }

    [Fact]
    public async Task The_topic_settings_of_a_broker_apply_although_the_controller_is_remote()
    {
        await using var standIn = await StartStandInAsync();
        var config = await ResolveAsync(9092, "KAFKA_NUM_PARTITIONS=3\nKAFKA_DELETE_TOPIC_ENABLE=false");
        await using var broker = await BrokerNode.StartAsync(
            config,
            _transport,
            _disk,
            TimeProvider.System,
            new Random(1),
            NullLoggerFactory.Instance,
            Cancellation
        );
        await using var admin = new AdminClient(
            new AdminClientOptions { BootstrapServers = ["localhost:9092"] },
            ClientEnvironment.ForProgram() with
            {
                Transport = _transport,
            }
        );

        Assert.Equal(3, (await admin.CreateTopicsAsync([new NewTopic { Name = "a" }], cancellationToken: Cancellation))["a"].Value.PartitionCount);
        Assert.Equal(ErrorCode.TopicDeletionDisabled, (await admin.DeleteTopicsAsync(["a"], cancellationToken: Cancellation))["a"].Error?.ErrorCode);
    }

    [Fact]
    public async Task The_stand_in_responds_to_a_command_that_arrives_in_parts()
    {
        await using var standIn = await StartStandInAsync();
        await using var connection = await _transport.ConnectAsync("localhost", 2181, Cancellation);
        await connection.SendAsync(["ru"u8.ToArray()], Cancellation);
        await connection.SendAsync(["ok\n"u8.ToArray()], Cancellation);
        var response = new byte[4];

        Assert.Equal(4, await connection.ReceiveAsync(response, Cancellation));
        Assert.Equal("imok"u8.ToArray(), response);
    }

    [Fact]
    public async Task Apache_ZooKeeper_fails_startup_with_advice()
    {
        await using var listener = await _transport.ListenAsync("localhost", 2181);
        var resolving = ResolveAsync(9092, Secured);
        await using (var connection = await listener.AcceptAsync(Cancellation))
        {
            Assert.Equal(4, await connection.ReceiveAsync(new byte[4], Cancellation));
            await connection.SendAsync(["Zookeeper version: 3.8.0\n"u8.ToArray()], Cancellation);
        }

        Assert.Contains("is an Apache ZooKeeper", (await Assert.ThrowsAsync<HostException>(() => resolving)).Message, StringComparison.Ordinal);
    }

    private Task<BrokerConfig> ResolveAsync(int port, string more = "")
    {
        var variables = PropertiesFile.Parse($"KAFKA_ZOOKEEPER_CONNECT=localhost:2181\nKAFKA_LISTENERS=PLAINTEXT://localhost:{port}\n{more}");
        var setup = ContainerSettings.Read(new ContainerHost(variables, [], _ => false, _ => ""), Jvm.With(""));
        var zooKeeper = new SingleZooKeeper(_transport, _disk, TimeProvider.System, setup.Jvm, _ => false);
        var quorum = new ContainerQuorum(zooKeeper, new ZooKeeperProbe(_transport, TimeProvider.System, TextWriter.Null), _disk);
        return quorum.ResolveAsync(setup, StartVerb.Defaults("localhost:9092", $"/data{port}"), Cancellation);
    }

    private Task<ControllerNode> StartStandInAsync() =>
        ControllerNode.StartAsync(
            BrokerConfig.Create(ZooKeeperFile.Translate("test", PropertiesFile.Parse("dataDir=/zookeeper\nclientPortAddress=localhost"))),
            new FourLetterTransport(_transport, new FourLetterWords(_disk, "/zookeeper", hasController: true, TimeProvider.System)),
            _disk,
            TimeProvider.System,
            new Random(9),
            NullLoggerFactory.Instance,
            Cancellation
        );
}
