using Barnabas.Confluent.Tests.Support;
using Confluent.Kafka;
using Programs;
using ApiKey = Barnabas.Protocol.ApiKey;

namespace Barnabas.Confluent.Tests;

/// <summary>The offsets of a deleted topic must not be committed to a new topic with the same name.</summary>
public sealed class DeletedTopicTests
{
    private static readonly TopicPartition Words = new("words", 0);
    private static readonly TopicPartition Other = new("other", 0);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(9)]
    [InlineData(10)]
    public async Task Offsets_of_a_deleted_topic_are_never_committed_to_the_recreated_topic(short commitVersion)
    {
        await using var broker = await OlderBroker.StartAsync((ApiKey.OffsetCommit, commitVersion));
        Create(broker, Words, 1);
        Create(broker, Other, 1);
        using var consumer = Build(broker);
        consumer.Assign([Words, Other]);
        var old = new[] { consumer.Consume(Token), consumer.Consume(Token) }.Single(result => result.Topic == Words.Topic);
        await DeleteAsync(consumer);
        Create(broker, Words, 3);

        AssertDeleted(() => consumer.Commit([new TopicPartitionOffset(Other, 1), new TopicPartitionOffset(Words, 1)]));
        Assert.Equal([Offset.Unset, 1], Committed(consumer, Words, Other));

        // The result keeps its topic ID after the consumer has moved on to the new topic.
        var first = consumer.Consume(Token);
        Assert.Equal(0, first.Offset);
        AssertDeleted(() => consumer.Commit(old));
        Assert.Equal([Offset.Unset], Committed(consumer, Words));
        consumer.Commit();
        Assert.Equal([1], Committed(consumer, Words));

        // Unassign commits the stored offsets.
        consumer.Consume(Token);
        await DeleteAsync(consumer);
        Create(broker, Words, 3);
        consumer.Unassign();
        Assert.Equal([Offset.Unset], Committed(consumer, Words));
    }

    [Theory]
    [InlineData(9)]
    [InlineData(13)]
    public async Task The_stored_offset_of_a_deleted_topic_is_discarded_and_other_topics_are_committed(short metadataVersion)
    {
        // Metadata has topic IDs since version 10.
        await using var broker = await OlderBroker.StartAsync((ApiKey.Metadata, metadataVersion), (ApiKey.OffsetCommit, 9));
        Create(broker, Words, 1);
        Create(broker, Other, 1);
        using var consumer = Build(broker);
        consumer.Subscribe([Words.Topic, Other.Topic]);
        consumer.Consume(Token);
        consumer.Consume(Token);
        await DeleteAsync(consumer);
        Assert.Equal(ErrorCode.UnknownTopicOrPart, Assert.Throws<ConsumeException>(() => consumer.Consume(Token)).Error.Code);
        Create(broker, new TopicPartition("next", 0), 1);

        // The revocation commits topics that are no longer in the subscription.
        consumer.Subscribe("next");
        Assert.Equal("next", consumer.Consume(Token).Topic);
        Assert.Equal([1], Committed(consumer, Other));
        Create(broker, Words, 1);
        Assert.Equal([Offset.Unset], Committed(consumer, Words));
    }

    [Fact]
    public async Task SendOffsetsToTransaction_omits_the_offsets_of_a_recreated_topic()
    {
        await using var broker = await OlderBroker.StartAsync();
        Create(broker, Words, 1);
        Create(broker, Other, 1);
        using var consumer = Build(broker);
        consumer.Assign([Words, Other]);
        consumer.Consume(Token);
        consumer.Consume(Token);
        await DeleteAsync(consumer);
        Create(broker, Words, 3);

        var config = new ProducerConfig { BootstrapServers = broker.BootstrapServers, TransactionalId = "copier" };
        using var producer = new ProducerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(CallTimeout);
        producer.BeginTransaction();
        producer.SendOffsetsToTransaction([new(Words, 1), new(Other, 1)], consumer.ConsumerGroupMetadata, CallTimeout);
        producer.CommitTransaction(CallTimeout);
        Assert.Equal([Offset.Unset, 1], Committed(consumer, Words, Other));
    }

    [Fact]
    public async Task Consume_returns_no_buffered_messages_of_the_previous_subscription_and_skips_none()
    {
        await using var broker = await OlderBroker.StartAsync();
        Create(broker, Words, 5);
        Create(broker, Other, 5);
        using var consumer = Build(broker);
        consumer.Subscribe(Words.Topic);
        Assert.Equal(new(Words, 0), consumer.Consume(Token).TopicPartitionOffset);
        consumer.Subscribe(Other.Topic);
        consumer.Subscribe(Words.Topic);
        Assert.Equal(new(Words, 1), consumer.Consume(Token).TopicPartitionOffset);
        consumer.Subscribe(Other.Topic);
        Assert.Equal(new(Other, 0), consumer.Consume(Token).TopicPartitionOffset);
    }

    private static void AssertDeleted(Action commit) => Assert.Equal(ErrorCode.UnknownTopicOrPart, Assert.Throws<KafkaException>(commit).Error.Code);

    private static Offset[] Committed(IConsumer<string, string> consumer, params TopicPartition[] partitions) =>
        [.. consumer.Committed(partitions, CallTimeout).Select(committed => committed.Offset)];

    private static void Create(OlderBroker broker, TopicPartition partition, int messages)
    {
        Scenarios.Create(broker.BootstrapServers, (partition.Topic, 1));
        Scenarios.Fill(broker.BootstrapServers, partition, messages);
    }

    private static async Task DeleteAsync(IConsumer<string, string> consumer)
    {
        using var admin = new DependentAdminClientBuilder(consumer.Handle).Build();
        await admin.DeleteTopicsAsync([Words.Topic]);
        while (!admin.GetMetadata(Words.Topic, CallTimeout).Topics[0].Error.IsError)
            await Task.Delay(10, Token);
    }

    // Without the commit timer, only the test and revocations commit.
    private static IConsumer<string, string> Build(OlderBroker broker) => new ConsumerBuilder<string, string>(
            new ConsumerConfig
            {
                BootstrapServers = broker.BootstrapServers,
                GroupId = "readers",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                AutoCommitIntervalMs = 0,
            }
        ).SetLogHandler((_, _) => { }).Build();
}
