using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.Testing.Tests.Replication;
using Barnabas.Transport.Requests;

namespace Barnabas.Testing.Tests.Aging;

/// <summary>Tests clients across the expiry of their caches and sessions, in virtual time.</summary>
public sealed class AgedClientTests
{
    private const string Topic = "events";
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_producer_delivers_batches_that_waited_longer_than_metadata_max_idle_ms()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create(Topic, [3]);
        scenario.Stop(scenario.Cluster.Nodes[2]);
        var delivery = scenario.Start(async environment =>
        {
            var options = new ProducerOptions
            {
                BootstrapServers = scenario.Cluster.BootstrapServers,
                MetadataMaxIdle = 5 * s_second,
                DeliveryTimeout = TimeSpan.FromHours(1),
            };
            await using var producer = NewProducer(options, environment);
            await producer.ProduceAsync(new(Topic, null, "waiting") { Partition = 0 });
        });
        scenario.Advance(15);
        scenario.Cluster.Nodes[2].Start();
        scenario.Await(delivery, seconds: 30);
    }

    [Fact]
    public void An_idle_client_keeps_using_the_known_brokers_when_its_bootstrap_server_is_gone()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create(Topic, [2]);
        scenario.Create("later", [2]);
        var work = scenario.Start(async environment =>
        {
            var options = new ProducerOptions { BootstrapServers = [scenario.Cluster.BootstrapServers[0]], MetadataRebootstrapTrigger = 10 * s_second };
            await using var producer = NewProducer(options, environment);
            await producer.ProduceAsync(new(Topic, null, "first"));
            await Task.Delay(20 * s_second, environment.Time);
            await producer.ProduceAsync(new("later", null, "second"));
        });
        scenario.Advance(2);
        scenario.Stop(scenario.Cluster.Nodes[0]);
        scenario.Await(work, seconds: 30);
    }

    [Fact]
    public void A_consumer_reads_a_recreated_topic_from_its_start_although_the_old_topic_had_a_higher_leader_epoch()
    {
        var scenario = new ReplicationScenario(3);
        scenario.Create(Topic, [1]);
        scenario.Reassign(Topic, 2);
        scenario.Await(() => scenario.Registration(Topic).Leader == 2);
        var (offsets, resumed) = (new List<long>(), false);
        var reading = scenario.Start(async environment =>
        {
            var options = new ConsumerOptions
            {
                BootstrapServers = scenario.Cluster.BootstrapServers,
                EnableAutoCommit = false,
                AllowAutoCreateTopics = false,
            };
            await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
            consumer.Assign([new TopicPartition(Topic, 0)]);
            while (offsets.Count < 5)
            {
                if (offsets.Count == 2 && !resumed)
                    await Task.Delay(s_second, environment.Time);
                else
                    offsets.AddRange((await consumer.PollAsync(s_second)).Select(record => record.Offset));
            }
        });
        scenario.Advance(2);
        scenario.Produce(Topic, 2);
        scenario.Await(() => offsets.Count == 2);
        scenario.Delete(Topic);
        scenario.Create(Topic, [1]);
        scenario.Produce(Topic, 3);
        resumed = true;
        scenario.Await(reading, seconds: 30);
        Assert.Equal([0, 1, 0, 1, 2], offsets);
    }

    [Fact]
    public void A_share_consumer_keeps_its_records_across_reauthentication()
    {
        var scenario = NewShareScenario();
        scenario.Run(async environment =>
        {
            await using var consumer = NewShareConsumer(scenario, environment with { Authenticator = new ShortSessions(environment.Time) });
            while ((await consumer.PollAsync(s_second)).Count == 0) { }
            await Task.Delay(2 * ShortSessions.Lifetime, environment.Time);
            Assert.Null(Assert.Single(await consumer.CommitAsync()).Value);
        });
    }

    [Fact]
    public void A_share_consumer_reports_the_acknowledgements_that_a_lost_session_invalidates()
    {
        var scenario = NewShareScenario();
        var (hasPolled, reported) = (false, new List<long>());
        var work = scenario.Start(async environment =>
        {
            await using var consumer = NewShareConsumer(scenario, environment, ShareAcknowledgementMode.Explicit);
            consumer.AcknowledgementsCommitted = (_, offsets, error) => reported.AddRange(error is null ? [] : offsets);
            IReadOnlyList<ShareConsumeResult<byte[]?, byte[]?>> records;
            while ((records = await consumer.PollAsync(s_second)).Count == 0) { }
            hasPolled = true;
            await Task.Delay(20 * s_second, environment.Time);
            consumer.Acknowledge(records[0]);
            consumer.CommitInBackground();
            consumer.Acknowledge(records[1]);
            Assert.NotNull(Assert.Single(await consumer.CommitAsync()).Value);
        });
        scenario.Await(() => hasPolled);
        scenario.Stop(scenario.Cluster.Nodes[0]);
        scenario.Cluster.Nodes[0].Start();
        scenario.Await(work);
        Assert.Equal([0, 1], reported);
    }

    [Fact]
    public void A_client_accepts_durations_beyond_the_range_of_timers()
    {
        var scenario = new ReplicationScenario(1);
        var never = TimeSpan.FromDays(10_000);
        scenario.Run(async environment =>
        {
            var options = new ProducerOptions
            {
                BootstrapServers = scenario.Cluster.BootstrapServers,
                MetadataMaxAge = never,
                MetadataMaxIdle = never,
                ConnectionsMaxIdle = never,
                ConnectionSetupTimeout = never,
                ConnectionSetupTimeoutMax = never,
            };
            await using var producer = NewProducer(options, environment);
            Assert.Equal(0, (await producer.ProduceAsync(new(Topic, null, "value"))).Offset);
        });
    }

    private static Producer<string?, string?> NewProducer(ProducerOptions options, ClientEnvironment environment) =>
        new(options, Serializers.Utf8, Serializers.Utf8, environment);

    private static ReplicationScenario NewShareScenario()
    {
        var scenario = new ReplicationScenario(1);
        scenario.Create(Topic, [1]);
        scenario.ConfigureGroup("workers", "share.auto.offset.reset=earliest");
        scenario.Produce(Topic, 2, inOneBatch: true);
        return scenario;
    }

    private static ShareConsumer<byte[]?, byte[]?> NewShareConsumer(
        ReplicationScenario scenario,
        ClientEnvironment environment,
        ShareAcknowledgementMode mode = ShareAcknowledgementMode.Implicit
    )
    {
        var options = new ConsumerOptions
        {
            BootstrapServers = scenario.Cluster.BootstrapServers,
            GroupId = "workers",
            ShareAcknowledgementMode = mode,
        };
        var consumer = new ShareConsumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
        consumer.Subscribe(Topic);
        return consumer;
    }

    private sealed class ShortSessions(TimeProvider time) : IConnectionAuthenticator
    {
        public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

        public ValueTask<long?> AuthenticateAsync(RequestConnection connection, ApiVersionTable versions, Node node, CancellationToken cancellationToken) =>
            new(time.GetTimestamp() + (long)(Lifetime.TotalSeconds * time.TimestampFrequency));
    }
}
