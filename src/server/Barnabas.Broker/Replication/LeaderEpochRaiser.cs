using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Has the controller raise the epoch of a leader whose records have that epoch or a later one, as after the restore of an older metadata log. Such a leader
/// could neither be followed nor find its remote segments. Thread-safe.
/// </summary>
internal sealed partial class LeaderEpochRaiser(int localId, BrokerEpoch brokerEpoch, ControllerChannel controller, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();

    // Guards itself.
    private readonly HashSet<(Partition, int)> _running = [];

    /// <summary>Called when a replica's role may have changed.</summary>
    public void Update(Partition partition)
    {
        if (partition.AwaitedEpoch is null)
            return;
        var key = (partition, partition.LeaderEpoch);
        lock (_running)
        {
            if (_running.Add(key))
                _ = BackgroundLoop.RunAsync($"leader epoch of {partition.TopicPartition}", () => RunAsync(key), time, logger, _stopping.Token);
        }
    }

    /// <returns>Whether a later epoch follows. False if the controller does not support the request.</returns>
    /// <exception cref="KafkaException">The request failed, or the epoch is over.</exception>
    public async Task<bool> TryRaiseAsync(Partition partition, int leaderEpoch, int minEpoch, CancellationToken cancellation)
    {
        var registration = partition.Registration;
        var data = new AlterPartitionRequest.PartitionData
        {
            PartitionIndex = partition.Id.Partition,
            LeaderEpoch = leaderEpoch,
            PartitionEpoch = registration.PartitionEpoch,
            NewIsrWithEpochs = [.. registration.Isr.Select(static id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = -1 })],
            UnknownTaggedFields = [new LeaderEpochRaise(minEpoch).ToTaggedField()],
        };
        var request = new AlterPartitionRequest
        {
            BrokerId = localId,
            BrokerEpoch = brokerEpoch.Value,
            Topics = [new() { TopicId = partition.TopicId, Partitions = [data] }],
        };
        var response = await controller.SendAsync(request, cancellation);
        var error = response.ErrorCode == ErrorCode.None ? response.Topics[0].Partitions[0].ErrorCode : response.ErrorCode;
        if (error != ErrorCode.None)
            throw new KafkaException(error);
        var isRaised = response.Topics[0].Partitions[0].LeaderEpoch > leaderEpoch;
        var result = isRaised ? "Raised the leader epoch" : "The controller cannot raise the epoch, so followers and remote reads may fail";
        EpochOutdated(logger, partition.TopicPartition, minEpoch - 1, leaderEpoch, result);
        return isRaised;
    }

    public async ValueTask DisposeAsync() => await _stopping.CancelLaterAsync();

    private async Task RunAsync((Partition, int) key)
    {
        // The caller holds the replica manager's lock.
        await Task.Yield();
        var (partition, leaderEpoch) = key;
        for (var failures = 0; partition.LeaderEpoch == leaderEpoch && partition.AwaitedEpoch is { } minEpoch; )
        {
            try
            {
                if (!await TryRaiseAsync(partition, leaderEpoch, minEpoch, _stopping.Token))
                    partition.AcceptOutdatedEpoch(leaderEpoch);
                break;
            }
            catch (KafkaException error)
            {
                if (++failures == 2)
                    RaiseFailed(logger, partition.TopicPartition, error.Message.TrimEnd('.'));
                await Task.Delay(RetryBackoff, time, _stopping.Token);
            }
        }
        lock (_running)
            _running.Remove(key);
    }

    [LoggerMessage(
        3490,
        LogLevel.Warning,
        "Partition {Partition} has records of leader epoch {UsedEpoch}, but its metadata is at epoch {LeaderEpoch}, as after the restore of a backup. {Result}."
    )]
    private static partial void EpochOutdated(ILogger logger, TopicPartition partition, int usedEpoch, int leaderEpoch, string result);

    [LoggerMessage(3491, LogLevel.Warning, "Failed to raise the leader epoch of {Partition}, which accepts no writes until then: {Reason}. Retrying.")]
    private static partial void RaiseFailed(ILogger logger, TopicPartition partition, string reason);
}
