using System.Reflection;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Tests.Support.Requests;

/// <summary>A topic with records and configs, a group with offsets, and ACLs, to which generated requests refer.</summary>
public sealed class SampleResources
{
    public const string Topic = "sample";
    public const string Group = "sample-group";
    public const int Partitions = 20;

    private readonly byte[] _batch = Batch();
    private Uuid _topicId;

    /// <summary>The settings of a node that has an authorizer, and starts its coordinators quickly.</summary>
    public static IReadOnlyDictionary<string, string> NodeSettings { get; } =
        new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.min.session.timeout.ms"] = "1",
            ["default.replication.factor"] = "1",
            ["min.insync.replicas"] = "1",
            ["offsets.topic.num.partitions"] = "2",
            ["offsets.topic.replication.factor"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.state.log.replication.factor"] = "1",
            ["transaction.state.log.min.isr"] = "1",
            ["share.coordinator.state.topic.num.partitions"] = "1",
            ["share.coordinator.state.topic.replication.factor"] = "1",
            ["share.coordinator.state.topic.min.isr"] = "1",
        };

    /// <summary>Creates the resources, or restores those that a request has deleted.</summary>
    public async Task CreateAsync(WireClient client)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = Topic,
            NumPartitions = Partitions,
            ReplicationFactor = 1,
            Configs = [new() { Name = "retention.ms", Value = "-1" }],
        };
        await client.CallAsync(new CreateTopicsRequest { Topics = [topic], TimeoutMs = 60_000 }, 7);
        _topicId = (await client.CallAsync(new MetadataRequest { Topics = [new() { Name = Topic }] }, 12)).Topics.Single().TopicId;
        Assert.All((await client.CallAsync(Acls("sample", 100), 3)).Results, result => Assert.Equal(ErrorCode.None, result.ErrorCode));
        await client.CallAsync(new FindCoordinatorRequest { Key = Group }, 3);
        await client.CallAsync(new FindCoordinatorRequest { Key = "sample-transaction", KeyType = 1 }, 3);
        await Wait.UntilAsync(async () => await ProbeAsync(client) == ErrorCode.None);
    }

    /// <summary>Produces and commits, as an ordinary client. Returns the first error.</summary>
    public async Task<ErrorCode> ProbeAsync(WireClient client)
    {
        var produce = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 60_000,
            TopicData = [new() { Name = Topic, PartitionData = [new() { Records = _batch }] }],
        };
        var produced = (await client.CallAsync(produce, 9)).Responses[0].PartitionResponses[0].ErrorCode;
        var offsets = Enumerable
            .Range(0, Partitions)
            .Select(index => new OffsetCommitRequest.OffsetCommitRequestPartition { PartitionIndex = index, CommittedMetadata = "note" });
        var commit = new OffsetCommitRequest
        {
            GroupId = Group,
            GenerationIdOrMemberEpoch = -1,
            Topics = [new() { Name = Topic, Partitions = [.. offsets] }],
        };
        return produced != ErrorCode.None ? produced : (await client.CallAsync(commit, 8)).Topics[0].Partitions[0].ErrorCode;
    }

    public static CreateAclsRequest Acls(string prefix, int count) =>
        new()
        {
            Creations =
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(index => new CreateAclsRequest.AclCreation
                    {
                        ResourceType = 2,
                        ResourceName = $"{prefix}-{index}",
                        ResourcePatternType = 3,
                        Principal = $"User:client-{index}",
                        Host = "*",
                        Operation = 3,
                        PermissionType = 3,
                    }),
            ],
        };

    /// <summary>Returns a value for a field or for an element of it, or null to keep the default.</summary>
    internal object? ValueOf(ApiKey api, PropertyInfo field, Type type) =>
        (Type.GetTypeCode(type), field.Name) switch
        {
            _ when type == typeof(Uuid) => field.Name.Contains("Topic", StringComparison.Ordinal) ? _topicId : null,
            _ when field.Name == "Records" => new ReadOnlyMemory<byte>(_batch),
            (TypeCode.Boolean, var name) when name.StartsWith("Include", StringComparison.Ordinal) => true,
            (TypeCode.SByte, _) when api == ApiKey.DeleteAcls => (sbyte)1,
            (TypeCode.SByte, "ResourceType") => (sbyte)2,
            (TypeCode.Int16, "Acks") => (short)1,
            (TypeCode.Int32, "MaxBytes" or "PartitionMaxBytes" or "MaxRecords" or "ResponsePartitionLimit") => 1_000_000,
            (TypeCode.Int32, "SessionTimeoutMs" or "RebalanceTimeoutMs") => 20,
            (TypeCode.Int32, "TimeoutMs") => 10_000,
            (TypeCode.String, _) => StringOf(api, field),
            _ => null,
        };

    private static string? StringOf(ApiKey api, PropertyInfo field) =>
        field.Name switch
        {
            // These APIs add members, which would make the sample group reject commits.
            "GroupId" when api == ApiKey.JoinGroup || $"{api}".EndsWith("Heartbeat", StringComparison.Ordinal) => $"{api}",
            "GroupId" or "GroupIds" or "Groups" or "GroupsNames" or "CoordinatorKeys" => Group,
            "MemberId" when api >= ApiKey.ConsumerGroupHeartbeat => "member",
            "ProtocolType" => "consumer",
            "TransactionalIds" => "sample-transaction",
            "Name" when !field.DeclaringType!.Name.Contains("Topic", StringComparison.Ordinal) => "retention.ms",
            "ConfigurationKeys" => "retention.ms",
            "Value" => "-1",
            "Name" or "ResourceName" or "Topic" or "TopicName" or "TopicNames" or "SubscribedTopicNames" or "SourceTopics" => Topic,
            _ => null,
        };

    private static byte[] Batch()
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(1_750_000_000_000, "key"u8.ToArray(), "value"u8.ToArray());
        return builder.Build().ToArray();
    }
}
