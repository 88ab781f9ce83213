using Barnabas.Broker.Cache;
using Barnabas.Broker.Tests.Support;
using Barnabas.Broker.Topics;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Requests;

public sealed class MetadataTests
{
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_fenced_broker_lists_itself_only_if_no_other_broker_is_available(bool isOtherFenced, int expected)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        for (var id = 1; id <= 2; id++)
        {
            var record = new RegisterBrokerRecord { BrokerId = id, Fenced = id == 1 || isOtherFenced };
            record.EndPoints.Add(
                new()
                {
                    Name = "PLAINTEXT",
                    Host = "localhost",
                    Port = 9092,
                }
            );
            delta.Replay(record, id);
        }

        Assert.Equal(expected, Assert.Single(BrokerEndpoints.ForMetadata(delta.Apply(new MetadataProvenance(2, 0, 0)), localId: 1, "PLAINTEXT")).Broker.Id);
    }

    [Fact]
    public async Task Concurrent_Metadata_requests_for_a_large_topic_all_get_complete_responses()
    {
        await using var broker = await Brokers.StartAsync();
        await using var large = await TopicClient.CreateAsync(broker, partitions: 600);

        await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(async _ =>
                {
                    await using var client = await RawClient.ConnectAsync(broker);
                    for (var i = 0; i < 5; i++)
                        Assert.Equal(600, Assert.Single((await client.CallAsync(new MetadataRequest { Topics = null }, 12)).Topics).Partitions.Count);
                })
        );
    }

    [Fact]
    public async Task Metadata_returns_the_broker_and_topic_at_every_version()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, partitions: 2);
        for (short version = 0; version <= 13; version++)
        {
            var response = await words.Raw.CallAsync(new MetadataRequest { Topics = [new() { Name = "words" }] }, version);

            Assert.Equal(broker.BootstrapServers, $"{response.Brokers[0].Host}:{response.Brokers[0].Port}");
            Assert.Equal(2, Assert.Single(response.Topics).Partitions.Count);
            Assert.All(response.Topics[0].Partitions, p => Assert.Equal(1, p.LeaderId));
            if (version >= 2)
                Assert.Equal(broker.ClusterId, response.ClusterId);
        }
    }

    [Fact]
    public async Task An_empty_topic_list_means_all_topics_in_v0_and_no_topics_in_later_versions()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker);

        Assert.Single((await words.Raw.CallAsync(new MetadataRequest { Topics = [] }, 0)).Topics);
        Assert.Empty((await words.Raw.CallAsync(new MetadataRequest { Topics = [] }, 1)).Topics);
        Assert.Single((await words.Raw.CallAsync(new MetadataRequest { Topics = null }, 1)).Topics);
    }

    [Fact]
    public async Task A_missing_topic_is_auto_created_if_the_request_and_broker_allow_it()
    {
        await using var broker = await Brokers.StartAsync(("num.partitions", "3"));
        await using var raw = await RawClient.ConnectAsync(broker);

        var refused = await raw.CallAsync(new MetadataRequest { Topics = [new() { Name = "new" }], AllowAutoTopicCreation = false }, 9);
        var created = await raw.CallAsync(new MetadataRequest { Topics = [new() { Name = "new" }], AllowAutoTopicCreation = true }, 9);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, refused.Topics[0].ErrorCode);
        Assert.Equal((ErrorCode.None, 3), (created.Topics[0].ErrorCode, created.Topics[0].Partitions.Count));
    }

    [Fact]
    public async Task A_missing_topic_is_not_created_if_auto_creation_is_disabled()
    {
        await using var broker = await Brokers.StartAsync(("auto.create.topics.enable", "false"));
        await using var raw = await RawClient.ConnectAsync(broker);

        var response = await raw.CallAsync(new MetadataRequest { Topics = [new() { Name = "new" }] }, 9);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, response.Topics[0].ErrorCode);
    }

    [Fact]
    public void Auto_created_topics_use_controller_defaults_for_unset_broker_settings()
    {
        var said = InternalTopics.Creatable("new", Config(("num.partitions", "5")), MetadataImage.Empty);
        Assert.Equal((5, (short)-1), (said.NumPartitions, said.ReplicationFactor));
        var unsaid = InternalTopics.Creatable("new", Config(("default.replication.factor", "2")), MetadataImage.Empty);
        Assert.Equal((-1, (short)2), (unsaid.NumPartitions, unsaid.ReplicationFactor));

        static BrokerConfig Config(params (string Key, string Value)[] said) =>
            BrokerConfig.Create(
                new Dictionary<string, string>(said.Select(pair => KeyValuePair.Create(pair.Key, pair.Value)))
                {
                    ["process.roles"] = "broker",
                    ["node.id"] = "1",
                    ["controller.quorum.voters"] = "2@localhost:9093",
                    ["controller.listener.names"] = "CONTROLLER",
                }
            );
    }

    [Theory]
    [InlineData("a b")]
    [InlineData("..")]
    [InlineData("ümlaut")]
    public async Task Metadata_rejects_an_illegal_topic_name(string name)
    {
        await using var broker = await Brokers.StartAsync();
        await using var raw = await RawClient.ConnectAsync(broker);

        Assert.Equal(ErrorCode.InvalidTopicException, (await raw.CallAsync(new MetadataRequest { Topics = [new() { Name = name }] }, 9)).Topics[0].ErrorCode);
    }

    [Fact]
    public async Task Topics_are_described_page_by_page()
    {
        await using var broker = await Brokers.StartAsync();
        await using var a = await TopicClient.CreateAsync(broker, "a", partitions: 3);
        await using var b = await TopicClient.CreateAsync(broker, "b", partitions: 2);
        List<(string?, int)> seen = [];
        DescribeTopicPartitionsResponse response;
        DescribeTopicPartitionsRequest request = new() { ResponsePartitionLimit = 2 };
        do
        {
            response = await a.Raw.CallAsync(request, 0);
            foreach (var topic in response.Topics)
                seen.AddRange(topic.Partitions.Select(p => (topic.Name, p.PartitionIndex)));
            request.Cursor = response.NextCursor is { } next ? new() { TopicName = next.TopicName, PartitionIndex = next.PartitionIndex } : null;
        } while (response.NextCursor is not null);

        Assert.Equal([("a", 0), ("a", 1), ("a", 2), ("b", 0), ("b", 1)], seen);
    }

    [Fact]
    public async Task FindCoordinator_supports_single_and_batched_group_lookups()
    {
        await using var broker = await Brokers.StartAsync();
        await using var raw = await RawClient.ConnectAsync(broker);

        var single = await raw.CallAsync(new FindCoordinatorRequest { Key = "g" }, 0);
        var batch = await raw.CallAsync(new FindCoordinatorRequest { CoordinatorKeys = ["g", "h"] }, 4);

        Assert.Equal((ErrorCode.None, 1), (single.ErrorCode, single.NodeId));
        Assert.Equal(["g", "h"], batch.Coordinators.Select(c => c.Key));
        Assert.All(batch.Coordinators, c => Assert.Equal(broker.BootstrapServers, $"{c.Host}:{c.Port}"));
    }

    [Fact]
    public async Task A_topics_configuration_is_described_with_source_and_synonyms()
    {
        await using var broker = await Brokers.StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, configs: ("max.message.bytes", "1234"));
        var request = new DescribeConfigsRequest { IncludeSynonyms = true };
        request.Resources.Add(
            new()
            {
                ResourceType = 2,
                ResourceName = "words",
                ConfigurationKeys = ["max.message.bytes"],
            }
        );

        var entry = Assert.Single((await words.Raw.CallAsync(request, 4)).Results[0].Configs);

        Assert.Equal(("1234", (sbyte)1), (entry.Value, entry.ConfigSource));
        Assert.Contains(entry.Synonyms, s => s.Name == "message.max.bytes");
    }
}
