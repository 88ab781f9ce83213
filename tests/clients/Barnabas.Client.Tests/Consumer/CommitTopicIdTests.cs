using System.Collections.Concurrent;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>Commits whose topic IDs differ from the coordinator's metadata.</summary>
public sealed class CommitTopicIdTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Other = new("other", 0);

    private readonly ConcurrentQueue<string> _committed = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_commit_is_retried_until_the_coordinator_has_the_new_topic(bool autoCommit)
    {
        await using var mock = await MockBroker.StartAsync();
        var attempts = 0;
        await using (var consumer = await StartAsync(mock, autoCommit, () => ++attempts < 3 ? ErrorCode.UnknownTopicId : ErrorCode.None))
        {
            if (!autoCommit)
                await consumer.CommitAsync(TestTimeout.Token);
        }

        Assert.Equal([Orders.Topic], _committed);
    }

    [Fact]
    public async Task A_merged_background_commit_keeps_explicit_offsets_but_omits_the_positions_of_a_recreated_topic()
    {
        await using var mock = await MockBroker.StartAsync();
        using var isAvailable = new ManualResetEventSlim();
        var inFlight = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var consumer = await StartAsync(mock, autoCommit: false, NextError);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [Other] = new(1) };
        var completed = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);

        consumer.CommitInBackground(offsets);
        await inFlight.Task.WaitAsync(TestTimeout.Token);
        consumer.CommitInBackground();
        consumer.CommitInBackground(offsets, (_, error) => completed.SetResult(error));
        mock.Topics[Orders.Topic] = (new Uuid(1, 1), 1);
        isAvailable.Set();

        Assert.Null(await completed.Task.WaitAsync(TestTimeout.Token));
        Assert.Equal([Other.Topic, Other.Topic], _committed);

        ErrorCode NextError()
        {
            inFlight.TrySetResult();
            return isAvailable.IsSet ? ErrorCode.None : ErrorCode.CoordinatorLoadInProgress;
        }
    }

    [Fact]
    public Task A_manual_commit_omits_the_offset_of_a_recreated_topic_without_OffsetCommit_v10()
    {
        var versions = ApiCatalog.All.ToDictionary(api => api.Key, api => api.Key == ApiKey.OffsetCommit ? (short)9 : api.HighestVersion);
        return GatewayScenario.RunAsync(new() { Versions = versions }, async scenario =>
        {
            await using var producer = scenario.NewProducer();
            await using var admin = scenario.NewAdmin();
            await using var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { EnableAutoCommit = false });
            await producer.ProduceAsync(new(Orders.Topic, null, "old"));
            consumer.Assign([Orders]);
            var record = Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
            await consumer.CommitAsync(record);
            Assert.Equal(1, (await consumer.CommittedAsync([Orders]))[Orders]?.Offset);

            await admin.DeleteTopicsAsync([Orders.Topic]);
            await admin.CreateTopicsAsync([new NewTopic { Name = Orders.Topic }]);
            await scenario.WaitAsync(1);
            await consumer.CommitAsync(record);
            await consumer.CommitAsync();
            Assert.Null((await consumer.CommittedAsync([Orders]))[Orders]);
        });
    }

    [Fact]
    public Task Records_of_a_deleted_topic_are_not_committed_after_its_successor_has_been_read() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = scenario.NewProducer();
            await using var admin = scenario.NewAdmin();
            await using var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { EnableAutoCommit = false });
            await producer.ProduceAsync(new(Orders.Topic, null, "old"));
            consumer.Subscribe(Orders.Topic);
            var old = await consumer.PollAsync(TimeSpan.FromMinutes(1));
            await admin.DeleteTopicsAsync([Orders.Topic]);
            await admin.CreateTopicsAsync([new NewTopic { Name = Orders.Topic }]);
            await scenario.WaitAsync(1);
            await producer.ProduceAsync(new(Orders.Topic, null, "new"));
            var current = await consumer.PollAsync(TimeSpan.FromMinutes(1));
            Assert.Equal("new", Assert.Single(current).Value);

            await consumer.CommitAsync(old[0]);
            consumer.CommitInBackground(old.NextOffsets());
            await consumer.CommitAsync(old.NextOffsets());
            Assert.Null((await consumer.CommittedAsync([Orders]))[Orders]);
            await consumer.CommitAsync(current.NextOffsets());
            Assert.Equal(1, (await consumer.CommittedAsync([Orders]))[Orders]?.Offset);
        });

    private async Task<Consumer<object?, string?>> StartAsync(MockBroker mock, bool autoCommit, Func<ErrorCode> nextError)
    {
        mock.WithTopic(Orders.Topic, 1).WithTopic(Other.Topic, 1);
        mock.On<OffsetCommitRequest>((request, _) => new OffsetCommitResponse { Topics = [.. request.Topics.Select(Commit)] });
        var options = new ConsumerOptions
        {
            BootstrapServers = [mock.BootstrapServer],
            GroupId = "g",
            EnableAutoCommit = autoCommit,
        };
        var consumer = new Consumer<object?, string?>(options, Deserializers.Ignore, Deserializers.Utf8, mock.Environment);
        consumer.Assign([Orders]);
        consumer.Pause([Orders]);
        consumer.Seek(Orders, 5);
        await consumer.PartitionsForAsync(Orders.Topic);
        return consumer;

        OffsetCommitResponse.OffsetCommitResponseTopic Commit(OffsetCommitRequest.OffsetCommitRequestTopic topic)
        {
            var error = nextError();
            if (error == ErrorCode.None)
                _committed.Enqueue(mock.Topics.Single(known => known.Key == topic.Name || known.Value.Id == topic.TopicId).Key);
            return new()
            {
                Name = topic.Name,
                TopicId = topic.TopicId,
                Partitions = [new() { ErrorCode = error }],
            };
        }
    }
}
