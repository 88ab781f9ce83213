using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Transactions;

/// <summary>Markers are sent only for a committed decision, and only while the shard that holds it is loaded.</summary>
public sealed class MarkerOwnershipTests : ITransactionMarkers, IDisposable
{
    private readonly QueueScheduler _scheduler = new();
    private readonly ManualTimeProvider _time = new();
    private readonly MemoryLogs _logs = new() { HoldsHighWatermark = true };
    private readonly List<CancellationToken> _writes = [];
    private readonly TransactionCoordinatorService _coordinator;

    public MarkerOwnershipTests()
    {
        var previousLeader = new TransactionHarness();
        var producer = previousLeader.Init();
        previousLeader.Add(producer);
        previousLeader.End(producer);
        using var batch = new CoordinatorBatch(CompressionType.None, long.MaxValue);
        previousLeader.Log.ForEach(entry => batch.Add(entry, 1));
        _logs.AddBatch(batch.Build().ToArray());

        _coordinator = new TransactionCoordinatorService(
            TransactionHarness.Config,
            new CoordinatorRuntimeOptions(-1, 5_000, 1_000, CompressionType.None),
            _logs,
            this,
            _ => ValueTask.FromResult(1L),
            () => 2,
            _time,
            new Random(1),
            _scheduler,
            NullLogger.Instance
        );
        _coordinator.Start(MetadataImage.Empty, 1);
        _coordinator.OnElection(0, 1);
        Advance(0);
    }

    public void Dispose() => _coordinator.Dispose();

    Task<bool> ITransactionMarkers.WriteAsync(PreparedTransaction transaction, CancellationToken cancellationToken)
    {
        _writes.Add(cancellationToken);
        return new TaskCompletionSource<bool>().Task.WaitAsync(cancellationToken);
    }

    [Fact]
    public void A_new_coordinator_sends_markers_only_after_the_prepare_record_is_below_the_high_watermark()
    {
        Advance(6_000);
        Assert.Empty(_writes);
        _logs.Commit();
        Advance(0);
        Assert.Single(_writes);
    }

    [Fact]
    public void Unloading_the_shard_cancels_its_marker_retries()
    {
        _logs.Commit();
        Advance(0);
        _coordinator.OnElection(0, 2);
        Advance(0);
        Assert.Equal([true, false], _writes.Select(write => write.IsCancellationRequested));
    }

    [Fact]
    public void A_failed_allocation_while_sending_markers_reloads_the_shard_which_sends_them_again()
    {
        var failures = 0;
        using var injection = FailurePoint.InjectOnThisThread(step =>
        {
            if (step == "coordinator.markers.send" && failures++ == 0)
                throw new InsufficientMemoryException();
        });
        _logs.Commit();
        Advance(0);
        Assert.Equal(2, failures);
        Assert.False(Assert.Single(_writes).IsCancellationRequested);
    }

    private void Advance(long ms)
    {
        _scheduler.RunAll();
        _time.Advance(ms);
        _scheduler.RunAll();
    }
}
