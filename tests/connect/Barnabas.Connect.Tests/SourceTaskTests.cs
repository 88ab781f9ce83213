using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Testing;
using static Barnabas.Connect.Tests.Support.SourceTaskRig;

namespace Barnabas.Connect.Tests;

/// <summary>The records and offsets that a source task leaves behind when it is stopped, fails or stalls.</summary>
public sealed class SourceTaskTests : IAsyncLifetime
{
    private const string KeyOfA = """["c",{"part":"a"}]""";
    private static readonly (string, string) ExactlyOnce = ("exactly.once.source.support", "enabled");

    private TestBroker _broker = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _broker = await TestBroker.StartAsync();

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData("poll")]
    [InlineData("interval")]
    public async Task Stop_sends_the_remaining_records_of_the_current_poll_and_commits_their_offset(string? boundary)
    {
        await using var rig = boundary is null ? new SourceTaskRig(_broker.BootstrapServers) : new SourceTaskRig(_broker.BootstrapServers, ExactlyOnce);
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Start(new InterruptedTask(reached), ("transaction.boundary", boundary ?? "poll"), ("transaction.boundary.interval.ms", "600000"));
        await reached.Task.WaitAsync(Token);
        await rig.StopTaskAsync();

        Assert.Equal(["0", "1", "2"], await ReadCommittedAsync(_broker, "rows"));
        Assert.Equal(["""{"at":1}"""], boundary is null ? rig.Offsets.Values : await ReadCommittedAsync(_broker, "offsets"));
        Assert.Equal((RunState.Unassigned, false), (rig.States.Last().State, rig.HasDiscardedWrites));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("poll")]
    [InlineData("interval")]
    [InlineData("connector")]
    public async Task Stop_commits_no_offset_of_a_poll_that_cannot_be_finished(string? boundary)
    {
        var timeout = ("offset.flush.timeout.ms", "1000");
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, boundary is null ? [timeout] : [timeout, ExactlyOnce]);
        var task = new PollingTask([Record("0", "a", 1), Record("1", "a", 1, "stalled") with { Partition = 99 }]);
        rig.Start(task, ("transaction.boundary", boundary ?? "poll"));
        await UntilAsync("the second record is being sent", () => rig.Topics.Contains("stalled"));
        await rig.StopTaskAsync();

        Assert.Empty(rig.Offsets);
        Assert.Empty(await ReadCommittedAsync(_broker, "offsets"));
        if (boundary is not null)
            Assert.Empty(await ReadCommittedAsync(_broker, "rows"));
        Assert.Equal((1, RunState.Unassigned), (task.Stops, rig.States.Last().State));
    }

    [Theory]
    [InlineData("none", 1)]
    [InlineData("all", 2)]
    public async Task A_rejected_record_prevents_the_offset_commit_for_its_batch_unless_errors_are_tolerated(string tolerance, int offset)
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers);
        var task = new PollingTask([Record("0", "a", 1)], [Record("1", "a", 2), Record(new string('x', 2_000_000), null, null)]);
        rig.Start(task, ("errors.tolerance", tolerance));
        await (tolerance == "all" ? UntilAsync("both polls were sent", () => task.Polls == 3) : rig.AwaitStateAsync(RunState.Failed));
        await rig.StopTaskAsync();
        Assert.Equal($$"""{"at":{{offset}}}""", rig.Offsets[KeyOfA]);
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Tolerated_invalid_records_are_skipped_and_the_rest_of_their_batch_keeps_its_order(string isIdempotent)
    {
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [_broker.BootstrapServers] }, ClientEnvironment.ForProgram()))
        {
            var compacted = new Dictionary<string, string?> { ["cleanup.policy"] = "compact" };
            Assert.True(
                (
                    await admin.CreateTopicsAsync([
                        new NewTopic
                        {
                            Name = "rows",
                            PartitionCount = 1,
                            Configs = compacted,
                        },
                    ])
                )["rows"].IsSuccess
            );
        }

        int[] withoutKey = [0, 40, 41, 99];
        await using var rig = new SourceTaskRig(_broker.BootstrapServers);
        var task = new PollingTask([.. Enumerable.Range(0, 100).Select(n => Record($"{n}", "a", n) with { Key = withoutKey.Contains(n) ? null : $"{n}" })]);
        rig.Start(
            task,
            ("errors.tolerance", "all"),
            ("producer.override.linger.ms", "200"),
            ("producer.override.enable.idempotence", isIdempotent),
            ("producer.override.max.in.flight.requests.per.connection", isIdempotent == "true" ? "5" : "1")
        );
        await UntilAsync("the offset is committed", () => rig.Offsets.Count == 1);
        Assert.Equal(Enumerable.Range(0, 100).Except(withoutKey).Select(n => $"{n}"), await ReadCommittedAsync(_broker, "rows"));
    }

    [Fact]
    public async Task Invalid_topic_name_is_not_tolerated_as_a_bad_record()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers);
        rig.Start(new PollingTask([Record("", "a", 1) with { Topic = "order items" }]), ("errors.tolerance", "all"));
        await rig.AwaitStateAsync(RunState.Failed);
        Assert.Contains(rig.States, report => report.Error?.InnerException is KafkaException { ErrorCode: ErrorCode.InvalidTopicException });
        Assert.Empty(rig.Offsets);
    }

    [Fact]
    public async Task Denied_topic_is_not_tolerated_as_a_bad_record()
    {
        var secured = new Dictionary<string, string>
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["allow.everyone.if.no.acl.found"] = "true",
        };
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { Properties = secured });
        await using (var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [broker.BootstrapServers] }, ClientEnvironment.ForProgram()))
        {
            await admin.CreateTopicsAsync([new NewTopic { Name = "rows", PartitionCount = 1 }]);
            var acl = new AclBinding(ResourceType.Topic, "rows", PatternType.Literal, "User:other", "*", AclOperation.All, AclPermissionType.Allow);
            Assert.True((await admin.CreateAclsAsync([acl])).Values.Single().IsSuccess);
        }

        await using var rig = new SourceTaskRig(broker.BootstrapServers);
        rig.Start(new PollingTask((number, _) => Task.FromResult<SourceRecord[]?>([Record("", "a", number)])), ("errors.tolerance", "all"));
        await rig.AwaitStateAsync(RunState.Failed);
        Assert.Contains(rig.States, report => report.Error?.InnerException is KafkaException { ErrorCode: ErrorCode.TopicAuthorizationFailed });
    }

    [Fact]
    public async Task Offset_commits_during_a_blocked_poll_accept_a_null_partition_and_write_a_tombstone_for_a_null_offset()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers);
        rig.Start(
            new PollingTask(
                async (number, _) =>
                {
                    if (number == 2)
                        await UntilAsync("the first offsets are committed", () => rig.Offsets.Count == 2);
                    return number switch
                    {
                        1 => [Record("0", "a", 1), Record("1", null, 7)],
                        2 => [Record("2", "a", null), Record("3", null, null)],
                        _ => null,
                    };
                }
            )
        );
        await UntilAsync("the tombstone is committed", () => rig.Topics.Count == 2 && rig.Offsets.Count == 1);
        await rig.StopTaskAsync();
        Assert.Equal(7L, await StoredOffsetAsync(rig, null));
    }

    [Fact]
    public async Task Stalled_offset_commit_is_reported_and_does_not_stop_the_records()
    {
        var online = new TaskCompletionSource();
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ("offset.flush.timeout.ms", "50")) { OffsetsOnline = online.Task };
        rig.Start(
            new PollingTask(
                async (number, _) =>
                {
                    if (number == 2)
                        await rig.AwaitWaitAsync("offset commit");
                    return number <= 3 ? [Record($"{number}", "a", number)] : null;
                }
            )
        );
        await TestWorker.AwaitAsync("all records arrive", async () => (await ReadCommittedAsync(_broker, "rows")).Count == 3);
        online.SetResult();
        await UntilAsync("the commit catches up", () => rig.Offsets.GetValueOrDefault(KeyOfA) == """{"at":3}""" && rig.States.Last().WaitsFor is null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stalled_offset_commit_is_discarded_when_the_task_ends(bool isAbandoned)
    {
        var gate = new TaskCompletionSource();
        var settings = new[] { ("offset.flush.timeout.ms", "50"), ("task.shutdown.graceful.timeout.ms", isAbandoned ? "50" : "60000") };
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, settings) { OffsetsOnline = gate.Task };
        var task = new PollingTask(
            async (number, _) =>
            {
                if (number == 2 && isAbandoned)
                    await gate.Task;
                return number == 1 ? [Record("0", "a", 1)] : null;
            }
        );
        rig.Start(task);
        await rig.AwaitWaitAsync("offset commit");
        await UntilAsync("the second poll waits", () => task.Polls == 2);
        await rig.StopTaskAsync();
        await UntilAsync("the write is discarded", () => rig.HasDiscardedWrites);
        gate.SetResult();
    }

    [Fact]
    public async Task A_source_partition_maps_to_the_same_stored_offset_regardless_of_its_field_order()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers) { AllowsScans = true };
        const string Key = """["c",{"table":"t","db":"d"}]""";
        await ((Stores.IOffsetStore)rig).SetAsync([new(System.Text.Encoding.UTF8.GetBytes(Key), """{"at":1}"""u8.ToArray())], Token);
        Dictionary<string, object?> partition = new() { ["db"] = "d", ["table"] = "t" };
        object? read = null;
        var task = new PollingTask([Record("", null, 2) with { SourcePartition = partition }])
        {
            OnStart = async (context, token) => read = (await context.Offsets.ReadAsync([partition], token))[0]?["at"],
        };
        rig.Start(task);
        await UntilAsync("the poll was sent", () => task.Polls == 2);
        await rig.StopTaskAsync();
        Assert.Equal(1L, read);
        Assert.Equal(KeyValuePair.Create(Key, """{"at":2}"""), Assert.Single(rig.Offsets));
    }

    [Fact]
    public async Task Plugin_may_reuse_its_partition_dictionary_in_the_next_poll()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ("offset.flush.interval.ms", "600000"));
        Dictionary<string, object?> partition = [];
        var task = new PollingTask(
            (number, _) =>
            {
                partition["part"] = $"{number}";
                return Task.FromResult<SourceRecord[]?>(number <= 2 ? [Record("", null, number) with { SourcePartition = partition }] : null);
            }
        );
        rig.Start(task);
        await UntilAsync("both polls were sent", () => task.Polls == 3);
        await rig.StopTaskAsync();
        Assert.Equal(["""["c",{"part":"1"}]{"at":1}""", """["c",{"part":"2"}]{"at":2}"""], rig.Offsets.Select(offset => offset.Key + offset.Value).Order());
    }

    [Fact]
    public async Task Delivery_timeout_is_not_tolerated_as_a_bad_record()
    {
        var broker = await TestBroker.StartAsync();
        await using var rig = new SourceTaskRig(broker.BootstrapServers, ("offset.flush.timeout.ms", "50"));
        var task = new PollingTask(
            async (number, _) =>
            {
                if (number == 2)
                {
                    await UntilAsync("the first offset is committed", () => rig.Offsets.Count == 1);
                    await broker.DisposeAsync();
                }

                return number <= 2 ? [Record("", "a", number)] : null;
            }
        );
        rig.Start(task, ("errors.tolerance", "all"), ("producer.override.request.timeout.ms", "5000"), ("producer.override.delivery.timeout.ms", "6000"));
        await rig.AwaitStateAsync(RunState.Failed);
        Assert.Equal("""{"at":1}""", rig.Offsets[KeyOfA]);
    }

    [Fact]
    public async Task A_wait_for_a_single_unacknowledged_record_is_reported_even_if_polls_return_no_more_records()
    {
        var broker = await TestBroker.StartAsync();
        await using var rig = new SourceTaskRig(broker.BootstrapServers, ("offset.flush.timeout.ms", "50"));
        rig.Start(
            new PollingTask(
                async (number, _) =>
                {
                    if (number == 2)
                    {
                        await UntilAsync("the first offset is committed", () => rig.Offsets.Count == 1);
                        await broker.DisposeAsync();
                    }

                    return number <= 2 ? [Record("", "a", number)] : null;
                }
            )
        );
        await rig.AwaitWaitAsync("acknowledge records");
    }

    [Fact]
    public async Task Polling_stops_at_the_limit_of_unacknowledged_records()
    {
        var broker = await TestBroker.StartAsync();
        await using var rig = new SourceTaskRig(broker.BootstrapServers, ("offset.flush.timeout.ms", "50"));
        var task = new PollingTask(
            async (number, _) =>
            {
                if (number != 2)
                    return [Record("", "a", number)];
                await UntilAsync("the first offset is committed", () => rig.Offsets.Count == 1);
                await broker.DisposeAsync();
                return [.. Enumerable.Repeat(Record("", "a", number), SubmittedBatches.MaxRecords)];
            }
        );
        rig.Start(task);
        await rig.AwaitWaitAsync("acknowledge records");
        await rig.StopTaskAsync();
        Assert.Equal((2, """{"at":1}"""), (task.Polls, rig.Offsets[KeyOfA]));
    }

    [Fact]
    public async Task Polling_stops_at_the_limit_of_uncommitted_offsets()
    {
        var online = new TaskCompletionSource();
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ("offset.flush.timeout.ms", "50")) { OffsetsOnline = online.Task };
        var task = new PollingTask(
            async (number, _) =>
            {
                if (number == 2)
                    await rig.AwaitWaitAsync("offset commit");
                return number <= 3 ? [.. Enumerable.Range(0, number == 2 ? 100_000 : 1).Select(part => Record("", $"{part}", number))] : null;
            }
        );
        rig.Start(task);
        await TestWorker.AwaitAsync("both polls arrive", async () => (await ReadCommittedAsync(_broker, "rows")).Count >= 100_001);
        Assert.Equal(2, task.Polls);
        online.SetResult();
        await UntilAsync("polling resumes", () => task.Polls == 4);
    }

    [Fact]
    public async Task An_offset_backlog_that_blocks_polling_is_committed_as_soon_as_the_offset_store_recovers()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        var logger = Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;
        await using var store = new SourceTaskRig(_broker.BootstrapServers) { OffsetsOnline = Task.FromException(new IOException("offline")) };
        var setup = new SourceTaskSetup
        {
            TaskConfigs = null!,
            Pipeline = null!,
            Errors = null!,
            Tolerance = null!,
            Producer = null!,
            Topics = null!,
            Offsets = null!,
            Transactions = null,
            FlushInterval = TimeSpan.FromMinutes(1),
            FlushTimeout = TimeSpan.FromDays(1),
        };
        var batches = new SubmittedBatches(long.MaxValue, () => { });
        var committer = new SourceOffsetCommitter(
            new("c", 0),
            batches,
            store,
            journal: null,
            setup,
            new RecordLedger(time),
            storeLosses: () => Task.CompletedTask,
            new WaitReport("Task", time, logger, () => { }),
            time,
            logger
        );
        using var stopping = new CancellationTokenSource();
        Submit(SubmittedBatches.MaxOffsets);
        committer.RequestCommit();
        var running = committer.RunAsync(stopping.Token);
        await UntilAsync("the first write has failed", () => store.Writes == 1);
        Submit(SubmittedBatches.MaxOffsets / 2);
        var online = new TaskCompletionSource();
        store.OffsetsOnline = online.Task;
        await UntilAsync("the write is retried", () =>
        {
            time.Advance(setup.FlushInterval);
            return store.Writes == 2;
        });
        online.SetResult();
        await UntilAsync("the remaining offsets are taken", () => batches.OffsetCount == 0);
        await stopping.CancelAsync();
        await running;

        void Submit(int offsets)
        {
            var batch = batches.Begin(1);
            for (var part = 0; part < offsets; part++)
                batch.Offsets.Add(Record("", $"{part}", offsets));
            batches.Seal(batch);
            batches.Acknowledge(batch);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task CommitRecord_is_awaited_in_poll_order_before_the_next_poll(bool isExactlyOnce)
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, isExactlyOnce ? [ExactlyOnce] : []);
        var task = new AcknowledgingTask();
        rig.Start(task);
        await UntilAsync("the third poll waits", () => task.Calls.Count(call => call == "poll") == 3);
        await rig.StopTaskAsync();
        Assert.Equal(["poll", "1 rows", "2 other", "poll", "3 rows", "4 other", "poll"], task.Calls);
        Assert.DoesNotContain(rig.States, report => report.State == RunState.Failed);
    }

    [Fact]
    public async Task An_abandoned_task_neither_commits_offsets_nor_reports_a_state_change()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ("offset.flush.interval.ms", "600000"), ("task.shutdown.graceful.timeout.ms", "50"));
        var gate = new TaskCompletionSource();
        var task = new PollingTask(
            async (number, _) =>
            {
                if (number == 2)
                    await gate.Task;
                return [Record($"{number}", "a", number)];
            }
        );
        rig.Start(task);
        await TestWorker.AwaitAsync("the second poll waits", async () => task.Polls == 2 && (await ReadCommittedAsync(_broker, "rows")).Count == 1);
        await rig.StopTaskAsync();
        gate.SetResult();
        await UntilAsync("the plugin is stopped", () => task.Stops == 1);

        Assert.Empty(rig.Offsets);
        Assert.Equal(["1"], await ReadCommittedAsync(_broker, "rows"));
        Assert.All(rig.States, report => Assert.Equal(RunState.Running, report.State));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("own", false)]
    [InlineData("own", true)]
    public async Task Exactly_once_offsets_are_read_from_the_target_cluster_and_mirrored_to_the_worker_offset_store(string? topic, bool redirectsAllClients)
    {
        await using var target = await TestBroker.StartAsync(TestBrokerOptions.Default with { Seed = TestBrokerOptions.Default.Seed + 1 });
        await using var admin = new AdminClient(AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = _broker.BootstrapServers }));
        await admin.CreateTopicsAsync(
            [
                new NewTopic
                {
                    Name = "offsets",
                    PartitionCount = 1,
                    ReplicationFactor = 1,
                },
            ],
            cancellationToken: Token
        );
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ExactlyOnce);
        string[] clients = redirectsAllClients ? ["producer", "consumer", "admin"] : ["producer"];
        (string, string)[] settings =
        [
            ("offsets.storage.topic", topic ?? ""),
            .. clients.Select(client => ($"{client}.override.bootstrap.servers", target.BootstrapServers)),
        ];
        rig.Start(new PollingTask([Record("0", "a", 5)]), settings);
        await UntilAsync("the offset is mirrored", () => rig.Offsets.ContainsKey(KeyOfA));
        await rig.StopTaskAsync();
        Assert.Equal(["""{"at":5}"""], await ReadCommittedAsync(target, topic ?? "offsets"));

        await ((Stores.IOffsetStore)rig).SetAsync([new("""["c",{"part":"a"}]"""u8.ToArray(), """{"at":1}"""u8.ToArray())], Token);
        Assert.Equal(5L, await StoredOffsetAsync(rig, "a", settings));

        var clearing = new PollingTask([Record("1", "a", null)]);
        rig.Start(clearing, settings);
        await UntilAsync("the tombstone is committed", () => clearing.Polls == 2);
        await rig.StopTaskAsync();
        Assert.Null(await StoredOffsetAsync(rig, "a", settings));
    }

    [Fact]
    public async Task Offsets_are_not_mirrored_if_overridden_bootstrap_servers_point_to_the_worker_cluster()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ExactlyOnce);
        var task = new PollingTask([Record("0", "a", 5)]);
        rig.Start(task, ("producer.override.bootstrap.servers", $"{_broker.BootstrapServers},{_broker.BootstrapServers}"));
        await UntilAsync("the poll is committed", () => task.Polls == 2);
        await rig.StopTaskAsync();
        Assert.Equal(["""{"at":5}"""], await ReadCommittedAsync(_broker, "offsets"));
        Assert.Empty(rig.Offsets);
    }

    [Fact]
    public async Task Connector_offsets_topic_is_shared_and_closed_after_its_last_lease()
    {
        var time = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        await using var store = new SourceTaskRig(_broker.BootstrapServers);
        await using var topics = new Stores.ConnectorOffsetTopics(time, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        using (topics.Acquire("own", "id", _ => Task.FromResult(new Stores.OpenOffsetTopic(store, false))))
        {
            topics.Acquire("own", "id", _ => throw new InvalidOperationException("The topic is already open.")).Dispose();
            time.Advance(TimeSpan.FromMinutes(1));
            Assert.False(store.IsStoreStopped);
        }

        time.Advance(TimeSpan.FromMinutes(1));
        await UntilAsync("the store is stopped", () => store.IsStoreStopped);
    }

    [Fact]
    public async Task Pause_commits_the_open_transaction_if_the_transaction_boundary_is_interval()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers, ExactlyOnce);
        var task = new PollingTask(
            (number, _) =>
            {
                rig.Pause();
                return Task.FromResult<SourceRecord[]?>([Record("0", "a", number)]);
            }
        );
        rig.Start(task, ("transaction.boundary", "interval"), ("transaction.boundary.interval.ms", "600000"));
        await rig.AwaitStateAsync(RunState.Paused);
        Assert.Equal(["0"], await ReadCommittedAsync(_broker, "rows"));
    }

    private static async Task<object?> StoredOffsetAsync(SourceTaskRig rig, string? part, params (string, string)[] settings)
    {
        var read = new TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Start(
            new PollingTask
            {
                OnStart = async (context, token) => read.SetResult((await context.Offsets.ReadAsync([Record("", part, 0).SourcePartition!], token))[0]?["at"]),
            },
            settings
        );
        await UntilAsync("the offset is read", () => read.Task.IsCompleted);
        await rig.StopTaskAsync();
        return await read.Task;
    }

    // Reads to the log end offset, so a transaction that was left open fails the test.
    [Fact]
    public async Task Records_that_share_their_headers_are_sent_with_their_own()
    {
        await using var rig = new SourceTaskRig(_broker.BootstrapServers);
        ConnectHeaders[] headers = [new([new("h", Data.Schema.String, "a")]), new([new("h", Data.Schema.String, "b")]), ConnectHeaders.Empty];
        int[] order = [0, 0, 0, 1, 1, 2, 0, 0];
        rig.Start(new PollingTask(Array.ConvertAll(order, index => Record("", "a", 1) with { Headers = headers[index] })));
        await UntilAsync("the offset is committed", () => rig.Offsets.Count > 0);

        var sent = await ReadCommittedAsync(_broker, "rows", record =>
            string.Concat(record.Headers.Select(header => System.Text.Encoding.UTF8.GetString(header.Value!.Value.Span)))
        );
        Assert.Equal(["a", "a", "a", "b", "b", "", "a", "a"], sent);
    }

    private static async Task<List<string>> ReadCommittedAsync(TestBroker broker, string topic, Func<ConsumeResult<string?, string?>, string>? format = null)
    {
        var settings = new Dictionary<string, string> { ["bootstrap.servers"] = broker.BootstrapServers };
        await using var admin = new AdminClient(AdminClientOptions.Parse(settings), Client.ClientEnvironment.ForProgram());
        var partition = new TopicPartition(topic, 0);
        if (!(await admin.ListTopicsAsync(cancellationToken: Token)).Any(listed => listed.Name == topic))
            return [];
        var ends = await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest }, cancellationToken: Token);
        settings["isolation.level"] = "read_committed";
        settings["auto.offset.reset"] = "earliest";
        await using var consumer = new Consumer<string?, string?>(ConsumerOptions.Parse(settings), Deserializers.Utf8, Deserializers.Utf8);
        consumer.Assign([partition]);
        List<string> values = [];
        await TestWorker.AwaitAsync($"{topic} is read to its end", async () =>
        {
            while (await consumer.PollAsync(TimeSpan.FromMilliseconds(10), Token) is { Count: > 0 } records)
                values.AddRange(records.Select(record => format?.Invoke(record) ?? record.Value ?? "null"));
            return await consumer.PositionAsync(partition, cancellationToken: Token) >= ends[partition].Value.Offset;
        });
        return values;
    }

    // Its one poll has a single offset, and yields the second record only after the stop request.
    private sealed class InterruptedTask(TaskCompletionSource reached) : PollingTask, IReadOnlyList<SourceRecord>
    {
        private CancellationToken _stopping;

        public int Count => 3;

        public SourceRecord this[int index]
        {
            get
            {
                if (index == 1 && reached.TrySetResult())
                    _stopping.WaitHandle.WaitOne();
                return Record($"{index}", "a", 1);
            }
        }

        public override ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
        {
            _stopping = cancellationToken;
            return new(this);
        }

        public IEnumerator<SourceRecord> GetEnumerator() => Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

        System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private sealed class AcknowledgingTask()
        : PollingTask([Record("1", "a", 1), Record("2", "a", 2, "other")], [Record("3", "a", 3), Record("4", "a", 4, "other")])
    {
        public ConcurrentQueue<string> Calls { get; } = new();

        public override ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
        {
            Calls.Enqueue("poll");
            return base.PollAsync(cancellationToken);
        }

        public override async ValueTask CommitRecordAsync(SourceRecord record, RecordPlace? place)
        {
            await Task.Yield();
            Calls.Enqueue($"{record.Value} {place?.Topic}");
            if (record.Value is "3")
                throw new IOException("The acknowledgement was lost.");
        }
    }
}
