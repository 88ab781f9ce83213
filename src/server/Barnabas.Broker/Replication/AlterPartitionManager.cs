using Barnabas.Broker.Cluster;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Sends proposed ISR changes to the controller (KIP-497) and periodically checks for lagging followers. At most one AlterPartition request is in flight; later
/// changes are batched into the next one.
/// </summary>
internal sealed class AlterPartitionManager(
    int localId,
    BrokerEpoch brokerEpoch,
    ReplicaManager replicas,
    ReplicationContext context,
    UnreachableLeaderCheck reachability,
    ControllerChannel controller,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(50);

    private readonly IsrChangeQueue _queue = context.ProposedIsrChanges;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ILogger _resyncLogger = new ThrottledLogger(logger, time);
    private Task _running = Task.CompletedTask;
    private Task _reviewing = Task.CompletedTask;
    private long _lastCheckAt;
    private bool _hasRun;
    private bool _hasWarned;

    /// <summary>Starts the loops. Call after the broker is registered.</summary>
    public void Start()
    {
        _lastCheckAt = time.GetTimestamp();
        _running = BackgroundLoop.RunAsync("ISR updates", RunAsync, time, logger, _stopping.Token);
        _reviewing = BackgroundLoop.RunAsync("leadership handovers", () => reachability.ReviewAsync(_stopping.Token), time, logger, _stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
        await _reviewing;
    }

    private async Task RunAsync()
    {
        // An exception of the previous run may have dropped a partition from the queue, or ended a resync.
        if (_hasRun)
            Resync();
        _hasRun = true;
        while (!_stopping.IsCancellationRequested)
        {
            if (_queue.TakeInterruption() is { } interruption)
            {
                Resync();
                ReplicationLogMessages.StepsRepeated(_resyncLogger, interruption);
                // A lasting failure must not make this loop spin.
                await Task.Delay(RetryBackoff, time, _stopping.Token);
            }
            var interval = TimeSpan.FromMilliseconds(Math.Clamp(context.MaxLagMs / 2, 1, int.MaxValue));
            if (time.GetElapsedTime(_lastCheckAt) is var elapsed && elapsed >= interval)
            {
                var partitions = replicas.Partitions;
                reachability.Run(partitions);
                foreach (var partition in partitions)
                    partition.MaybeShrinkIsr();
                (_lastCheckAt, elapsed) = (time.GetTimestamp(), TimeSpan.Zero);
            }
            if (_queue.IsEmpty)
                await _queue.WaitAsync(interval - elapsed, _stopping.Token);
            else
                await SendAsync();
        }
    }

    private void Resync()
    {
        foreach (var partition in replicas.Partitions)
            partition.Resync();
    }

    private async Task SendAsync()
    {
        var unresolved = new Dictionary<(Uuid TopicId, int Index), (Partition Partition, IsrChange Change)>();
        try
        {
            var request = BuildRequest(unresolved);
            if (unresolved.Count == 0)
                return;
            var response = await controller.SendAsync(request, _stopping.Token);
            FailurePoint.Reach("replica.isr.response");
            if (response.ErrorCode != ErrorCode.None)
                throw new KafkaException(response.ErrorCode);
            foreach (var topic in response.Topics)
            {
                foreach (var result in topic.Partitions)
                {
                    var key = (topic.TopicId, result.PartitionIndex);
                    if (unresolved.TryGetValue(key, out var sent) && Resolve(sent.Partition, sent.Change, result))
                        unresolved.Remove(key);
                }
            }
            _hasWarned = unresolved.Count > 0;
        }
        catch (KafkaException e)
        {
            if (!_hasWarned)
                ReplicationLogMessages.IsrDelayed(logger, e.Message);
            _hasWarned = true;
        }
        finally
        {
            // A partition proposes no other change while one is pending, so none may be lost, whatever the failure.
            foreach (var (partition, _) in unresolved.Values)
                _queue.Requeue(partition);
        }
        if (unresolved.Count > 0)
            await _queue.WaitAsync(RetryBackoff, _stopping.Token);
    }

    private AlterPartitionRequest BuildRequest(Dictionary<(Uuid TopicId, int Index), (Partition Partition, IsrChange Change)> sent)
    {
        var request = new AlterPartitionRequest { BrokerId = localId, BrokerEpoch = brokerEpoch.Value };
        var topics = new Dictionary<Uuid, AlterPartitionRequest.TopicData>();
        while (_queue.TryDequeue(out var partition))
        {
            FailurePoint.Reach("replica.isr.request");
            var key = (partition.TopicId, partition.TopicPartition.Partition);
            if (partition.PendingIsrChange() is not var (leaderEpoch, change) || !sent.TryAdd(key, (partition, change)))
                continue;
            if (!topics.TryGetValue(partition.TopicId, out var topic))
                request.Topics.Add(topics[partition.TopicId] = topic = new() { TopicId = partition.TopicId });
            topic.Partitions.Add(
                new()
                {
                    PartitionIndex = key.Partition,
                    LeaderEpoch = leaderEpoch,
                    PartitionEpoch = change.PartitionEpoch,
                    NewIsrWithEpochs =
                    [
                        .. change.Isr.Select(m => new AlterPartitionRequest.BrokerState { BrokerId = m.BrokerId, BrokerEpoch = m.BrokerEpoch }),
                    ],
                }
            );
        }
        return request;
    }

    /// <returns>False if the change has to be sent again.</returns>
    private bool Resolve(Partition partition, IsrChange change, AlterPartitionResponse.PartitionData result)
    {
        if (result.ErrorCode == ErrorCode.None)
        {
            ReplicationLogMessages.IsrChanged(logger, partition.TopicPartition, string.Join(",", result.Isr));
            partition.OnIsrChangeAccepted(change, result.LeaderEpoch, result.PartitionEpoch, [.. result.Isr]);
            return true;
        }
        var action = ActionFor(result.ErrorCode);
        context.CountFailedIsrUpdate();
        // NEW_LEADER_ELECTED means that the change was accepted and completed a reassignment.
        if (result.ErrorCode != ErrorCode.NewLeaderElected && (action != IsrErrorAction.Retry || !_hasWarned))
            ReplicationLogMessages.IsrRefused(
                logger,
                partition.TopicPartition,
                string.Join(",", change.Isr.Select(member => member.BrokerId)),
                result.ErrorCode
            );
        if (action == IsrErrorAction.Revert)
            partition.OnIsrChangeRejected(change);
        return action != IsrErrorAction.Retry;
    }

    /// <summary>
    /// Chooses how to handle an AlterPartition error. The pending ISR change is reverted only if the controller has certainly not committed it, including on an
    /// earlier attempt. While the change remains pending, the high watermark also waits for the replicas in the proposed ISR.
    /// </summary>
    internal static IsrErrorAction ActionFor(ErrorCode error) =>
        error switch
        {
            ErrorCode.IneligibleReplica or ErrorCode.OperationNotAttempted => IsrErrorAction.Revert,
            ErrorCode.FencedLeaderEpoch
            or ErrorCode.InvalidUpdateVersion
            or ErrorCode.NewLeaderElected
            or ErrorCode.InvalidRequest
            or ErrorCode.UnknownTopicId
            or ErrorCode.UnknownTopicOrPartition => IsrErrorAction.AwaitMetadata,
            _ => IsrErrorAction.Retry,
        };
}

/// <summary>How a leader handles a pending ISR change that failed.</summary>
internal enum IsrErrorAction
{
    Revert,
    AwaitMetadata,
    Retry,
}
