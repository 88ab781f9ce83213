using System.Globalization;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Hosting.Dispatching;
using Barnabas.Hosting.Retrying;
using Barnabas.Protocol;

namespace Barnabas.Hosting.Handlers;

/// <summary>
/// Runs the calls that a <see cref="Dispatcher"/> starts, on the thread pool and never on the poll loop. A task that ends a call takes the next one, so
/// the poll loop is not involved per record. Thread-safe: one lock guards the dispatcher, and no application code runs under it.
/// </summary>
internal sealed class CallRunner : IDisposable
{
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly Dispatcher _dispatcher;
    private readonly HandlerInvoker _invoker;
    private readonly FailureHandler _failures;
    private readonly RetryRouting _retries;
    private readonly TimeProvider _time;
    private readonly Action _wakePollLoop;
    private readonly long _originTimestamp;
    private readonly ITimer _timer;

    // A source outlives its partition's assignment unless it is cancelled. None is disposed, because an abandoned call may still use its token.
    private readonly Dictionary<TopicPartition, CancellationTokenSource> _cancellations = [];
    private TimeSpan _timerDue = TimeSpan.MaxValue;
    private ExceptionDispatchInfo? _fatalError;

    /// <param name="handler">The handler.</param>
    /// <param name="invoker">Calls it.</param>
    /// <param name="failures">Receives its failures and rejected records.</param>
    /// <param name="time">The clock.</param>
    /// <param name="wakePollLoop">Called under the lock if the buffer regains capacity, a partition is drained, or a fatal error occurs.</param>
    public CallRunner(HandlerDefinition handler, HandlerInvoker invoker, FailureHandler failures, TimeProvider time, Action wakePollLoop)
    {
        (Handler, _invoker, _failures, _retries, _time, _wakePollLoop) = (handler, invoker, failures, failures.Retries, time, wakePollLoop);
        _dispatcher = new Dispatcher(handler.Options, handler.IsBatched);
        _originTimestamp = time.GetTimestamp();
        _timer = time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public HandlerDefinition Handler { get; }

    private TimeSpan Now => _time.GetElapsedTime(_originTimestamp);

    /// <summary>Whether a topic is one of the handler's topics or retry topics.</summary>
    public bool Reads(string topic) => Handler.Topics.Contains(topic) || _retries.StageOf(topic) is not null;

    public void Assign(List<TopicPartition> partitions)
    {
        lock (_gate)
            partitions.ForEach(_dispatcher.Assign);
    }

    public void Add(List<ConsumeResult<byte[]?, byte[]?>> records, Func<TopicPartition, Uuid> topicIdOf)
    {
        lock (_gate)
        {
            var now = Now;
            (TopicPartition? Partition, Uuid TopicId, RetryStage? Stage) last = default;
            foreach (var record in records)
            {
                if (last.Partition != record.TopicPartition)
                    last = (record.TopicPartition, topicIdOf(record.TopicPartition), _retries.StageOf(record.Topic));
                _dispatcher.Add(record, last.TopicId, now, last.Stage is null ? null : _retries.WaitOf(record, last.Stage, _time.GetUtcNow()));
            }

            StartCalls(now);
        }
    }

    /// <summary>
    /// Returns the fetch plan for the next poll. If a call failed with a fatal exception, such as <see cref="OutOfMemoryException"/>, rethrows that exception
    /// instead.
    /// </summary>
    public FetchPlan PlanFetching()
    {
        lock (_gate)
        {
            _fatalError?.Throw();
            return _dispatcher.PlanFetching(Now);
        }
    }

    /// <inheritdoc cref="Dispatcher.FirstIncomplete"/>
    public (OffsetAndMetadata Position, Uuid TopicId)? FirstIncomplete(TopicPartition partition)
    {
        lock (_gate)
            return _dispatcher.FirstIncomplete(partition);
    }

    /// <inheritdoc cref="Dispatcher.FirstPendingOffset"/>
    public long? FirstPendingOffset(TopicPartition partition)
    {
        lock (_gate)
            return _dispatcher.FirstPendingOffset(partition);
    }

    /// <inheritdoc cref="Dispatcher.CheckTopics"/>
    public bool CheckTopics(Func<string, Uuid> currentTopicId)
    {
        lock (_gate)
            return _dispatcher.CheckTopics(currentTopicId);
    }

    /// <inheritdoc cref="Dispatcher.Drain"/>
    public void Drain(List<TopicPartition> partitions)
    {
        lock (_gate)
            partitions.ForEach(_dispatcher.Drain);
    }

    /// <inheritdoc cref="Dispatcher.ProgressOf"/>
    public (long FirstUnstarted, long? FirstFailed) ProgressOf(TopicPartition partition)
    {
        lock (_gate)
            return _dispatcher.ProgressOf(partition);
    }

    /// <inheritdoc cref="Dispatcher.CatchUp"/>
    public void CatchUp(TopicPartition partition, long endOffset)
    {
        lock (_gate)
        {
            _dispatcher.CatchUp(partition, endOffset);
            StartCalls(Now);
        }
    }

    public List<TopicPartition> FindUndrained(List<TopicPartition> partitions)
    {
        lock (_gate)
            return _fatalError is null ? partitions.FindAll(partition => !_dispatcher.IsDrained(partition)) : [];
    }

    /// <summary>Cancels the token of the partitions' calls in progress, and starts no more.</summary>
    public void Cancel(List<TopicPartition> partitions)
    {
        List<CancellationTokenSource> sources = [];
        lock (_gate)
        {
            foreach (var partition in partitions)
            {
                if (_dispatcher.Cancel(partition) && _cancellations.Remove(partition, out var source))
                    sources.Add(source);
            }
        }

        foreach (var source in sources)
            _ = HandlerInvoker.CancelAsync(source, _failures.Logger);
    }

    /// <summary>Cancels the partitions' calls and drops their records.</summary>
    public void Remove(List<TopicPartition> partitions)
    {
        Cancel(partitions);
        lock (_gate)
        {
            foreach (var partition in partitions)
                _dispatcher.Remove(partition, Now);
        }
    }

    /// <summary>Describes failing records, slow calls and skipped records, for the health check.</summary>
    public List<string> DescribeProblems(TimeSpan defaultSlowCallThreshold)
    {
        lock (_gate)
        {
            var now = Now;
            List<string> problems = [];
            foreach (var (partition, offset, failure) in _dispatcher.FindFailures())
            {
                var reason = failure switch
                {
                    { DeadLetterError: var (topic, error) } => $"cannot write to {topic}: {error.Message}",
                    { IsFinal: true } when _failures.DeadLetterTopic is not null =>
                        $"waiting to write to {DestinationOf(failure)} after this error: {failure.Error.Message}",
                    _ => failure.Error.Message,
                };
                problems.Add(Describe(partition, offset, "failing", now - failure.Since) + $": {reason}");
            }

            foreach (var call in _dispatcher.FindCallsStartedBefore(now - (Handler.Options.SlowCallThreshold ?? defaultSlowCallThreshold)))
                problems.Add(Describe(call.Partition, call.Offset, "in progress", now - call.StartedAt));
            return [.. _failures.DescribeProblems(problems)];
        }

        string DestinationOf(Failure failure) => failure.IsNonRetriable || _retries.Delays.Count == 0 ? _failures.DeadLetterTopic! : "the next topic";

        static string Describe(TopicPartition partition, long offset, string state, TimeSpan duration) =>
            string.Create(CultureInfo.InvariantCulture, $"{partition} offset {offset} has been {state} for {duration.TotalSeconds:0} s");
    }

    /// <summary>Cancels every token, because handlers may have passed them to background work. Remove all partitions first.</summary>
    public void Dispose()
    {
        List<CancellationTokenSource> sources;
        lock (_gate)
            sources = [.. _cancellations.Values];
        foreach (var source in sources)
            _ = HandlerInvoker.CancelAsync(source, _failures.Logger);
        _timer.Dispose();
    }

    private CancellationToken TokenOf(Call call) => (CollectionsMarshal.GetValueRefOrAddDefault(_cancellations, call.Partition, out _) ??= new()).Token;

    private void OnTimer()
    {
        lock (_gate)
        {
            _timerDue = TimeSpan.MaxValue;
            StartCalls(Now);
        }
    }

    private void StartCalls(TimeSpan now)
    {
        while (_dispatcher.TryStart(now) is { } call)
            _ = RunAsync(call, TokenOf(call));
        if (_dispatcher.NextStart >= _timerDue || _dispatcher.Partitions.Count == 0)
            return;
        _timerDue = _dispatcher.NextStart;
        // Timers round down to milliseconds, and one that fires early would spin.
        var delay = _timerDue - now + TimeSpan.FromMilliseconds(1);
        _timer.Change(delay < MaxTimerDelay ? delay : MaxTimerDelay, Timeout.InfiniteTimeSpan);
    }

    // Never faults.
    private async Task RunAsync(Call first, CancellationToken cancellationToken)
    {
        try
        {
            // Before the yield, so that calls that wait for a thread are counted too.
            using var registration = StarvationMonitor.Register();
            await Task.Yield();
            for (var call = first; call is not null; )
            {
                var isComplete = await HandleAsync(call, cancellationToken);
                lock (_gate)
                {
                    var (ended, now) = (call, Now);
                    if (isComplete)
                        _dispatcher.Complete(ended, now);
                    call = _dispatcher.TryStart(now);
                    if (call is not null)
                        cancellationToken = TokenOf(call);
                    StartCalls(now);
                    if (_dispatcher.HasNewCapacity || ended.Queue is { IsDraining: true, IsDrained: true })
                        _wakePollLoop();
                }
            }
        }
#pragma warning disable CA1031 // The poll loop rethrows it, which stops the host.
        catch (Exception error)
#pragma warning restore CA1031
        {
            lock (_gate)
            {
                _fatalError ??= ExceptionDispatchInfo.Capture(error);
                _wakePollLoop();
            }
        }
    }

    // Returns true if the records are complete. Otherwise the dispatcher has ended the call.
    private async ValueTask<bool> HandleAsync(Call call, CancellationToken cancellationToken)
    {
        if (call.First.Failure is { IsFinal: true })
            return await RejectAsync(call, cancellationToken);
        var records = new ConsumeResult<byte[]?, byte[]?>[call.Records.Count];
        for (var index = 0; index < records.Length; index++)
            records[index] = _retries.Original(call.Records[index].Record);
        var attempt = AttemptsBefore(call) + 1;
        if (await _invoker.InvokeAsync(records, attempt, cancellationToken) is not { } failed)
            return true;
        FailureAction verdict;
        lock (_gate)
            verdict = _dispatcher.Fail(call, failed.Error, failed.Kind, failed.IsDeserialization, Now);
        if (verdict == FailureAction.Split)
            HostingLogMessages.BatchSplit(_failures.Logger, call.Records.Count, call.Partition, call.Offset, failed.Error);
        else
            _failures.LogFailure(call.Partition, call.Offset, attempt, failed.Error, isInterrupted: verdict == FailureAction.Redeliver);
        return verdict == FailureAction.Reject && await RejectAsync(call, cancellationToken);
    }

    // Includes the attempts in the topics that the record has passed through.
    private int AttemptsBefore(Call call) =>
        (int)
            Math.Min(
                (call.First.Failure?.Attempts ?? 0) + ((long)(_retries.StageOf(call.Partition.Topic)?.Number ?? 0) * _dispatcher.MaxAttempts),
                int.MaxValue - 1
            );

    private async ValueTask<bool> RejectAsync(Call call, CancellationToken cancellationToken)
    {
        var failure = call.First.Failure!;
        if (_failures.DeadLetterTopic is null)
        {
            _failures.ReportSkipped(call.Partition, call.Offset, failure.Attempts, failure.Error);
            return true;
        }

        // The write begins before the next record starts, so that the rejected records stay in order.
        var write = _failures.ForwardAsync(call.First.Record, failure.Error, AttemptsBefore(call), !failure.IsNonRetriable, cancellationToken);
        lock (_gate)
        {
            _dispatcher.BeginDeadLetter(call);
            StartCalls(Now);
        }

        if (await write is not var (topic, error))
            return true;
        lock (_gate)
            _dispatcher.FailDeadLetter(call, topic, error, Now);
        return false;
    }
}
