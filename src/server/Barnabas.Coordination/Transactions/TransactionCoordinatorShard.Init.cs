using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>Handles an InitProducerId request with a transactional id.</summary>
    /// <param name="request">The request parameters.</param>
    /// <param name="freshProducerId">An unused producer id, or null if none has been allocated yet.</param>
    /// <returns>The response, or null if the caller must retry with a new producer id.</returns>
    /// <exception cref="KafkaException">CONCURRENT_TRANSACTIONS or PRODUCER_FENCED.</exception>
    public CoordinatorResult<ProducerAnswer?> InitProducerId(InitProducerId request, long? freshProducerId)
    {
        var timeoutMs = request.EnableTwoPhaseCommit ? TransactionMetadata.TwoPhaseCommitTimeoutMs : request.TimeoutMs;
        var metadata = Find(request.TransactionalId);
        if (metadata is null)
        {
            if (freshProducerId is not { } created)
                return NeedsProducerId();
            metadata = TransactionMetadata.New(request.TransactionalId, created, timeoutMs, _context.NowMs);
        }

        if (request.Expected is { } expected && !IsValidProducerId(metadata, expected))
            throw new KafkaException(ErrorCode.ProducerFenced);
        if (metadata.State.IsPrepared())
            throw new KafkaException(ErrorCode.ConcurrentTransactions);
        if (metadata.State == TransactionState.Ongoing)
            return Fence(metadata, freshProducerId);

        if (metadata.IsEpochExhausted && (request.Expected is null || request.Expected.Value.Epoch == metadata.ProducerEpoch))
        {
            if (freshProducerId is not { } next)
                return NeedsProducerId();
            return Initialized(metadata.WithProducerId(next, recordsLastEpoch: request.Expected is not null, timeoutMs, _context.NowMs));
        }

        var (epoch, lastEpoch) = NextEpoch(metadata, request.Expected?.Epoch);
        return Initialized(metadata.WithEpoch(epoch, lastEpoch, timeoutMs, _context.NowMs));
    }

    /// <summary>
    /// Whether the producer id sent by a recovering producer is valid. The current id is always valid. The previous id is valid if its epoch is exhausted,
    /// because the producer may have missed the response that assigned the new id.
    /// </summary>
    private static bool IsValidProducerId(TransactionMetadata metadata, ProducerIdAndEpoch expected) =>
        metadata.ProducerEpoch == TransactionMetadata.NoProducerEpoch
        || expected.Id == metadata.ProducerId
        || (expected.Id == metadata.PreviousProducerId && TransactionMetadata.IsExhausted(expected.Epoch));

    private static (short Epoch, short LastEpoch) NextEpoch(TransactionMetadata metadata, short? expectedEpoch)
    {
        if (expectedEpoch is null)
            return (Next(metadata.ProducerEpoch), TransactionMetadata.NoProducerEpoch);
        if (metadata.ProducerEpoch == TransactionMetadata.NoProducerEpoch || expectedEpoch == metadata.ProducerEpoch)
            return (Next(metadata.ProducerEpoch), metadata.ProducerEpoch);
        // A retry after a lost response. If another producer had initialized in between, the last epoch would have been reset.
        if (expectedEpoch == metadata.LastProducerEpoch)
            return (metadata.ProducerEpoch, metadata.LastProducerEpoch);
        throw new KafkaException(ErrorCode.ProducerFenced);
    }

    private static short Next(short epoch) => checked((short)(epoch + 1));

    private static CoordinatorResult<ProducerAnswer?> NeedsProducerId() => new([], null);

    private CoordinatorResult<ProducerAnswer?> Initialized(TransactionMetadata metadata)
    {
        _context.Logger.Initialized(metadata.TransactionalId, metadata.ProducerId, metadata.ProducerEpoch, _context.TopicPartition);
        return new CoordinatorResult<ProducerAnswer?>(
            [CreateTransitionRecord(metadata)],
            new ProducerAnswer(ErrorCode.None, metadata.ProducerId, metadata.ProducerEpoch)
        );
    }

    /// <summary>
    /// Fences the previous producer and aborts its transaction. The epoch used for fencing is never given to a producer; the new producer retries its request
    /// and receives the next epoch.
    /// </summary>
    private CoordinatorResult<ProducerAnswer?> Fence(TransactionMetadata metadata, long? freshProducerId)
    {
        if (!TryFence(metadata, freshProducerId, out var fenced))
            return NeedsProducerId();
        _context.Logger.Fenced(metadata.TransactionalId, metadata.ProducerEpoch);
        return Prepare<ProducerAnswer?>(fenced, ProducerAnswer.Failed(ErrorCode.ConcurrentTransactions));
    }

    /// <summary>Prepares a coordinator-initiated abort of an open transaction.</summary>
    /// <returns>False when a fresh producer id is needed.</returns>
    private bool TryFence(TransactionMetadata metadata, long? freshProducerId, out TransactionMetadata fenced)
    {
        fenced = metadata;
        var version = _transactionVersion();
        if (version < TransactionMetadata.EpochBumpVersion)
        {
            var epoch = metadata.ProducerEpoch == short.MaxValue ? metadata.ProducerEpoch : Next(metadata.ProducerEpoch);
            fenced = (metadata with { ProducerEpoch = epoch, LastProducerEpoch = TransactionMetadata.NoProducerEpoch }).Prepared(
                isCommit: false,
                0,
                TransactionMetadata.NoProducerId,
                isWithoutPartitions: false,
                _context.NowMs
            );
            return true;
        }

        // The abort itself bumps the epoch.
        if (metadata.IsEpochExhausted && freshProducerId is null)
            return false;
        var next = metadata.IsEpochExhausted ? freshProducerId!.Value : TransactionMetadata.NoProducerId;
        fenced = metadata.Prepared(isCommit: false, version, next, isWithoutPartitions: false, _context.NowMs);
        return true;
    }
}
