using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

internal sealed partial class TransactionCoordinatorShard
{
    /// <summary>Handles an EndTxn request.</summary>
    /// <param name="request">The request parameters.</param>
    /// <param name="freshProducerId">An unused producer id, or null if none has been allocated yet.</param>
    /// <returns>The response, or null if the caller must retry with a new producer id.</returns>
    public CoordinatorResult<ProducerAnswer?> End(EndTransaction request, long? freshProducerId)
    {
        var metadata = Find(request.TransactionalId);
        var bumpsEpoch = request.ClientTransactionVersion >= TransactionMetadata.EpochBumpVersion;
        var kind = (request.IsCommit, bumpsEpoch) switch
        {
            (true, true) => TransactionRequest.CommitV2,
            (true, false) => TransactionRequest.CommitV1,
            (false, true) => TransactionRequest.AbortV2,
            (false, false) => TransactionRequest.AbortV1,
        };
        var decision = Decide(metadata, kind, request.Producer);
        if (decision == TransactionDecision.RetryOnce)
            decision = _earlyCommits.Add(request.TransactionalId) ? TransactionDecision.ConcurrentTransactions : TransactionDecision.InvalidTxnState;
        switch (decision)
        {
            case TransactionDecision.Accept:
                var needsProducerId = bumpsEpoch && metadata!.IsEpochExhausted;
                if (needsProducerId && freshProducerId is null)
                    return NeedsProducerId();
                var next = needsProducerId ? freshProducerId!.Value : TransactionMetadata.NoProducerId;
                var prepared = metadata!.Prepared(request.IsCommit, bumpsEpoch ? request.ClientTransactionVersion : (short)0, next, _context.NowMs);
                return Prepare(prepared, Response(prepared.Completed(_context.NowMs)));
            case TransactionDecision.Repeat:
                return new([], Response(metadata!));
            default:
                if (decision == TransactionDecision.InvalidTxnState)
                    _context.Logger.InvalidTransition(request.TransactionalId, metadata!.State, request.IsCommit ? "commit" : "abort");
                return Reject(request.TransactionalId, decision, Failed);
        }

        // Only version 2 returns the next producer id and epoch.
        ProducerAnswer? Response(TransactionMetadata completed) =>
            bumpsEpoch ? new ProducerAnswer(ErrorCode.None, completed.ProducerId, completed.ProducerEpoch) : Failed(ErrorCode.None);
    }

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
        if (_markerWaiters.Remove(transactionalId, out var waiters))
            waiters.TryComplete(true);
        return new CoordinatorResult<bool>([CreateTransitionRecord(metadata.Completed(_context.NowMs))], true);
    }
}
