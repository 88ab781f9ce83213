using Barnabas.Confluent.Tests.Support;
using Barnabas.Testing;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Programs;

namespace Barnabas.Confluent.Tests;

/// <summary>Invalid requests, missing topics and groups, and missing ACLs.</summary>
public sealed class AdminTests
{
    private static readonly TopicPartition Words = new("words", 0);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Disabled_topic_creation_applies_to_producers_and_GetMetadata()
    {
        await using var broker = await StartAsync(("auto.create.topics.enable", "true"));
        var config = new ProducerConfig
        {
            BootstrapServers = broker.BootstrapServers,
            AllowAutoCreateTopics = false,
            TopicMetadataPropagationMaxMs = 1,
        };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        Assert.Equal(ErrorCode.UnknownTopicOrPart, admin.GetMetadata("described", CallTimeout).Topics[0].Error.Code);
        await Assert.ThrowsAsync<ProduceException<Null, string>>(() =>
            producer.ProduceAsync("produced", new() { Value = "a" }, TestContext.Current.CancellationToken)
        );
        Assert.Empty(admin.GetMetadata(CallTimeout).Topics);
    }

    [Fact]
    public async Task AlterConsumerGroupOffsets_rejects_special_offsets_and_duplicate_partitions_without_changing_the_committed_offset()
    {
        await using var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, (Words.Topic, 1));
        using var admin = Build(broker);
        Task AlterAsync(params Offset[] offsets) =>
            admin.AlterConsumerGroupOffsetsAsync([new("readers", [.. offsets.Select(offset => new TopicPartitionOffset(Words, offset))])]);
        await AlterAsync(5);
        foreach (var offsets in new Offset[][] { [Offset.Beginning], [Offset.End], [Offset.Unset], [1, 2] })
            Assert.Equal(ErrorCode.Local_InvalidArg, (await Assert.ThrowsAsync<KafkaException>(() => AlterAsync(offsets))).Error.Code);
        Assert.Equal(5, (await admin.ListConsumerGroupOffsetsAsync([new("readers", [Words])]))[0].Partitions[0].Offset);
    }

    [Fact]
    public async Task A_missing_group_is_described_as_dead()
    {
        await using var broker = await Brokers.StartAsync();
        using var admin = Build(broker);
        Assert.Equal(ConsumerGroupState.Dead, Assert.Single((await admin.DescribeConsumerGroupsAsync(["missing"])).ConsumerGroupDescriptions).State);
    }

    [Fact]
    public async Task A_repeated_topic_name_fails_with_InvalidRequest_and_other_topics_are_created()
    {
        await using var broker = await Brokers.StartAsync();
        using var admin = Build(broker);
        var created = await Assert.ThrowsAsync<CreateTopicsException>(() =>
            admin.CreateTopicsAsync([new() { Name = "a" }, new() { Name = "b" }, new() { Name = "a" }])
        );
        Assert.Equal([("b", ErrorCode.NoError), ("a", ErrorCode.InvalidRequest)], created.Results.Select(report => (report.Topic, report.Error.Code)));
        var grown = await Assert.ThrowsAsync<CreatePartitionsException>(() =>
            admin.CreatePartitionsAsync([new() { Topic = "b", IncreaseTo = 2 }, new() { Topic = "b", IncreaseTo = 3 }])
        );
        Assert.Equal(ErrorCode.InvalidRequest, Assert.Single(grown.Results).Error.Code);
    }

    [Theory]
    [InlineData(ResourceType.Group, "readers", ErrorCode.GroupAuthorizationFailed)]
    [InlineData(ResourceType.Topic, "words", ErrorCode.TopicAuthorizationFailed)]
    public async Task Consume_does_not_repeat_an_authorization_error_and_resumes_once_access_is_allowed(ResourceType type, string name, ErrorCode code)
    {
        await using var broker = await StartAsync(
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true")
        );
        Scenarios.Create(broker.BootstrapServers, (Words.Topic, 1));
        Scenarios.Fill(broker.BootstrapServers, Words, 1);
        using var admin = Build(broker);
        var denial = new AclBinding
        {
            Pattern = new()
            {
                Type = type,
                Name = name,
                ResourcePatternType = ResourcePatternType.Literal,
            },
            Entry = new()
            {
                Principal = "User:*",
                Host = "*",
                Operation = AclOperation.Read,
                PermissionType = AclPermissionType.Deny,
            },
        };
        await admin.CreateAclsAsync([denial]);
        while ((await admin.DescribeAclsAsync(denial.ToFilter())).AclBindings.Count == 0)
            await Task.Delay(10, TestContext.Current.CancellationToken);
        var config = new ConsumerConfig
        {
            BootstrapServers = broker.BootstrapServers,
            GroupId = "readers",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        config.TopicMetadataRefreshIntervalMs = 200;
        using var consumer = new ConsumerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        var start = TimeProvider.System.GetTimestamp();
        consumer.Subscribe(Words.Topic);
        var errors = new List<Error>();
        ConsumeResult<string, string>? Consume()
        {
            try
            {
                return consumer.Consume(100);
            }
            catch (ConsumeException error)
            {
                errors.Add(error.Error);
                return null;
            }
        }

        for (var calls = 0; calls < 10; calls += Math.Min(errors.Count, 1))
            Assert.Null(Consume());
        await admin.DeleteAclsAsync([denial.ToFilter()]);
        while (Consume() is null)
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        Assert.All(errors, error => Assert.Equal(code, error.Code));
        var intervals = 1 + (int)(TimeProvider.System.GetElapsedTime(start) / TimeSpan.FromSeconds(30));
        Assert.All(errors.CountBy(error => error.Reason), reason => Assert.InRange(reason.Value, 1, intervals));
    }

    private static Task<TestBroker> StartAsync(params (string Name, string Value)[] properties) =>
        TestBroker.StartAsync(new TestBrokerOptions { Properties = properties.ToDictionary() });

    private static IAdminClient Build(TestBroker broker) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = broker.BootstrapServers }).Build();
}
