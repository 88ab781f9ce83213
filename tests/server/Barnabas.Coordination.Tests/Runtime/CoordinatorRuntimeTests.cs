using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Runtime;

public sealed class CoordinatorRuntimeTests
{
    private static readonly TopicPartition Tp = new("__consumer_offsets", 0);

    private readonly QueueScheduler _scheduler = new();
    private readonly ManualTimeProvider _time = new();
    private readonly MemoryLogs _logs = new();
    private readonly List<CountingShard> _shards = [];

    [Fact]
    public void A_write_completes_when_its_records_are_committed()
    {
        var runtime = Loaded();
        _logs.HoldsHighWatermark = true;
        var write = runtime.WriteAsync(Tp, shard => shard.Add("a"));
        _scheduler.RunAll();
        Assert.Equal(1, _logs.AppendCount);
        Assert.False(write.IsCompleted);

        _logs.Commit();
        _scheduler.RunAll();
        Assert.Equal("a", write.Result());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_inline_write_is_appended_without_the_scheduler_and_completes_when_it_is_committed(bool waitsForFollowers)
    {
        var runtime = Loaded();
        _logs.HoldsHighWatermark = waitsForFollowers;

        var write = runtime.StartWriteAsync(Tp, shard => shard.Add("a"), mayRunInline: true);

        Assert.Equal((1, !waitsForFollowers), (_logs.AppendCount, write.IsCompleted));
        _logs.Commit();
        Assert.Equal("a", Run(write));
    }

    [Fact]
    public void An_inline_write_does_not_overtake_a_queued_write()
    {
        var runtime = Loaded();
        runtime.WriteAsync(Tp, shard => shard.Add("a"));

        var write = runtime.StartWriteAsync(Tp, shard => shard.Add("b"), mayRunInline: true);

        Assert.Equal(0, _logs.AppendCount);
        Assert.Equal(("b", 1L), (Run(write), _shards[0].OffsetOf("b")));
    }

    [Fact]
    public void An_inline_write_is_queued_while_the_shard_is_running()
    {
        var runtime = Loaded();
        Task<string>? inner = null;

        var outer = runtime.StartWriteAsync(
            Tp,
            shard =>
            {
                inner = runtime.StartWriteAsync(Tp, same => same.Add("b"), mayRunInline: true);
                return shard.Add("a");
            },
            mayRunInline: true
        );

        Assert.Equal(("a", "b"), (outer.Result(), inner!.Result()));
        Assert.Equal((1, 1L), (_logs.AppendCount, _shards[0].OffsetOf("b")));
    }

    [Fact]
    public void A_read_waits_until_earlier_writes_are_committed()
    {
        var runtime = Loaded();
        _logs.HoldsHighWatermark = true;
        runtime.WriteAsync(Tp, shard => shard.Add("a"));
        var read = runtime.ReadAsync(Tp, shard => shard.Groups.Count());
        _scheduler.RunAll();
        Assert.False(read.IsCompleted);
        _logs.Commit();
        _scheduler.RunAll();
        Assert.Equal(1, read.Result());
        Assert.Equal(1, Run(runtime.ReadAsync(Tp, shard => shard.Groups.Count())));
    }

    [Fact]
    public void Queued_writes_share_one_append()
    {
        var runtime = Loaded();
        var writes = Enumerable.Range(0, 100).Select(i => runtime.WriteAsync(Tp, shard => shard.Add($"{i}"))).ToList();
        _scheduler.RunAll();
        Assert.All(writes, write => Assert.True(write.IsCompletedSuccessfully));
        Assert.Equal(1, _logs.AppendCount);
        Assert.Equal(99, _shards[0].OffsetOf("99"));
    }

    [Fact]
    public void Records_are_batched_until_the_linger_time_expires()
    {
        var runtime = Loaded(lingerMs: 10);
        var first = runtime.WriteAsync(Tp, shard => shard.Add("a"));
        _scheduler.RunAll();
        _time.Advance(5);
        var second = runtime.WriteAsync(Tp, shard => shard.Add("b"));
        _scheduler.RunAll();
        Assert.Equal(0, _logs.AppendCount);
        _time.Advance(5);
        _scheduler.RunAll();
        Assert.Equal(1, _logs.AppendCount);
        Assert.True(first.IsCompletedSuccessfully && second.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_batch_never_exceeds_the_maximum_batch_size()
    {
        _logs.MaxBatchBytes = 500;
        var runtime = Loaded();
        var writes = Enumerable.Range(0, 50).Select(i => runtime.WriteAsync(Tp, shard => shard.Add($"group-{i}"))).ToList();
        _scheduler.RunAll();
        Assert.All(writes, write => Assert.True(write.IsCompletedSuccessfully));
        Assert.All(_logs.Batches, batch => Assert.True(batch.Length <= 500));
        Assert.True(_logs.AppendCount > 1);
    }

    [Fact]
    public void An_oversized_atomic_write_fails_without_changing_the_state()
    {
        _logs.MaxBatchBytes = 500;
        var runtime = Loaded();
        AssertFails(ErrorCode.RecordListTooLarge, runtime.WriteAsync(Tp, shard => shard.Add([.. Enumerable.Range(0, 50).Select(i => $"{i}")])));
        Assert.Empty(_shards[0].Groups);
    }

    [Fact]
    public void A_non_atomic_result_is_split_across_batches()
    {
        _logs.MaxBatchBytes = 500;
        var runtime = Loaded();
        var write = runtime.WriteAsync(Tp, _ => new CoordinatorResult<bool>([.. Enumerable.Range(0, 50).Select(i => CountingShard.Record($"{i}"))], true)
        {
            IsAtomic = false,
        });
        Assert.True(Run(write));
        Assert.Equal(50, _shards[0].Groups.Count());
    }

    [Fact]
    public void A_failed_append_rolls_back_its_changes_and_fails_the_waiting_requests()
    {
        var runtime = Loaded();
        Run(runtime.WriteAsync(Tp, shard => shard.Add("kept")));
        _logs.AppendError = ErrorCode.NotEnoughReplicas;
        var first = runtime.WriteAsync(Tp, shard => shard.Add("kept", "a"));
        var read = runtime.ReadAsync(Tp, shard => shard.Groups.Count());
        AssertFails(ErrorCode.NotEnoughReplicas, first);
        AssertFails(ErrorCode.NotEnoughReplicas, read);
        Assert.Equal(["kept"], _shards[0].Groups);
        Assert.Equal(0, _shards[0].OffsetOf("kept"));

        _logs.AppendError = null;
        Run(runtime.WriteAsync(Tp, shard => shard.Add("b")));
        Assert.Equal(1, _shards[0].OffsetOf("b"));
    }

    [Fact]
    public void A_write_times_out_if_it_is_not_committed_in_time()
    {
        var runtime = Loaded();
        _logs.HoldsHighWatermark = true;
        var write = runtime.WriteAsync(Tp, shard => shard.Add("a"));
        _scheduler.RunAll();
        _time.Advance(4_999);
        _scheduler.RunAll();
        Assert.False(write.IsCompleted);
        _time.Advance(1);
        AssertFails(ErrorCode.RequestTimedOut, write);
    }

    [Fact]
    public void Loading_a_shard_replays_its_log()
    {
        Run(Loaded().WriteAsync(Tp, shard => shard.Add("a", "b")));
        var second = Loaded();
        Assert.Equal(["a", "b"], Run(second.ReadAsync(Tp, shard => shard.Groups.ToArray())));
    }

    [Fact]
    public void A_tombstone_still_applies_after_a_reload()
    {
        var runtime = Loaded();
        Run(runtime.WriteAsync(Tp, shard => shard.Add("a", "b")));
        Run(runtime.WriteAsync(Tp, _ => new CoordinatorResult<bool>([CoordinatorRecord.Tombstone(CountingShard.Record("a").Key)], true)));
        Assert.Equal(["b"], Run(runtime.ReadAsync(Tp, shard => shard.Groups.ToArray())));
        Assert.Equal(["b"], Run(Loaded().ReadAsync(Tp, shard => shard.Groups.ToArray())));
    }

    [Fact]
    public void Requests_to_a_loading_shard_fail_with_CoordinatorLoadInProgress()
    {
        for (var i = 0; i < 3; i++)
            Run(Loaded().WriteAsync(Tp, shard => shard.Add($"{i}")));
        var runtime = NewRuntime();
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, shard => shard.Add("x")));
        runtime.Load(Tp, 1);
        var early = runtime.WriteAsync(Tp, shard => shard.Add("x"));
        AssertFails(ErrorCode.CoordinatorLoadInProgress, early);
        Assert.Equal(3, Run(runtime.ReadAsync(Tp, shard => shard.Groups.Count())));
    }

    [Fact]
    public void A_shard_with_an_unreadable_log_returns_NotCoordinator_until_it_is_reloaded()
    {
        Run(Loaded().WriteAsync(Tp, shard => shard.Add("a")));
        _logs.ReadError = ErrorCode.KafkaStorageError;
        var runtime = Loaded();
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, shard => shard.Add("x")));
        _logs.ReadError = null;
        runtime.Load(Tp, 1);
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, shard => shard.Add("x")));
        runtime.Load(Tp, 2);
        _scheduler.RunAll();
        Assert.Equal("x", Run(runtime.WriteAsync(Tp, shard => shard.Add("x"))));
    }

    [Fact]
    public void Unloading_fails_pending_and_later_requests()
    {
        var runtime = Loaded();
        _logs.HoldsHighWatermark = true;
        var write = runtime.WriteAsync(Tp, shard => shard.Add("a"));
        _scheduler.RunAll();
        runtime.Unload(Tp, 1);
        _scheduler.RunAll();
        Assert.False(write.IsCompleted);
        runtime.Unload(Tp, 2);
        AssertFails(ErrorCode.NotCoordinator, write);
        Assert.True(_shards[0].IsUnloaded);
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, shard => shard.Add("b")));
    }

    [Fact]
    public void An_unloaded_shard_can_be_loaded_again()
    {
        var runtime = Loaded();
        Run(runtime.WriteAsync(Tp, shard => shard.Add("a")));
        runtime.Unload(Tp, null);
        _scheduler.RunAll();
        runtime.Load(Tp, 5);
        _scheduler.RunAll();
        Assert.Equal(1, Run(runtime.ReadAsync(Tp, shard => shard.Groups.Count())));
    }

    [Fact]
    public void A_load_succeeds_while_an_earlier_unload_is_still_queued()
    {
        var runtime = Loaded();
        Run(runtime.WriteAsync(Tp, shard => shard.Add("a")));
        runtime.Unload(Tp, 2);
        runtime.Load(Tp, 3);
        _scheduler.RunAll();
        Assert.Equal(1, Run(runtime.ReadAsync(Tp, shard => shard.Groups.Count())));
    }

    [Fact]
    public void An_unexpected_append_by_another_writer_causes_a_reload()
    {
        var runtime = Loaded();
        using var foreign = new CoordinatorBatch(CompressionType.None, long.MaxValue);
        foreign.Add(CoordinatorBatch.Serialize([CountingShard.Record("foreign")], 0, 1)[0], 1);
        _logs.AddBatch(foreign.Build().ToArray());
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, shard => shard.Add("a")));
        Assert.Equal(["foreign", "a"], Run(runtime.ReadAsync(Tp, shard => shard.Groups.ToArray())));
    }

    [Fact]
    public void An_exception_during_replay_causes_a_reload()
    {
        var runtime = Loaded();
        Run(runtime.WriteAsync(Tp, shard => shard.Add("a")));
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, shard => shard.Add("b", "poison")));
        Assert.Equal(["a"], Run(runtime.ReadAsync(Tp, shard => shard.Groups.ToArray())));
    }

    [Fact]
    public void A_write_that_throws_unexpectedly_still_completes_its_request()
    {
        var runtime = Loaded();
        Run(runtime.WriteAsync(Tp, shard => shard.Add("a")));
        AssertFails(ErrorCode.NotCoordinator, runtime.WriteAsync(Tp, _ => new CoordinatorResult<bool>([null!], true)));
        Assert.Equal(["a"], Run(runtime.ReadAsync(Tp, shard => shard.Groups.ToArray())));
    }

    [Fact]
    public void An_operation_error_fails_only_its_own_request()
    {
        var runtime = Loaded();
        AssertFails(ErrorCode.IllegalGeneration, runtime.WriteAsync<string>(Tp, _ => throw new KafkaException(ErrorCode.IllegalGeneration)));
        var broken = runtime.WriteAsync<string>(Tp, _ => throw new InvalidOperationException("bug"));
        _scheduler.RunAll();
        Assert.IsType<InvalidOperationException>(broken.Exception!.InnerException);
        Assert.Equal("a", Run(runtime.WriteAsync(Tp, shard => shard.Add("a"))));
    }

    [Fact]
    public void Timer_operations_run_on_the_shard_and_their_records_are_written()
    {
        var runtime = Loaded();
        Run(runtime.ReadAsync(Tp, shard =>
            {
                shard.Context.Timer.Schedule("t", 100, () => new CoordinatorResult([CountingShard.Record("timed")]));
                shard.Context.Timer.Schedule("bad", 100, () => throw new KafkaException(ErrorCode.InvalidRequest));
                return true;
            }));
        _time.Advance(99);
        _scheduler.RunAll();
        Assert.Empty(_shards[0].Groups);
        _time.Advance(1);
        _scheduler.RunAll();
        Assert.Equal(["timed"], _shards[0].Groups);
        Assert.Equal(1, _logs.AppendCount);
    }

    [Fact]
    public void Loading_replays_transaction_markers_and_skips_unknown_records()
    {
        _logs.AddBatch(new EndTransactionMarker(true, 0).BuildBatch(0, 1, 0, 42, 0));
        _logs.AddBatch(new EndTransactionMarker(false, 0).BuildBatch(0, 1, 0, 43, 0));
        using var unknown = new RecordBatchBuilder(RecordBatchOptions.Default);
        unknown.Append(1, new byte[] { 0x7F, 0x7F, 1, 2 }, new byte[] { 0, 0 });
        unknown.Append(1, null, new byte[] { 0, 0 });
        _logs.AddBatch(unknown.Build().ToArray());
        var runtime = Loaded();
        Assert.Equal("a", Run(runtime.WriteAsync(Tp, shard => shard.Add("a"))));
        Assert.Equal([(42L, true), (43L, false)], _shards[0].Markers);
        Assert.Equal(4, _shards[0].OffsetOf("a"));
    }

    private CoordinatorRuntime<CountingShard> NewRuntime(int lingerMs = -1) =>
        new(
            new CoordinatorRuntimeOptions(lingerMs, 5_000, 1_000, CompressionType.None),
            _logs,
            new GroupRecordSerde(),
            context =>
            {
                var shard = new CountingShard(context);
                _shards.Add(shard);
                return shard;
            },
            _time,
            new Random(1),
            _scheduler,
            NullLogger.Instance
        );

    private CoordinatorRuntime<CountingShard> Loaded(int lingerMs = -1)
    {
        var runtime = NewRuntime(lingerMs);
        runtime.Load(Tp, 1);
        _scheduler.RunAll();
        return runtime;
    }

    private T Run<T>(Task<T> task)
    {
        _scheduler.RunAll();
        return task.Result();
    }

    private void AssertFails<T>(ErrorCode expected, Task<T> task)
    {
        _scheduler.RunAll();
        Assert.True(task.IsFaulted, $"Expected {expected}, but the task is {task.Status}.");
        Assert.Equal(expected, Assert.IsType<KafkaException>(task.Exception!.InnerException).ErrorCode);
    }
}
