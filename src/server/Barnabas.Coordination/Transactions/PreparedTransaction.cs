using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

/// <summary>A transaction whose PrepareCommit or PrepareAbort record is written and whose markers are pending.</summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">The epoch of the markers.</param>
/// <param name="CoordinatorEpoch">The leader epoch of the coordinator's partition.</param>
/// <param name="IsCommit">True for commit, false for abort.</param>
/// <param name="TransactionVersion">The transaction version with which the transaction ends.</param>
/// <param name="Partitions">The partitions that need a marker.</param>
public sealed record PreparedTransaction(
    string TransactionalId,
    long ProducerId,
    short ProducerEpoch,
    int CoordinatorEpoch,
    bool IsCommit,
    short TransactionVersion,
    IReadOnlyCollection<TopicPartition> Partitions
);

/// <summary>Sends transaction markers to the partition leaders. Thread-safe.</summary>
public interface ITransactionMarkers
{
    /// <summary>Writes the marker to every partition that still exists, retrying indefinitely.</summary>
    /// <returns>True when all are written; false when a later coordinator has taken over the transaction.</returns>
    /// <exception cref="OperationCanceledException">The coordinator stopped.</exception>
    Task<bool> WriteAsync(PreparedTransaction transaction, CancellationToken cancellationToken);
}

/// <summary>The asynchronous side effects that a shard can trigger. Called on the shard's thread; must not block.</summary>
internal interface ITransactionEffects
{
    /// <summary>Writes the markers and completes the transaction, after its prepare record is committed.</summary>
    void SendMarkers(TopicPartition shard, PreparedTransaction transaction);

    /// <summary>Stops retrying the markers of an unloaded shard. The next load sends them again.</summary>
    void CancelMarkers(TopicPartition shard);

    /// <summary>Allocates a new producer id and aborts a timed-out transaction whose producer epoch is exhausted.</summary>
    void AbortWithNewProducerId(TopicPartition shard, string transactionalId);
}
