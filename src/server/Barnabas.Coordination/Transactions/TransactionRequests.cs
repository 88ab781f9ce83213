using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

/// <summary>The result of InitProducerId or EndTxn: an error, or the producer id and epoch to use next.</summary>
/// <param name="Error">The error code, or NONE.</param>
/// <param name="ProducerId">The producer id, or -1 on error.</param>
/// <param name="ProducerEpoch">The producer epoch, or -1 on error.</param>
public readonly record struct ProducerAnswer(ErrorCode Error, long ProducerId, short ProducerEpoch)
{
    /// <summary>Creates a result with only an error code.</summary>
    public static ProducerAnswer Failed(ErrorCode error) => new(error, TransactionMetadata.NoProducerId, TransactionMetadata.NoProducerEpoch);
}

/// <summary>The producer id and epoch from a request.</summary>
/// <param name="Id">The producer id.</param>
/// <param name="Epoch">The epoch.</param>
public readonly record struct ProducerIdAndEpoch(long Id, short Epoch);

/// <summary>The parameters of an InitProducerId request.</summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="TimeoutMs">The requested transaction timeout, in milliseconds.</param>
/// <param name="EnableTwoPhaseCommit">Whether an external coordinator completes the producer's transactions (KIP-939).</param>
/// <param name="Expected">The current id and epoch of a producer that is recovering from an error (KIP-360), or null for a new producer.</param>
public sealed record InitProducerId(string TransactionalId, int TimeoutMs, bool EnableTwoPhaseCommit, ProducerIdAndEpoch? Expected);

/// <summary>The parameters of an EndTxn request.</summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="Producer">The producer.</param>
/// <param name="IsCommit">Whether to commit.</param>
/// <param name="ClientTransactionVersion">The transaction version that the producer uses.</param>
public sealed record EndTransaction(string TransactionalId, ProducerIdAndEpoch Producer, bool IsCommit, short ClientTransactionVersion);
