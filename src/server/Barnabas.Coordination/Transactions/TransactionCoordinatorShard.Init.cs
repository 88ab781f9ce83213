using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>Handles an InitProducerId request with a transactional id.</summary>
    /// <param name="request">The request parameters.</param>
    /// <param name="freshProducerId">An unused producer id, or null if none has been allocated yet.</param>
    /// <returns>The response, or null if the caller must retry with a new producer id.</returns>
    public CoordinatorResult<ProducerAnswer?> InitProducerId(InitProducerId request, long? freshProducerId)
    {
        var timeoutMs = request.EnableTwoPhaseCommit ? TransactionMetadata.TwoPhaseCommitTimeoutMs : request.TimeoutMs;
        var metadata = Find(request.TransactionalId);
        switch (DecideInit(metadata, request.Expected))
        {
            case TransactionDecision.AbortFirst:
                return Fence(metadata!, freshProducerId);
            case TransactionDecision.Repeat:
                var unchanged = metadata!.WithEpoch(metadata.ProducerEpoch, metadata.LastProducerEpoch, timeoutMs, _context.NowMs);
                return Initialized(unchanged with { PreviousProducerId = metadata.PreviousProducerId });
            case TransactionDecision.Accept when metadata is { IsEpochExhausted: false }:
                var lastEpoch = request.Expected is null ? TransactionMetadata.NoProducerEpoch : metadata.ProducerEpoch;
                return Initialized(metadata.WithEpoch(Next(metadata.ProducerEpoch), lastEpoch, timeoutMs, _context.NowMs));
            case TransactionDecision.Accept:
                if (metadata is null)
                    _context.Memory.Require(SizeOf(request.TransactionalId), GrowthKind.New);
                if (freshProducerId is not { } producerId)
                    return NeedsProducerId();
                metadata ??= TransactionMetadata.New(request.TransactionalId, producerId, timeoutMs, _context.NowMs);
                return Initialized(metadata.WithProducerId(producerId, recordsLastEpoch: request.Expected is not null, timeoutMs, _context.NowMs));
            case var decision:
                return Reject(request.TransactionalId, decision, Failed);
        }
    }

    private static TransactionDecision DecideInit(TransactionMetadata? metadata, ProducerIdAndEpoch? expected)
    {
        if (expected is not { } producer)
            return Decide(metadata, TransactionRequest.Initialize, default);
        // A new producer resets the last epoch. The owner of the previous epoch has then been replaced, and has not merely missed a response.
        return metadata?.Identify(producer) == ProducerIdentity.Previous && producer.Epoch != metadata.LastProducerEpoch
            ? TransactionTable.Decide(metadata.State, TransactionRequest.Reinitialize, ProducerIdentity.Fenced)
            : Decide(metadata, TransactionRequest.Reinitialize, producer);
    }

    private static ProducerAnswer? Failed(ErrorCode error) => ProducerAnswer.Failed(error);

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
        return Prepare(fenced, Failed(ErrorCode.ConcurrentTransactions));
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
                _context.NowMs
            );
            return true;
        }

        // The abort itself bumps the epoch.
        if (metadata.IsEpochExhausted && freshProducerId is null)
            return false;
        var next = metadata.IsEpochExhausted ? freshProducerId!.Value : TransactionMetadata.NoProducerId;
        fenced = metadata.Prepared(isCommit: false, version, next, _context.NowMs);
        return true;
    }
}
