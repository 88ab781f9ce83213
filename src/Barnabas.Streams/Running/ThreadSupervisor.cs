using System.Diagnostics;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Streams.Groups;

namespace Barnabas.Streams.Running;

/// <summary>
/// Keeps one of an instance's threads alive. There is one way to recover from anything: what was not committed is dropped, and a new
/// <see cref="StreamThread"/> joins the group.
/// </summary>
/// <param name="instance">The instance.</param>
/// <param name="number">The thread's number, from 1.</param>
/// <param name="changed">Called when <see cref="Tasks"/> has changed.</param>
internal sealed class ThreadSupervisor(StreamsInstance instance, int number, Action changed)
{
    private readonly Backoff _pauses = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(3), instance.Environment.Random);
    private volatile StreamThread? _thread;
    private bool _isClassic = instance.StartsClassic;
    private long? _failingSince;

    /// <summary>Its tasks. From any thread.</summary>
    public ThreadTasks Tasks => _thread?.Tasks ?? ThreadTasks.None;

    private StreamsOptions Options => instance.Options;

    /// <summary>Runs until it is to stop; fails with what the application does not go on after.</summary>
    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        // Records have traces of their own: whoever has started the application has no part in them.
        Activity.Current = null;
        var failures = 0;
        while (!stop.IsCancellationRequested)
        {
            var began = instance.Time.GetTimestamp();
            try
            {
                await RunThreadAsync(asksForShutdown: false, stop, abort);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                if (abort.IsCancellationRequested) StreamsLog.ClosedLate(instance.Logger, Options.ApplicationId, Options.CloseTimeout);
            }
            catch (Exception error) when (error is not ApplicationShutdownException)
            {
                changed();
                var response = error is KafkaException known && Recovers(known, began) ? UncaughtExceptionResponse.ReplaceThread : Ask(error);
                if (response == UncaughtExceptionResponse.ShutdownApplication) await AskAllToStopAsync();
                if (response != UncaughtExceptionResponse.ReplaceThread) throw;
                failures = _thread?.HasCommitted is true ? 1 : failures + 1;
                await Task.Delay(_pauses.After(failures), instance.Time, stop).Ended();
            }
        }
    }

    private async Task RunThreadAsync(bool asksForShutdown, CancellationToken stop, CancellationToken abort)
    {
        _thread = null;
        if (_isClassic) await InternalTopics.MakeAsync(instance, stop);
        await using var thread = _thread = new StreamThread(instance, number, new GroupView(instance, _isClassic, asksForShutdown));
        await thread.RunAsync(changed, stop, abort);
    }

    // Whether it is a failure that goes away without the application's help.
    private bool Recovers(KafkaException error, long began)
    {
        if (error.ErrorCode == ErrorCode.UnsupportedVersion && !_isClassic && Options.GroupProtocol is null)
        {
            StreamsLog.GoesClassic(instance.Logger, Options.ApplicationId, error.Message);
            return _isClassic = true;
        }
        if (IsFenced(error.ErrorCode))
        {
            StreamsLog.Overtaken(instance.Logger, Options.ApplicationId, error.Message);
            return true;
        }
        // Java's classic members stay in their group after they have stopped, until their sessions end.
        var isOthers = error.ErrorCode is ErrorCode.GroupIdNotFound or ErrorCode.InconsistentGroupProtocol;
        if (!isOthers && !ErrorCodes.IsRetriable(error.ErrorCode)) return false;
        if (_thread?.HasCommitted is true || instance.Time.GetElapsedTime(began) > Options.TaskTimeout + instance.Clients.DeliveryTimeout) _failingSince = null;
        var isFirst = _failingSince is null;
        _failingSince ??= instance.Time.GetTimestamp();
        if (instance.Time.GetElapsedTime(_failingSince.Value) >= Options.TaskTimeout) return false;
        if (!isOthers) StreamsLog.TriesAgain(instance.Logger, Options.ApplicationId, error.Message, Options.TaskTimeout);
        else if (isFirst) StreamsLog.WaitsForOthers(instance.Logger, Options.ApplicationId, Options.TaskTimeout);
        return true;
    }

    // The group, or the coordinator of its transaction, went on without this member.
    private static bool IsFenced(ErrorCode code) => code
        is ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced or ErrorCode.InvalidProducerIdMapping or ErrorCode.InvalidTxnState
        or ErrorCode.TransactionAbortable or ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId
        or ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration or ErrorCode.StaleMemberEpoch or ErrorCode.FencedMemberEpoch
        or ErrorCode.RebalanceInProgress;

    private UncaughtExceptionResponse Ask(Exception error)
    {
        var response = Options.OnUncaughtException?.Invoke(error) ?? UncaughtExceptionResponse.ShutdownClient;
        StreamsLog.Failed(instance.Logger, Options.ApplicationId, response, error);
        return response;
    }

    // Joins once more with that wish, until the group has passed it on to this member too.
    private async Task AskAllToStopAsync()
    {
        using var limit = new CancellationTokenSource(Options.CloseTimeout, instance.Time);
        var asking = RunThreadAsync(asksForShutdown: true, limit.Token, limit.Token);
        await asking.Ended();
        if (asking.Exception?.InnerException is var error and not ApplicationShutdownException)
            StreamsLog.OthersNotStopped(instance.Logger, Options.ApplicationId, error);
    }
}
