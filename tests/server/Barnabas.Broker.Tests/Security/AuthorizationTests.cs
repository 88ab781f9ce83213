using Barnabas.Broker.Node;
using Barnabas.Broker.Tests.Support;
using Barnabas.Client;
using Barnabas.Client.Networking;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Formatting;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disks;
using Barnabas.Testing;
using Barnabas.Transport.Memory;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Security;

/// <summary>Authorization around the API checks: before the ACLs are loaded, in the audit log, and for pattern subscriptions. Clients are anonymous.</summary>
public sealed class AuthorizationTests
{
    private const int ControllerPort = 9093;
    private const sbyte BrokerLogger = 8;

    private readonly RecordingLogger _log = new();
    private readonly Dictionary<string, string> _properties = new()
    {
        ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ["allow.everyone.if.no.acl.found"] = "true",
        ["listeners"] = $"PLAINTEXT://localhost:9092,CONTROLLER://localhost:{ControllerPort}",
        ["advertised.listeners"] = "PLAINTEXT://localhost:9092",
        ["group.consumer.assignment.interval.ms"] = "0",
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<(LogLevel Level, string Text)> Audit =>
        _log.Lines.Where(line => line.Level > LogLevel.Trace && line.Text.StartsWith("Principal = ", StringComparison.Ordinal));

    [Theory]
    [InlineData("User:admin", ErrorCode.ClusterAuthorizationFailed)]
    [InlineData("User:ANONYMOUS", ErrorCode.None)]
    public async Task Controller_without_a_quorum_admits_only_super_users(string superUsers, ErrorCode expected)
    {
        _properties.Remove("advertised.listeners");
        var config = BrokerConfig.Create(
            new Dictionary<string, string>(_properties)
            {
                ["process.roles"] = "controller",
                ["node.id"] = "1",
                ["listeners"] = $"CONTROLLER://localhost:{ControllerPort}",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.voters"] = $"1@localhost:{ControllerPort},2@localhost:9094",
                ["log.dirs"] = "/data",
                ["super.users"] = superUsers,
            }
        );
        var (time, random) = (TimeProvider.System, new Random(1));
        var (transport, disk) = (new MemoryTransport(time), new MemoryDisk(time));
        new StorageFormatter(disk, time, random, TextWriter.Null).Run(new StorageFormatOptions { Config = config, ClusterId = "AAAAAAAAAAEAAAAAAAAAAg" });
        await using var node = await ControllerNode.StartAsync(config, transport, disk, time, random, _log, Token);
        await using var client = new AddressClient(
            new ClientOptions { BootstrapServers = [] },
            new ClientEnvironment
            {
                Transport = transport,
                Time = time,
                Random = new Random(2),
                LoggerFactory = NullLoggerFactory.Instance,
            }
        );
        var connection = await client.ConnectAsync("localhost", ControllerPort, ConnectionRole.Regular, Token);

        var described = await connection.SendAsync(new DescribeConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1" }] }, Token);
        var cluster = await connection.SendAsync(new DescribeClusterRequest { EndpointType = 2 }, Token);

        Assert.Equal((expected, expected), (described.Results[0].ErrorCode, cluster.ErrorCode));
        // One warning at startup, and one for the principal that was denied.
        Assert.Equal(expected == ErrorCode.None ? 0 : 2, _log.Warnings.Count(warning => warning.Contains("super.users", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(AclOperation.Alter, ErrorCode.None, true)]
    [InlineData(AclOperation.ClusterAction, ErrorCode.ClusterAuthorizationFailed, true)]
    [InlineData(AclOperation.Describe, ErrorCode.ClusterAuthorizationFailed, false)]
    public async Task DescribeCluster_on_a_controller_listener_requires_Alter(AclOperation granted, ErrorCode expected, bool hasClusterId)
    {
        await using var broker = await StartWithClusterAclAsync(granted);
        await using var client = await RawClient.ConnectAsync(broker, ControllerPort);
        var response = await client.CallAsync(new DescribeClusterRequest { EndpointType = 2 }, 1);
        Assert.Equal((expected, hasClusterId ? broker.ClusterId : ""), (response.ErrorCode, response.ClusterId));
    }

    [Theory]
    [InlineData(AclOperation.AlterConfigs, ControllerPort, true)]
    [InlineData(AclOperation.ClusterAction, ControllerPort, false)]
    [InlineData(AclOperation.AlterConfigs, 9092, false)]
    [InlineData(AclOperation.ClusterAction, 9092, true)]
    public async Task Logger_levels_require_ClusterAction_on_a_controller_and_AlterConfigs_on_a_broker(AclOperation granted, int port, bool isDenied)
    {
        await using var broker = await StartWithClusterAclAsync(granted);
        await using var client = await RawClient.ConnectAsync(broker, port);
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = BrokerLogger, ResourceName = "1" }] };
        Assert.Equal(isDenied ? ErrorCode.ClusterAuthorizationFailed : ErrorCode.None, (await client.CallAsync(request, 1)).Responses[0].ErrorCode);
    }

    [Fact]
    public async Task Audit_log_has_allowed_operations_at_debug_and_denials_at_info_in_Kafka_format()
    {
        await using var broker = await Brokers.StartAsync(_log, _properties);
        await using var client = await RawClient.ConnectAsync(broker);
        await CreateAclAsync(client, ResourceType.Group, "closed\nforged", AclOperation.All, AclPermissionType.Deny);
        _log.Lines.Clear();

        await client.CallAsync(new FindCoordinatorRequest { CoordinatorKeys = ["open", "closed\nforged"] }, 4);

        const string Common = "operation = DESCRIBE from host = 127.0.0.1 on resource = Group:LITERAL:";
        const string Rule = "for request = FindCoordinator with resourceRefCount = 1 based on rule";
        Assert.Equal(
            [
                (LogLevel.Debug, $"Principal = User:ANONYMOUS is Allowed {Common}open {Rule} DefaultAllow"),
                (
                    LogLevel.Information,
                    $@"Principal = User:ANONYMOUS is Denied {Common}closed\u000aforged {Rule} MatchingAcl(acl=StandardAcl["
                        + @"resourceType=GROUP, resourceName=closed\u000aforged, patternType=LITERAL, principal=User:ANONYMOUS, host=*, operation=ALL, "
                        + "permissionType=DENY])"
                ),
            ],
            Audit.OrderBy(line => line.Level)
        );
    }

    [Theory]
    [InlineData(AclOperation.ClusterAction, -2, ErrorCode.None)]
    [InlineData(AclOperation.ClusterAction, -1, ErrorCode.TopicAuthorizationFailed)]
    [InlineData(AclOperation.Describe, -2, ErrorCode.TopicAuthorizationFailed)]
    public async Task Fetch_without_Read_succeeds_only_for_a_repair_with_ClusterAction(AclOperation granted, int replicaId, ErrorCode expected)
    {
        await using var broker = await Brokers.StartAsync(_log, _properties);
        await using var client = await RawClient.ConnectAsync(broker);
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "closed",
            NumPartitions = 1,
            ReplicationFactor = 1,
        };
        var id = (await client.CallAsync(new CreateTopicsRequest { TimeoutMs = 10_000, Topics = [topic] }, 7)).Topics[0].TopicId;
        await CreateAclAsync(client, ResourceType.Topic, "closed", AclOperation.Read, AclPermissionType.Deny);
        await CreateAclAsync(client, ResourceType.Cluster, AclBinding.ClusterName, granted, AclPermissionType.Allow);

        var request = new FetchRequest
        {
            ReplicaState = new() { ReplicaId = replicaId },
            Topics = [new() { TopicId = id, Partitions = [new()] }],
        };
        var response = await client.CallAsync(request, 17);

        Assert.Equal(expected, response.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Requests_that_succeed_leave_no_denial_in_the_audit_log()
    {
        await using var broker = await StartWithClusterAclAsync(AclOperation.ClusterAction);
        await using var client = await RawClient.ConnectAsync(broker);

        Assert.Equal(ErrorCode.None, (await client.CallAsync(new InitProducerIdRequest { TransactionalId = null }, 4)).ErrorCode);
        Assert.Empty((await client.CallAsync(new WriteTxnMarkersRequest(), 1)).Markers);
        Assert.Equal(0, (await client.CallAsync(new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }, 1)).ClusterAuthorizedOperations);

        Assert.DoesNotContain(Audit, line => line.Text.Contains(" is Denied ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Pattern_subscription_follows_the_Describe_ACLs_of_the_member()
    {
        await using var broker = await Brokers.StartAsync(_log, _properties);
        await using var client = await RawClient.ConnectAsync(broker);
        var topics = new CreateTopicsRequest { TimeoutMs = 10_000 };
        foreach (var name in (string[])["data-a", "data-b"])
            topics.Topics.Add(
                new()
                {
                    Name = name,
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                }
            );
        var ids = (await client.CallAsync(topics, 7)).Topics.ToDictionary(topic => topic.Name, topic => topic.TopicId);
        await CreateAclAsync(client, ResourceType.Topic, "data-b", AclOperation.Describe, AclPermissionType.Allow, "User:other");
        await client.CallAsync(new FindCoordinatorRequest { CoordinatorKeys = ["g"] }, 4);
        var heartbeat = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = "member",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicRegex = "data-.*",
            TopicPartitions = [],
        };

        Assert.Equal([ids["data-a"]], await NextAssignmentAsync());
        await CreateAclAsync(client, ResourceType.Topic, "data-b", AclOperation.Read, AclPermissionType.Allow);
        Assert.Equal(ids.Values.Order(), await NextAssignmentAsync());
        await CreateAclAsync(client, ResourceType.Topic, "data-a", AclOperation.Describe, AclPermissionType.Deny);
        Assert.Equal([ids["data-b"]], await NextAssignmentAsync());
        Assert.DoesNotContain(Audit, line => line.Text.Contains(" is Denied ", StringComparison.Ordinal));

        async Task<IEnumerable<Uuid>> NextAssignmentAsync()
        {
            var before = heartbeat.TopicPartitions!.Select(topic => topic.TopicId).Order().ToList();
            while (true)
            {
                Token.ThrowIfCancellationRequested();
                var response = await client.CallAsync(heartbeat, 1);
                if (response.ErrorCode is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress)
                    continue;
                Assert.Equal(ErrorCode.None, response.ErrorCode);
                var assigned = response.Assignment!.TopicPartitions;
                heartbeat.MemberEpoch = response.MemberEpoch;
                heartbeat.TopicPartitions =
                [
                    .. assigned.Select(topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsData
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
                ];
                if (assigned.Select(topic => topic.TopicId).Order().ToList() is var now && !now.SequenceEqual(before))
                    return now;
            }
        }
    }

    private async Task<TestBroker> StartWithClusterAclAsync(AclOperation operation)
    {
        var broker = await Brokers.StartAsync(_log, _properties);
        await using var client = await RawClient.ConnectAsync(broker);
        await CreateAclAsync(client, ResourceType.Cluster, AclBinding.ClusterName, operation, AclPermissionType.Allow);
        return broker;
    }

    private static async Task CreateAclAsync(
        RawClient client,
        ResourceType type,
        string name,
        AclOperation operation,
        AclPermissionType permission,
        string principal = "User:ANONYMOUS"
    )
    {
        var request = new CreateAclsRequest();
        request.Creations.Add(
            new()
            {
                ResourceType = (sbyte)type,
                ResourceName = name,
                ResourcePatternType = (sbyte)PatternType.Literal,
                Principal = principal,
                Host = "*",
                Operation = (sbyte)operation,
                PermissionType = (sbyte)permission,
            }
        );
        Assert.Equal(ErrorCode.None, (await client.CallAsync(request, 3)).Results[0].ErrorCode);
    }
}
