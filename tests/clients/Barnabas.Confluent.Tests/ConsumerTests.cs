using System.Text.Json.Nodes;
using Barnabas.Confluent.Tests.Support;
using Barnabas.Testing;
using Confluent.Kafka;
using Programs;

namespace Barnabas.Confluent.Tests;

/// <summary>Consumer threading, rebalancing and shutdown behavior.</summary>
public sealed class ConsumerTests
{
    private const string Topic = "words";
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);
    private static readonly TopicPartition First = new(Topic, 0);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(PartitionAssignmentStrategy.Range, GroupProtocol.Classic)]
    [InlineData(PartitionAssignmentStrategy.CooperativeSticky, GroupProtocol.Classic)]
    [InlineData(null, GroupProtocol.Consumer)]
    public async Task A_second_member_takes_over_half_and_every_message_is_read_once(PartitionAssignmentStrategy? strategy, GroupProtocol protocol)
    {
        await using var broker = await StartAsync(partitions: 4);
        var config = Config(broker, "readers");
        config.PartitionAssignmentStrategy = strategy;
        config.GroupProtocol = protocol;
        var read = new List<string>();
        using var first = Build(config);
        first.Subscribe(Topic);
        Fill(broker, 0, 40);
        while (read.Count < 40)
            read.Add(first.Consume(Token).Message.Value);
        using var second = Build(config);
        second.Subscribe(Topic);
        while (first.Assignment.Count != 2 || second.Assignment.Count != 2)
        {
            Assert.Null(first.Consume(10));
            Assert.Null(second.Consume(10));
        }
        Assert.Equal(4, first.Assignment.Concat(second.Assignment).Distinct().Count());
        Fill(broker, 40, 40);
        while (read.Count < 80)
        {
            foreach (var consumer in (IConsumer<string, string>[])[first, second])
            {
                if (consumer.Consume(10) is { } result)
                    read.Add(result.Message.Value);
            }
        }
        Assert.Equal(Enumerable.Range(0, 80).Select(i => $"{i}").Order(), read.Order());
        first.Close();
        second.Close();
    }

    [Fact]
    public async Task Handlers_run_on_the_thread_that_consumes_and_may_use_the_consumer()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 3);
        var threads = new List<int>();
        Offset committed = Offset.Unset;
        using var consumer = new ConsumerBuilder<string, string>(Config(broker, "readers"))
            .SetPartitionsAssignedHandler(
                (it, partitions) =>
                {
                    threads.Add(Environment.CurrentManagedThreadId);
                    Assert.Equal(Offset.Unset, it.Committed(partitions, CallTimeout)[0].Offset);
                    it.Assign(partitions.Select(partition => new TopicPartitionOffset(partition, 1)));
                }
            )
            .SetPartitionsRevokedHandler(
                (it, _) =>
                {
                    threads.Add(Environment.CurrentManagedThreadId);
                    committed = it.Commit()[0].Offset;
                }
            )
            .Build();
        await RunOnDedicatedThread(() =>
        {
            consumer.Subscribe(Topic);
            Assert.Equal("1", consumer.Consume(CallTimeout).Message.Value);
            consumer.Close();
            Assert.Equal([Environment.CurrentManagedThreadId, Environment.CurrentManagedThreadId], threads);
        });
        Assert.Equal(2, committed);
    }

    [Fact]
    public async Task Consume_rethrows_a_handler_exception()
    {
        await using var broker = await StartAsync(partitions: 1);
        using var consumer = new ConsumerBuilder<string, string>(Config(broker, "readers"))
            .SetPartitionsAssignedHandler((_, _) => throw new NotSupportedException("no"))
            .Build();
        consumer.Subscribe(Topic);
        Assert.Throws<NotSupportedException>(() => consumer.Consume(CallTimeout));
    }

    [Fact]
    public async Task Seek_and_Pause_and_Close_work_while_another_thread_is_blocked_in_Consume()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 2);
        using var consumer = Build(Config(broker, "readers"));
        consumer.Subscribe(Topic);
        Assert.Equal(["0", "1"], [consumer.Consume(CallTimeout).Message.Value, consumer.Consume(CallTimeout).Message.Value]);
        var waiting = RunOnDedicatedThread(() => Assert.Equal("1", consumer.Consume(Token).Message.Value));
        var partition = new TopicPartition(Topic, 0);
        consumer.Pause([partition]);
        consumer.Seek(new TopicPartitionOffset(partition, 1));
        consumer.Resume([partition]);
        await waiting;
        var closed = RunOnDedicatedThread(() => Assert.Throws<ObjectDisposedException>(() => consumer.Consume(Token)));
        consumer.Close();
        await closed;
    }

    [Fact]
    public async Task Blocking_calls_do_not_deadlock_in_a_single_threaded_context()
    {
        await using var broker = await StartAsync(partitions: 1);
        var value = await BlockedSynchronizationContext.RunAsync(() =>
        {
            using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
            producer.ProduceAsync(Topic, new Message<Null, string> { Value = "a" }).Wait();
            using var consumer = Build(Config(broker, "readers"));
            consumer.Subscribe(Topic);
            var result = consumer.Consume(CallTimeout);
            consumer.Commit(result);
            consumer.Close();
            using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
            admin.DeleteTopicsAsync([Topic]).Wait();
            return result.Message.Value;
        });
        Assert.Equal("a", value);
    }

    [Fact]
    public async Task Slow_consumer_stays_in_its_group_and_does_not_block_a_rebalance()
    {
        await using var broker = await StartAsync(partitions: 2);
        Fill(broker, 0, 400);
        var config = Config(broker, "readers");
        config.SessionTimeoutMs = config.MaxPollIntervalMs = 6000;
        using var slow = Build(config);
        slow.Subscribe(Topic);
        using var other = Build(config);
        // Consume one message at a time while hundreds are buffered.
        Assert.NotNull(slow.Consume(CallTimeout));
        other.Subscribe(Topic);
        while (other.Assignment.Count == 0)
        {
            other.Consume(1);
            Assert.NotNull(slow.Consume(CallTimeout));
            await Task.Delay(20, Token);
        }
        Assert.Single(slow.Assignment);
    }

    [Fact]
    public async Task Calls_do_not_hang_if_the_broker_is_down()
    {
        var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        var errors = new List<ErrorCode>();
        var consumer = new ConsumerBuilder<string, string>(Config(broker, "readers"))
            .SetErrorHandler((_, error) => errors.Add(error.Code))
            .SetLogHandler((_, _) => { })
            .Build();
        var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers })
            .SetLogHandler((_, _) => { })
            .Build();
        consumer.Subscribe(Topic);
        Assert.NotNull(consumer.Consume(CallTimeout));
        await broker.DisposeAsync();
        while (!errors.Contains(ErrorCode.Local_AllBrokersDown))
            Assert.Null(consumer.Consume(10));
        producer.Produce(Topic, new Message<Null, string> { Value = "x" });
        var ends = RunOnDedicatedThread(() =>
        {
            producer.Dispose();
            consumer.Close();
            consumer.Dispose();
        });
        await ends.WaitAsync(TimeSpan.FromSeconds(30), Token);
    }

    [Fact]
    public async Task Statistics_handler_receives_JSON()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        string? told = null;
        var config = Config(broker, "readers");
        config.StatisticsIntervalMs = 10;
        using var consumer = new ConsumerBuilder<string, string>(config).SetStatisticsHandler((_, json) => told = json).Build();
        consumer.Subscribe(Topic);
        Assert.NotNull(consumer.Consume(CallTimeout));
        told = null;
        while (told is null)
            consumer.Consume(10);
        var json = System.Text.Json.JsonDocument.Parse(told).RootElement;
        Assert.Equal(consumer.Name, json.GetProperty("name").GetString());
        Assert.Equal(1, json.GetProperty("topics").GetProperty(Topic).GetProperty("partitions").GetProperty("0").GetProperty("stored_offset").GetInt64());
    }

    [Fact]
    public async Task Statistics_compute_the_lag_of_a_paused_partition_using_the_offset_that_an_earlier_consumer_committed()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 5);
        var config = Config(broker, "readers");
        using (var earlier = Build(config))
            earlier.Commit([new TopicPartitionOffset(First, 1), new TopicPartitionOffset(First, 2)]);
        (config.StatisticsIntervalMs, config.EnableAutoCommit) = (10, false);
        JsonNode? json = null;
        using var consumer = new ConsumerBuilder<string, string>(config).SetStatisticsHandler((_, text) => json = JsonNode.Parse(text)).Build();
        consumer.Subscribe(Topic);
        Assert.Equal(2, consumer.Consume(Token).Offset);
        consumer.Pause([First]);
        while ((long?)json?["rxmsgs"] != 1 || (long?)json["topics"]![Topic]!["partitions"]!["0"]!["consumer_lag"] != 3)
            Assert.Null(consumer.Consume(10));
        Assert.Equal(5, (long)json["topics"]![Topic]!["partitions"]!["0"]!["hi_offset"]!);
        Assert.Equal("active", (string?)json["topics"]![Topic]!["partitions"]!["0"]!["fetch_state"]);
        Assert.Equal("UP", (string?)Assert.Single(json["brokers"]!.AsObject()).Value!["state"]);
    }

    [Fact]
    public async Task A_partition_paused_in_the_assigned_handler_stays_paused_across_a_rebalance()
    {
        await using var broker = await StartAsync(partitions: 1);
        Scenarios.Create(broker.BootstrapServers, ("other", 1));
        Fill(broker, 0, 3);
        var assignments = 0;
        using var consumer = new ConsumerBuilder<string, string>(Config(broker, "readers"))
            .SetPartitionsAssignedHandler(
                (it, partitions) =>
                {
                    if (assignments++ == 0)
                        it.Pause(partitions);
                }
            )
            .Build();
        consumer.Subscribe(Topic);
        while (assignments == 0)
            Assert.Null(consumer.Consume(10));
        Scenarios.Fill(broker.BootstrapServers, new TopicPartition("other", 0), 1);
        consumer.Subscribe([Topic, "other"]);
        Assert.Equal("other", consumer.Consume(Token).Topic);
        Assert.Null(consumer.Consume(200));
        consumer.Resume([First]);
        Assert.Equal(0, consumer.Consume(Token).Offset);
    }

    [Fact]
    public async Task Auto_commit_advances_past_a_transaction_marker_while_Consume_is_blocked()
    {
        await using var broker = await StartAsync(partitions: 1);
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = broker.BootstrapServers, TransactionalId = "t" }
        ).Build();
        producer.InitTransactions(CallTimeout);
        producer.BeginTransaction();
        producer.Produce(Topic, new() { Value = "a" });
        producer.CommitTransaction();
        var config = Config(broker, "readers");
        config.AutoCommitIntervalMs = 10;
        using var done = CancellationTokenSource.CreateLinkedTokenSource(Token);
        using var consumer = new ConsumerBuilder<string, string>(config)
            .SetOffsetsCommittedHandler(
                (_, committed) =>
                {
                    if (committed.Offsets[0].Offset == 2)
                        done.Cancel();
                }
            )
            .Build();
        consumer.Subscribe(Topic);
        consumer.Consume(Token);
        Assert.ThrowsAny<OperationCanceledException>(() => consumer.Consume(done.Token));
        Assert.Equal(2, consumer.Committed(Timeout.InfiniteTimeSpan)[0].Offset);
    }

    [Fact]
    public async Task Seek_to_the_stored_offset_returns_to_the_committed_offset()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 5);
        using var consumer = Build(new ConsumerConfig(Config(broker, "readers")) { EnableAutoCommit = false, EnableAutoOffsetStore = false });
        consumer.Assign(First);
        consumer.Commit(consumer.Consume(Token));
        consumer.Consume(Token);
        consumer.Seek(new TopicPartitionOffset(First, Offset.Stored));
        Assert.Equal(1, consumer.Consume(Token).Offset);
        consumer.Unassign();
        Assert.Equal(ErrorCode.Local_State, Assert.Throws<KafkaException>(() => consumer.StoreOffset(new TopicPartitionOffset(First, 2))).Error.Code);
    }

    [Theory]
    [InlineData(AutoOffsetReset.Earliest)]
    [InlineData(AutoOffsetReset.Latest)]
    public async Task Assign_and_Seek_resolve_the_end_offset_before_Consume_is_called(AutoOffsetReset reset)
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 3);
        using var found = new SemaphoreSlim(0);
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig(Config(broker, "readers")) { AutoOffsetReset = reset, Debug = "all" })
            .SetLogHandler(
                (_, message) =>
                {
                    if (message.Facility == "OFFSETRESET")
                        found.Release();
                }
            )
            .Build();
        consumer.Assign(new TopicPartitionOffset(First, reset == AutoOffsetReset.Latest ? Offset.Unset : Offset.End));
        Assert.True(await found.WaitAsync(CallTimeout, Token));
        Fill(broker, 3, 2);
        Assert.Equal(3, consumer.Consume(Token).Offset);

        consumer.Seek(new TopicPartitionOffset(First, Offset.End));
        Assert.True(await found.WaitAsync(CallTimeout, Token));
        Fill(broker, 5, 1);
        Assert.Equal(5, consumer.Consume(Token).Offset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_offset_lookup_affects_only_its_partition_and_a_later_Seek_clears_the_error(bool seeks)
    {
        await using var broker = await StartAsync(partitions: 2);
        var second = new TopicPartition(Topic, 1);
        Scenarios.Fill(broker.BootstrapServers, First, 1);
        using var found = new SemaphoreSlim(0);
        var failures = 0;
        var config = new ConsumerConfig(Config(broker, "readers")) { AutoOffsetReset = AutoOffsetReset.Error, Debug = "all" };
        using var consumer = new ConsumerBuilder<string, string>(config)
            .SetLogHandler(
                (_, message) =>
                {
                    if (message.Facility == "OFFSETRESET")
                        found.Release();
                    else if (message.Message.Contains("no reset policy", StringComparison.Ordinal))
                        Interlocked.Increment(ref failures);
                }
            )
            .Build();
        consumer.Assign([new TopicPartitionOffset(First, Offset.Stored), new TopicPartitionOffset(second, Offset.End)]);
        Assert.True(await found.WaitAsync(CallTimeout, Token));
        consumer.Seek(new TopicPartitionOffset(second, Offset.End));
        Assert.True(await found.WaitAsync(CallTimeout, Token));
        Assert.Equal(1, Volatile.Read(ref failures));

        if (seeks)
        {
            consumer.Seek(new TopicPartitionOffset(First, 0));
            Assert.Equal(new TopicPartitionOffset(First, 0), consumer.Consume(Token).TopicPartitionOffset);
        }
        else
        {
            Assert.Equal(ErrorCode.Local_AutoOffsetReset, Assert.Throws<ConsumeException>(() => consumer.Consume(Token)).Error.Code);
        }
        Scenarios.Fill(broker.BootstrapServers, second, 1);
        Assert.Equal(new TopicPartitionOffset(second, 0), consumer.Consume(Token).TopicPartitionOffset);
    }

    [Fact]
    public async Task Seek_to_the_stored_offset_fails_if_no_offset_is_committed_and_AutoOffsetReset_is_Error()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        using var consumer = Build(new ConsumerConfig(Config(broker, "readers")) { AutoOffsetReset = AutoOffsetReset.Error });
        consumer.Assign(new TopicPartitionOffset(First, 0));
        var error = Assert.Throws<KafkaException>(() => consumer.Seek(new TopicPartitionOffset(First, Offset.Stored)));
        Assert.Equal(ErrorCode.Local_AutoOffsetReset, error.Error.Code);
        Assert.Equal(0, consumer.Consume(Token).Offset);
    }

    [Fact]
    public async Task Unassign_commits_the_stored_offsets_of_a_subscribed_consumer()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 5);
        using var consumer = Build(new ConsumerConfig(Config(broker, "readers")) { AutoCommitIntervalMs = 0 });
        consumer.Subscribe(Topic);
        consumer.Consume(Token);
        consumer.Consume(Token);
        consumer.Unassign();
        consumer.Assign(First);
        Assert.Equal(2, consumer.Consume(Token).Offset);
    }

    [Fact]
    public async Task Consume_returns_messages_if_fetch_max_bytes_is_zero()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        using var consumer = Build(new ConsumerConfig(Config(broker, "readers")) { FetchMaxBytes = 0 });
        consumer.Assign(First);
        Assert.Equal(0, consumer.Consume(Token).Offset);
    }

    [Fact]
    public async Task A_fenced_static_member_fails_fatally_and_does_not_rejoin()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        var config = new ConsumerConfig(Config(broker, "readers")) { GroupInstanceId = "a", EnableAutoCommit = false };
        var errors = new List<Error>();
        using var old = new ConsumerBuilder<string, string>(config).SetErrorHandler((_, error) => errors.Add(error)).Build();
        old.Subscribe(Topic);
        old.Consume(Token);
        using var next = Build(config);
        next.Subscribe(Topic);
        var message = next.Consume(Token);
        Assert.Equal(ErrorCode.Local_Fatal, Assert.Throws<ConsumeException>(() => old.Consume(Token)).Error.Code);
        Assert.True(Assert.Throws<ConsumeException>(() => old.Consume(10)).Error.IsFatal);
        Assert.Equal(ErrorCode.FencedInstanceId, Assert.Single(errors, error => error.IsFatal).Code);
        next.Commit(message);
    }

    [Fact]
    public async Task Subscribe_joins_before_Consume_and_Unsubscribe_leaves_during_the_rebalance()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        using var first = Build(Config(broker, "readers"));
        first.Subscribe(Topic);
        first.Consume(Token);
        using var admin = new DependentAdminClientBuilder(first.Handle).Build();
        using var second = Build(Config(broker, "readers"));
        second.Subscribe(Topic);
        // The rebalance cannot complete, because the first member does not poll.
        while (admin.ListGroup("readers", CallTimeout).Members.Count < 2)
            await Task.Delay(10, Token);
        second.Unsubscribe();
        Assert.Equal(first.MemberId, Assert.Single(admin.ListGroup("readers", CallTimeout).Members).MemberId);
    }

    [Fact]
    public async Task A_revoked_handler_that_throws_does_not_stop_the_rebalance()
    {
        await using var broker = await StartAsync(partitions: 1);
        Scenarios.Create(broker.BootstrapServers, ("other", 1));
        Fill(broker, 0, 1);
        Scenarios.Fill(broker.BootstrapServers, new TopicPartition("other", 0), 1);
        using var consumer = new ConsumerBuilder<string, string>(Config(broker, "readers"))
            .SetPartitionsRevokedHandler((_, _) => throw new NotSupportedException("no"))
            .Build();
        consumer.Subscribe(Topic);
        consumer.Consume(Token);
        consumer.Subscribe("other");
        Assert.Throws<NotSupportedException>(() => consumer.Consume(Token));
        Assert.Equal("other", consumer.Consume(Token).Topic);
    }

    [Theory]
    [InlineData(-2, 0)]
    [InlineData(2, 2)]
    public async Task Offsets_passed_to_Assign_after_Subscribe_apply_only_to_the_first_group_assignment(long offset, long expected)
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 5);
        using var consumer = Build(new ConsumerConfig(Config(broker, "readers")) { EnableAutoCommit = false });
        consumer.Commit([new TopicPartitionOffset(First, 4)]);
        consumer.Subscribe(Topic);
        consumer.Assign(new TopicPartitionOffset(First, offset));
        Assert.Equal(expected, consumer.Consume(Token).Offset.Value);
        consumer.Unsubscribe();
        consumer.Subscribe(Topic);
        Assert.Equal(4, consumer.Consume(Token).Offset);
    }

    [Fact]
    public async Task An_ignored_Assign_logs_a_warning()
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 1);
        var warnings = new List<string>();
        using var consumer = new ConsumerBuilder<string, string>(Config(broker, "readers"))
            .SetLogHandler(
                (_, message) =>
                {
                    if (message is { Facility: "ASSIGN", Level: SyslogLevel.Warning })
                        warnings.Add(message.Message);
                }
            )
            .Build();
        consumer.Assign(new TopicPartitionOffset(First, 1));
        consumer.Subscribe(Topic);
        consumer.Assign([new TopicPartitionOffset(First, 0), new TopicPartitionOffset("early", 0, 0)]);
        Assert.Equal(0, consumer.Consume(Token).Offset);
        consumer.Assign(new TopicPartitionOffset("late", 0, 0));
        Assert.Collection(
            warnings,
            warning => Assert.StartsWith("Subscribe discarded", warning, StringComparison.Ordinal),
            warning => Assert.Contains("early", warning, StringComparison.Ordinal),
            warning => Assert.Contains("late", warning, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(3, "3 4 5 EOF6")]
    [InlineData(4, "4 5 EOF6")]
    [InlineData(6, "EOF6")]
    [InlineData(99, "0 1 2 3 4 5 EOF6")]
    public async Task Seek_reports_no_partition_EOF_from_a_stale_watermark(long offset, string expected)
    {
        await using var broker = await StartAsync(partitions: 1);
        Fill(broker, 0, 3);
        using var consumer = Build(new ConsumerConfig(Config(broker, "readers")) { EnablePartitionEof = true, FetchWaitMaxMs = 10 });
        consumer.Assign(First);
        Assert.Equal("0 1 2 EOF3", ReadToEof());
        consumer.Pause([First]);
        // Discards the fetch in flight, which would update the watermark.
        consumer.Seek(new TopicPartitionOffset(First, 3));
        Fill(broker, 3, 3);
        consumer.Seek(new TopicPartitionOffset(First, offset));
        consumer.Resume([First]);
        Assert.Equal(expected, ReadToEof());
        // The partition has not changed, so incremental fetch responses omit it.
        consumer.Seek(new TopicPartitionOffset(First, 6));
        Assert.Equal("EOF6", ReadToEof());

        string ReadToEof()
        {
            var read = "";
            ConsumeResult<string, string> result;
            while (!(result = consumer.Consume(Token)).IsPartitionEOF)
                read += $"{result.Offset.Value} ";
            return $"{read}EOF{result.Offset.Value}";
        }
    }

    [Theory]
    [InlineData(ErrorCode.Local_AutoOffsetReset)]
    [InlineData(ErrorCode.TopicException)]
    public async Task A_persistent_error_is_not_repeated_within_30_seconds(ErrorCode code)
    {
        await using var broker = await StartAsync(partitions: 1);
        using var consumer = Build(
            new ConsumerConfig(Config(broker, "readers"))
            {
                AutoOffsetReset = AutoOffsetReset.Error,
                RetryBackoffMs = 10,
                RetryBackoffMaxMs = 10,
            }
        );
        var start = TimeProvider.System.GetTimestamp();
        Provoke();
        var repeated = Record.Exception(() => consumer.Consume(500));
        Assert.True(repeated is null || TimeProvider.System.GetElapsedTime(start) >= TimeSpan.FromSeconds(30), $"{repeated}");
        if (code == ErrorCode.Local_AutoOffsetReset)
            Provoke();

        void Provoke()
        {
            if (code == ErrorCode.TopicException)
                consumer.Subscribe("not valid");
            else
                consumer.Assign(new TopicPartitionOffset(First, 99));
            Assert.Equal(code, Assert.Throws<ConsumeException>(() => consumer.Consume(Token)).Error.Code);
        }
    }

    [Fact]
    public async Task Commit_of_only_special_offsets_throws_Local_NoOffset()
    {
        await using var broker = await StartAsync(partitions: 2);
        using var consumer = Build(Config(broker, "readers"));
        var special = new TopicPartitionOffset(Topic, 1, Offset.Beginning);
        Assert.Equal(ErrorCode.Local_NoOffset, Assert.Throws<KafkaException>(() => consumer.Commit([special])).Error.Code);
        consumer.Commit([special, new TopicPartitionOffset(First, 1)]);
        Assert.Equal(1, consumer.Committed([First], CallTimeout)[0].Offset);
    }

    private static async Task<TestBroker> StartAsync(int partitions)
    {
        var broker = await Brokers.StartAsync();
        Scenarios.Create(broker.BootstrapServers, (Topic, partitions));
        return broker;
    }

    private static ConsumerConfig Config(TestBroker broker, string group) =>
        new()
        {
            BootstrapServers = broker.BootstrapServers,
            GroupId = group,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            HeartbeatIntervalMs = 100,
        };

    private static IConsumer<string, string> Build(ConsumerConfig config) => new ConsumerBuilder<string, string>(config).Build();

    // Spread over all partitions.
    private static void Fill(TestBroker broker, int first, int count)
    {
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = broker.BootstrapServers }).Build();
        for (var i = first; i < first + count; i++)
            producer.Produce(Topic, new Message<string, string> { Key = $"{i}", Value = $"{i}" });
        Assert.Equal(0, producer.Flush(CallTimeout));
    }

    private static Task RunOnDedicatedThread(Action call) => Task.Factory.StartNew(call, TaskCreationOptions.LongRunning);
}
