using Barnabas.Broker.Replication;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Transactions;

/// <summary>The client's transaction capabilities, inferred from the request version.</summary>
internal enum TransactionSupport
{
    /// <summary>The client supports neither TRANSACTION_ABORTABLE nor adding partitions implicitly.</summary>
    VerifyOnly,

    /// <summary>The client supports TRANSACTION_ABORTABLE.</summary>
    VerifyWithAbortable,

    /// <summary>The broker adds the partition to the transaction (transaction version 2).</summary>
    AddPartition,
}

/// <summary>A partition that must be verified with the coordinator before the transaction's first batch is appended.</summary>
internal readonly record struct VerificationTarget(TopicPartition Partition, int BaseSequence);

/// <summary>The result of a verification: an error, or the guard to pass to the append.</summary>
internal readonly record struct VerificationResult(ErrorCode Error, VerificationGuard? Guard);

/// <summary>
/// Verifies a transaction with its coordinator before its first batch is appended to a partition, to prevent hanging transactions (KIP-890). Thread-safe.
/// </summary>
internal sealed class TransactionVerifier(
    ReplicaManager replicas,
    TransactionCoordinators coordinators,
    TimeProvider time,
    TimeSpan retryBackoff,
    TimeSpan maxRetryTime
)
{
    /// <summary>Returns the transaction support implied by a Produce version.</summary>
    public static TransactionSupport OfProduce(short version) =>
        version > 11 ? TransactionSupport.AddPartition
        : version > 10 ? TransactionSupport.VerifyWithAbortable
        : TransactionSupport.VerifyOnly;

    /// <summary>Returns the transaction support implied by a TxnOffsetCommit version.</summary>
    public static TransactionSupport OfOffsetCommit(short version) =>
        version > 4 ? TransactionSupport.AddPartition
        : version > 3 ? TransactionSupport.VerifyWithAbortable
        : TransactionSupport.VerifyOnly;

    /// <summary>Verifies that a partition belongs to the producer's transaction, or adds the partition to the transaction.</summary>
    public async ValueTask<VerificationResult> VerifyAsync(
        TopicPartition partition,
        int baseSequence,
        string transactionalId,
        ProducerIdAndEpoch producer,
        TransactionSupport support,
        CancellationToken cancellationToken
    )
    {
        var results = new Dictionary<TopicPartition, VerificationResult>();
        await VerifyAsync([new VerificationTarget(partition, baseSequence)], transactionalId, producer, support, results, cancellationToken);
        return results[partition];
    }

    /// <summary>Verifies that partitions belong to the producer's transaction, or adds the partitions to the transaction.</summary>
    public async ValueTask VerifyAsync(
        IReadOnlyList<VerificationTarget> targets,
        string transactionalId,
        ProducerIdAndEpoch producer,
        TransactionSupport support,
        Dictionary<TopicPartition, VerificationResult> results,
        CancellationToken cancellationToken
    )
    {
        var unverified = await StartAsync(targets, producer, support, results, cancellationToken);
        if (unverified.Count == 0)
            return;
        var errors = await CallCoordinatorAsync(transactionalId, producer, unverified, support, cancellationToken);
        for (var i = 0; i < unverified.Count; i++)
        {
            if (errors[i] != ErrorCode.None)
                results[unverified[i]] = ErrorResult(errors[i], support);
        }
    }

    /// <summary>Obtains the verification guards and returns the partitions that need a coordinator request.</summary>
    private async ValueTask<List<TopicPartition>> StartAsync(
        IReadOnlyList<VerificationTarget> targets,
        ProducerIdAndEpoch producer,
        TransactionSupport support,
        Dictionary<TopicPartition, VerificationResult> results,
        CancellationToken cancellationToken
    )
    {
        var unverified = new List<TopicPartition>(targets.Count);
        foreach (var (topicPartition, baseSequence) in targets)
        {
            var error = replicas.FindLeader(topicPartition.Topic, topicPartition.Partition, -1, out var partition);
            VerificationGuard? guard = null;
            if (error == ErrorCode.None)
            {
                var log = partition!.Log;
                using (await log.AppendGate.EnterAsync(cancellationToken))
                    guard = log.MaybeStartTransactionVerification(producer.Id, baseSequence, producer.Epoch, support == TransactionSupport.AddPartition);
            }
            results[topicPartition] = new VerificationResult(error, guard);
            if (guard is not null && guard != VerificationGuard.Skipped)
                unverified.Add(topicPartition);
        }

        return unverified;
    }

    private async ValueTask<IReadOnlyList<ErrorCode>> CallCoordinatorAsync(
        string transactionalId,
        ProducerIdAndEpoch producer,
        List<TopicPartition> partitions,
        TransactionSupport support,
        CancellationToken cancellationToken
    )
    {
        if (support != TransactionSupport.AddPartition)
            return await coordinators.VerifyAsync(transactionalId, producer, partitions, cancellationToken);
        // The previous transaction is often still completing. Retrying briefly here saves the client a round trip.
        var startedAt = time.GetTimestamp();
        while (true)
        {
            var error = await coordinators.AddAsync(transactionalId, producer, partitions, maxRetryTime - time.GetElapsedTime(startedAt), cancellationToken);
            if (error != ErrorCode.ConcurrentTransactions || time.GetElapsedTime(startedAt) >= maxRetryTime)
                return [.. Enumerable.Repeat(error, partitions.Count)];
            await Task.Delay(retryBackoff, time, cancellationToken);
        }
    }

    /// <summary>Maps an error to one that the client's version understands.</summary>
    private static VerificationResult ErrorResult(ErrorCode error, TransactionSupport support) =>
        error switch
        {
            ErrorCode.ProducerFenced => new(ErrorCode.InvalidProducerEpoch, null),
            ErrorCode.TransactionAbortable when support == TransactionSupport.VerifyOnly => new(ErrorCode.InvalidTxnState, null),
            _ => new(error, null),
        };
}
