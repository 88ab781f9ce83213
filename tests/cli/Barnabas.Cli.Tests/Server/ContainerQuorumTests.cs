using Barnabas.Broker.Node;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Server;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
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

    private const string Sasl = """
        KAFKA_LISTENERS=PLAINTEXT://localhost:9092,SASL_PLAINTEXT://localhost:9093
        KAFKA_SASL_ENABLED_MECHANISMS=PLAIN
        KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=org.apache.kafka.common.security.plain.PlainLoginModule required user_a="p";
        """;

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

    [Theory]
    [InlineData("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", true)]
    [InlineData("KAFKA_CREATE_TOPICS=a:1:2", true)]
    [InlineData("KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256", true)]
    [InlineData("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1", false)]
    [InlineData("KAFKA_MIN_INSYNC_REPLICAS=2\nKAFKA_ZOOKEEPER_SET_ACL=true", false)]
    [InlineData("KAFKA_MIN_INSYNC_REPLICAS=2\nKAFKA_SUPER_USERS=User:admin\n" + Secured, false)]
    [InlineData("KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true\n" + Secured, false)]
    public async Task A_SASL_broker_uses_the_stand_in_only_if_it_needs_it_and_ZooKeeper_was_open(string variables, bool usesStandIn)
    {
        await using var standIn = await StartStandInAsync();

        Assert.Equal(usesStandIn, !(await ResolveAsync(9092, $"{Sasl}\n{variables}")).IsController);
    }

    [Theory]
    [InlineData(Sasl + "\nKAFKA_LISTENERS=SASL_PLAINTEXT://localhost:9092\nKAFKA_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT", "SASL_PLAINTEXT")]
    [InlineData(Secured, "PLAINTEXT")]
    public async Task A_broker_that_rejects_anonymous_clients_uses_the_stand_in_only_by_explicit_choice(string variables, string protocol)
    {
        await using var standIn = await StartStandInAsync();
        var replicated = $"{variables}\nKAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN\nKAFKA_DEFAULT_REPLICATION_FACTOR=2";

        var error = await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9092, replicated));
        Assert.Contains("add CONTROLLER:PLAINTEXT", error.Message, StringComparison.Ordinal);
        var chosen = await ResolveAsync(9092, $"{replicated}\nKAFKA_LISTENER_SECURITY_PROTOCOL_MAP={protocol}:{protocol},CONTROLLER:PLAINTEXT");
        Assert.False(chosen.IsController);
    }

    [Fact]
    public async Task A_SASL_broker_joins_an_existing_cluster_unless_it_protects_its_metadata()
    {
        await using var standIn = await StartStandInAsync();
        await ResolveAsync(9094);

        Assert.False((await ResolveAsync(9092, Sasl)).IsController);
        await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9092, Sasl + "\nKAFKA_ZOOKEEPER_SET_ACL=true"));
    }

    [Fact]
    public async Task A_SASL_broker_does_not_share_a_stand_in_whose_ZooKeeper_required_authentication()
    {
        const string Replicated = Sasl + "\nKAFKA_DEFAULT_REPLICATION_FACTOR=2\nKAFKA_BROKER_ID=";
        await using var standIn = await StartStandInAsync(hasController: false);

        Assert.True((await ResolveAsync(9092, Replicated + 1)).IsController);
        await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9092, Replicated + 2));
    }

    [Fact]
    public async Task A_broker_with_only_SCRAM_and_no_users_exits_if_it_cannot_share_the_stand_in()
    {
        const string Scram = """
            KAFKA_LISTENERS=SASL_PLAINTEXT://localhost:9092
            KAFKA_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT
            KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256
            KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-256
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
            """;
        await using var standIn = await StartStandInAsync(hasController: false);

        Assert.Contains("runs no controller", (await Assert.ThrowsAsync<HostException>(() => ResolveAsync(9092, Scram))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task SCRAM_users_are_created_on_the_stand_in_without_replacing_existing_credentials()
    {
        await using var standIn = await StartStandInAsync();
        var (config, environment) = (await ResolveAsync(9092), ClientEnvironment.ForProgram() with { Transport = _transport });
        await ContainerUsers.CreateAsync(config, [new("SCRAM-SHA-256", "a", "rotated", 5000)], environment, Cancellation);
        await ContainerUsers.CreateAsync(config, [new("SCRAM-SHA-256", "a", "p"), new("SCRAM-SHA-512", "a", "p")], environment, Cancellation);
        await using var admin = new AdminClient(AdminClientOptions.Parse(PropertiesFile.Parse("bootstrap.controllers=localhost:2181")), environment);

        var credentials = (await admin.DescribeUserScramCredentialsAsync(["a"], cancellationToken: Cancellation))["a"].Value;
        Assert.Equal([4096, 5000], credentials.Select(credential => credential.Iterations).Order());
    }

    [Fact]
    public async Task A_broker_with_a_permissive_authorizer_uses_the_stand_in_and_enforces_new_ACLs()
    {
        await using var standIn = await StartStandInAsync();
        var config = await ResolveAsync(9092, Secured + "\nKAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true");
        await using var broker = await StartBrokerAsync(config);
        await using var admin = CreateAdmin();
        await admin.CreateTopicsAsync([new NewTopic { Name = "a" }], cancellationToken: Cancellation);
        await WaitForTopicsAsync(1);
        var acl = new AclBinding(ResourceType.Topic, "a", PatternType.Literal, "User:b", "*", AclOperation.All, AclPermissionType.Allow);

        Assert.False(config.IsController);
        Assert.Null((await admin.CreateAclsAsync([acl], cancellationToken: Cancellation))[acl].Error);
        await WaitForTopicsAsync(0);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await admin.DescribeTopicsAsync(["a"], cancellationToken: Cancellation))["a"].Error?.ErrorCode);

        // The broker applies the controller's changes after the response.
        async Task WaitForTopicsAsync(int count)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while ((await admin.ListTopicsAsync(cancellationToken: timeout.Token)).Count != count)
                await Task.Yield();
        }
    }

    [Fact]
    public async Task The_topic_settings_of_a_broker_apply_although_the_controller_is_remote()
    {
        await using var standIn = await StartStandInAsync();
        var config = await ResolveAsync(9092, "KAFKA_NUM_PARTITIONS=3\nKAFKA_DELETE_TOPIC_ENABLE=false");
        await using var broker = await StartBrokerAsync(config);
        await using var admin = CreateAdmin();

        Assert.Equal(3, (await admin.CreateTopicsAsync([new NewTopic { Name = "a" }], cancellationToken: Cancellation))["a"].Value.PartitionCount);
        Assert.Equal(ErrorCode.TopicDeletionDisabled, (await admin.DeleteTopicsAsync(["a"], cancellationToken: Cancellation))["a"].Error?.ErrorCode);
    }

    [Fact]
    public async Task A_broker_with_data_exits_if_the_stand_in_starts_later_without_data()
    {
        await using (await StartStandInAsync())
            await (await StartBrokerAsync(await ResolveAsync(9092))).DisposeAsync();
        var resolving = ResolveAsync(9092);
        await using var listener = await _transport.ListenAsync("localhost", 2181);
        await using (var connection = await listener.AcceptAsync(Cancellation))
            await new FourLetterWords(_disk, "/empty", hasController: true, TimeProvider.System).RespondAsync(connection, default, Cancellation);

        Assert.Contains("needs a volume too", (await Assert.ThrowsAsync<HostException>(() => resolving)).Message, StringComparison.Ordinal);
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

    [Fact]
    public async Task A_single_voter_among_several_servers_stops_a_new_broker_and_warns_one_with_data()
    {
        await using var standIn = await StartStandInAsync();
        var config = BrokerConfig.Create(PropertiesFile.Parse("broker.id=1\nzookeeper.connect=localhost:2180,localhost:2181"));
        var probe = new ZooKeeperProbe(_transport, TimeProvider.System, TextWriter.Null);

        var error = await Assert.ThrowsAsync<HostException>(() => probe.CheckEnsembleAsync(config, isNew: true, Cancellation));
        Assert.Contains("server.N", error.Message, StringComparison.Ordinal);
        Assert.Equal(error.Message, await probe.CheckEnsembleAsync(config, isNew: false, Cancellation));
    }

    private Task<BrokerNode> StartBrokerAsync(BrokerConfig config) =>
        BrokerNode.StartAsync(config, _transport, _disk, TimeProvider.System, new Random(1), NullLoggerFactory.Instance, Cancellation);

    private AdminClient CreateAdmin() =>
        new(new AdminClientOptions { BootstrapServers = ["localhost:9092"] }, ClientEnvironment.ForProgram() with { Transport = _transport });

    private Task<BrokerConfig> ResolveAsync(int port, string more = "")
    {
        var variables = PropertiesFile.Parse($"KAFKA_ZOOKEEPER_CONNECT=localhost:2181\nKAFKA_LISTENERS=PLAINTEXT://localhost:{port}\n{more}");
        var setup = ContainerSettings.Read(new ContainerHost(variables, [], _ => false, _ => ""), Jvm.With(""));
        var zooKeeper = new SingleZooKeeper(_transport, _disk, TimeProvider.System, setup.Jvm, _ => false);
        var quorum = new ContainerQuorum(zooKeeper, new ZooKeeperProbe(_transport, TimeProvider.System, TextWriter.Null), _disk);
        return quorum.ResolveAsync(setup, StartVerb.Defaults("localhost:9092", $"/data{port}"), Cancellation);
    }

    private Task<ControllerNode> StartStandInAsync(bool hasController = true) =>
        ControllerNode.StartAsync(
            BrokerConfig.Create(ZooKeeperFile.Translate("test", PropertiesFile.Parse("dataDir=/zookeeper\nclientPortAddress=localhost"))),
            new FourLetterTransport(_transport, new FourLetterWords(_disk, "/zookeeper", hasController, TimeProvider.System) { IsSingleVoter = true }),
            _disk,
            TimeProvider.System,
            new Random(9),
            NullLoggerFactory.Instance,
            Cancellation
        );
}
