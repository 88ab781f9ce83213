using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>Handles an EndTxn request.</summary>
    /// <param name="request">The request parameters.</param>
    /// <param name="freshProducerId">An unused producer id, or null if none has been allocated yet.</param>
    /// <returns>The response, or null if the caller must retry with a new producer id.</returns>
    /// <exception cref="KafkaException">INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS or INVALID_TXN_STATE.</exception>
    public CoordinatorResult<ProducerAnswer?> End(EndTransaction request, long? freshProducerId) =>
        request.ClientTransactionVersion >= TransactionMetadata.EpochBumpVersion ? EndWithEpochBump(request, freshProducerId) : EndWithoutEpochBump(request);

    /// <summary>Completes a prepared transaction after its markers are written.</summary>
    /// <returns>False if the transaction is no longer prepared with this producer id and epoch.</returns>
    public CoordinatorResult<bool> Complete(string transactionalId, ProducerIdAndEpoch producer)
    {
        if (
            Find(transactionalId) is not { } metadata
            || metadata.ProducerId != producer.Id
            || metadata.ProducerEpoch != producer.Epoch
            || !metadata.State.IsPrepared()
        )
            return new CoordinatorResult<bool>([], false);
        return new CoordinatorResult<bool>([CreateTransitionRecord(metadata.Completed(_context.NowMs))], true);
    }

    /// <summary>
    /// Handles EndTxn before transaction version 2. All of a producer's transactions share one epoch, so retries are detected by state and epoch.
    /// </summary>
    private CoordinatorResult<ProducerAnswer?> EndWithoutEpochBump(EndTransaction request)
    {
        var metadata = GetOf(request.TransactionalId, request.Producer.Id);
        if (request.Producer.Epoch != metadata.ProducerEpoch)
            throw new KafkaException(ErrorCode.ProducerFenced);
        switch (metadata.State)
        {
            case TransactionState.Ongoing:
                return Prepare<ProducerAnswer?>(
                    metadata.Prepared(request.IsCommit, 0, TransactionMetadata.NoProducerId, isWithoutPartitions: false, _context.NowMs),
                    ProducerAnswer.Failed(ErrorCode.None)
                );
            case TransactionState.CompleteCommit when request.IsCommit:
            case TransactionState.CompleteAbort when !request.IsCommit:
                return new CoordinatorResult<ProducerAnswer?>([], ProducerAnswer.Failed(ErrorCode.None));
            case TransactionState.PrepareCommit when request.IsCommit:
            case TransactionState.PrepareAbort when !request.IsCommit:
                throw new KafkaException(ErrorCode.ConcurrentTransactions);
            default:
                throw InvalidTransition(metadata, request.IsCommit);
        }
    }

    /// <summary>
    /// Handles EndTxn for transaction version 2 and later, which bumps the epoch for each transaction. A request with the previous producer epoch is a retry,
    /// and a request with the current epoch ends a new transaction. An empty transaction may be aborted, because the producer may not know whether it wrote any
    /// records.
    /// </summary>
    private CoordinatorResult<ProducerAnswer?> EndWithEpochBump(EndTransaction request, long? freshProducerId)
    {
        if (Find(request.TransactionalId) is not { } metadata)
            throw new KafkaException(ErrorCode.InvalidProducerIdMapping);
        var (id, epoch) = request.Producer;
        var isRetryOnOverflow = metadata.PreviousProducerId == id && epoch == short.MaxValue - 1 && metadata.ProducerEpoch == 0;
        var isRetryOnEpochBump = metadata.ProducerEpoch == epoch + 1;
        // The producer got its next epoch when the previous transaction was decided. It can abort the next one while those markers are still pending.
        var isNext =
            metadata.NextProducerId == TransactionMetadata.NoProducerId
                ? id == metadata.ProducerId && epoch == metadata.ProducerEpoch
                : id == metadata.NextProducerId;
        if (isNext && metadata.State.IsPrepared())
            throw new KafkaException(ErrorCode.ConcurrentTransactions);
        if (metadata.ProducerId != id && !isRetryOnOverflow)
            throw new KafkaException(ErrorCode.InvalidProducerIdMapping);
        var isCurrent = epoch == metadata.ProducerEpoch;
        var isValidEpoch = metadata.State switch
        {
            TransactionState.PrepareCommit or TransactionState.PrepareAbort => isRetryOnEpochBump,
            TransactionState.CompleteCommit or TransactionState.CompleteAbort => isRetryOnEpochBump || isRetryOnOverflow || isCurrent,
            _ => isCurrent,
        };
        if (!isValidEpoch)
            throw new KafkaException(ErrorCode.ProducerFenced);

        var isRetry = isRetryOnEpochBump || isRetryOnOverflow;
        switch (metadata.State)
        {
            case TransactionState.Ongoing:
                return PrepareWithEpochBump(metadata, request, isWithoutPartitions: false, freshProducerId);
            case TransactionState.CompleteCommit when request.IsCommit && isRetry:
            case TransactionState.CompleteAbort when !request.IsCommit && isRetry:
                return new CoordinatorResult<ProducerAnswer?>([], new ProducerAnswer(ErrorCode.None, metadata.ProducerId, metadata.ProducerEpoch));
            case TransactionState.CompleteCommit or TransactionState.CompleteAbort when !request.IsCommit && !isRetry:
            case TransactionState.Empty when !request.IsCommit:
                return PrepareWithEpochBump(metadata, request, isWithoutPartitions: true, freshProducerId);
            case TransactionState.PrepareCommit when request.IsCommit:
            case TransactionState.PrepareAbort when !request.IsCommit:
                throw new KafkaException(ErrorCode.ConcurrentTransactions);
            default:
                throw InvalidTransition(metadata, request.IsCommit);
        }
    }

    private CoordinatorResult<ProducerAnswer?> PrepareWithEpochBump(
        TransactionMetadata metadata,
        EndTransaction request,
        bool isWithoutPartitions,
        long? freshProducerId
    )
    {
        if (metadata.IsEpochExhausted && freshProducerId is null)
            return NeedsProducerId();
        var next = metadata.IsEpochExhausted ? freshProducerId!.Value : TransactionMetadata.NoProducerId;
        var prepared = metadata.Prepared(request.IsCommit, request.ClientTransactionVersion, next, isWithoutPartitions, _context.NowMs);
        var result =
            next == TransactionMetadata.NoProducerId
                ? new ProducerAnswer(ErrorCode.None, prepared.ProducerId, prepared.ProducerEpoch)
                : new ProducerAnswer(ErrorCode.None, next, 0);
        return Prepare<ProducerAnswer?>(prepared, result);
    }

    private KafkaException InvalidTransition(TransactionMetadata metadata, bool isCommit)
    {
        _context.Logger.InvalidTransition(metadata.TransactionalId, metadata.State, isCommit ? "commit" : "abort");
        return new KafkaException(ErrorCode.InvalidTxnState);
    }
}
