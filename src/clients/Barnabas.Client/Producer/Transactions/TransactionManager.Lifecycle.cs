using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;

namespace Barnabas.Client.Producer;

// The transaction lifecycle: init, begin, commit and abort.
internal sealed partial class TransactionManager
{
    private const short LastVersionOfEndTxnWithoutEpochBump = 4;
    private const short FirstVersionOfInitWithEpoch = 3;

    // Completes when no commit or abort is in progress. Created by a closing producer.
    private TaskCompletionSource? _endCallsReturned;

    public ConsumedOffsets Consumed { get; } = new();

    /// <summary>Obtains the producer id and fences any previous producer with this transactional id.</summary>
    public async Task InitAsync(CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        lock (_gate)
        {
            ThrowIfFailed();
            if (_phase != TransactionPhase.Uninitialized)
                throw new InvalidOperationException("InitTransactionsAsync must be called only once, before the first transaction.");
        }

        await InitProducerIdAsync(null, cancellationToken);
        Consumed.OnInitialized();
        lock (_gate)
            _phase = TransactionPhase.Ready;
    }

    /// <summary>Opens a transaction.</summary>
    public void Begin()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosing, typeof(Producer<,>));
            ThrowIfFailed();
            if (_phase != TransactionPhase.Ready)
                throw new InvalidOperationException($"A transaction cannot begin in the state {_phase}.");
            _phase = TransactionPhase.InTransaction;
            _hasStarted = false;
            _error = null;
            _added.Clear();
            _wanted.Clear();
            _current = new();
            if (_aborted.IsCancellationRequested)
                _aborted = new();
        }
    }

    /// <summary>Flushes and commits.</summary>
    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        Transaction transaction;
        lock (_gate)
        {
            if (_phase == TransactionPhase.InTransaction && _coordinatorCalls.IsEmpty)
                FailIfOffsetsAreUnconfirmed();
            ThrowIfFailed();
            if (_phase is not (TransactionPhase.InTransaction or TransactionPhase.Committing))
                throw new InvalidOperationException($"There is no transaction to commit (state {_phase}).");
            _phase = TransactionPhase.Committing;
            transaction = _current;
            _endCalls++;
        }

        try
        {
            await accumulator.FlushAsync(cancellationToken);
            await EndAsync(transaction, isCommit: true, confirmsCommit: false, cancellationToken);
        }
        finally
        {
            OnEndCallReturned();
        }
    }

    /// <summary>Fails unsent batches, waits for in-flight ones and aborts.</summary>
    /// <param name="confirmsCommit">
    /// Whether to complete an earlier commit that the coordinator turns out to have received. The call then throws, but the producer stays usable.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task AbortAsync(bool confirmsCommit, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        Transaction transaction;
        Task adding;
        CancellationTokenSource aborted;
        lock (_gate)
        {
            if (_phase == TransactionPhase.FatalError)
                ThrowIfFailed();
            if (!IsOpen)
                throw new InvalidOperationException($"There is no transaction to abort (state {_phase}).");
            if (_phase == TransactionPhase.Committing && _current.IsCommitRequested && _endCalls > 0)
                throw new InvalidOperationException("The transaction cannot be aborted, because its commit is in progress.");
            _phase = TransactionPhase.Aborting;
            (transaction, adding, aborted) = (_current, _adding, _aborted);
            _endCalls++;
        }

        try
        {
            accumulator.Signal.Set();
            await aborted.CancelLaterAsync();
            await accumulator.FlushAsync(cancellationToken);
            await adding.WaitAsync(cancellationToken);
            await EndAsync(transaction, isCommit: false, confirmsCommit, cancellationToken);
        }
        finally
        {
            OnEndCallReturned();
        }
    }

    public void RejectNewTransactions()
    {
        lock (_gate)
            _isClosing = true;
    }

    /// <summary>
    /// Ends the open transaction when the producer closes, after waiting for any commit or abort in progress. Aborts the transaction, unless the coordinator
    /// may already have received a commit request. A failure is logged.
    /// </summary>
    public async Task EndIfOpenAsync(CancellationToken cancellationToken)
    {
        try
        {
            bool commits;
            while (true)
            {
                Task ending;
                lock (_gate)
                {
                    if (!IsOpen)
                        return;
                    if (_endCalls == 0)
                    {
                        commits = _phase == TransactionPhase.Committing && _current.IsCommitRequested;
                        _phase = commits ? TransactionPhase.Committing : TransactionPhase.Aborting;
                        break;
                    }
                    ending = (_endCallsReturned = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }
                await ending.Joined().WaitAsync(cancellationToken);
            }
            await (commits ? CommitAsync(cancellationToken) : AbortAsync(confirmsCommit: false, cancellationToken));
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or InvalidOperationException)
        {
            ProducerLogMessages.EndAtCloseFailed(logger, _transactionalId, error.Message);
        }
    }

    private void FailIfOffsetsAreUnconfirmed()
    {
        if (_current.UnconfirmedOffsets.Keys.FirstOrDefault().Group is { } group)
            Fail(new KafkaException(ErrorCode.TransactionAbortable, $"Sending the offsets of group {group} timed out or was cancelled."), isFatal: false);
    }

    private void OnEndCallReturned()
    {
        lock (_gate)
        {
            if (--_endCalls == 0)
                _endCallsReturned?.TrySetResult();
        }
    }

    private bool IsOpen =>
        _phase is TransactionPhase.InTransaction or TransactionPhase.AbortableError or TransactionPhase.Committing or TransactionPhase.Aborting;

    private async Task EndAsync(Transaction transaction, bool isCommit, bool confirmsCommit, CancellationToken cancellationToken)
    {
        using var place = _coordinatorCalls.Enter();
        await place.Turn.Joined().WaitAsync(cancellationToken);
        bool hasStarted,
            usesEpochBump,
            isInDoubt;
        (long Id, short Epoch) producer;
        lock (_gate)
        {
            if (transaction.IsCommitted == isCommit)
                return;
            if (transaction.IsCommitted is not null || (isCommit && _phase == TransactionPhase.Aborting))
                throw new InvalidOperationException($"The transaction was {(isCommit ? "aborted" : "committed")} by a concurrent call.");
            if (_phase == TransactionPhase.Committing)
                FailIfOffsetsAreUnconfirmed();
            if (isCommit || _phase == TransactionPhase.FatalError)
                ThrowIfFailed();
            transaction.IsCommitRequested |= isCommit;
            confirmsCommit &= transaction.IsCommitRequested;
            (hasStarted, usesEpochBump, isInDoubt, producer) = (_hasStarted, _usesEpochBump, _isSequenceInDoubt, (_producerId, _producerEpoch));
        }
        var isCommitted = hasStarted ? await EndAtCoordinatorAsync(isCommit, confirmsCommit, usesEpochBump, producer, cancellationToken) : isCommit;
        if (isInDoubt && !(usesEpochBump && hasStarted))
            await InitProducerIdAsync(producer, cancellationToken);
        Consumed.OnEnded(isCommitted);
        lock (_gate)
        {
            transaction.IsCommitted = isCommitted;
            _phase = TransactionPhase.Ready;
            _error = null;
            _hasStarted = false;
            _isSequenceInDoubt = false;
        }
        if (isCommitted != isCommit)
            throw new KafkaException(ErrorCode.InvalidTxnState, "The transaction cannot be aborted, because the commit that timed out has succeeded.");
    }

    /// <returns>Whether the transaction was committed.</returns>
    private async Task<bool> EndAtCoordinatorAsync(
        bool isCommit,
        bool confirmsCommit,
        bool usesEpochBump,
        (long Id, short Epoch) producer,
        CancellationToken cancellationToken
    )
    {
        var response = await AtCoordinatorAsync(
            CoordinatorKind.Transaction,
            _transactionalId,
            "endTxn",
            async (connection, token) =>
            {
                var version = usesEpochBump
                    ? connection.Versions.Choose(ApiKey.EndTxn, LastVersionOfEndTxnWithoutEpochBump + 1)
                    : connection.Versions.Choose(ApiKey.EndTxn, highest: LastVersionOfEndTxnWithoutEpochBump);
                var request = new EndTxnRequest
                {
                    TransactionalId = _transactionalId,
                    ProducerId = producer.Id,
                    ProducerEpoch = producer.Epoch,
                    Committed = isCommit,
                };
                var reply = await connection.SendAsync(request, version, token);
                if (reply.ErrorCode == ErrorCode.InvalidTxnState && confirmsCommit && !isCommit)
                {
                    // The coordinator has received the commit. Repeating it returns the next epoch.
                    request.Committed = isCommit = true;
                    reply = await connection.SendAsync(request, version, token);
                }
                return reply.ErrorCode == ErrorCode.None ? reply : throw ToCoordinatorException(reply.ErrorCode);
            },
            cancellationToken
        );
        if (usesEpochBump && response.ProducerId != RecordBatchLayout.NoProducerId)
            Take(response.ProducerId, response.ProducerEpoch);
        return isCommit;
    }

    /// <summary>Obtains the initial or next producer epoch. During error recovery, this succeeds only if no other producer has taken over the id.</summary>
    private async Task InitProducerIdAsync((long Id, short Epoch)? expected, CancellationToken cancellationToken)
    {
        var usesEpochBump = false;
        var response = await AtCoordinatorAsync(
            CoordinatorKind.Transaction,
            _transactionalId,
            "initProducerId",
            async (connection, token) =>
            {
                usesEpochBump = connection.Versions.Response.FinalizedFeatures.Exists(f =>
                    f.Name == TransactionVersionFeature && f.MaxVersionLevel >= FirstVersionWithEpochBump
                );
                var request = new InitProducerIdRequest
                {
                    TransactionalId = _transactionalId,
                    TransactionTimeoutMs = (int)options.TransactionTimeout.TotalMilliseconds,
                };
                if (expected is { } producer)
                    (request.ProducerId, request.ProducerEpoch) = producer;
                var version = connection.Versions.Choose(ApiKey.InitProducerId, expected is null ? (short)0 : FirstVersionOfInitWithEpoch);
                var reply = await connection.SendAsync(request, version, token);
                return reply.ErrorCode == ErrorCode.None ? reply : throw ToCoordinatorException(reply.ErrorCode);
            },
            cancellationToken
        );
        lock (_gate)
            _usesEpochBump = usesEpochBump;
        Take(response.ProducerId, response.ProducerEpoch);
    }

    private void Take(long producerId, short producerEpoch)
    {
        lock (_gate)
            (_producerId, _producerEpoch) = (producerId, producerEpoch);
        ProducerLogMessages.ProducerIdObtained(logger, producerId, producerEpoch);
        accumulator.Signal.Set();
    }

    /// <summary>Maps INVALID_PRODUCER_EPOCH, which coordinators return to older clients, to the equivalent PRODUCER_FENCED.</summary>
    private static KafkaException ToCoordinatorException(ErrorCode code) =>
        (code == ErrorCode.InvalidProducerEpoch ? ErrorCode.ProducerFenced : code).ToException();
}
