using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>
    /// Adds partitions to a transaction, for AddPartitionsToTxn and AddOffsetsToTxn, and implicitly for Produce and TxnOffsetCommit (KIP-890).
    /// </summary>
    /// <returns>NONE, INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED or CONCURRENT_TRANSACTIONS.</returns>
    public CoordinatorResult<ErrorCode> AddPartitions(
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyCollection<TopicPartition> partitions,
        short clientTransactionVersion
    )
    {
        var metadata = Find(transactionalId);
        if (Decide(metadata, TransactionRequest.AddPartitions, producer) is not TransactionDecision.Accept and var decision)
            return Reject(transactionalId, decision, static error => error);
        if (metadata!.State == TransactionState.Ongoing && metadata.Partitions.IsSupersetOf(partitions))
            return new([], ErrorCode.None);
        return new([CreateTransitionRecord(metadata.WithPartitions(partitions, clientTransactionVersion, _context.NowMs))], ErrorCode.None);
    }

    /// <summary>Handles a verify-only AddPartitionsToTxn request, which checks that each partition belongs to the transaction.</summary>
    /// <returns>NONE, TRANSACTION_ABORTABLE or an error of <see cref="AddPartitions"/>, in the order of the partitions.</returns>
    public CoordinatorResult<List<ErrorCode>> VerifyPartitions(
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyCollection<TopicPartition> partitions
    )
    {
        var metadata = Find(transactionalId);
        if (Decide(metadata, TransactionRequest.VerifyPartitions, producer) is not TransactionDecision.Accept and var decision)
            return Reject(transactionalId, decision, error => Enumerable.Repeat(error, partitions.Count).ToList());
        var errors = partitions.Select(partition => metadata!.Partitions.Contains(partition) ? ErrorCode.None : ErrorCode.TransactionAbortable).ToList();
        // Older clients receive this error as the fatal INVALID_TXN_STATE.
        return errors.Contains(ErrorCode.TransactionAbortable) ? ConfirmLeadership(transactionalId, errors) : new([], errors);
    }
}
