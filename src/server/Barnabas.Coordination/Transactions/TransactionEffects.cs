using System.Collections.Concurrent;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// Runs the shards' asynchronous work on the thread pool: writing markers, completing transactions and allocating producer ids for aborts. Stops with the
/// coordinator. Unfinished work resumes when the shard is next loaded.
/// </summary>
internal sealed class TransactionEffects(
    CoordinatorRuntime<TransactionCoordinatorShard> runtime,
    ITransactionMarkers markers,
    Func<CancellationToken, ValueTask<long>> nextProducerId,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopping
) : ITransactionEffects
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRetryBackoff = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxCompletionBackoff = TimeSpan.FromSeconds(1);

    private readonly ILogger _retryLogger = new ThrottledLogger(logger, time);
    private readonly ConcurrentDictionary<TopicPartition, CancellationTokenSource> _loadedShards = new();

    public void SendMarkers(TopicPartition shard, PreparedTransaction transaction) =>
        _ = SendMarkersAsync(shard, transaction, _loadedShards.GetOrAdd(shard, _ => CancellationTokenSource.CreateLinkedTokenSource(stopping)).Token);

    // A retry that outlives its shard could end the producer's next transaction: a reload keeps the coordinator epoch, so nothing fences the marker.
    public void CancelMarkers(TopicPartition shard)
    {
        if (!_loadedShards.TryRemove(shard, out var unloaded))
            return;
        unloaded.Cancel();
        unloaded.Dispose();
    }

    public void AbortWithNewProducerId(TopicPartition shard, string transactionalId) => _ = AbortAsync(shard, transactionalId);

    private async Task SendMarkersAsync(TopicPartition shard, PreparedTransaction transaction, CancellationToken unloaded)
    {
        try
        {
            await RetryMarkersAsync(shard, transaction, unloaded);
        }
        catch (Exception e)
        {
            ResumeByReloading(shard, e);
        }
    }

    /// <summary>
    /// Reloads the shard, which cancels any marker that is still in flight and sends the markers again. The transaction would otherwise stay prepared, and
    /// block its producer and the consumers of its partitions.
    /// </summary>
    private void ResumeByReloading(TopicPartition shard, Exception cause)
    {
        try
        {
            runtime.Reload(shard, cause);
        }
        catch (OutOfMemoryException e)
        {
            FatalError.Exit("The transaction coordinator ran out of memory. Raise the memory limit (docs/operate.md#memory).", e);
        }
    }

    private async Task RetryMarkersAsync(TopicPartition shard, PreparedTransaction transaction, CancellationToken unloaded)
    {
        var backoff = RetryBackoff;
        while (true)
        {
            try
            {
                FailurePoint.Reach("coordinator.markers.send");
                if (await markers.WriteAsync(transaction, unloaded))
                    await CompleteAsync(shard, transaction, unloaded);
                else
                    logger.MarkersFenced(transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch);
                return;
            }
            catch (OperationCanceledException) when (unloaded.IsCancellationRequested)
            {
                // The markers are written again by the next load of the shard.
                return;
            }
            // An await that fails to allocate leaves its write running, so a retry could send the marker twice.
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                _retryLogger.MarkersFailed(e, transaction.TransactionalId, (long)backoff.TotalMilliseconds);
            }

            if (!await IsStillDueAsync(shard, transaction, backoff, unloaded))
                return;
            backoff = ExponentialBackoff.Next(backoff, MaxRetryBackoff);
        }
    }

    /// <summary>Waits, then checks that this node still hosts the shard and that the transaction is still prepared.</summary>
    private async Task<bool> IsStillDueAsync(TopicPartition shard, PreparedTransaction transaction, TimeSpan delay, CancellationToken unloaded)
    {
        try
        {
            await Task.Delay(delay, time, unloaded);
            return await runtime.ReadAsync(shard, s => s.IsDecided(transaction));
        }
        catch (OperationCanceledException) when (unloaded.IsCancellationRequested)
        {
            return false;
        }
        catch (KafkaException e)
        {
            // The next coordinator to load the shard finds the prepare record and resends the markers.
            return e.ErrorCode is not (ErrorCode.NotCoordinator or ErrorCode.NotLeaderOrFollower or ErrorCode.CoordinatorLoadInProgress);
        }
    }

    private async Task CompleteAsync(TopicPartition shard, PreparedTransaction transaction, CancellationToken unloaded)
    {
        var producer = new ProducerIdAndEpoch(transaction.ProducerId, transaction.ProducerEpoch);
        for (var backoff = RetryBackoff; ; backoff = ExponentialBackoff.Next(backoff, MaxCompletionBackoff))
        {
            unloaded.ThrowIfCancellationRequested();
            try
            {
                FailurePoint.Reach("coordinator.markers.complete");
                await runtime.WriteAsync(shard, s => s.Complete(transaction.TransactionalId, producer));
                return;
            }
            catch (KafkaException e) when (e.ErrorCode is ErrorCode.NotCoordinator or ErrorCode.NotLeaderOrFollower or ErrorCode.CoordinatorLoadInProgress)
            {
                // The next coordinator to load the shard finds the prepare record and resends the markers.
                return;
            }
            catch (KafkaException e)
            {
                _retryLogger.CompletionDelayed(transaction.TransactionalId, e.ErrorCode);
            }

            await Task.Delay(backoff, time, unloaded);
        }
    }

    private async Task AbortAsync(TopicPartition shard, string transactionalId)
    {
        try
        {
            var fresh = await nextProducerId(stopping);
            await runtime.WriteAsync(shard, s => s.AbortTimedOut(transactionalId, fresh));
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The timeout is detected again after a restart.
        }
        catch (Exception e)
        {
            _retryLogger.AbortDelayed(transactionalId, CoordinatorErrors.ToClientError(e));
        }
    }
}
