using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Coordination.Tests.Runtime;

public sealed class CoordinatorFailureTests
{
    private static readonly TopicPartition Tp = new("__consumer_offsets", 0);

    private readonly QueueScheduler _scheduler = new();
    private readonly ManualTimeProvider _time = new();
    private readonly MemoryLogs _logs = new() { MaxBatchBytes = 1_000 };
    private readonly RecordingLogger _logger = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_size_limit_applies_to_the_compressed_batch(bool isTransactional)
    {
        using var runtime = Load(CompressionType.Gzip);
        var incompressible = new string(new Random(1).GetItems<char>("abcdefghijklmnopqrstuvwxyz", 5_000));
        var small = runtime.WriteAsync(Tp, shard => shard.Add("small"));
        Task<string>[] writes = [small, Write(new string('x', 5_000)), Write(incompressible), Write("last")];

        Assert.Equal([ErrorCode.None, ErrorCode.None, ErrorCode.RecordListTooLarge, ErrorCode.None], writes.Select(ErrorOf));
        Assert.All(_logs.Batches, batch => Assert.InRange(batch.Length, 1, _logs.MaxBatchBytes));
        Assert.Contains("max.message.bytes is 1000", Assert.Single(_logger.Warnings), StringComparison.Ordinal);
        using var reloaded = Load();
        Assert.Equal([4, 5, 5_000], Groups(reloaded).Select(group => group.Length).Order());

        Task<string> Write(string group) =>
            isTransactional
                ? runtime.WriteTransactionalAsync(Tp, new TransactionalProducer(1, 0, null), shard => shard.Add(group))
                : runtime.WriteAsync(Tp, shard => shard.Add(group));
    }

    [Fact]
    public void State_changes_made_directly_by_an_operation_are_reverted_if_its_records_are_too_large()
    {
        using var runtime = Load();
        var kept = runtime.WriteAsync(Tp, shard => shard.Add("kept"));
        var rejected = runtime.WriteAsync(Tp, shard => ApplyDirectly(shard, new string('x', 2_000)));
        Assert.Equal((ErrorCode.None, ErrorCode.RecordListTooLarge), (ErrorOf(kept), ErrorOf(rejected)));
        Assert.Equal(["kept"], Groups(runtime));
    }

    [Fact]
    public void State_changes_made_directly_by_an_operation_are_reverted_if_its_append_fails_after_the_previous_batch_succeeded()
    {
        using var runtime = Load();
        var (first, second) = (new string('a', 600), new string('b', 600));
        var appended = runtime.WriteAsync(Tp, shard => shard.Add(first));
        var failed = runtime.WriteAsync(Tp, shard => ApplyDirectly(shard, second));
        _ = runtime.ReadAsync(Tp, _ => _logs.AppendError = ErrorCode.NotEnoughReplicas);
        Assert.Equal((ErrorCode.None, ErrorCode.NotEnoughReplicas), (ErrorOf(appended), ErrorOf(failed)));
        Assert.Equal([first], Groups(runtime));
    }

    [Fact]
    public void Records_computed_from_a_state_that_was_rolled_back_are_not_written()
    {
        using var runtime = Load();
        _logs.AppendError = ErrorCode.NotEnoughReplicas;
        var first = runtime.WriteAsync(Tp, shard => shard.Add(new string('a', 600)));
        var second = runtime.WriteAsync(Tp, shard => shard.Add(new string('b', 600)));
        _ = runtime.ReadAsync(Tp, _ => _logs.AppendError = null);
        Assert.Equal((ErrorCode.NotEnoughReplicas, ErrorCode.NotEnoughReplicas), (ErrorOf(first), ErrorOf(second)));
        Assert.Empty(_logs.Batches);
    }

    [Fact]
    public void A_failed_load_is_counted_and_retried_with_backoff()
    {
        using (var writer = Load())
            Assert.Equal(ErrorCode.None, ErrorOf(writer.WriteAsync(Tp, shard => shard.Add("a"))));
        _logs.ReadError = ErrorCode.KafkaStorageError;
        using var runtime = Load();
        Assert.Equal(new CoordinatorStatistics(0, 0, 1, 1), runtime.Statistics);
        for (var second = 0; second < 15; second++)
            Advance(1_000);
        Assert.Equal(new CoordinatorStatistics(0, 0, 1, 5), runtime.Statistics);

        _logs.ReadError = null;
        Advance(16_000);
        Assert.Equal(new CoordinatorStatistics(0, 1, 0, 5), runtime.Statistics);
        Assert.Equal(["a"], Groups(runtime));
    }

    [Fact]
    public void An_unreadable_record_is_logged_with_its_offset_and_retried_until_the_shard_is_unloaded()
    {
        using var batch = new RecordBatchBuilder(RecordBatchOptions.Default);
        batch.Append(1, CoordinatorBatch.Serialize([CountingShard.Record("a")], 0, 1)[0].Key, new byte[] { 0, 3, 9 });
        _logs.EndOffset = 7;
        _logs.AddBatch(batch.Build().ToArray());
        using var runtime = Load();
        Assert.Contains("at offset 7 of __consumer_offsets-0", Assert.Single(_logger.Warnings), StringComparison.Ordinal);
        runtime.Unload(Tp, 2);
        Advance(0);
        Advance(120_000);
        Assert.Equal(new CoordinatorStatistics(0, 0, 0, 1), runtime.Statistics);
    }

    [Fact]
    public void Repeated_append_failure_logs_are_throttled_and_report_the_suppressed_count()
    {
        using var runtime = Load();
        _logs.AppendError = ErrorCode.NotEnoughReplicas;
        for (var i = 0; i <= 300; i++)
        {
            _ = runtime.WriteAsync(Tp, shard => shard.Add("a"));
            _scheduler.RunAll();
            Advance(100);
        }

        Assert.Equal(4, _logger.Warnings.Count);
        Assert.Contains("297 similar messages", _logger.Warnings.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_timer_with_the_largest_delay_never_fires()
    {
        using var runtime = Load();
        Advance(1);
        _ = runtime.ReadAsync(Tp, shard =>
        {
            shard.Context.Timer.Schedule("disabled", long.MaxValue, () => shard.Add("fired"));
            return true;
        });
        Advance(0);
        Advance(100L * 86_400_000);
        Assert.Empty(Groups(runtime));
        Assert.Empty(_logger.Warnings);
    }

    private static CoordinatorResult<bool> ApplyDirectly(CountingShard shard, string group)
    {
        shard.Replay(0, -1, CountingShard.Record(group));
        return new([CountingShard.Record(group)], true) { ReplayRecords = false };
    }

    private CoordinatorRuntime<CountingShard> Load(CompressionType compression = CompressionType.None)
    {
        _scheduler.RunAll();
        var runtime = new CoordinatorRuntime<CountingShard>(
            new(-1, 5_000, 1_000, compression),
            _logs,
            new GroupRecordSerde(),
            context => new(context),
            _time,
            new Random(1),
            _scheduler,
            _logger
        );
        runtime.Load(Tp, 1);
        _scheduler.RunAll();
        return runtime;
    }

    private void Advance(long ms)
    {
        _time.Advance(ms);
        _scheduler.RunAll();
    }

    private string[] Groups(CoordinatorRuntime<CountingShard> runtime)
    {
        var read = runtime.ReadAsync(Tp, shard => shard.Groups.ToArray());
        _scheduler.RunAll();
        return read.Result();
    }

    private ErrorCode ErrorOf(Task task)
    {
        _scheduler.RunAll();
        return task.IsCompletedSuccessfully ? ErrorCode.None : Assert.IsType<KafkaException>(task.Exception?.InnerException).ErrorCode;
    }
}
