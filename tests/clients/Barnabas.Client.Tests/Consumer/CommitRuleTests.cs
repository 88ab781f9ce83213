using Barnabas.Client.Consumer;
using Barnabas.Client.Consumer.Sharing;
using Barnabas.Client.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Consumer;

/// <summary>With the default options, a consumer receives every committed record, and commits none that it has not handled.</summary>
public sealed class CommitRuleTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Refunds = new("refunds", 0);
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1);

    public static TheoryData<int> Seeds => [.. TestSeeds.Range(4)];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_new_group_receives_the_backlog_without_aborted_records(bool isShareGroup) => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await using var producer = scenario.NewProducer(scenario.ProducerOptions with { TransactionalId = "payments" });
            await producer.InitTransactionsAsync();
            foreach (var outcome in (string[])["aborted", "committed"])
            {
                producer.BeginTransaction();
                await producer.ProduceAsync(new("orders", null, outcome));
                await (outcome == "aborted" ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
            }

            Assert.Equal(["committed"], isShareGroup ? await ReadSharedAsync(scenario) : await scenario.ReadAsync("orders", 1));
        });

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task No_end_of_a_loop_commits_an_unhandled_record(int seed) => GatewayScenario.RunAsync(new(), async scenario =>
        {
            const int Records = 150;
            var random = new Random(seed);
            await ProduceAsync(scenario, Records, "orders", "refunds");
            HashSet<(TopicPartition, long)> handled = [];
            await using var observer = scenario.NewConsumer(scenario.ConsumerOptions with { EnableAutoCommit = false });
            // Two members at a time, so that each start and end rebalances the other in the middle of its records.
            await Task.WhenAll(RestartAsync(), RestartAsync());

            async Task RestartAsync()
            {
                while (handled.Count < 2 * Records)
                {
                    await RunOnceAsync();
                    foreach (var (partition, committed) in await observer.CommittedAsync([Orders, Refunds]))
                    {
                        for (var offset = 0L; offset < committed?.Offset; offset++)
                            Assert.True(handled.Contains((partition, offset)), $"Seed {seed}: {partition} offset {offset} was committed, but not handled.");
                    }
                }
            }

            async Task RunOnceAsync()
            {
                var options = scenario.ConsumerOptions with
                {
                    GroupProtocol = seed % 2 == 0 ? GroupProtocol.Classic : GroupProtocol.Consumer,
                    MaxPollRecords = random.Next(2, 20),
                    AutoCommitInterval = TimeSpan.FromMilliseconds(random.Next(1, 500)),
                    EnableAutoCommit = random.Next(4) > 0,
                };
                var (remaining, ending) = (random.Next(1, 40), random.Next(3));
                using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(20), scenario.Environment.Time);
                await using var consumer = scenario.NewConsumer(options);
                consumer.Subscribe(["orders", "refunds"], options.EnableAutoCommit ? null : new CommittingListener(consumer));
                try
                {
                    await (random.Next(3) == 0 ? ReadAllAsync() : PollAsync());
                }
                catch (Exception error) when (error is IOException or OperationCanceledException)
                {
                    if (random.Next(3) == 0)
                        await consumer.UnsubscribeAsync();
                }

                async Task ReadAllAsync()
                {
                    await foreach (var record in consumer.ReadAllAsync(stop.Token))
                    {
                        if (!await TryHandleAsync(record))
                            return;
                    }
                }

                async Task PollAsync()
                {
                    while (remaining > 0 || stop.IsCancellationRequested)
                    {
                        foreach (var record in await consumer.PollAsync(PollTimeout, stop.Token))
                        {
                            if (!await TryHandleAsync(record))
                                break;
                        }
                    }
                }

                // The loop ends with an exception, a cancellation or a break.
                async Task<bool> TryHandleAsync(ConsumeResult<string?, string> record)
                {
                    await scenario.WaitAsync(0.05);
                    if (--remaining > 0)
                    {
                        handled.Add((record.TopicPartition, record.Offset));
                        return true;
                    }

                    if (ending == 0)
                        await stop.CancelLaterAsync();
                    return ending == 1 ? throw new IOException("The database is down.") : false;
                }
            }
        });

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task Loops_that_end_early_and_poll_again_receive_each_record_once(int seed) => GatewayScenario.RunAsync(new(), async scenario =>
        {
            const int Records = 150;
            var random = new Random(seed);
            await ProduceAsync(scenario, Records, "orders", "refunds");
            var next = new Dictionary<TopicPartition, long> { [Orders] = 0, [Refunds] = 0 };
            var hasGroup = seed % 4 > 0;
            await using var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { MaxPollRecords = 40, GroupId = hasGroup ? "billing" : null });
            consumer.Assign([Orders, Refunds]);
            while (next.Values.Sum() < 2 * Records)
            {
                var records = await consumer.PollAsync(TimeSpan.FromMinutes(1));
                Assert.True(records.Count > 0, $"Seed {seed}: the last records were skipped.");
                if (random.Next(3) == 0)
                    Assert.Contains(records, static record => record.Offset >= 0);
                foreach (var record in records)
                {
                    Assert.True(next[record.TopicPartition]++ == record.Offset, $"Seed {seed}: {record.TopicPartition} continued at {record.Offset}.");
                    if (hasGroup && random.Next(20) == 0)
                        await consumer.CommitAsync(record);
                    if (random.Next(15) == 0)
                        break;
                }

                if (hasGroup && random.Next(2) == 0)
                    await consumer.CommitAsync();
                await scenario.WaitAsync(random.Next(4));
                foreach (var partition in hasGroup ? [Orders, Refunds] : Array.Empty<TopicPartition>())
                    Assert.InRange((await consumer.CommittedAsync([partition]))[partition]?.Offset ?? 0, 0, next[partition]);
            }
        });

    [Theory]
    [InlineData("count", 10)]
    [InlineData("first", 10)]
    [InlineData("copy", 10)]
    [InlineData("open loop", 10)]
    [InlineData("ended loop", 1)]
    [InlineData("last", 1)]
    [InlineData("seek", 5)]
    public Task Only_a_loop_that_has_ended_early_moves_the_position_back(string use, long expected) => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await ProduceAsync(scenario, 20, "orders");
            await using var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { MaxPollRecords = 10 });
            consumer.Subscribe("orders");
            var records = await consumer.PollAsync(TimeSpan.FromMinutes(1));
            using var loop = use == "open loop" ? records.GetEnumerator() : null;
            Assert.NotEmpty(records);
            if (use == "last")
                Assert.Equal((9, 9), (records[^1].Offset, records.AsEnumerable().Last().Offset));
            if (use == "first")
                Assert.Equal(0, records.AsEnumerable().First().Offset);
            else if (use != "count")
                Assert.Contains(records, static record => record.Offset == 0);
            if (use == "copy")
                Assert.Equal(9, records.ToList()[^1].Offset);
            if (use == "seek")
                consumer.Seek(Orders, 5);
            Assert.Equal(expected, (await consumer.PollAsync(TimeSpan.FromMinutes(1)))[0].Offset);
        });

    [Theory]
    [InlineData("nothing", 10)]
    [InlineData("poll", 20)]
    [InlineData("commit", 20)]
    [InlineData("background commit", 20)]
    [InlineData("record commit", 13)]
    [InlineData("seek", 15)]
    [InlineData("transaction", 20)]
    public Task Disposal_commits_the_confirmed_records_and_does_not_rewind_the_group(string confirmation, long expected) =>
        GatewayScenario.RunAsync(new(), async scenario =>
        {
            await ProduceAsync(scenario, 20, "orders");
            await using (var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { MaxPollRecords = 10 }))
            {
                consumer.Subscribe("orders");
                await consumer.PollAsync(TimeSpan.FromMinutes(1));
                var records = await consumer.PollAsync(PollTimeout);
                Assert.Equal((10, 19), (records[0].Offset, records[^1].Offset));
                if (confirmation == "poll")
                    await consumer.PollAsync(PollTimeout);
                else if (confirmation == "commit")
                    await consumer.CommitAsync();
                else if (confirmation == "background commit")
                    consumer.CommitInBackground();
                else if (confirmation == "record commit")
                    await consumer.CommitAsync(records[2]);
                else if (confirmation == "seek")
                    consumer.Seek(Orders, 15);
                else if (confirmation == "transaction")
                {
                    await using var producer = scenario.NewProducer(scenario.ProducerOptions with { TransactionalId = "invoices" });
                    await producer.InitTransactionsAsync();
                    producer.BeginTransaction();
                    await producer.SendOffsetsToTransactionAsync(records.NextOffsets(), consumer.GroupMetadata);
                    await producer.CommitTransactionAsync();
                    await scenario.WaitAsync(1);
                }
            }

            await using var observer = scenario.NewConsumer();
            Assert.Equal(expected, (await observer.CommittedAsync([Orders]))[Orders]?.Offset);
        });

    [Fact]
    public Task A_share_consumer_accepts_nothing_in_a_poll_that_was_cancelled_before_it_began() => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await ProduceAsync(scenario, 3, "orders");
            await using (var consumer = new ShareConsumer<string?, string>(scenario.ConsumerOptions, environment: scenario.Environment))
            {
                consumer.Subscribe("orders");
                Assert.Equal(3, (await consumer.PollAsync(TimeSpan.FromMinutes(1))).Count);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await consumer.PollAsync(PollTimeout, new(canceled: true)));
            }

            Assert.Equal(["0", "1", "2"], await ReadSharedAsync(scenario));
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task A_share_consumer_accepts_no_record_that_its_loop_has_not_reached(bool commits) => GatewayScenario.RunAsync(new(), async scenario =>
        {
            await ProduceAsync(scenario, 3, "orders");
            await using var consumer = new ShareConsumer<string?, string>(scenario.ConsumerOptions, environment: scenario.Environment);
            consumer.Subscribe("orders");
            Assert.Contains(await consumer.PollAsync(TimeSpan.FromMinutes(1)), static job => job.Record.Value == "0");
            if (commits)
                await consumer.CommitAsync();
            Assert.Equal([("1", 1), ("2", 1)], (await consumer.PollAsync(PollTimeout)).Select(static job => (job.Record.Value, (int)job.DeliveryCount)));
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
        });

    [Theory]
    [InlineData("polls", false, null), InlineData("polls", true, null), InlineData("replaces the producer", true, null), InlineData("reads all", true, null)]
    [InlineData("seeks", false, 10L), InlineData("seeks", true, 10L), InlineData("repeats", true, 20L), InlineData("commits", true, 20L)]
    public Task A_transaction_does_not_skip_the_input_of_an_aborted_one(string recovery, bool hasSentOffsets, long? expected) =>
        GatewayScenario.RunAsync(new(), async scenario =>
        {
            await ProduceAsync(scenario, 20, "orders");
            await using var consumer = scenario.NewConsumer(scenario.ConsumerOptions with { MaxPollRecords = 10, EnableAutoCommit = false });
            await using var first = scenario.NewProducer(scenario.ProducerOptions with { TransactionalId = "invoices" });
            await using var second = scenario.NewProducer(first.Options);
            var producer = recovery == "replaces the producer" ? second : first;
            await first.InitTransactionsAsync();
            consumer.Subscribe("orders");
            var records = await consumer.PollAsync(TimeSpan.FromMinutes(1));
            first.BeginTransaction();
            if (hasSentOffsets)
                await first.SendOffsetsToTransactionAsync(records.NextOffsets(), consumer.GroupMetadata);
            await (producer == first ? first.AbortTransactionAsync() : second.InitTransactionsAsync());

            if (recovery == "seeks")
                consumer.Seek(Orders, 0);
            else if (recovery == "repeats")
                await CommitAsync();
            else if (recovery == "commits")
                await consumer.CommitAsync();
            records = recovery == "reads all" ? [await consumer.ReadAllAsync().FirstAsync()] : await consumer.PollAsync(TimeSpan.FromMinutes(1));
            if (expected is null)
                Assert.Contains(
                    "such as orders-0 offset 0.",
                    (await Assert.ThrowsAsync<InvalidOperationException>(CommitAsync)).Message,
                    StringComparison.Ordinal
                );
            else
                await CommitAsync();
            Assert.Equal(expected, (await consumer.CommittedAsync([Orders]))[Orders]?.Offset);

            async Task CommitAsync()
            {
                producer.BeginTransaction();
                await producer.SendOffsetsToTransactionAsync(records.NextOffsets(), consumer.GroupMetadata);
                await producer.CommitTransactionAsync();
            }
        });

    private static async Task ProduceAsync(GatewayScenario scenario, int count, params string[] topics)
    {
        await using var producer = scenario.NewProducer();
        foreach (var topic in topics)
        {
            for (var number = 0; number < count; number++)
                await producer.EnqueueAsync(new(topic, null, $"{number}"));
        }
    }

    private static async Task<List<string>> ReadSharedAsync(GatewayScenario scenario)
    {
        await using var consumer = new ShareConsumer<string?, string>(scenario.ConsumerOptions, environment: scenario.Environment);
        consumer.Subscribe("orders");
        return [.. (await consumer.PollAsync(TimeSpan.FromMinutes(1))).Select(static delivery => delivery.Record.Value)];
    }

    private sealed class CommittingListener(Consumer<string?, string> consumer) : IRebalanceListener
    {
        public ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) => default;

        public ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
        {
            consumer.CommitInBackground();
            return default;
        }

        public ValueTask OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) => default;
    }
}
