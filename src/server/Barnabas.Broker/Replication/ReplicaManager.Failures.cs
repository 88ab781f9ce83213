using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <content>Confines a failure to its partition.</content>
internal sealed partial class ReplicaManager
{
    /// <summary>Logs an unexpected exception that fails one partition of a request.</summary>
    /// <returns>The error code for that partition.</returns>
    public ErrorCode ReportRequestFailure(Partition partition, ApiKey api, Exception error)
    {
        if (context.NowMs >= partition.NextFailureLogMs)
        {
            partition.NextFailureLogMs = context.NowMs + FailureLogIntervalMs;
            ReplicationLogMessages.RequestFailed(logger, api, partition.TopicPartition, error);
        }
        // Clients retry this error, and memory is usually available again soon.
        return error is OutOfMemoryException ? ErrorCode.KafkaStorageError : ErrorCode.UnknownServerError;
    }

    /// <summary>
    /// Takes a follower replica offline because the records that it needs are in tiered storage. The replica is retried when its topic's configuration changes.
    /// </summary>
    public void SuspendTiered(Partition partition)
    {
        lock (_lock)
        {
            if (ReferenceEquals(Find(partition.TopicPartition), partition))
                SuspendTiered(partition.TopicPartition, partition.TopicId);
        }
    }

    /// <summary>
    /// Takes a leader replica offline because a coordinator cannot load its corrupt log. Does nothing unless another in-sync replica can take over. The replica
    /// is opened again once its segments have been repaired.
    /// </summary>
    public void SuspendCorrupt(Partition partition)
    {
        lock (_lock)
        {
            if (
                !ReferenceEquals(Find(partition.TopicPartition), partition)
                || !metadata.Image.Features.SupportsDirectoryAssignment
                || !partition.Registration.Isr.Any(id => id != context.LocalId && context.IsAlive(id))
            )
                return;
            ReplicationLogMessages.ReplicaCorrupt(logger, partition.TopicPartition);
            TakeOffline(partition.TopicPartition, new(partition.TopicId, OfflineCause.Corrupt, context.NowMs + RetryIntervalMs));
        }
    }

    private void Fail(TopicPartition topicPartition, Uuid topicId, Exception error)
    {
        if (error is KafkaException full && full.IsDiskFull())
        {
            TakeOffline(topicPartition, new(topicId, OfflineCause.DiskFull));
            ReplicationLogMessages.ReplicaWithoutRoom(logger, topicPartition);
        }
        else if (error is KafkaStorageException)
        {
            TakeOffline(topicPartition, new(topicId, OfflineCause.StorageError));
            BrokerLogMessages.ReplicaFailed(logger, topicPartition, error);
        }
        else
        {
            var backoffMs = error is OutOfMemoryException ? OutOfMemoryRetryIntervalMs : RetryIntervalMs;
            TakeOffline(topicPartition, new(topicId, OfflineCause.Unexpected, context.NowMs + backoffMs));
            ReplicationLogMessages.ApplyFailed(logger, topicPartition, backoffMs / 1000, error);
        }
    }

    private void SuspendTiered(TopicPartition topicPartition, Uuid topicId)
    {
        ReplicationLogMessages.ReplicaTiered(logger, topicPartition);
        TakeOffline(topicPartition, new(topicId, OfflineCause.Tiered));
    }

    private void TakeOffline(TopicPartition topicPartition, OfflineReplica offline)
    {
        try
        {
            MarkOffline(topicPartition, offline);
        }
        catch (OutOfMemoryException e)
        {
            // The replica may have stopped serving without the controller's knowledge.
            FatalError.Exit("Failed to take a replica offline.", e);
        }
    }

    private void MarkOffline(TopicPartition topicPartition, OfflineReplica offline)
    {
        _offline[topicPartition] = offline;
        // Whether a replica without disk space can be spared is decided by DiskFullHandler.
        var id = IdOf(topicPartition, offline.TopicId);
        var state = assignments.StateOf(id);
        assignments.Reset(id, state.Closed(offline.Cause == OfflineCause.DiskFull ? state.Reasons & Ineligibility.DiskFull : Ineligibility.Offline));
        Stop(topicPartition);
        if (!offline.IsSuspended)
            return;
        // An offline log no longer follows its topic's settings, so it must not expire or compact anything.
        foreach (var log in new[] { logs.GetLog(topicPartition), logs.GetFutureLog(topicPartition) })
            log?.UpdateConfig(log.Config with { Delete = false, Compact = false });
    }
}
