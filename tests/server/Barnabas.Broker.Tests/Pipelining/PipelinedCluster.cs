using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>Test cases for cluster metadata changes.</summary>
internal static class PipelinedCluster
{
    private const sbyte TopicType = 2;
    private const sbyte BrokerType = 4;
    private const sbyte ClientMetricsType = 16;
    private const sbyte GroupType = 32;

    public static readonly PipelinedChange[] Changes =
    [
        new(ApiKey.Metadata, "creating a topic", client =>
            Task.FromResult(
                PipelinedPair.Of(
                    new MetadataRequest { Topics = [new() { Name = client.Name }], AllowAutoTopicCreation = true },
                    new DescribeTopicPartitionsRequest { Topics = [new() { Name = client.Name }] },
                    response => response.Topics[0].Partitions.Count > 0
                )
            )
        ),
        new(ApiKey.CreateTopics, "", client => Task.FromResult(
                PipelinedPair.Of(
                    new CreateTopicsRequest
                    {
                        TimeoutMs = 30_000,
                        Topics =
                        [
                            new()
                            {
                                Name = client.Name,
                                NumPartitions = 1,
                                ReplicationFactor = 1,
                            },
                        ],
                    },
                    Topic(client.Name),
                    response => PartitionsOf(response) == 1
                )
            )),
        new(ApiKey.DeleteTopics, "", async client =>
        {
            await client.CreateTopicAsync();
            return PipelinedPair.Of(new DeleteTopicsRequest { TimeoutMs = 30_000, Topics = [new() { Name = client.Name }] }, Topic(client.Name), response =>
                response.Topics[0].ErrorCode == ErrorCode.UnknownTopicOrPartition
            );
        }),
        new(ApiKey.CreatePartitions, "", async client =>
        {
            await client.CreateTopicAsync();
            return PipelinedPair.Of(
                new CreatePartitionsRequest
                {
                    TimeoutMs = 30_000,
                    Topics =
                    [
                        new()
                        {
                            Name = client.Name,
                            Count = 3,
                            Assignments = null,
                        },
                    ],
                },
                Topic(client.Name),
                response => PartitionsOf(response) == 3
            );
        }),
        new(ApiKey.AlterConfigs, "", async client =>
        {
            await client.CreateTopicAsync();
            var alter = new AlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = TopicType,
                        ResourceName = client.Name,
                        Configs = [new() { Name = "retention.ms", Value = "12345" }],
                    },
                ],
            };
            return PipelinedPair.Of(alter, Config(TopicType, client.Name, "retention.ms"), response => ValueOf(response) == "12345");
        }),
        new(ApiKey.IncrementalAlterConfigs, "of a topic", async client =>
        {
            await client.CreateTopicAsync();
            return Alter(TopicType, client.Name, "retention.ms", "12345");
        }),
        new(ApiKey.IncrementalAlterConfigs, "of a broker", _ => Task.FromResult(Alter(BrokerType, "1", "background.threads", "11"))),
        new(ApiKey.IncrementalAlterConfigs, "of all brokers", _ => Task.FromResult(Alter(BrokerType, "", "log.cleaner.threads", "2"))),
        new(ApiKey.IncrementalAlterConfigs, "of a group", client => Task.FromResult(Alter(GroupType, client.Name, "consumer.session.timeout.ms", "50000"))),
        new(ApiKey.IncrementalAlterConfigs, "of client metrics", client => Task.FromResult(Alter(ClientMetricsType, client.Name, "interval.ms", "12345"))),
        new(ApiKey.AlterPartitionReassignments, "", async client =>
        {
            await client.Broker.RegisterAsync(2);
            await client.CreateTopicAsync();
            var move = new AlterPartitionReassignmentsRequest
            {
                TimeoutMs = 30_000,
                Topics = [new() { Name = client.Name, Partitions = [new() { Replicas = [1, 2] }] }],
            };
            var question = new ListPartitionReassignmentsRequest { Topics = [new() { Name = client.Name, PartitionIndexes = [0] }] };
            return PipelinedPair.Of(move, question, response => response.Topics is [{ Partitions: [{ AddingReplicas: [2] }] }]);
        }),
        new(ApiKey.UnregisterBroker, "", async client =>
        {
            await client.Broker.RegisterAsync(3);
            return PipelinedPair.Of(new UnregisterBrokerRequest { BrokerId = 3 }, new DescribeClusterRequest { IncludeFencedBrokers = true }, response =>
                response.Brokers.TrueForAll(one => one.BrokerId != 3)
            );
        }),
        new(ApiKey.UpdateFeatures, "", _ => Task.FromResult(
                PipelinedPair.Of(
                    new UpdateFeaturesRequest
                    {
                        TimeoutMs = 30_000,
                        FeatureUpdates =
                        [
                            new()
                            {
                                Feature = "transaction.version",
                                MaxVersionLevel = 1,
                                UpgradeType = 2,
                            },
                        ],
                    },
                    new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" },
                    response => response.FinalizedFeatures.Exists(feature => feature is { Name: "transaction.version", MaxVersionLevel: 1 })
                )
            )),
        new(ApiKey.CreateAcls, "", client =>
            Task.FromResult(
                PipelinedPair.Of(new CreateAclsRequest { Creations = [Acl(client.Name)] }, Acls(client.Name), response => response.Resources.Count == 1)
            )
        ),
        new(ApiKey.DeleteAcls, "", async client =>
        {
            await client.CallAsync(new CreateAclsRequest { Creations = [Acl(client.Name)] });
            var delete = new DeleteAclsRequest
            {
                Filters =
                [
                    new()
                    {
                        ResourceTypeFilter = TopicType,
                        ResourceNameFilter = client.Name,
                        PatternTypeFilter = 3,
                        PrincipalFilter = null,
                        HostFilter = null,
                        Operation = 1,
                        PermissionType = 1,
                    },
                ],
            };
            return PipelinedPair.Of(delete, Acls(client.Name), response => response.Resources.Count == 0);
        }),
        new(ApiKey.AlterClientQuotas, "", client =>
            Task.FromResult(
                PipelinedPair.Of(
                    new AlterClientQuotasRequest
                    {
                        Entries =
                        [
                            new()
                            {
                                Entity = [new() { EntityType = "client-id", EntityName = client.Name }],
                                Ops = [new() { Key = "producer_byte_rate", Value = 1e9 }],
                            },
                        ],
                    },
                    new DescribeClientQuotasRequest { Components = [new() { EntityType = "client-id", Match = client.Name }] },
                    response => response.Entries is [{ Values.Count: 1 }]
                )
            )
        ),
        new(ApiKey.AlterUserScramCredentials, "", client => Task.FromResult(
                PipelinedPair.Of(
                    new AlterUserScramCredentialsRequest
                    {
                        Upsertions =
                        [
                            new()
                            {
                                Name = client.Name,
                                Mechanism = 1,
                                Iterations = 4096,
                                Salt = new byte[16],
                                SaltedPassword = new byte[32],
                            },
                        ],
                    },
                    new DescribeUserScramCredentialsRequest { Users = [new() { Name = client.Name }] },
                    response => response.Results is [{ CredentialInfos.Count: 1 }]
                )
            )),
        new(ApiKey.CreateDelegationToken, "", client =>
            Task.FromResult(PipelinedPair.Of(Token(client.Name), Tokens(), response => TokenOf(response, client.Name) is not null))
        ),
        new(ApiKey.RenewDelegationToken, "", async client =>
        {
            var token = await client.CallAsync(Token(client.Name));
            return PipelinedPair.Of(new RenewDelegationTokenRequest { Hmac = token.Hmac, RenewPeriodMs = 60_000 }, Tokens(), response =>
                TokenOf(response, client.Name)!.ExpiryTimestamp < token.ExpiryTimestampMs
            );
        }),
        new(ApiKey.ExpireDelegationToken, "", async client =>
        {
            var token = await client.CallAsync(Token(client.Name));
            return PipelinedPair.Of(new ExpireDelegationTokenRequest { Hmac = token.Hmac, ExpiryTimePeriodMs = -1 }, Tokens(), response =>
                TokenOf(response, client.Name) is null
            );
        }),
    ];

    private static MetadataRequest Topic(string name) => new() { Topics = [new() { Name = name }], AllowAutoTopicCreation = false };

    private static int PartitionsOf(MetadataResponse response) => response.Topics[0].Partitions.Count;

    private static PipelinedPair Alter(sbyte type, string name, string key, string value) =>
        PipelinedPair.Of(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = type,
                        ResourceName = name,
                        Configs = [new() { Name = key, Value = value }],
                    },
                ],
            },
            Config(type, name, key),
            response => ValueOf(response) == value
        );

    private static DescribeConfigsRequest Config(sbyte type, string name, string key) =>
        new()
        {
            Resources =
            [
                new()
                {
                    ResourceType = type,
                    ResourceName = name,
                    ConfigurationKeys = [key],
                },
            ],
        };

    private static string? ValueOf(DescribeConfigsResponse response) => response.Results[0].Configs.SingleOrDefault()?.Value;

    private static CreateAclsRequest.AclCreation Acl(string topic) =>
        new()
        {
            ResourceType = TopicType,
            ResourceName = topic,
            Principal = "User:bob",
            Host = "*",
            Operation = 3,
            PermissionType = 3,
        };

    private static DescribeAclsRequest Acls(string topic) =>
        new()
        {
            ResourceTypeFilter = TopicType,
            ResourceNameFilter = topic,
            PatternTypeFilter = 3,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = 1,
            PermissionType = 1,
        };

    private static CreateDelegationTokenRequest Token(string renewer) =>
        new() { MaxLifetimeMs = -1, Renewers = [new() { PrincipalType = "User", PrincipalName = renewer }] };

    private static DescribeDelegationTokenRequest Tokens() => new() { Owners = null };

    private static DescribeDelegationTokenResponse.DescribedDelegationToken? TokenOf(DescribeDelegationTokenResponse response, string renewer) =>
        response.Tokens.Find(token => token.Renewers.Exists(one => one.PrincipalName == renewer));
}
