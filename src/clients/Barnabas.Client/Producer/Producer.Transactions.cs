using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

// Transactions: atomically commits records to several partitions together with the consumed offsets.
public sealed partial class Producer<TKey, TValue>
{
    /// <summary>
    /// Initializes the transactional id. Call once, before the first transaction. Fences any previous producer with this id and aborts its open transaction.
    /// </summary>
    /// <exception cref="InvalidOperationException">The producer has no <see cref="ProducerOptions.TransactionalId"/>, or was initialized before.</exception>
    /// <exception cref="FatalTransactionException">The cluster rejected the request.</exception>
    /// <exception cref="KafkaTimeoutException">The call exceeded <c>max.block.ms</c> and can be retried.</exception>
    public Task InitTransactionsAsync(CancellationToken cancellationToken = default) => Transactions.InitAsync(cancellationToken);

    /// <summary>Opens a transaction; everything sent until it is committed or aborted belongs to it.</summary>
    /// <exception cref="InvalidOperationException">A transaction is already open, or <see cref="InitTransactionsAsync"/> was not called.</exception>
    /// <exception cref="FatalTransactionException">The producer was fenced or has another fatal error.</exception>
    public void BeginTransaction() => Transactions.Begin();

    /// <summary>
    /// Adds a consumer's offsets to the open transaction. They take effect when it commits (KIP-447). The consumer then no longer commits automatically.
    /// </summary>
    /// <param name="offsets">The next offset to read of each partition.</param>
    /// <param name="group">The value of <c>Consumer.GroupMetadata</c>, used to fence a consumer that lost its partitions.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The consumer has read on after an abort without a seek, so the offsets would skip records.</exception>
    /// <exception cref="TransactionAbortableException">The group coordinator rejected the offsets. Abort the transaction.</exception>
    /// <exception cref="FatalTransactionException">The producer was fenced or has another fatal error.</exception>
    /// <exception cref="KafkaTimeoutException">
    /// The call exceeded <c>max.block.ms</c>. Retry it or abort; until then, the transaction cannot be committed.
    /// </exception>
    public Task SendOffsetsToTransactionAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        ConsumerGroupMetadata group,
        CancellationToken cancellationToken = default
    )
    {
        offsets = OffsetRequests.ValidatedCopy(offsets);
        ArgumentNullException.ThrowIfNull(group);
        var transactions = Transactions;
        // An automatic commit could skip the input of an aborted transaction, or repeat that of a committed one.
        group.AutoCommitter?.Disable();
        if (group.Input is { } input)
            transactions.Consumed.Add(input, offsets);
        return transactions.SendOffsetsAsync(offsets, group, cancellationToken);
    }

    /// <summary>Flushes the transaction's records and commits it.</summary>
    /// <exception cref="TransactionAbortableException">A record was not delivered. Abort the transaction.</exception>
    /// <exception cref="FatalTransactionException">The producer was fenced or has another fatal error.</exception>
    /// <exception cref="KafkaTimeoutException">
    /// The coordinator did not respond within <c>max.block.ms</c>; the call can be repeated. Before that, unsent records have <c>delivery.timeout.ms</c>.
    /// </exception>
    public Task CommitTransactionAsync(CancellationToken cancellationToken = default) => Transactions.CommitAsync(cancellationToken);

    /// <summary>Fails unsent records and aborts the transaction.</summary>
    /// <exception cref="FatalTransactionException">The producer was fenced or has another fatal error.</exception>
    /// <exception cref="KafkaTimeoutException">The call exceeded <c>max.block.ms</c> and can be retried.</exception>
    public Task AbortTransactionAsync(CancellationToken cancellationToken = default) => Transactions.AbortAsync(confirmsCommit: false, cancellationToken);

    /// <summary>Like <see cref="AbortTransactionAsync"/>, but the error is not fatal if an earlier commit that timed out has succeeded.</summary>
    internal Task AbortUnlessCommittedAsync(CancellationToken cancellationToken) => Transactions.AbortAsync(confirmsCommit: true, cancellationToken);

    private TransactionManager Transactions =>
        _transactions
        ?? throw new InvalidOperationException(
            "Cannot use transactional methods without enabling transactions by setting the transactional.id configuration property"
        );
}
