using Barnabas.Storage;

namespace Barnabas.Coordination.Runtime;

/// <summary>Identifies the producer for a transactional coordinator write.</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The producer epoch.</param>
/// <param name="Guard">The log's transaction verification guard, or null if no verification was required.</param>
public readonly record struct TransactionalProducer(long ProducerId, short ProducerEpoch, VerificationGuard? Guard);

/// <summary>A transaction marker to write to one partition of a coordinator's topic.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">The epoch of the marker.</param>
/// <param name="CoordinatorEpoch">The epoch of the transaction coordinator.</param>
/// <param name="IsCommit">True for commit, false for abort.</param>
/// <param name="TransactionVersion">The transaction version with which the coordinator ended the transaction.</param>
public readonly record struct TransactionEnd(long ProducerId, short ProducerEpoch, int CoordinatorEpoch, bool IsCommit, short TransactionVersion);
