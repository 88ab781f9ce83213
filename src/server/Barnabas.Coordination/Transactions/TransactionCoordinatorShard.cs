using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// The transaction coordinator's state machine for one partition of <c>__transaction_state</c>. Performs no I/O. The runtime calls it from one thread at a
/// time. <see cref="TransactionTable"/> decides the requests.
/// </summary>
internal sealed partial class TransactionCoordinatorShard : ICoordinatorShard
{
    private const string MarkersTimerKey = "markers-of-";

    private readonly CoordinatorShardContext _context;
    private readonly TransactionCoordinatorConfig _config;
    private readonly Func<short> _transactionVersion;
    private readonly ITransactionEffects _effects;
    private readonly TimelineDictionary<string, TransactionMetadata> _transactions;

    // The full metadata of records that are about to be replayed, including fields that are not persisted.
    private readonly ConditionalWeakTable<TransactionLogValue, TransactionMetadata> _decided = [];

    // The requests that wait for the markers of a transactional id share one reply.
    private readonly Dictionary<string, ParkedReply<bool>> _markerWaiters = new(StringComparer.Ordinal);

    // The transactional ids whose commit of an empty transaction has had a retriable error since their last record.
    private readonly HashSet<string> _earlyCommits = new(StringComparer.Ordinal);

    /// <summary>Creates an empty shard.</summary>
    /// <param name="context">The runtime services available to the shard.</param>
    /// <param name="config">The broker's configuration.</param>
    /// <param name="transactionVersion">Returns the cluster's current transaction version.</param>
    /// <param name="effects">Runs the shard's asynchronous side effects.</param>
    public TransactionCoordinatorShard(
        CoordinatorShardContext context,
        TransactionCoordinatorConfig config,
        Func<short> transactionVersion,
        ITransactionEffects effects
    )
    {
        _context = context;
        _config = config;
        _transactionVersion = transactionVersion;
        _effects = effects;
        _transactions = new TimelineDictionary<string, TransactionMetadata>(context.Rollback, context.Memory, static (id, metadata) =>
            SizeOf(id) + SizeOf(metadata.Partitions)
        );
    }

    internal IReadOnlyDictionary<string, TransactionMetadata> Transactions => _transactions;

    /// <inheritdoc/>
    public void Replay(long offset, long producerId, CoordinatorRecord record)
    {
        var transactionalId = ((TransactionLogKey)record.Key).TransactionalId;
        _earlyCommits.Remove(transactionalId);
        if (record.Value is not TransactionLogValue value)
            _transactions.Remove(transactionalId);
        else
            _transactions.Put(transactionalId, _decided.TryGetValue(value, out var decided) ? decided : TransactionRecords.Read(transactionalId, value));
    }

    /// <inheritdoc/>
    public void ReplayEndTransactionMarker(long producerId, bool committed)
    {
        // This log has no transactional writes.
    }

    /// <inheritdoc/>
    public void OnLoaded()
    {
        var prepared = 0;
        foreach (var metadata in _transactions.Values)
        {
            if (!metadata.State.IsPrepared())
                continue;
            prepared++;
            // The decision may be above the high watermark, and another leader might not have it.
            SendMarkersWhenCommitted(Prepared(metadata));
        }

        if (prepared > 0)
            _context.Logger.Resuming(_context.TopicPartition, prepared);
        ScheduleAborts();
        ScheduleExpiration();
    }

    /// <inheritdoc/>
    public void OnUnloaded()
    {
        _effects.CancelMarkers(_context.TopicPartition);
        foreach (var waiters in _markerWaiters.Values)
            waiters.TryComplete(false);
    }

    /// <summary>Returns a task that completes when the id's pending markers are written or the shard is unloaded; null if none are pending.</summary>
    public Task? WhenMarkersWritten(string transactionalId)
    {
        if (Find(transactionalId)?.State.IsPrepared() != true)
            return null;
        if (!_markerWaiters.TryGetValue(transactionalId, out var waiters))
            _markerWaiters.Add(transactionalId, waiters = new());
        return waiters.Task;
    }

    /// <exception cref="KafkaException">INVALID_REQUEST: the transactional id is empty.</exception>
    private TransactionMetadata? Find(string transactionalId) =>
        transactionalId.Length == 0 ? throw new KafkaException(ErrorCode.InvalidRequest) : _transactions.GetValueOrDefault(transactionalId);

    /// <summary>The estimated heap size of a transactional ID without its partitions. The key and the metadata can hold separate copies of the ID.</summary>
    private static long SizeOf(string transactionalId) => HeapSizes.Entry + 104 + (2 * HeapSizes.Of(transactionalId));

    private static long SizeOf(ImmutableHashSet<TopicPartition> partitions)
    {
        var bytes = 0L;
        foreach (var partition in partitions)
            bytes += 64 + HeapSizes.Of(partition.Topic);
        return bytes;
    }

    private static TransactionDecision Decide(TransactionMetadata? metadata, TransactionRequest request, ProducerIdAndEpoch producer) =>
        TransactionTable.Decide(metadata?.State ?? TransactionState.Dead, request, metadata?.Identify(producer) ?? ProducerIdentity.Unknown);

    private CoordinatorResult<T> Reject<T>(string transactionalId, TransactionDecision decision, Func<ErrorCode, T> response) =>
        decision switch
        {
            TransactionDecision.ConcurrentTransactions => new([], response(ErrorCode.ConcurrentTransactions)),
            TransactionDecision.ProducerFenced => ConfirmLeadership(transactionalId, response(ErrorCode.ProducerFenced)),
            TransactionDecision.InvalidProducerIdMapping => ConfirmLeadership(transactionalId, response(ErrorCode.InvalidProducerIdMapping)),
            TransactionDecision.InvalidTxnState => ConfirmLeadership(transactionalId, response(ErrorCode.InvalidTxnState)),
            _ => throw new ArgumentOutOfRangeException(nameof(decision), decision, "The decision is not a rejection."),
        };

    /// <summary>
    /// Delays a fatal error until a write of the unchanged state is committed. A coordinator that has been replaced without knowing it has stale state, and its
    /// write fails with a retriable error.
    /// </summary>
    private CoordinatorResult<T> ConfirmLeadership<T>(string transactionalId, T response) =>
        new([Find(transactionalId) is { } metadata ? CreateTransitionRecord(metadata) : TransactionRecords.Tombstone(transactionalId)], response);

    /// <summary>
    /// Creates the record for a state transition. Also keeps the full metadata in memory, so that the replay that follows preserves the fields that the record
    /// does not store.
    /// </summary>
    private CoordinatorRecord CreateTransitionRecord(TransactionMetadata metadata)
    {
        var record = TransactionRecords.Of(metadata, _transactionVersion());
        _decided.Add((TransactionLogValue)record.Value!, metadata);
        return record;
    }

    private PreparedTransaction Prepared(TransactionMetadata metadata) =>
        new(
            metadata.TransactionalId,
            metadata.ProducerId,
            metadata.ProducerEpoch,
            _context.LeaderEpoch,
            metadata.State == TransactionState.PrepareCommit,
            metadata.ClientTransactionVersion,
            metadata.Partitions
        );

    /// <summary>Writes the prepare record of a transaction and sends the markers once it is committed.</summary>
    private CoordinatorResult<T> Prepare<T>(TransactionMetadata prepared, T response)
    {
        var transaction = Prepared(prepared);
        return new CoordinatorResult<T>([CreateTransitionRecord(prepared)], response) { OnCommitted = failure => SendMarkersOf(transaction, failure) };
    }

    /// <summary>
    /// Sends a transaction's markers as soon as its prepare record is committed. If the write timed out, sending is deferred instead of abandoned, because the
    /// record may still be committed.
    /// </summary>
    private void SendMarkersOf(PreparedTransaction transaction, KafkaException? failure)
    {
        if (failure is null)
            _effects.SendMarkers(_context.TopicPartition, transaction);
        else if (IsDecided(transaction))
            SendMarkersWhenCommitted(transaction);
    }

    private void SendMarkersWhenCommitted(PreparedTransaction transaction) =>
        _context.Timer.Schedule(MarkersTimerKey + transaction.TransactionalId, 0, () =>
            new CoordinatorResult([]) { OnCommitted = failure => SendMarkersOf(transaction, failure) }
        );

    /// <summary>Whether the transaction is prepared but not yet completed.</summary>
    public bool IsDecided(PreparedTransaction transaction) =>
        Find(transaction.TransactionalId) is { } metadata
        && metadata.State.IsPrepared()
        && metadata.ProducerId == transaction.ProducerId
        && metadata.ProducerEpoch == transaction.ProducerEpoch;
}
