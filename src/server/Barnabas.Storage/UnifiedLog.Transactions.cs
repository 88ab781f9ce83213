namespace Barnabas.Storage;

public sealed partial class UnifiedLog
{
    /// <summary>Whether the producer has an open transaction in this partition.</summary>
    public bool HasOngoingTransaction(long producerId, short producerEpoch)
    {
        using (_local.EnterLock())
            return _producers.HasOngoingTransaction(producerId, producerEpoch);
    }

    /// <summary>Starts verification of a producer's transaction, unless it is already ongoing in this partition (KIP-890).</summary>
    /// <param name="producerId">The producer.</param>
    /// <param name="sequence">The batch's base sequence number, or -1 if it has none.</param>
    /// <param name="producerEpoch">The producer epoch.</param>
    /// <param name="supportsEpochBump">Whether the epoch is bumped for each transaction (transaction version 2).</param>
    /// <returns>The guard to pass to the append after the coordinator confirms the transaction, or null if the transaction is already ongoing.</returns>
    public VerificationGuard? MaybeStartTransactionVerification(long producerId, int sequence, short producerEpoch, bool supportsEpochBump)
    {
        using (_local.EnterLock())
            return _producers.MaybeStartVerification(producerId, sequence, producerEpoch, supportsEpochBump);
    }
}
