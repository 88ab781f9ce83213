using System.Collections.Immutable;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Transactions;

/// <summary>The state of one transactional id. Timestamps are in Unix epoch milliseconds.</summary>
/// <param name="TransactionalId">The id.</param>
/// <param name="ProducerId">The current producer id.</param>
/// <param name="PreviousProducerId">The producer id before the last change of state, or -1.</param>
/// <param name="NextProducerId">The producer id to use once the current id's epochs are exhausted, or -1.</param>
/// <param name="ProducerEpoch">The producer epoch, or -1 before initialization.</param>
/// <param name="LastProducerEpoch">The previous epoch, used to detect retries, or -1. Not persisted.</param>
/// <param name="TimeoutMs">How long a transaction may stay open.</param>
/// <param name="State">The transaction state.</param>
/// <param name="Partitions">The partitions in the ongoing transaction.</param>
/// <param name="StartMs">When the transaction began, or -1.</param>
/// <param name="LastUpdateMs">When this was last changed.</param>
/// <param name="ClientTransactionVersion">The transaction version that the producer used.</param>
internal sealed record TransactionMetadata(
    string TransactionalId,
    long ProducerId,
    long PreviousProducerId,
    long NextProducerId,
    short ProducerEpoch,
    short LastProducerEpoch,
    int TimeoutMs,
    TransactionState State,
    ImmutableHashSet<TopicPartition> Partitions,
    long StartMs,
    long LastUpdateMs,
    short ClientTransactionVersion
)
{
    public const long NoProducerId = -1;
    public const short NoProducerEpoch = -1;

    /// <summary>The first transaction version that bumps the epoch for each transaction (KIP-890).</summary>
    public const short EpochBumpVersion = 2;

    /// <summary>The infinite timeout of a transaction that an external coordinator completes (KIP-939).</summary>
    public const int TwoPhaseCommitTimeoutMs = int.MaxValue;

    /// <summary>Whether the producer epochs are exhausted. The last epoch is reserved for fencing.</summary>
    public bool IsEpochExhausted => IsExhausted(ProducerEpoch);

    public bool IsTimedOut(long nowMs) => State == TransactionState.Ongoing && TimeoutMs != TwoPhaseCommitTimeoutMs && StartMs + TimeoutMs < nowMs;

    public static bool IsExhausted(short epoch) => epoch >= short.MaxValue - 1;

    /// <summary>Classifies the producer id and epoch of a request.</summary>
    public ProducerIdentity Identify(ProducerIdAndEpoch producer)
    {
        if (producer.Id != ProducerId)
            return producer.Id == PreviousProducerId && ProducerEpoch == 0 && IsExhausted(producer.Epoch)
                ? ProducerIdentity.Previous
                : ProducerIdentity.Unknown;
        return producer.Epoch == ProducerEpoch ? ProducerIdentity.Current
            : producer.Epoch + 1 == ProducerEpoch ? ProducerIdentity.Previous
            : ProducerIdentity.Fenced;
    }

    /// <summary>Creates the metadata of a new transactional id, without a producer epoch.</summary>
    public static TransactionMetadata New(string transactionalId, long producerId, int timeoutMs, long nowMs) =>
        new(transactionalId, producerId, NoProducerId, NoProducerId, NoProducerEpoch, NoProducerEpoch, timeoutMs, TransactionState.Empty, [], -1, nowMs, 0);

    public TransactionMetadata WithPartitions(IEnumerable<TopicPartition> partitions, short clientVersion, long nowMs) =>
        this with
        {
            PreviousProducerId = ProducerId,
            State = TransactionState.Ongoing,
            Partitions = Partitions.Union(partitions),
            StartMs = State == TransactionState.Ongoing ? StartMs : nowMs,
            LastUpdateMs = nowMs,
            ClientTransactionVersion = clientVersion,
        };

    /// <summary>Returns a copy in the Empty state with a new producer epoch.</summary>
    public TransactionMetadata WithEpoch(short epoch, short lastEpoch, int timeoutMs, long nowMs) =>
        this with
        {
            PreviousProducerId = ProducerId,
            ProducerEpoch = epoch,
            LastProducerEpoch = lastEpoch,
            TimeoutMs = timeoutMs,
            State = TransactionState.Empty,
            Partitions = [],
            StartMs = -1,
            LastUpdateMs = nowMs,
        };

    /// <summary>Returns a copy with a new producer id and epoch 0.</summary>
    public TransactionMetadata WithProducerId(long producerId, bool recordsLastEpoch, int timeoutMs, long nowMs) =>
        WithEpoch(0, recordsLastEpoch ? ProducerEpoch : NoProducerEpoch, timeoutMs, nowMs) with
        {
            ProducerId = producerId,
        };

    /// <summary>Returns a copy in the PrepareCommit or PrepareAbort state.</summary>
    public TransactionMetadata Prepared(bool isCommit, short clientVersion, long nextProducerId, long nowMs)
    {
        var bumps = clientVersion >= EpochBumpVersion;
        return this with
        {
            PreviousProducerId = ProducerId,
            NextProducerId = nextProducerId,
            // The abort must succeed even if fencing has already used the last epoch.
            ProducerEpoch = bumps && ProducerEpoch < short.MaxValue ? (short)(ProducerEpoch + 1) : ProducerEpoch,
            LastProducerEpoch = bumps ? ProducerEpoch : LastProducerEpoch,
            State = isCommit ? TransactionState.PrepareCommit : TransactionState.PrepareAbort,
            StartMs = State == TransactionState.Ongoing ? StartMs : nowMs,
            LastUpdateMs = nowMs,
            ClientTransactionVersion = clientVersion,
        };
    }

    /// <summary>Returns a copy in the CompleteCommit or CompleteAbort state, after all markers are written.</summary>
    public TransactionMetadata Completed(long nowMs)
    {
        var rotates = ClientTransactionVersion >= EpochBumpVersion && NextProducerId != NoProducerId;
        return this with
        {
            PreviousProducerId = ProducerId,
            ProducerId = rotates ? NextProducerId : ProducerId,
            NextProducerId = NoProducerId,
            ProducerEpoch = rotates ? (short)0 : ProducerEpoch,
            State = State == TransactionState.PrepareCommit ? TransactionState.CompleteCommit : TransactionState.CompleteAbort,
            Partitions = [],
            LastUpdateMs = nowMs,
        };
    }
}
