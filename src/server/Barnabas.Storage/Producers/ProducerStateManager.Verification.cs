using Barnabas.Protocol;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Producers;

internal sealed partial class ProducerStateManager
{
    private Dictionary<long, VerificationState>? _verifications;

    public bool HasOngoingTransaction(long producerId, short producerEpoch) =>
        Find(producerId) is { CurrentTransactionFirstOffset: >= 0 } entry && entry.ProducerEpoch == producerEpoch;

    /// <summary>Returns the verification guard for the producer's next batch, or null if its transaction is already open in this partition.</summary>
    public VerificationGuard? MaybeStartVerification(long producerId, int sequence, short epoch, bool supportsEpochBump)
    {
        if (HasOngoingTransaction(producerId, epoch))
            return null;
        // With transaction version 2, this step also adds the partition to the transaction, so it cannot be disabled.
        if (!supportsEpochBump && !_options().VerifiesTransactions)
            return VerificationGuard.Skipped;
        _verifications ??= [];
        if (!_verifications.TryGetValue(producerId, out var state))
            _verifications.Add(producerId, state = new VerificationState(_time.GetUtcNow().ToUnixTimeMilliseconds(), sequence, epoch, supportsEpochBump));
        state.UpdateLowestSequenceAndEpoch(sequence, epoch);
        return state.Guard;
    }

    /// <summary>
    /// Invalidates any in-flight verification after a transaction's records or marker are written. With transaction version 2, a marker carries the next
    /// transaction's epoch, so a verification for that epoch is kept.
    /// </summary>
    public void ClearVerification(BatchHeader written)
    {
        if (written.IsControl && VerificationOf(written.ProducerId) is { SupportsEpochBump: true } next && next.Epoch >= written.ProducerEpoch)
            return;
        _verifications?.Remove(written.ProducerId);
    }

    /// <exception cref="KafkaException">INVALID_TXN_STATE: the batch would start a transaction that has not been verified with the coordinator.</exception>
    private void CheckVerified(BatchHeader batch, VerificationGuard? guard)
    {
        if (
            guard == VerificationGuard.Skipped
            || (guard is null && !_options().VerifiesTransactions)
            || HasOngoingTransaction(batch.ProducerId, batch.ProducerEpoch)
        )
            return;
        if (guard is null || VerificationOf(batch.ProducerId)?.Guard != guard)
            throw new KafkaException(ErrorCode.InvalidTxnState, "Record was not part of an ongoing transaction");
    }

    private void CheckVerifiedSequence(ProducerStateEntry? entry, BatchHeader batch, long offset)
    {
        if (VerificationOf(batch.ProducerId) is not { } verification)
            return;
        if (verification.SupportsEpochBump && batch.BaseSequence != 0 && entry is null or { IsEmpty: true })
        {
            throw new KafkaException(
                ErrorCode.OutOfOrderSequenceNumber,
                $"Invalid sequence number for producer {batch.ProducerId} at offset {offset} in partition {_partition}: {batch.BaseSequence} "
                    + "(incoming seq. number). Expected sequence 0 for transactions v2 idempotent producer with no existing state."
            );
        }

        // The lowest sequence can be that of a late retry, which the log already has.
        if (batch.BaseSequence > verification.LowestSequence && !IsInSequence(batch))
        {
            throw new KafkaException(
                ErrorCode.OutOfOrderSequenceNumber,
                $"Out of order sequence number for producer {batch.ProducerId} at offset {offset} in partition {_partition}: "
                    + $"{batch.BaseSequence} (incoming seq. number), {verification.LowestSequence} (earliest seen sequence)"
            );
        }
    }

    private VerificationState? VerificationOf(long producerId) => _verifications?.GetValueOrDefault(producerId);

    private void RemoveExpiredVerifications(long nowMs)
    {
        if (_verifications is not { Count: > 0 })
            return;
        var expirationMs = _options().ProducerIdExpirationMs;
        foreach (var (producerId, state) in _verifications.ToArray())
        {
            if (nowMs - state.CreatedMs >= expirationMs)
                _verifications.Remove(producerId);
        }
    }
}
