using System.Text;
using System.Text.Json;
using Barnabas.Cli.Tests.Support;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Operations.DeadLetters;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class DeadLettersVerbTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task Replay_restores_each_record_once_in_its_original_partition()
    {
        await CreateAsync("orders");
        await CreateAsync("orders-failed");
        RecordHeader[] own = [new("trace", new byte[] { 0xFF, 0 }), new("empty", null), Text("errors.mine", "kept"), Text("retry.mine", "kept")];
        await ProduceAsync("orders-failed", [0xC3], [own[0], Text("retry.due", "1"), .. Origin("orders", 1), .. own[1..]]);
        await ProduceAsync("orders-failed", null, [Text("__connect.errors.topic", "orders"), Text("__connect.errors.partition", "1")]);
        await ProduceAsync("orders-failed", [3], [Text("kafka_dlt-original-topic", "orders"), new("kafka_dlt-original-partition", new byte[] { 0, 0, 0, 1 })]);

        Assert.Contains("orders-1@7               my group         System.TimeoutException: too slow", (await RunAsync("list", "orders-failed")).Out);
        Assert.Equal("Would replay 3 records to orders.\n", (await RunAsync("replay", "orders-failed", "--dry-run")).Out);
        Assert.Equal("Replayed 3 records to orders.\n", (await RunAsync("replay", "orders-failed")).Out);
        Assert.Equal("Topic orders-failed has no records to replay.\n", (await RunAsync("replay", "orders-failed")).Out);

        var records = await ReadAsync("orders");
        Assert.Equal(
            [
                [0xC3],
                null,
                [3],
            ],
            records.Select(record => record.Value)
        );
        Assert.All(records, record => Assert.Equal((1, "key"), (record.Partition, Encoding.UTF8.GetString(record.Key!))));
        Assert.Equal(Describe(own), Describe(records.SelectMany(record => record.Headers)));
        Assert.Equal("[]\n", (await RunAsync("list", "orders-failed", "--json")).Out);
        using var all = JsonDocument.Parse((await RunAsync("list", "orders-failed", "--json", "--all")).Out);
        Assert.Equal([1, 1, 1], all.RootElement.EnumerateArray().Select(row => row.GetProperty("originalPartition").GetInt32()));
    }

    [Fact]
    public async Task A_source_connectors_dead_letter_has_a_reason_but_no_origin()
    {
        await CreateAsync("rejected");
        await ProduceAsync("rejected", [1], [Text("__connect.errors.target.topic", "averages"), Text("__connect.errors.exception.message", "not a number")]);

        Assert.Matches("Z +- +- +not a number", (await RunAsync("list", "rejected")).Out);
    }

    [Fact]
    public async Task Replay_needs_a_flag_for_the_unverifiable_dead_letters_of_Apache_Kafka()
    {
        await CreateAsync("jobs");
        await CreateAsync("dlq.jobs");
        await ProduceAsync("jobs", [1], [Text("trace", "kept")]);
        await using (var producer = new Producer<byte[]?, byte[]?>(new ProducerOptions { BootstrapServers = [broker.Servers] }))
        {
            foreach (var (offset, copy) in ((int, byte[]?)[])[(0, null), (0, [2]), (50, [3]), (51, null)])
            {
                string[] fields = ["topic=jobs", "partition=0", $"offset={offset}", "group=workers", "message=Offset rejected by client."];
                RecordHeader[] headers = [.. fields.Select(field => field.Split('=')).Select(field => Text($"__dlq.errors.{field[0]}", field[1]))];
                await producer.ProduceAsync(new("dlq.jobs", null, copy) { Partition = 0, Headers = headers });
            }
        }

        Assert.Matches("jobs-0@50 +workers +Offset rejected by client.", (await RunAsync("list", "dlq.jobs")).Out);
        var stopped = await RunAsync("replay", "dlq.jobs");
        Assert.Equal((1, ""), (stopped.Status, stopped.Out));
        Assert.Matches("Cannot replay dlq.jobs-0 offset 0.*--allow-unverified", stopped.Error);
        var replay = await RunAsync("replay", "dlq.jobs", "--allow-unverified");

        Assert.Equal((1, "Replayed 3 records to jobs.\n"), (replay.Status, replay.Out));
        Assert.Contains("Cannot replay dlq.jobs-0 offset 3. It has no copy", replay.Error, StringComparison.Ordinal);
        var records = (await ReadAsync("jobs"))[1..];
        Assert.Equal([1, 2, 3], records.Select(record => (int)record.Value![0]));
        Assert.Equal(Describe([Text("trace", "kept")]), Describe(records.SelectMany(record => record.Headers)));
    }

    [Fact]
    public async Task Replay_prefers_the_retry_topic_of_the_group_unless_a_destination_is_given()
    {
        foreach (var topic in (string[])["bills", "bills-failed", "bills.my_group.retry.1", "bills-copy"])
            await CreateAsync(topic);
        await ProduceAsync("bills-failed", [1], [.. Origin("bills", 5), Text("errors.handler", "Mail")]);

        Assert.Equal("Replayed 1 record to bills.my_group.retry.1.\n", (await RunAsync("replay", "bills-failed")).Out);
        Assert.Equal(
            Describe([
                Text("retry.topic", "bills"),
                Text("retry.partition", "5"),
                Text("retry.offset", "7"),
                Text("retry.timestamp", "9"),
                Text("retry.handler", "Mail"),
            ]),
            Describe(Assert.Single(await ReadAsync("bills.my_group.retry.1")).Headers)
        );
        Assert.Equal(0, (await RunAsync("replay", "bills-failed", "--group", "other", "--to", "bills-copy")).Status);
        Assert.Empty(Assert.Single(await ReadAsync("bills-copy")).Headers);
        Assert.Empty(await ReadAsync("bills"));

        // The group no longer reads its retry topic.
        await using var member = new Consumer<string, string>(new ConsumerOptions { BootstrapServers = [broker.Servers], GroupId = "my group" });
        member.Subscribe("bills");
        while (member.Assignment.Count == 0)
            await member.PollAsync(TimeSpan.FromMilliseconds(50));
        Assert.Equal("Replayed 1 record to bills.\n", (await RunAsync("replay", "bills-failed", "--group", "third")).Out);
        Assert.Equal(Describe([Text("replay.target", "bills/my group/Mail")]), Describe(Assert.Single(await ReadAsync("bills")).Headers));
    }

    [Fact]
    public async Task Replay_stops_at_an_invalid_record_unless_skipping_is_enabled_and_compresses_a_large_one()
    {
        await CreateAsync("small", "max.message.bytes", "2000");
        await CreateAsync("small-failed");
        var incompressible = new byte[5000];
        new Random(1).NextBytes(incompressible);
        await ProduceAsync("small-failed", new byte[50_000], Origin("small", 0));
        await ProduceAsync("small-failed", incompressible, Origin("small", 0));
        await ProduceAsync("small-failed", [1], Origin("small", 0));
        await ProduceAsync("small-failed", [2], []);
        await ProduceAsync("small-failed", [3], Origin("deleted", 0));

        var stopped = await RunAsync("replay", "small-failed");
        Assert.Equal((1, "Replayed 1 record to small.\n"), (stopped.Status, stopped.Out));
        Assert.Contains("Cannot replay small-failed-0 offset 1. Topic small rejected it", stopped.Error);
        var skipped = await RunAsync("replay", "small-failed", "--skip-invalid");
        Assert.Equal((0, "Replayed 1 record to small.\n"), (skipped.Status, skipped.Out));
        Assert.All([1, 3, 4], offset => Assert.Contains($"Skipped small-failed-0 offset {offset}.", skipped.Error));
        Assert.Equal([50_000, 1], (await ReadAsync("small")).Select(record => record.Value!.Length));
    }

    [Fact]
    public async Task Replay_rejects_a_compacted_destination_without_the_flag()
    {
        await CreateAsync("prices", "cleanup.policy", "compact,delete");
        await CreateAsync("prices-failed");
        await ProduceAsync("prices-failed", [1], Origin("prices", 0));

        var rejected = await RunAsync("replay", "prices-failed", "--skip-invalid");
        Assert.Equal(1, rejected.Status);
        Assert.Contains("Topic prices is compacted", rejected.Error);
        Assert.Empty(await ReadAsync("prices"));
        Assert.Equal("Replayed 1 record to prices.\n", (await RunAsync("replay", "prices-failed", "--allow-compacted")).Out);
    }

    [Fact]
    public async Task Replay_advises_creating_a_missing_destination()
    {
        await CreateAsync("absent-failed");
        await ProduceAsync("absent-failed", [1], Origin("absent", 0));

        Assert.EndsWith("Topic absent does not exist. Create it, or set another destination with --to.\n", (await RunAsync("replay", "absent-failed")).Error);
        await CreateAsync("absent");
        Assert.Equal("Replayed 1 record to absent.\n", (await RunAsync("replay", "absent-failed")).Out);
    }

    [Fact]
    public async Task Concurrent_replays_write_each_record_once()
    {
        await CreateAsync("raced");
        await CreateAsync("raced-failed");
        await ProduceAsync("raced-failed", [1], Origin("raced", 0));

        var runs = await Task.WhenAll(RunAsync("replay", "raced-failed"), RunAsync("replay", "raced-failed"));

        Assert.All(runs, run => Assert.True(run.Status == 0, run.Error));
        Assert.Single(await ReadAsync("raced"));
    }

    [Fact]
    public async Task Replay_waits_only_for_a_run_of_the_same_topic_and_leaves_the_group_empty()
    {
        foreach (var topic in (string[])["shared", "held-failed", "free-failed"])
            await CreateAsync(topic);
        await ProduceAsync("free-failed", [1], Origin("shared", 0));
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.Servers] });
        var options = new ConsumerOptions { BootstrapServers = [broker.Servers], GroupId = "locks" };
        var waiting = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        await using (var second = new ReplayLock(admin, options, ClientEnvironment.ForProgram(), message => waiting.TrySetResult(message)))
        {
            Task acquired;
            await using (var first = new ReplayLock(admin, options, ClientEnvironment.ForProgram(), Assert.Fail))
            {
                await first.AcquireAsync("held-failed", CancellationToken.None);
                acquired = second.AcquireAsync("held-failed", CancellationToken.None);
                Assert.Same(waiting.Task, await Task.WhenAny(waiting.Task, acquired));

                var other = await RunAsync("replay", "free-failed", "--group", "locks");

                Assert.Equal((0, "Replayed 1 record to shared.\n"), (other.Status, other.Out));
                Assert.DoesNotContain("Waiting", other.Error);
                Assert.False(acquired.IsCompleted);
                await first.CommitAsync([new(new("held-failed", 0), 0, 0, 0, new(new(0), null))]);
            }
            await acquired;
        }
        Assert.Empty((await admin.DescribeConsumerGroupsAsync(["locks"]))["locks"].Value.Members);
    }

    [Fact]
    public async Task Replay_rejects_the_group_of_a_running_consumer()
    {
        await CreateAsync("watched-failed");
        await using var member = new Consumer<string, string>(new ConsumerOptions { BootstrapServers = [broker.Servers], GroupId = "watchers" });
        member.Subscribe("watched-failed");
        while (member.Assignment.Count == 0)
            await member.PollAsync(TimeSpan.FromMilliseconds(50));

        var run = await RunAsync("replay", "watched-failed", "--group", "watchers");

        Assert.Equal(1, run.Status);
        Assert.StartsWith("A consumer is using group watchers.", run.Error);
    }

    [Fact]
    public async Task Replay_warns_and_stores_its_progress_without_the_consumer_group_protocol()
    {
        var properties = new Dictionary<string, string> { ["group.coordinator.rebalance.protocols"] = "classic" };
        await using var classic = await TestBroker.StartAsync(TestBrokerOptions.Default with { Properties = properties });
        await using (var producer = new Producer<string, byte[]?>(new ProducerOptions { BootstrapServers = [classic.BootstrapServers] }))
        {
            await producer.ProduceAsync(new("plain", "key", [1]));
            await producer.ProduceAsync(new("plain-failed", "key", [1]) { Headers = Origin("plain", 0) });
        }

        foreach (var expected in (string[])["Replayed 1 record to plain.\n", "Topic plain-failed has no records to replay.\n"])
        {
            var run = await VerbRun.RunAsync(["dead-letters", "replay", "--topic", "plain-failed", "--bootstrap-server", classic.BootstrapServers]);
            Assert.Equal((0, expected), (run.Status, run.Out));
            Assert.Contains("a concurrent replay of plain-failed would repeat records", run.Error);
        }
    }

    [Fact]
    public async Task Replay_without_progress_warns_and_starts_at_the_beginning_regardless_of_timestamps()
    {
        await CreateAsync("aged");
        await CreateAsync("aged-failed", "retention.ms", "-1");
        await using (var producer = new Producer<string, byte[]?>(new ProducerOptions { BootstrapServers = [broker.Servers] }))
            await producer.ProduceAsync(new("aged-failed", "key", [1]) { Headers = Origin("aged", 0), Timestamp = 1000 });

        const string warning = "Group barnabas-dead-letters has no progress for aged-failed-";
        Assert.StartsWith(warning, (await RunAsync("list", "aged-failed")).Error);

        var first = await RunAsync("replay", "aged-failed");

        Assert.Equal((0, "Replayed 1 record to aged.\n"), (first.Status, first.Out));
        Assert.StartsWith(warning, first.Error);
        var second = await RunAsync("replay", "aged-failed");
        Assert.Equal(("Topic aged-failed has no records to replay.\n", ""), (second.Out, second.Error));
    }

    [Fact]
    public async Task Missing_dead_letter_topic_is_an_error()
    {
        var run = await RunAsync("replay", "misspelled");
        Assert.Equal((1, "Topic misspelled does not exist.\n"), (run.Status, run.Error));
    }

    private static RecordHeader Text(string name, string value) => new(name, Encoding.UTF8.GetBytes(value));

    private static RecordHeader[] Origin(string topic, int partition) =>
        [
            Text("errors.topic", topic),
            Text("errors.partition", $"{partition}"),
            Text("errors.offset", "7"),
            Text("errors.timestamp", "9"),
            Text("errors.group", "my group"),
            Text("errors.exception", "System.TimeoutException"),
            Text("errors.message", "too\nslow"),
        ];

    private static List<string> Describe(IEnumerable<RecordHeader> headers) =>
        [.. headers.Select(header => $"{header.Key}={(header.Value is { } value ? Convert.ToHexString(value.Span) : "null")}")];

    private Task<VerbRun> RunAsync(string command, string topic, params string[] more) => broker.RunAsync("dead-letters", [command, "--topic", topic, .. more]);

    private async Task CreateAsync(string name, string config = "cleanup.policy", string value = "delete")
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.Servers] });
        var topic = new NewTopic
        {
            Name = name,
            PartitionCount = 2,
            Configs = new Dictionary<string, string?> { [config] = value },
        };
        Assert.Null((await admin.CreateTopicsAsync([topic]))[name].Error);
        // Waits until the broker leads the partitions.
        await ReadAsync(name);
    }

    private async Task ProduceAsync(string topic, byte[]? value, RecordHeader[] headers)
    {
        await using var producer = new Producer<string, byte[]?>(new ProducerOptions { BootstrapServers = [broker.Servers] });
        await producer.ProduceAsync(new(topic, "key", value) { Partition = 0, Headers = headers });
    }

    private async Task<List<ConsumeResult<byte[]?, byte[]?>>> ReadAsync(string topic)
    {
        var options = new ConsumerOptions
        {
            BootstrapServers = [broker.Servers],
            AutoOffsetReset = OffsetReset.Earliest,
            FetchMaxWait = TimeSpan.FromMilliseconds(20),
        };
        await using var consumer = new Consumer<byte[]?, byte[]?>(options);
        TopicPartition[] partitions = [new(topic, 0), new(topic, 1)];
        consumer.Assign(partitions);
        var count = (await consumer.EndOffsetsAsync(partitions)).Values.Sum();
        List<ConsumeResult<byte[]?, byte[]?>> records = [];
        while (records.Count < count)
            records.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
        return records;
    }
}
