using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>Disposal, cancellation and resubscription, including during broker failures.</summary>
public sealed class ClosingTests
{
    private static readonly TimeSpan MaxCloseTime = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Clients_close_promptly_if_the_broker_is_down(GroupProtocol protocol)
    {
        var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                InMemory = true,
                Properties = new Dictionary<string, string>
                {
                    ["offsets.topic.num.partitions"] = "1",
                    ["group.consumer.min.heartbeat.interval.ms"] = "50",
                    ["group.consumer.heartbeat.interval.ms"] = "50",
                },
            }
        );
        var environment = new ClientEnvironment
        {
            Transport = broker.Transport,
            Time = TimeProvider.System,
            Random = new Random(5),
            LoggerFactory = NullLoggerFactory.Instance,
        };
        var servers = new[] { broker.BootstrapServers };
        var admin = new AdminClient(new AdminClientOptions { BootstrapServers = servers }, environment);
        await admin.CreateTopicsAsync(
            [
                new NewTopic
                {
                    Name = "t",
                    PartitionCount = 2,
                    ReplicationFactor = 1,
                },
            ],
            cancellationToken: TestTimeout.Token
        );
        var producer = new Producer<string?, string?>(
            new ProducerOptions { BootstrapServers = servers, CloseTimeout = TimeSpan.FromSeconds(1) },
            Serializers.Utf8,
            Serializers.Utf8,
            environment
        );
        await producer.ProduceAsync(new("t", "k", "v"), TestTimeout.Token);
        var options = new ConsumerOptions
        {
            BootstrapServers = servers,
            GroupId = "g",
            GroupProtocol = protocol,
            AutoOffsetReset = OffsetReset.Earliest,
            AutoCommitInterval = TimeSpan.FromMilliseconds(10),
        };
        var consumer = new Consumer<string?, string?>(options, Deserializers.Utf8, Deserializers.Utf8, environment);
        consumer.Subscribe(["t"]);
        var deadline = TestTimeout.Token;
        while ((await consumer.PollAsync(TimeSpan.FromMilliseconds(50), deadline)).Count == 0) { }

        await broker.DisposeAsync();
        var undelivered = producer.ProduceAsync(new("t", "k", "never"), TestTimeout.Token);
        // An auto-commit is in progress and cannot reach the coordinator.
        for (var poll = 0; poll < 5; poll++)
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromMilliseconds(50), deadline));
        await Task.WhenAll(consumer.DisposeAsync().AsTask(), producer.DisposeAsync().AsTask(), admin.DisposeAsync().AsTask()).WaitAsync(MaxCloseTime);
        var error = await Assert.ThrowsAnyAsync<KafkaException>(() => undelivered);
        Assert.Contains("Producer is closed forcefully.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disposal_ends_a_poll_in_progress()
    {
        await using var mock = await MockBroker.StartAsync();
        mock.WithTopic("t", 1);
        mock.On<FetchRequest>((_, _) => null);
        var consumer = new Consumer<object?, string?>(
            new ConsumerOptions { BootstrapServers = [mock.BootstrapServer] },
            Deserializers.Ignore,
            Deserializers.Utf8,
            mock.Environment
        );
        consumer.Assign([new TopicPartition("t", 0)]);
        consumer.Seek(new TopicPartition("t", 0), 0);
        var polling = consumer.PollAsync(TimeSpan.FromHours(1)).AsTask();
        await consumer.DisposeAsync().AsTask().WaitAsync(MaxCloseTime);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => polling.WaitAsync(MaxCloseTime));
    }

    [Fact]
    public async Task Disposal_rethrows_a_listener_exception_after_closing_everything()
    {
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { InMemory = true });
        await using var consumer = await AssignedAsync(broker, new ThrowingListener());
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => consumer.DisposeAsync().AsTask());
        Assert.Equal("revoked", error.Message);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => consumer.PollAsync(TimeSpan.Zero).AsTask());
    }

    [Fact]
    public async Task Empty_subscription_leaves_the_group_and_a_new_subscription_rejoins()
    {
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { InMemory = true });
        var events = new RecordingListener();
        await using var consumer = await AssignedAsync(broker, events);
        var member = consumer.MemberId;
        consumer.Subscribe([]);
        Assert.Single(events.Revoked);
        Assert.Empty(consumer.Assignment);
        await Assert.ThrowsAsync<InvalidOperationException>(() => consumer.PollAsync(TimeSpan.Zero).AsTask());
        consumer.Subscribe(["t"], events);
        var deadline = TestTimeout.Token;
        while (consumer.Assignment.Count == 0)
            await consumer.PollAsync(TimeSpan.FromMilliseconds(50), deadline);
        Assert.NotEqual(member, consumer.MemberId);
    }

    [Fact]
    public async Task The_automatic_commit_omits_the_position_in_a_deleted_topic()
    {
        await using var broker = await TestBroker.StartAsync();
        string[] servers = [broker.BootstrapServers];
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = servers });
        Assert.True((await admin.CreateTopicsAsync([new NewTopic { Name = "t", PartitionCount = 1 }]))["t"].IsSuccess);
        await using (var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = servers }))
            await producer.ProduceAsync(new("t", "k", "v"), TestTimeout.Token);
        var options = new ConsumerOptions
        {
            BootstrapServers = servers,
            GroupId = "g",
            AutoOffsetReset = OffsetReset.Earliest,
            AutoCommitInterval = TimeSpan.FromHours(1),
            AllowAutoCreateTopics = false,
        };
        await using (var consumer = new Consumer<string, string>(options))
        {
            consumer.Subscribe(["t"]);
            Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(2)));
            Assert.True((await admin.DeleteTopicsAsync(["t"]))["t"].IsSuccess);
            Assert.True((await admin.CreateTopicsAsync([new NewTopic { Name = "t", PartitionCount = 1 }]))["t"].IsSuccess);
            await consumer.Cluster.Metadata.RefreshAsync(TestTimeout.Token);
        }

        await using var next = new Consumer<string, string>(options);
        Assert.Null((await next.CommittedAsync([new TopicPartition("t", 0)])).Values.Single());
    }

    private static async Task<Consumer<string?, string?>> AssignedAsync(TestBroker broker, IRebalanceListener listener)
    {
        var environment = new ClientEnvironment
        {
            Transport = broker.Transport,
            Time = TimeProvider.System,
            Random = new Random(5),
            LoggerFactory = NullLoggerFactory.Instance,
        };
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] }, environment))
            await admin.CreateTopicsAsync(
                [
                    new NewTopic
                    {
                        Name = "t",
                        PartitionCount = 1,
                        ReplicationFactor = 1,
                    },
                ],
                cancellationToken: TestTimeout.Token
            );
        var consumer = new Consumer<string?, string?>(
            new ConsumerOptions { BootstrapServers = [broker.BootstrapServers], GroupId = "g" },
            Deserializers.Utf8,
            Deserializers.Utf8,
            environment
        );
        consumer.Subscribe(["t"], listener);
        var deadline = TestTimeout.Token;
        while (consumer.Assignment.Count == 0)
            await consumer.PollAsync(TimeSpan.FromMilliseconds(50), deadline);
        return consumer;
    }

    private sealed class ThrowingListener : IRebalanceListener
    {
        public ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
            ValueTask.CompletedTask;

        public ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
            throw new InvalidOperationException("revoked");
    }
}
