using System.Diagnostics;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Interop.Tests.History;

/// <summary>
/// Checks the history of Apache Kafka's client, librdkafka and Barnabas.Client on three nodes that are killed, paused and partitioned. BARNABAS_STRIKES sets
/// the number of faults.
/// </summary>
[Collection(Alone.Name)]
public sealed class HistoryTests
{
    private const int CommitsBetweenFaults = 10;
    private static readonly TimeSpan s_progressTimeout = TimeSpan.FromMinutes(2);

    // librdkafka does not retry its leave heartbeat, so a member that closes during a failover keeps its partitions until its session expires.
    private static readonly string[] s_settings =
    [
        "offsets.topic.num.partitions=3",
        "transaction.state.log.num.partitions=3",
        "share.coordinator.state.topic.num.partitions=3",
        "leader.imbalance.check.interval.seconds=5",
        "group.share.record.lock.duration.ms=15000",
        "group.share.delivery.count.limit=10",
        .. from kind in (string[])["consumer", "share"]
        from setting in (string[])["heartbeat.interval.ms=300", "session.timeout.ms=20000"]
        from bound in (string[])["", "min."]
        select $"group.{kind}.{bound}{setting}",
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_failures_cause_no_anomaly_and_planted_anomalies_are_found()
    {
        var (seed, output) = (TestSeeds.First, TestContext.Current.TestOutputHelper!);
        output.WriteLine($"BARNABAS_SEED={seed}");
        var random = new Random(seed);
        var faults = FaultTarget.FaultCount;
        await using var nodes = await FaultTarget.StartThreeAsync(s_settings);
        var servers = nodes.Bootstrap.Split(',');
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = servers });
        await PrepareAsync(admin);

        List<LogEntry> log;
        ClientHistory history;
        await using (var java = HistoryClient.StartJava(nodes.Bootstrap, random.Next()))
        await using (var librdkafka = HistoryClient.StartLibrdkafka(nodes.Bootstrap, random.Next()))
        await using (var barnabas = new BarnabasHistoryClient(nodes.Bootstrap, random.Next()))
        {
            HistoryClient[] clients = [java, librdkafka, barnabas];
            foreach (var client in clients)
                await WaitAsync([client], events => events.Count("offset") > 0 && events.Count("accepted") > 0, "A client has not consumed in both groups");
            for (var fault = 0; fault < faults; fault++)
            {
                output.WriteLine(await nodes.InjectFaultAsync(random));
                foreach (var client in clients)
                {
                    var before = new ClientHistory(await client.EventsAsync()).Count("committed");
                    await WaitAsync([client], events => events.Count("committed") >= before + CommitsBetweenFaults, "A producer is blocked");
                }
            }
            await Task.WhenAll(clients.Select(client => client.StopProducingAsync()));
            log = await ReadAsync(servers, IsolationLevel.ReadCommitted);
            history = await WaitAsync(clients, events => !events.Unread(log).Any(), "A group has not received all records");
        }
        output.WriteLine($"{history.Count("committed")} commits, {history.Count("aborted")} aborts, {history.Count("error")} errors, {faults} faults");
        Assert.Empty(history.FindAnomalies(log));

        Assert.Contains("aborted read", history.FindAnomalies(await ReadAsync(servers, IsolationLevel.ReadUncommitted)));
        await using (var producer = new Producer<string?, string>(new ProducerOptions { BootstrapServers = servers }))
            await producer.ProduceAsync(new(ClientHistory.Topic, null, log[^1].Value), Token);
        Assert.Contains("duplicate", history.FindAnomalies(await ReadAsync(servers, IsolationLevel.ReadCommitted)));
        var firstTransaction = log.Where(entry => entry.Transaction == log[0].Transaction).GroupBy(entry => entry.Partition);
        var deleted = firstTransaction.ToDictionary(one => new TopicPartition(ClientHistory.Topic, one.Key), one => one.Max(entry => entry.Offset) + 1);
        Assert.All((await admin.DeleteRecordsAsync(deleted, cancellationToken: Token)).Values, outcome => Assert.Null(outcome.Error));
        Assert.Contains("lost", history.FindAnomalies(await ReadAsync(servers, IsolationLevel.ReadCommitted)));
    }

    private static async Task PrepareAsync(AdminClient admin)
    {
        var topic = new NewTopic { Name = ClientHistory.Topic, PartitionCount = ClientHistory.Partitions };
        Assert.Null((await admin.CreateTopicsAsync([topic], cancellationToken: Token))[topic.Name].Error);
        var group = new ConfigResource(ConfigResourceType.Group, "queue");
        var configs = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
        {
            [group] =
            [
                new("share.auto.offset.reset", AlterConfigOperation.Set, "earliest"),
                new("share.isolation.level", AlterConfigOperation.Set, "read_committed"),
            ],
        };
        Assert.Null((await admin.IncrementalAlterConfigsAsync(configs, cancellationToken: Token))[group].Error);
    }

    private static async Task<ClientHistory> WaitAsync(HistoryClient[] clients, Predicate<ClientHistory> condition, string problem)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var events = (await Task.WhenAll(clients.Select(client => client.EventsAsync()))).SelectMany(lines => lines).ToList();
            Assert.DoesNotContain(events, line => line.StartsWith("fatal ", StringComparison.Ordinal));
            var history = new ClientHistory(events);
            if (condition(history))
                return history;
            if (Stopwatch.GetElapsedTime(started) > s_progressTimeout)
                Assert.Fail($"{problem} after {s_progressTimeout}. The last events:\n{string.Join('\n', events.TakeLast(20))}");
            await Task.Delay(200, Token);
        }
    }

    /// <summary>Reads up to the high watermarks, so a hanging transaction causes a timeout.</summary>
    private static async Task<List<LogEntry>> ReadAsync(string[] servers, IsolationLevel isolation)
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, ClientHistory.Partitions).Select(index => new TopicPartition(ClientHistory.Topic, index))];
        var options = new ConsumerOptions
        {
            BootstrapServers = servers,
            AutoOffsetReset = OffsetReset.Earliest,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadUncommitted,
        };
        await using var uncommitted = new Consumer<string?, string>(options);
        await using var consumer = new Consumer<string?, string>(options with { IsolationLevel = isolation });
        consumer.Assign(partitions);
        var (log, started) = (new List<LogEntry>(), Stopwatch.GetTimestamp());
        foreach (var (partition, end) in await uncommitted.EndOffsetsAsync(partitions, cancellationToken: Token))
        {
            while (await consumer.PositionAsync(partition, cancellationToken: Token) < end)
            {
                Assert.True(Stopwatch.GetElapsedTime(started) < s_progressTimeout, $"A transaction hangs in {partition}.");
                foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), Token))
                    log.Add(new(record.TopicPartition.Partition, record.Offset, record.Value));
            }
        }
        return log;
    }
}
