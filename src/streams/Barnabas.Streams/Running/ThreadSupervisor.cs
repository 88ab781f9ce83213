using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Streams.Groups;

namespace Barnabas.Streams.Running;

/// <summary>
/// Runs one stream thread and restarts it after failures. Recovery is always the same: uncommitted work is discarded, and a new <see cref="StreamThread"/>
/// joins the group.
/// </summary>
/// <param name="instance">The instance.</param>
/// <param name="number">The thread's number, from 1.</param>
/// <param name="changed">Called when <see cref="Tasks"/> has changed.</param>
internal sealed class ThreadSupervisor(StreamsInstance instance, int number, Action changed)
{
    private const int MinFencedAttempts = 3;

    private readonly Backoff _pauses = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(3), instance.Environment.Random);
    private readonly ProtocolChoice _protocol = new(instance);
    private readonly CommitPacer _pacer = new(instance.Clients.FencingTimeout);
    private readonly UnwritableRecords _unwritable = new();
    private volatile StreamThread? _thread;
    private long? _failingSince;
    private (long Since, int Count) _fencedWithoutCommit;
    private bool _hasLoggedWait;

    /// <summary>A snapshot of the thread's tasks. Thread-safe.</summary>
    public ThreadTasks Tasks => _thread?.Tasks ?? ThreadTasks.None;

    private StreamsOptions Options => instance.Options;

    /// <summary>Runs until stopped. Throws if a failure is not recoverable.</summary>
    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        // Each record has its own trace, which must not be a child of the activity that started the application.
        Activity.Current = null;
        var failures = 0;
        while (!stop.IsCancellationRequested)
        {
            var began = instance.Time.GetTimestamp();
            try
            {
                await RunThreadAsync(requestsShutdown: false, stop, abort);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                if (abort.IsCancellationRequested)
                    StreamsLogMessages.ClosedLate(instance.Logger, Options.ApplicationId, Options.CloseTimeout);
            }
            catch (Exception error) when (error is not ApplicationShutdownException)
            {
                changed();
                if (_thread?.HasCommitted is true)
                    (_fencedWithoutCommit, _hasLoggedWait) = (default, false);
                var recovers = error is KafkaException known && Recovers(known, began);
                var reported = Explain(error);
                var response = recovers ? UncaughtExceptionResponse.ReplaceThread : InvokeUncaughtExceptionHandler(reported);
                if (response == UncaughtExceptionResponse.ShutdownApplication)
                    await RequestApplicationShutdownAsync();
                if (response != UncaughtExceptionResponse.ReplaceThread)
                    ExceptionDispatchInfo.Throw(reported);
                failures = _thread?.HasCommitted is true ? 1 : failures + 1;
                await Task.Delay(_pauses.After(failures), instance.Time, stop).Ended();
            }
        }
    }

    private async Task RunThreadAsync(bool requestsShutdown, CancellationToken stop, CancellationToken abort)
    {
        _thread = null;
        _pacer.OnThreadStarted();
        if (_protocol.IsClassic)
            await InternalTopics.CreateMissingAsync(instance, stop);
        try
        {
            var group = new GroupView(instance, _protocol.IsClassic, requestsShutdown);
            await using var thread = _thread = new StreamThread(instance, number, group, _pacer, _unwritable);
            await thread.RunAsync(changed, stop, abort);
        }
        catch (KafkaException error)
        {
            if (FindCauseOfAbort(error) is { } cause)
                throw cause;
            throw;
        }
    }

    // The producer reports a transaction that has timed out as if another producer had taken its transactional ID.
    private KafkaException? FindCauseOfAbort(KafkaException error) =>
        _unwritable.TakeLatest()
        ?? (
            _thread is { HasTransactionTimedOut: true }
            && error.ErrorCode is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState
                ? new(
                    error.ErrorCode,
                    $"The transaction was open for longer than transaction.timeout.ms ({instance.Clients.TransactionTimeout.TotalMilliseconds:0} ms) and was "
                        + "aborted. Set that timeout above the time needed to process one input record and emit all its results, including closed windows.",
                    error
                )
                : null
        );

    // Whether the failure is transient and can be retried without calling the application's handler.
    private bool Recovers(KafkaException error, long began)
    {
        if (IsFenced(error.ErrorCode))
            return RecoversFromFencing(error);
        // Java's classic members stay in their group after they have stopped, until their sessions expire.
        var wasClassic = _protocol.IsClassic;
        var isOthers = _protocol.OnFailure(error);
        // The first attempt to join a streams group is part of a normal start.
        if (wasClassic && !_protocol.IsClassic)
            return true;
        if (!isOthers && !ErrorCodes.IsRetriable(error.ErrorCode))
            return false;
        if (_thread?.HasCommitted is true || instance.Time.GetElapsedTime(began) > Options.TaskTimeout + instance.Clients.DeliveryTimeout)
            _failingSince = null;
        _failingSince ??= instance.Time.GetTimestamp();
        if (instance.Time.GetElapsedTime(_failingSince.Value) >= Options.TaskTimeout)
            return false;
        if (!isOthers)
            StreamsLogMessages.TriesAgain(instance.Logger, Options.ApplicationId, error.Message, Options.TaskTimeout);
        else if (!_hasLoggedWait)
            StreamsLogMessages.WaitsForOthers(instance.Logger, Options.ApplicationId, Options.TaskTimeout, error.Message);
        _hasLoggedWait |= isOthers;
        return true;
    }

    private bool RecoversFromFencing(KafkaException error)
    {
        if (_pacer.HasProcessed && _thread?.HasCommitted is false)
        {
            _pacer.OnFencedWithoutCommit();
            if (_fencedWithoutCommit.Count++ == 0)
                _fencedWithoutCommit.Since = instance.Time.GetTimestamp();
            if (_fencedWithoutCommit.Count >= MinFencedAttempts && instance.Time.GetElapsedTime(_fencedWithoutCommit.Since) >= Options.TaskTimeout)
            {
                StreamsLogMessages.FencedRepeatedly(instance.Logger, Options.ApplicationId, _fencedWithoutCommit.Count, instance.Clients.FencingTimeout);
                return false;
            }
        }
        StreamsLogMessages.Overtaken(instance.Logger, Options.ApplicationId, error.Message);
        return true;
    }

    private Exception Explain(Exception error) =>
        error switch
        {
            KafkaException rejected when ProtocolChoice.IsTopologyRejected(rejected) => new KafkaException(
                rejected.ErrorCode,
                $"Streams group {Options.ApplicationId} has another topology and cannot change it. Stop its instances and start the new version with "
                    + $"group.protocol unset or classic, which keeps offsets and state. The coordinator reported: {rejected.Message}",
                rejected
            ),
            // For example the timeout of an HttpClient. As a cancellation, it would look like a clean shutdown.
            OperationCanceledException => new InvalidOperationException(
                $"An operation was cancelled while the application was running: {error.Message}",
                error
            ),
            _ => error,
        };

    // Whether the group or the transaction coordinator has fenced this member.
    private static bool IsFenced(ErrorCode code) =>
        code
            is ErrorCode.InvalidProducerEpoch
                or ErrorCode.ProducerFenced
                or ErrorCode.InvalidProducerIdMapping
                or ErrorCode.InvalidTxnState
                or ErrorCode.TransactionAbortable
                or ErrorCode.OutOfOrderSequenceNumber
                or ErrorCode.UnknownProducerId
                or ErrorCode.UnknownMemberId
                or ErrorCode.IllegalGeneration
                or ErrorCode.StaleMemberEpoch
                or ErrorCode.FencedMemberEpoch
                or ErrorCode.RebalanceInProgress;

    private UncaughtExceptionResponse InvokeUncaughtExceptionHandler(Exception error)
    {
        var response = Options.OnUncaughtException?.Invoke(error) ?? UncaughtExceptionResponse.ShutdownClient;
        StreamsLogMessages.Failed(instance.Logger, Options.ApplicationId, response, error);
        return response;
    }

    // Rejoins with the shutdown flag set, and waits until the group reports the shutdown to this member too.
    private async Task RequestApplicationShutdownAsync()
    {
        using var limit = new CancellationTokenSource(Options.CloseTimeout, instance.Time);
        var shutdownRequest = RunThreadAsync(requestsShutdown: true, limit.Token, limit.Token);
        await shutdownRequest.Ended();
        if (shutdownRequest.Exception?.InnerException is var error and not ApplicationShutdownException)
            StreamsLogMessages.OthersNotStopped(instance.Logger, Options.ApplicationId, error);
    }
}
