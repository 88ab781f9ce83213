using static Barnabas.Coordination.Transactions.ProducerIdentity;
using static Barnabas.Coordination.Transactions.TransactionDecision;
using static Barnabas.Coordination.Transactions.TransactionRequest;
using static Barnabas.Coordination.Transactions.TransactionState;

namespace Barnabas.Coordination.Transactions;

/// <summary>A request to the transaction coordinator. Version 2 bumps the epoch for each transaction (KIP-890); earlier versions do not.</summary>
internal enum TransactionRequest
{
    /// <summary>InitProducerId without a producer id, from a new producer.</summary>
    Initialize,

    /// <summary>InitProducerId from a producer that recovers from an error (KIP-360).</summary>
    Reinitialize,

    /// <summary>AddPartitionsToTxn or AddOffsetsToTxn, or a write that adds its partition implicitly.</summary>
    AddPartitions,
    VerifyPartitions,
    CommitV1,
    AbortV1,
    CommitV2,
    AbortV2,
}

/// <summary>The relation of a request's producer id and epoch to those of the transactional id.</summary>
internal enum ProducerIdentity
{
    /// <summary>The producer id and epoch that own the transactional id.</summary>
    Current,

    /// <summary>The identity before the last epoch bump, which may also have changed the producer id. Its owner may have missed the response.</summary>
    Previous,

    /// <summary>The current producer id with any other epoch.</summary>
    Fenced,

    /// <summary>Any other producer id.</summary>
    Unknown,
}

/// <summary>The coordinator's decision about a request.</summary>
internal enum TransactionDecision
{
    /// <summary>Apply the request.</summary>
    Accept,

    /// <summary>The request is a retry of one that has been applied. Repeat its response.</summary>
    Repeat,

    /// <summary>Abort the open transaction. The producer must retry the request.</summary>
    AbortFirst,

    /// <summary>Return CONCURRENT_TRANSACTIONS, and INVALID_TXN_STATE if the state is unchanged when the producer retries.</summary>
    RetryOnce,
    ConcurrentTransactions,
    ProducerFenced,
    InvalidProducerIdMapping,
    InvalidTxnState,
}

/// <summary>Decides every request to the transaction coordinator from the state, the request and the producer's identity.</summary>
internal static class TransactionTable
{
    /// <param name="state">The state of the transactional id, or <see cref="TransactionState.Dead"/> if it does not exist.</param>
    /// <param name="request">The request.</param>
    /// <param name="identity">The requesting producer.</param>
    public static TransactionDecision Decide(TransactionState state, TransactionRequest request, ProducerIdentity identity) =>
        (state, request, identity) switch
        {
            // Nothing is decided while markers are pending, because their completion can change the producer id.
            (PrepareCommit or PrepareAbort, _, _) => ConcurrentTransactions,

            (Ongoing, Initialize, _) or (Ongoing, Reinitialize, Current) => AbortFirst,
            (_, Initialize, _) or (Dead, Reinitialize, _) or (_, Reinitialize, Current) => Accept,
            (not Ongoing, Reinitialize, Previous) => Repeat,
            (_, Reinitialize, _) => ProducerFenced,

            (Dead, _, _) or (_, _, Unknown) => InvalidProducerIdMapping,
            (CompleteCommit, CommitV2, Previous) or (CompleteAbort, AbortV2, Previous) => Repeat,
            // The producer must not conclude that a committed transaction was aborted.
            (CompleteCommit, AbortV2, Previous) => InvalidTxnState,
            // This includes a commit after the coordinator has aborted the transaction (KAFKA-20785).
            (_, _, Previous or Fenced) => ProducerFenced,

            (Ongoing, _, _) or (_, AddPartitions or VerifyPartitions, _) => Accept,
            // An empty transaction can be aborted, because the producer may not know whether its writes added a partition.
            (_, AbortV2, _) => Accept,
            // The Java producer can send a commit ahead of the transaction's first batch. It sends the batches before it retries.
            (_, CommitV2, _) => RetryOnce,
            // Before version 2, all of a producer's transactions share one epoch, so only the state identifies a retry.
            (CompleteCommit, CommitV1, _) or (CompleteAbort, AbortV1, _) => Repeat,
            _ => InvalidTxnState,
        };
}
