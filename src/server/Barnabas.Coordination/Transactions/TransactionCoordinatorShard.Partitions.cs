using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>The number of partitions up to which a transaction may use the last memory reserve.</summary>
    private const int SmallTransactionPartitions = 16;

    /// <summary>
    /// Adds partitions to a transaction, for AddPartitionsToTxn and AddOffsetsToTxn, and implicitly for Produce and TxnOffsetCommit (KIP-890).
    /// </summary>
    /// <returns>NONE, INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS or, at the memory limit, POLICY_VIOLATION.</returns>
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
        var next = metadata.WithPartitions(partitions, clientTransactionVersion, _context.NowMs);
        var kind = next.Partitions.Count <= SmallTransactionPartitions ? GrowthKind.Returning : GrowthKind.Existing;
        if (!_context.Memory.HasRoom(SizeOf(next.Partitions) - SizeOf(metadata.Partitions), kind))
        {
            _context.Memory.ReportRejection();
            return new([], ErrorCode.PolicyViolation);
        }

        return new([CreateTransitionRecord(next)], ErrorCode.None);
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
