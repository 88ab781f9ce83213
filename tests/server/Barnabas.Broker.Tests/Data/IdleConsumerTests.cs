using Barnabas.Broker.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Tests.Support;

namespace Barnabas.Broker.Tests.Data;

/// <summary>Idle partitions in the fetch sessions of consumers. No fetch times out, so a lost wakeup fails the test.</summary>
public sealed class IdleConsumerTests
{
    private const int Partitions = 30;
    private const int Forever = 600_000;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_fetch_reads_only_the_partitions_that_have_changed()
    {
        await using var broker = await StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, partitions: Partitions);
        await using var session = await OpenSessionAsync(broker);
        var traffic = broker.Node.Replicas.Find(new("words", 0))!.TopicTraffic;
        var before = traffic.Fetches;

        var fetching = session.FetchAsync(Forever);
        await ProduceAsync(words, 7);
        await fetching;

        Assert.Equal((1, "0-0", 1), (session.Reported, session.View[new("words", 7)].Batches, traffic.Fetches - before));
    }

    [Fact]
    public async Task No_wakeup_is_lost_when_appends_race_with_fetches()
    {
        const int RecordCount = 3000;
        var random = new Random(TestSeeds.First);
        await using var broker = await StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, partitions: Partitions);
        await using var session = await OpenSessionAsync(broker);

        // The append arrives while the broker is marking the previous partition as idle, or is registering the fetch.
        for (var produced = 0; produced < RecordCount; )
        {
            await Task.WhenAll(session.FetchAsync(), ProduceAsync(words, random.Next(3)));
            session.Consume();
            var producing = ProduceAsync(words, random.Next(3));
            for (produced += 2; session.Offsets.Values.Sum() < produced; session.Consume())
                await session.FetchAsync(Forever);
            await producing;
        }

        Assert.Equal(RecordCount, session.Offsets.Values.Sum());
    }

    [Fact]
    public async Task Appends_to_idle_partitions_count_towards_the_minimum_bytes()
    {
        await using var broker = await StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, partitions: Partitions);
        await using var session = await OpenSessionAsync(broker);

        var fetching = session.FetchAsync(Forever, minBytes: 2 * Partitions * Records.Batch("a").Length);
        await WaitUntilWaitingAsync(broker);
        for (var i = 0; i < 2 * Partitions; i++)
            await ProduceAsync(words, i % Partitions);
        await fetching;

        Assert.All(session.View.Values, view => Assert.Equal("0-0 1-1", view.Batches));
    }

    [Fact]
    public async Task A_waiting_fetch_reports_the_deletion_of_an_idle_partition()
    {
        await using var broker = await StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, partitions: Partitions);
        await using var session = await OpenSessionAsync(broker);

        var fetching = session.FetchAsync(Forever);
        await WaitUntilWaitingAsync(broker);
        await words.Raw.CallAsync(new DeleteTopicsRequest { TopicNames = ["words"], TimeoutMs = 10_000 }, 5);
        await fetching;

        Assert.Contains(session.View.Values, view => view.Error == ErrorCode.UnknownTopicOrPartition);
    }

    [Fact]
    public async Task A_waiting_fetch_receives_records_after_its_session_is_closed()
    {
        await using var broker = await StartAsync();
        await using var words = await TopicClient.CreateAsync(broker, partitions: Partitions);
        await using var session = await OpenSessionAsync(broker);

        var fetching = session.FetchAsync(Forever);
        await WaitUntilWaitingAsync(broker);
        await words.Raw.CallAsync(
            new FetchRequest
            {
                ReplicaId = -1,
                SessionId = session.SessionId,
                SessionEpoch = -1,
            },
            12
        );
        await ProduceAsync(words, 7);
        await fetching;

        Assert.Equal("0-0", session.View[new("words", 7)].Batches);
    }

    [Fact]
    public async Task A_throttled_response_does_not_hide_the_records_of_an_idle_partition()
    {
        var time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Records.Now));
        await using var broker = await StartAsync(time);
        await using var words = await TopicClient.CreateAsync(broker, partitions: Partitions);
        await using var session = await OpenSessionAsync(broker);
        var quota = new AlterClientQuotasRequest.EntryData
        {
            Entity = [new() { EntityType = "client-id", EntityName = "raw" }],
            Ops = [new() { Key = "consumer_byte_rate", Value = 10 }],
        };
        await words.Raw.CallAsync(new AlterClientQuotasRequest { Entries = [quota] }, 1);
        await Wait.UntilAsync(() => broker.Node.Core.Quotas.Fetch.IsEnabled);
        await ProduceAsync(words, 7);

        await session.FetchAsync();
        Assert.Equal(0, session.Reported);

        quota.Ops[0].Remove = true;
        await words.Raw.CallAsync(new AlterClientQuotasRequest { Entries = [quota] }, 1);
        await Wait.UntilAsync(() => !broker.Node.Core.Quotas.Fetch.IsEnabled);
        // Long enough to end the throttling, and too short for the periodic read of idle partitions.
        time.Advance(TimeSpan.FromSeconds(2));
        await session.FetchAsync();
        Assert.Equal("0-0", session.View[new("words", 7)].Batches);
    }

    [Fact]
    public async Task An_idle_partition_reports_a_new_preferred_read_replica_and_its_removal_from_the_broker()
    {
        var properties = new Dictionary<string, string> { ["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector" };
        await using var cluster = await BrokerCluster.StartAsync(properties, []);
        await using var admin = cluster.Admin();
        var partition = new TopicPartition("words", 0);
        var topic = new NewTopic
        {
            Name = "words",
            Assignments = new Dictionary<int, IReadOnlyList<int>> { [0] = [1, 2] },
        };
        Assert.True((await admin.CreateTopicsAsync([topic], cancellationToken: Token))["words"].IsSuccess);
        await using var session = new SessionClient(await RawClient.ConnectAsync(cluster.Environment.Transport, 9091)) { Rack = BrokerCluster.RackOf(3) };
        session.Offsets[partition] = 0;
        await CompareUntilAsync(view => view.Error == ErrorCode.None);

        await ReassignAsync([1, 2, 3]);
        await CompareUntilAsync(view => view.PreferredReplica == 3);

        session.Rack = "";
        await CompareUntilAsync(view => view.PreferredReplica == -1);
        await ReassignAsync([2, 3]);
        do await session.FetchAsync(Forever);
        while (session.View[partition].Error == ErrorCode.None);

        async Task ReassignAsync(List<int> replicas)
        {
            await using var raw = await RawClient.ConnectAsync(cluster.Environment.Transport, 9091);
            var request = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "words", Partitions = [new() { Replicas = replicas }] }] };
            Assert.Equal(ErrorCode.None, (await raw.CallAsync(request, 0)).Responses[0].Partitions[0].ErrorCode);
        }

        async Task CompareUntilAsync(Func<PartitionView, bool> condition)
        {
            await Wait.UntilAsync("the partition has the expected state", async () =>
            {
                var isMet = condition((await session.FetchWithoutSessionAsync())[partition]);
                await session.FetchAsync();
                return isMet;
            });
            Assert.True(condition(session.View[partition]), $"The session has {session.View[partition]}");
        }
    }

    private static Task<TestBroker> StartAsync(TimeProvider? time = null) =>
        TestBroker.StartAsync(
            TestBrokerOptions.Default with
            {
                InMemory = true,
                Time = time ?? new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Records.Now)),
            }
        );

    private static async Task<SessionClient> OpenSessionAsync(TestBroker broker)
    {
        var session = new SessionClient(await RawClient.ConnectAsync(broker));
        for (var partition = 0; partition < Partitions; partition++)
            session.Offsets[new("words", partition)] = 0;
        await session.FetchAsync();
        return session;
    }

    private static async Task ProduceAsync(TopicClient words, int partition)
    {
        var request = TopicClient.ProduceRequest("words", Records.Batch("a"));
        request.TopicData[0].PartitionData[0].Index = partition;
        Assert.Equal(ErrorCode.None, (await words.Raw.CallAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode);
    }

    private static Task WaitUntilWaitingAsync(TestBroker broker) => Wait.UntilAsync(() => broker.Node.Replicas.Find(new("words", 0))!.WaitingFetches == 1);
}
