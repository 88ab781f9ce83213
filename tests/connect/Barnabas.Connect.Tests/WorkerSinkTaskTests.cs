using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Protocol;
using static Barnabas.Connect.Tests.Support.SinkRig;

namespace Barnabas.Connect.Tests;

/// <summary>The lifecycle, offsets, pauses and status of a sink task, on a simulated cluster.</summary>
public sealed class WorkerSinkTaskTests
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Stop_flushes_and_closes_once_and_always_stops_the_plugin(bool closeThrows) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 3);
            var sink = rig.Start(new() { FlushInterval = Never, On = closeThrows ? Throw("close", new IOException()) : (_, _) => Task.CompletedTask });
            await rig.UntilAsync(() => sink.Buffered.Count == 3);
            await sink.StopWorkerAsync();
            Assert.Equal(["start", "open t-0 t-1", "put", "flush t-0 t-1", "close t-0 t-1", "stop"], sink.Calls);
            Assert.Equal(new OffsetAndMetadata(3, LeaderEpoch: 0), await rig.CommittedAsync(T0));
        });

    [Fact]
    public Task Idle_task_is_flushed_with_its_positions_and_commits_them() =>
        RunAsync(async rig =>
        {
            var sink = rig.Start(new());
            await rig.UntilAsync(() => sink.Calls.Count(call => call == "flush t-0 t-1") >= 2);
            await rig.AwaitCommittedAsync(T0, 0);
        });

    [Theory]
    [InlineData("open", "start, open t-0 t-1, close t-0 t-1, stop")]
    [InlineData("start", "start, stop")]
    public Task Unexpected_cancellation_fails_the_task(string method, string calls) =>
        RunAsync(async rig =>
        {
            var sink = rig.Start(new() { On = Throw(method, new TaskCanceledException("HTTP timeout")) });
            await rig.UntilAsync(() => sink.State == RunState.Failed);
            Assert.Equal(calls, string.Join(", ", sink.Calls));
        });

    [Theory]
    [InlineData(false, 2L)]
    [InlineData(true, null)]
    public Task Failed_put_commits_earlier_batches_only_if_the_sink_does_not_buffer(bool buffers, long? committed) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 2);
            var sink = rig.Start(new() { FlushInterval = Never, Buffers = buffers });
            await rig.UntilAsync(() => sink.Buffered.Count == 2);
            sink.On = Throw("put", new ConnectException("invalid record"));
            await rig.WriteAsync(T0, 1);
            await rig.UntilAsync(() => sink.State == RunState.Failed);
            Assert.Equal(committed, (await rig.CommittedAsync(T0))?.Offset);
        });

    [Fact]
    public Task Offsets_of_buffered_records_are_not_committed_if_stopping_the_task_cancels_PutAsync() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 2);
            var sink = rig.Start(new() { FlushInterval = Never });
            await rig.UntilAsync(() => sink.Buffered.Count == 2);
            sink.On = Once("put", async _ =>
            {
                sink.Buffered.Clear();
                await rig.AdvanceAsync(3);
                throw new OperationCanceledException();
            });
            await rig.WriteAsync(T0, 1);
            await rig.UntilAsync(() => sink.Buffered.Count == 0);
            await sink.StopWorkerAsync();
            Assert.Equal(RunState.Unassigned, sink.State);
            Assert.Null(await rig.CommittedAsync(T0));
        });

    [Fact]
    public Task Failed_conversion_commits_no_record_of_the_other_partitions_in_its_poll() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(U0, 1, "1");
            await rig.WriteAsync(T0, 2, "{");
            await rig.WriteAsync(T1, 2, "{");
            var sink = rig.Start(
                new()
                {
                    Topics = ["t", "u"],
                    FlushInterval = Never,
                    IsTolerant = false,
                    Configs = new Dictionary<string, string> { ["value.converter"] = "JsonConverter", ["value.converter.schemas.enable"] = "false" },
                    On = Once("open", Do(context => context.Pause(T0, T1))),
                }
            );
            await rig.UntilAsync(() => sink.Buffered.Count == 1);
            sink.Context.Resume(T0, T1);
            await rig.UntilAsync(() => sink.State == RunState.Failed);
            Assert.Equal(1, (await rig.CommittedAsync(U0))?.Offset);
            Assert.Equal((0, 0), ((await rig.CommittedAsync(T0))?.Offset, (await rig.CommittedAsync(T1))?.Offset));
        });

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public Task Sink_that_blocks_in_open_loses_its_partitions_and_rejoins_afterwards(GroupProtocol protocol) =>
        RunAsync(async rig =>
        {
            ConsumerOptions Options(ConsumerOptions options) => options with { GroupProtocol = protocol, MaxPollInterval = TimeSpan.FromSeconds(10) };
            var unblocked = new TaskCompletionSource();
            var sink = rig.Start(new() { Consumer = Options, On = Once("open", _ => unblocked.Task) });
            await rig.UntilAsync(() => sink.Calls.Contains("open t-0 t-1"));
            await rig.AdvanceAsync(20);
            var next = rig.Start(new() { Consumer = Options });
            await rig.UntilAsync(() => next.Calls.Contains("open t-0 t-1"), seconds: 8);
            unblocked.SetResult();
            await rig.UntilAsync(() => sink.Context.Assignment.Count == 1 && next.Context.Assignment.Count == 1);
        });

    [Fact]
    public Task A_poll_timeout_during_one_revocation_does_not_prevent_the_commit_in_the_next_revocation() =>
        RunAsync(async rig =>
        {
            static ConsumerOptions Eager(ConsumerOptions options) =>
                options with
                {
                    AssignmentStrategies = ["range"],
                    MaxPollInterval = TimeSpan.FromSeconds(10),
                };
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(
                new()
                {
                    FlushInterval = Never,
                    Consumer = Eager,
                    On = Once("flush", _ => rig.AdvanceAsync(20)),
                }
            );
            await rig.UntilAsync(() => sink.Buffered.Count == 1);
            rig.Start(new() { Topics = ["u"], Consumer = Eager });
            await rig.UntilAsync(() => sink.Buffered.Count == 1 && sink.Flushed.Count == 1, seconds: 60);
            rig.Start(new() { Topics = ["u"], Consumer = Eager });
            await rig.UntilAsync(() => sink.Calls.Count(call => call == "close t-0 t-1") == 2);
            Assert.Equal(1, (await rig.CommittedAsync(T0))?.Offset);
        });

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public Task Failed_flush_in_a_cooperative_revocation_redelivers_the_retained_partitions(GroupProtocol protocol) =>
        RunAsync(async rig =>
        {
            ConsumerOptions Cooperative(ConsumerOptions options) => options with { GroupProtocol = protocol, AssignmentStrategies = ["cooperative-sticky"] };
            await rig.WriteAsync(T0, 3);
            await rig.WriteAsync(T1, 3);
            var first = rig.Start(
                new()
                {
                    FlushInterval = Never,
                    Consumer = Cooperative,
                    On = ThrowOnce("flush", new TaskCanceledException("HTTP timeout")),
                }
            );
            await rig.UntilAsync(() => first.Buffered.Count == 6);
            var second = rig.Start(new() { Consumer = Cooperative });
            await rig.UntilAsync(() => second.Flushed.Count == 3 && first.Buffered.Count == 3);
            var retained = Assert.Single(first.Context.Assignment);
            await first.StopWorkerAsync();
            Assert.Equal([0, 1, 2], first.FlushedOffsets(retained));
        });

    [Fact]
    public Task Failed_close_in_a_cooperative_revocation_fails_the_task_and_closes_each_partition_once() =>
        RunAsync(async rig =>
        {
            static ConsumerOptions Cooperative(ConsumerOptions options) => options with { AssignmentStrategies = ["cooperative-sticky"] };
            var first = rig.Start(new() { Consumer = Cooperative, On = Throw("close", new IOException()) });
            await rig.UntilAsync(() => first.Calls.Contains("open t-0 t-1"));
            var second = rig.Start(new() { Consumer = Cooperative });
            await rig.UntilAsync(() => first.State == RunState.Failed && second.Context.Assignment.Count == 2);
            Assert.Equal(["close t-0", "close t-1"], first.Calls.Where(call => call.StartsWith("close", StringComparison.Ordinal)).Order());
        });

    [Fact]
    public Task Lost_partitions_are_closed_without_a_flush() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(
                new()
                {
                    FlushInterval = Never,
                    Consumer = options => options with { MaxPollInterval = TimeSpan.FromSeconds(10) },
                    On = Once("put", _ => rig.AdvanceAsync(20)),
                }
            );
            await rig.UntilAsync(() => sink.WaitsFor.Contains("max.poll.interval.ms", StringComparison.Ordinal));
            await rig.UntilAsync(() => sink.Buffered.Count == 2);
            Assert.Equal(["start", "open t-0 t-1", "put", "close t-0 t-1", "open t-0 t-1", "put"], sink.Calls);
            Assert.Null(await rig.CommittedAsync(T0));
        });

    [Fact]
    public void Poll_size_shrinks_after_a_slow_put_and_recovers_after_fast_ones()
    {
        var size = new PollSize(TimeSpan.FromSeconds(300));
        Assert.False(size.OnPut(3000, TimeSpan.FromSeconds(150)));
        Assert.Equal(int.MaxValue, size.Limit);
        Assert.True(size.OnPut(3000, TimeSpan.FromSeconds(600)));
        Assert.False(size.OnPut(375, TimeSpan.FromSeconds(75)));
        Assert.Equal(375, size.Limit);
        size.OnPut(375, TimeSpan.FromSeconds(1));
        Assert.Equal(750, size.Limit);
        Assert.False(size.OnFailedPut(750, TimeSpan.FromSeconds(299)));
        Assert.True(size.OnFailedPut(750, TimeSpan.FromSeconds(310)));
        Assert.Equal(93, size.Limit);
    }

    [Fact]
    public Task Put_that_exceeds_the_poll_interval_is_repeated_in_smaller_batches() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 4);
            var sink = rig.Start(
                new()
                {
                    FlushInterval = Never,
                    Consumer = options => options with { MaxPollInterval = TimeSpan.FromSeconds(10) },
                    On = Once("put", _ => rig.AdvanceAsync(400)),
                }
            );
            await rig.UntilAsync(() => sink.Calls.Contains("put"));
            await rig.AdvanceAsync(400);
            await rig.UntilAsync(() => sink.Buffered.Count == 8);
            Assert.True(sink.Calls.Count(call => call == "put") > 2, string.Join(", ", sink.Calls));
        });

    [Fact]
    public Task A_batch_awaiting_retry_drops_only_the_records_of_revoked_partitions() =>
        RunAsync(async rig =>
        {
            static ConsumerOptions Cooperative(ConsumerOptions options) => options with { AssignmentStrategies = ["cooperative-sticky"] };
            await rig.WriteAsync(T0, 2);
            await rig.WriteAsync(T1, 2);
            var first = rig.Start(new() { Consumer = Cooperative, On = Throw("put", new RetriableException("disk full")) });
            await rig.UntilAsync(() => first.WaitsFor == "disk full");
            var second = rig.Start(new() { Consumer = Cooperative });
            await rig.UntilAsync(() => second.Flushed.Count == 2);
            first.On = (_, _) => Task.CompletedTask;
            var retained = Assert.Single(first.Context.Assignment);
            await rig.AwaitCommittedAsync(retained, 2);
            Assert.Equal([(retained.Partition, 0), (retained.Partition, 1)], first.Flushed.Select(record => (record.OriginalPartition, record.Offset)));
        });

    [Fact]
    public Task PreCommit_offsets_that_were_not_consumed_or_are_not_assigned_are_ignored() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 3);
            await rig.WriteAsync(T1, 3);
            rig.Start(
                new()
                {
                    Durable = new Dictionary<TopicPartition, long>
                    {
                        [T0] = 4,
                        [T1] = 2,
                        [U0] = 0,
                    },
                }
            );
            await rig.AwaitCommittedAsync(T1, 2);
            Assert.Equal(0, (await rig.CommittedAsync(T0))?.Offset);
            Assert.Null(await rig.CommittedAsync(U0));
        });

    [Theory]
    [InlineData("start")]
    [InlineData("open")]
    public Task A_failed_flush_rewinds_to_the_offset_that_the_sink_requested_with_Seek(string method) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 5);
            var sink = rig.Start(new() { FlushInterval = Never, On = Once(method, Do(context => context.Seek(T0, 3))) });
            await rig.UntilAsync(() => sink.Buffered.Count == 2);
            sink.On = ThrowOnce("flush", new IOException("upload failed"));
            sink.Context.IsCommitRequested = true;
            await rig.UntilAsync(() => sink.WaitsFor.Contains("upload failed", StringComparison.Ordinal) && sink.Buffered.Count == 2);
            await sink.StopWorkerAsync();
            Assert.Equal([3, 4], sink.FlushedOffsets(T0));
        });

    [Fact]
    public Task Seek_discards_the_records_awaiting_retry_and_redelivers_from_the_requested_offset() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 2);
            var sink = rig.Start(new() { FlushInterval = Never });
            await rig.UntilAsync(() => sink.Buffered.Count == 2);
            sink.On = Once("put", _ =>
            {
                sink.Buffered.Clear();
                sink.Context.Seek(T0, 0);
                throw new RetriableException("the buffer was discarded");
            });
            await rig.WriteAsync(T0, 1);
            await rig.UntilAsync(() => sink.Buffered.Count >= 3);
            Assert.Equal([0, 1, 2], sink.Buffered.Select(record => record.Offset));
        });

    [Fact]
    public Task Records_dropped_by_a_transform_are_committed_and_their_topic_is_reported_as_active() =>
        RunAsync(async rig =>
        {
            var sink = rig.Start(
                new()
                {
                    Configs = new Dictionary<string, string> { ["transforms"] = "drop", ["transforms.drop.type"] = "Filter" },
                }
            );
            for (var end = 1; end <= 2; end++)
            {
                await rig.WriteAsync(T0, 1);
                await rig.AwaitCommittedAsync(T0, end);
            }

            Assert.Empty(sink.Flushed);
            Assert.Equal(["t", "t"], sink.ReportedTopics);
        });

    [Fact]
    public Task A_partition_paused_by_the_task_stays_paused_across_a_connector_resume_a_retry_and_a_rebalance() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(new() { Topics = ["t", "u"], On = Once("open", Do(context => context.Pause(T0))) });
            await rig.UntilAsync(() => sink.Calls.Contains("open t-0 t-1 u-0"));
            sink.Worker.SetTarget(TargetState.Paused);
            await rig.UntilAsync(() => sink.State == RunState.Paused);
            sink.Worker.SetTarget(TargetState.Started);
            sink.On = ThrowOnce("put", new RetriableException("busy"));
            await rig.WriteAsync(T1, 1);
            await rig.AwaitCommittedAsync(T1, 1);
            rig.Start(new() { Topics = ["u"] });
            await rig.UntilAsync(() => sink.Calls.Contains("close t-0 t-1 u-0") && sink.Context.Assignment.Contains(T0));
            await rig.WriteAsync(T1, 1);
            await rig.AwaitCommittedAsync(T1, 2);
            Assert.Empty(sink.FlushedOffsets(T0));
            Assert.Throws<ConnectException>(() => sink.Context.Pause(new TopicPartition("other", 0)));

            sink.Context.Resume(T0);
            await rig.AwaitCommittedAsync(T0, 1);
        });

    [Fact]
    public Task Connector_pause_suspends_retries_and_overrides_a_task_resume() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(new() { On = ThrowOnce("put", new RetriableException("busy")) });
            await rig.UntilAsync(() => sink.WaitsFor == "busy");
            sink.Worker.SetTarget(TargetState.Paused);
            await rig.UntilAsync(() => sink.State == RunState.Paused);
            sink.Context.Resume(T0, T1);
            await rig.WriteAsync(T1, 1);
            await rig.AdvanceAsync(10);
            Assert.Single(sink.Calls, "put");
            sink.Worker.SetTarget(TargetState.Started);
            await rig.UntilAsync(() => sink.Flushed.Count == 2);
        });

    [Theory]
    [InlineData("put")]
    [InlineData("flush")]
    public Task Offsets_are_not_committed_until_errant_records_are_stored_in_the_dead_letter_topic(string method) =>
        RunAsync(
            async rig =>
            {
                await rig.WriteAsync(T0, 1);
                await SetTopicConfigAsync(rig, DeadLetterTopic, "min.insync.replicas", "3");
                await rig.Cluster.StopAsync(2);
                var sink = rig.Start(new() { FlushInterval = Never, On = Once(method, ReportWithoutWaiting) });
                await rig.UntilAsync(() => sink.Buffered.Count == 1);
                sink.Context.IsCommitRequested = true;
                await rig.UntilAsync(() => sink.WaitsFor == "Kafka to store records in the dead letter topic dead");
                Assert.Null(await rig.CommittedAsync(T0));
                await rig.Cluster.RestartAsync(2);
                await rig.AwaitCommittedAsync(T0, 1);
                Assert.Equal(1, await rig.DeadLetterCountAsync());
            },
            nodes: 3
        );

    [Fact]
    public Task Failed_errant_record_report_fails_the_task_without_a_commit() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 1);

            // A compacted topic rejects records without a key.
            await SetTopicConfigAsync(rig, DeadLetterTopic, "cleanup.policy", "compact");
            var sink = rig.Start(new() { On = Once("put", ReportWithoutWaiting) });
            await rig.UntilAsync(() => sink.State == RunState.Failed);
            Assert.Null(await rig.CommittedAsync(T0));
        });

    [Theory]
    [InlineData("open")]
    [InlineData("put")]
    [InlineData("flush")]
    public Task Abandoned_task_leaves_its_group_and_writes_nothing(string method) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 2);
            var unblocked = new TaskCompletionSource();
            Task? report = null;
            var sink = rig.Start(new() { On = Once(method, async blocked =>
                    {
                        await unblocked.Task;
                        var record = new Records.SinkRecord
                        {
                            Topic = "t",
                            OriginalTopic = "t",
                            OriginalPartition = 0,
                            Offset = 0,
                        };
                        report = blocked.Context.Errants!.ReportAsync(record, new IOException());
                    }) });
            await rig.UntilAsync(() => sink.WaitsFor.Contains(method, StringComparison.OrdinalIgnoreCase));
            await sink.StopWorkerAsync();
            var next = rig.Start(new() { FlushInterval = Never });
            await rig.UntilAsync(() => next.Buffered.Count == 2, seconds: 10);

            var callsBefore = sink.Calls.Count;
            unblocked.SetResult();
            await rig.UntilAsync(() => sink.Calls.Contains("stop"));
            Assert.Equal(["close t-0 t-1", "stop"], sink.Calls.Skip(callsBefore));
            Assert.True(report!.IsFaulted);
            Assert.Null(await rig.CommittedAsync(T0));
            Assert.Equal(0, await rig.DeadLetterCountAsync());
        });

    [Fact]
    public Task Deleted_topic_delays_neither_the_rebalance_nor_other_commits() =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(U0, 1);
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(new() { Topics = ["t", "u"], FlushInterval = Never });
            await rig.UntilAsync(() => sink.Buffered.Count == 2);
            await rig.Admin.DeleteTopicsAsync(["u"]);
            await rig.UntilAsync(() => sink.Calls.Contains("open t-0 t-1"), seconds: 15);
            Assert.Equal(1, (await rig.CommittedAsync(T0))?.Offset);
        });

    [Fact]
    public Task Failing_commits_are_reported_and_retried_while_records_flow() =>
        RunAsync(
            async rig =>
            {
                await rig.WriteAsync(T0, 1);
                var sink = rig.Start(new());
                await rig.AwaitCommittedAsync(T0, 1);
                await SetTopicConfigAsync(rig, "__consumer_offsets", "min.insync.replicas", "3");
                await rig.Cluster.StopAsync(2);
                await rig.WriteAsync(T0, 1);
                await rig.UntilAsync(() => sink.WaitsFor.StartsWith("Kafka to commit the offsets", StringComparison.Ordinal));
                await rig.WriteAsync(T0, 1);
                await rig.UntilAsync(() => sink.Flushed.Count == 3, seconds: 3);
                await rig.Cluster.RestartAsync(2);
                await rig.AwaitCommittedAsync(T0, 3);
                await rig.UntilAsync(() => sink.WaitsFor.Length == 0);
            },
            nodes: 3
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Unreachable_broker_is_reported_until_it_returns(bool isFrozen) =>
        RunAsync(async rig =>
        {
            await rig.WriteAsync(T0, 1);
            var sink = rig.Start(new());
            await rig.AwaitCommittedAsync(T0, 1);
            Assert.Empty(sink.WaitsFor);
            if (isFrozen)
                rig.Cluster.Pause(1);
            else
                rig.Cluster.Kill(1);
            await rig.UntilAsync(() => sink.WaitsFor.Contains("Kafka broker 1", StringComparison.Ordinal), seconds: 15);
            if (isFrozen)
                rig.Cluster.Resume(1);
            else
                await rig.Cluster.RestartAsync(1);
            await rig.UntilAsync(() => sink.WaitsFor.Length == 0);
        });

    private static Task ReportWithoutWaiting(RecordingSink sink)
    {
        _ = sink.Context.Errants!.ReportAsync(sink.LastBatch[0], new IOException("invalid record"));
        return Task.CompletedTask;
    }

    private static async Task SetTopicConfigAsync(SinkRig rig, string topic, string name, string value)
    {
        var resource = new ConfigResource(ConfigResourceType.Topic, topic);
        var changes = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>> { [resource] = [new(name, AlterConfigOperation.Set, value)] };
        Assert.Null((await rig.Admin.IncrementalAlterConfigsAsync(changes))[resource].Error);
        await rig.AdvanceAsync(1);
    }

    private static Func<RecordingSink, Task> Do(Action<SinkTaskContext> action) =>
        sink =>
        {
            action(sink.Context);
            return Task.CompletedTask;
        };

    private static Func<RecordingSink, string, Task> Throw(string method, Exception error) =>
        (_, called) => called == method ? throw error : Task.CompletedTask;

    private static Func<RecordingSink, string, Task> ThrowOnce(string method, Exception error) => Once(method, _ => throw error);

    private static Func<RecordingSink, string, Task> Once(string method, Func<RecordingSink, Task> hook)
    {
        var isDone = false;
        return (sink, called) =>
        {
            if (isDone || called != method)
                return Task.CompletedTask;
            isDone = true;
            return hook(sink);
        };
    }
}
