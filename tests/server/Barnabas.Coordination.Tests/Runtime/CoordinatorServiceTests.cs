using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Runtime;

/// <summary>Tests the errors that a coordinator returns to clients.</summary>
public sealed class CoordinatorServiceTests : IDisposable
{
    private readonly QueueScheduler _scheduler = new();
    private readonly MemoryLogs _logs = new();
    private readonly CountingCoordinator _coordinator;

    public CoordinatorServiceTests() => _coordinator = new CountingCoordinator(_logs, _scheduler);

    public void Dispose() => _coordinator.Dispose();

    [Fact]
    public async Task Requests_fail_until_the_coordinator_is_started_and_elected()
    {
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await ErrorOfAsync(() => _coordinator.WriteAsync("a", shard => shard.Add("a"))));
        _coordinator.Start(MetadataImage.Empty, 1);
        Assert.Equal(ErrorCode.NotCoordinator, await ErrorOfAsync(() => _coordinator.WriteAsync("a", shard => shard.Add("a"))));
        _coordinator.OnElection(0, 1);
        Assert.Equal(ErrorCode.None, await ErrorOfAsync(() => _coordinator.WriteAsync("a", shard => shard.Add("a"))));
    }

    [Theory]
    [InlineData(ErrorCode.NotEnoughReplicas, ErrorCode.CoordinatorNotAvailable)]
    [InlineData(ErrorCode.NotLeaderOrFollower, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.MessageTooLarge, ErrorCode.UnknownServerError)]
    [InlineData(ErrorCode.InvalidProducerEpoch, ErrorCode.InvalidProducerEpoch)]
    public async Task Log_errors_are_mapped_to_coordinator_errors(ErrorCode ofLog, ErrorCode told)
    {
        _coordinator.Start(MetadataImage.Empty, 1);
        _coordinator.OnElection(0, 1);
        _scheduler.RunAll();
        _logs.AppendError = ofLog;
        Assert.Equal(told, await ErrorOfAsync(() => _coordinator.WriteAsync("a", shard => shard.Add("a"))));
    }

    [Fact]
    public async Task A_request_whose_thread_blocks_before_it_runs_the_shard_does_not_block_later_requests()
    {
        _coordinator.Start(MetadataImage.Empty, 1);
        _coordinator.OnElection(0, 1);
        _scheduler.RunAll();
        var first = _coordinator.WriteAsync("a", shard => shard.Add("a"));
        _scheduler.DropAll();

        Assert.Equal(ErrorCode.None, await ErrorOfAsync(() => _coordinator.WriteAsync("a", shard => shard.Add("a"))).WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(ErrorCode.None, await ErrorOfAsync(() => first));
    }

    private async Task<ErrorCode> ErrorOfAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            var asked = ask();
            _scheduler.RunAll();
            await asked;
            return ErrorCode.None;
        }
        catch (KafkaException e)
        {
            return e.ErrorCode;
        }
    }

    private sealed class CountingCoordinator(MemoryLogs logs, TaskScheduler scheduler)
        : CoordinatorService<CountingShard>(
            "counts",
            new CoordinatorRuntimeOptions(-1, 5_000, 1_000, CompressionType.None),
            logs,
            new GroupRecordSerde(),
            TimeProvider.System,
            new Random(1),
            scheduler,
            NullLogger.Instance
        )
    {
        protected override CountingShard CreateShard(CoordinatorShardContext context) => new(context);
    }
}
