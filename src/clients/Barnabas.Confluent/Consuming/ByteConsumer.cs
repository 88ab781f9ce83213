#nullable enable
using System.Runtime.ExceptionServices;

namespace Confluent.Kafka;

/// <summary>A raw Consume result: a message or a partition EOF.</summary>
internal readonly record struct Fetched(
    Barnabas.Client.Consumer.ConsumeResult<MessageBytes, MessageBytes> Message,
    TopicPartitionOffset? End,
    Barnabas.Protocol.Uuid TopicId = default
);

/// <summary>The application's rebalance handlers.</summary>
internal sealed record PartitionHandlers(
    Func<List<TopicPartition>, IEnumerable<TopicPartitionOffset>?>? Assigned,
    Func<List<TopicPartitionOffset>, IEnumerable<TopicPartitionOffset>?>? Revoked,
    Func<List<TopicPartitionOffset>, IEnumerable<TopicPartitionOffset>?>? Lost,
    Action<CommittedOffsets>? Committed
);

/// <summary>
/// A blocking consumer of raw messages. The underlying client is not thread-safe, so a concurrent call interrupts a thread that is waiting in
/// <see cref="TryNext"/>, which resumes afterwards. Application handlers run on the thread of the call that triggers them.
/// </summary>
internal sealed partial class ByteConsumer : IDisposable
{
    private static readonly TimeSpan EndCheckInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PositionRetryInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan FatalErrorBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ErrorReportInterval = TimeSpan.FromSeconds(30);

    // The longest wait inside one poll, since callbacks run between polls; also the longest time that messages are returned without a poll.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan MaxCloseWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxDisposeWait = TimeSpan.FromMilliseconds(50);

    private readonly Barnabas.Client.Consumer.Consumer<MessageBytes, MessageBytes> _client;
    private readonly FetchedMessages _fetched = new();
    private readonly AssignmentProgress _progress;
    private readonly PartitionHandlers _handlers;
    private readonly Lock _consumerLock = new();
    private readonly ITimer _positionRetry;

    // Only rebalance handlers run during a poll: the underlying client rejects calls from any other handler until the poll returns.
    private readonly CallbackQueue _rebalanceCalls = new();
    private readonly bool _reportsPartitionEof;
    private readonly Dictionary<string, Deadline> _reportedErrors = new(StringComparer.Ordinal);
    private Deadline? _groupDenialBackoff;
    private volatile CancellationTokenSource? _wait;
    private int _waitingCallers;
    private long _lastSkip;

    // Zero until the first Consume call of a subscription.
    private long _lastPoll;
    private bool _hasExceededPollInterval;
    private bool _hasThrownFatalError;
    private ExceptionDispatchInfo? _handlerFailure;
    private volatile bool _isClosed;

    /// <exception cref="ArgumentException">A property is missing or not valid.</exception>
    /// <exception cref="InvalidOperationException">Properties conflict.</exception>
    public ByteConsumer(ClientSettings settings, ClientEvents events, PartitionHandlers handlers, PollDeserializers? deserializers)
    {
        Settings = settings;
        Events = events;
        _handlers = handlers;
        _reportsPartitionEof = settings.Is("enable.partition.eof");
        _progress = new AssignmentProgress(settings.Is("enable.auto.offset.store"));
        var options = settings.ConsumerOptions();
        _isCooperative =
            options.GroupProtocol == Barnabas.Client.Consumer.GroupProtocol.Consumer || options.AssignmentStrategies.All(name => name == "cooperative-sticky");
        var environment = events.CreateEnvironment(retriesLogin: true);
        try
        {
            var (keys, values) = deserializers ?? new(_fetched, _fetched);
            _client = Blocking.Start(() => new Barnabas.Client.Consumer.Consumer<MessageBytes, MessageBytes>(options, keys, values, environment));
        }
        catch (Barnabas.Configuration.ConfigException error)
        {
            throw new InvalidOperationException(error.Message, error);
        }
        events.Brokers.Attach(_client.Cluster);
        events.TopicFailed = OnTopicFailed;
        Library.Opened();
        events.LogWarnings();
        _positionRetry = TimeProvider.System.CreateTimer(_ => RetryPositions(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        StartCommits();
    }

    public ClientSettings Settings { get; }

    public ClientEvents Events { get; }

    /// <summary>Gets the next message or partition EOF, and runs pending handlers. Returns false on timeout.</summary>
    /// <exception cref="ConsumeException">The cluster rejected a request, or there is no starting offset.</exception>
    public bool TryNext(TimeSpan timeout, CancellationToken cancellationToken, out Fetched next)
    {
        var deadline = new Deadline(timeout);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (Volatile.Read(ref _waitingCallers) > 0)
                SpinWait.SpinUntil(() => Volatile.Read(ref _waitingCallers) == 0);
            lock (_consumerLock)
            {
                ThrowIfClosed();
                while (!Events.Callbacks.IsEmpty && Events.Callbacks.TryRun())
                    ThrowIfClosed();
                ThrowIfFatal(deadline, cancellationToken);
                CheckPollInterval();
                if (!_fetched.IsEmpty && TimeProvider.System.GetElapsedTime(_lastPoll) >= PollInterval)
                    KeepInGroup();
                ThrowFailures();
                if (TryTake(out next) || TryTakeEnd(out next))
                    return true;
                var left = deadline.Remaining(_reportsPartitionEof ? EndCheckInterval : PollInterval);
                Fetch(left, cancellationToken);
                ThrowFailures();
                if (TryTake(out next) || TryTakeEnd(out next))
                    return true;
                if (left == TimeSpan.Zero)
                    return false;
            }
        }
    }

    /// <summary>Closes the consumer, leaving the group immediately and running the application's handlers.</summary>
    public void Close() =>
        Exclusively(() =>
        {
            ThrowIfClosed();
            StopCommits();
            _hasExceededPollInterval |= TimeSinceLastPoll() > _client.Options.MaxPollInterval;
            using var limit = new CancellationTokenSource(MaxCloseWait);
            try
            {
                if (_subscription.Count > 0)
                    RunWithHandlers(() => _client.UnsubscribeAsync(limit.Token));
                else
                    CommitQuietly(_progress.Partitions());
            }
            catch (Exception error) when (error is BarnabasException or OperationCanceledException)
            {
                Events.Log(SyslogLevel.Warning, "CLOSE", $"Failed to leave the group: {error.Message}");
            }
            finally
            {
                End();
            }
            Events.Callbacks.Run(TimeSpan.Zero);
            ThrowHandlerFailure();
        });

    /// <summary>Closes the consumer without running the application's handlers or committing.</summary>
    public void Dispose()
    {
        if (_isClosed)
            return;
        Exclusively(() =>
        {
            if (_isClosed)
                return;
            StopCommits();
            _isAbandoned = true;
            End();
        });
    }

    private void End()
    {
        _isClosed = true;
        _positionRetry.Dispose();
        // Wait only briefly. In-flight fetches and other pending requests finish in the background.
        Blocking.Start(() => _client.DisposeAsync().AsTask()).Wait(MaxDisposeWait);
        Events.Dispose();
        Library.Closed();
    }

    private bool TryTake(out Fetched next)
    {
        next = default;
        while (!_fetched.IsEmpty)
        {
            var message = _fetched.Take();
            var sizeInBytes = message.Key.Bytes.Length + message.Value.Bytes.Length;
            if (!_progress.Returned(message.TopicPartition, message.Offset, message.LeaderEpoch, sizeInBytes, out var topicId))
                continue;
            next = new Fetched(message, null, topicId);
            return true;
        }
        return false;
    }

    // The underlying client has no EOF event, so derive it from the position and the watermarks.
    private bool TryTakeEnd(out Fetched next)
    {
        next = default;
        if (!_reportsPartitionEof || !_fetched.IsEmpty)
            return false;
        foreach (var partition in _progress.Partitions())
        {
            if (!ShouldFetch(partition))
                continue;
            // After a seek, the watermarks are stale until the next fetch response.
            if (_client.OffsetsOf(partition) is not { IsPositionConfirmed: true, Position: >= 0 and var position } offsets)
                continue;
            var end = _client.Options.IsolationLevel == Barnabas.Client.IsolationLevel.ReadCommitted ? offsets.LastStableOffset : offsets.HighWatermark;
            if (end < 0 || position < end || _progress.Of(partition, progress => progress!.End == position))
                continue;
            _progress.Change(partition, progress => progress.End = position);
            next = new Fetched(default, new TopicPartitionOffset(partition.Topic, partition.Partition, position));
            return true;
        }
        return false;
    }

    private TimeSpan TimeSinceLastPoll() => _lastPoll == 0 || _subscription.Count == 0 ? TimeSpan.Zero : TimeProvider.System.GetElapsedTime(_lastPoll);

    // The first call after the interval throws. The second gives up the partitions as lost, with the messages fetched from them, and rejoins.
    private void CheckPollInterval()
    {
        if (_hasExceededPollInterval)
        {
            var topics = _subscription;
            LeaveGroup();
            JoinGroup(topics);
            return;
        }
        var elapsed = TimeSinceLastPoll();
        if (elapsed <= _client.Options.MaxPollInterval)
            return;
        _hasExceededPollInterval = true;
        throw Failure(
            new Error(
                ErrorCode.Local_MaxPollExceeded,
                $"Consume was not called for {elapsed.TotalMilliseconds:0} ms, which is longer than max.poll.interval.ms"
            )
        );
    }

    // A fenced static member must not poll again: it would rejoin and fence its replacement.
    private void ThrowIfFatal(Deadline deadline, CancellationToken cancellationToken)
    {
        if (Events.FatalError is not { } fatal)
            return;
        // Keeps a loop that catches every ConsumeException from spinning.
        if (_hasThrownFatalError)
            Task.Delay(deadline.Remaining(FatalErrorBackoff), TimeProvider.System, cancellationToken).Wait(cancellationToken);
        _hasThrownFatalError = true;
        throw Failure(new Error(ErrorCode.Local_Fatal, $"Fatal consumer error: {fatal.Reason}", isFatal: true));
    }

    private void ThrowFailures()
    {
        ThrowHandlerFailure();
        if (_failures.TryDequeue(out var failure))
            throw failure;
    }

    private void ThrowHandlerFailure()
    {
        var failure = _handlerFailure;
        _handlerFailure = null;
        failure?.Throw();
    }

    private static ConsumeException Failure(Error error, TopicPartitionOffset? place = null) =>
        new(new ConsumeResult<byte[], byte[]> { TopicPartitionOffset = place ?? new(null, Partition.Any, Offset.Unset) }, error);

    // Call only when all fetched messages have been returned.
    private void SkipControlRecords()
    {
        _lastSkip = TimeProvider.System.GetTimestamp();
        foreach (var partition in _progress.Partitions())
        {
            if (_client.OffsetsOf(partition) is not { HasAdvanced: true } offsets)
                continue;
            _progress.SetTopicId(partition, _client.FetchedTopicId(partition));
            _progress.SkipTo(partition, offsets.Position, offsets.PositionEpoch);
        }
    }

    private void Fetch(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _wait = wait;
        try
        {
            if (Volatile.Read(ref _waitingCallers) > 0)
                return;
            if (!HasAssignment)
            {
                // Nothing to consume yet. Another thread may still subscribe.
                if (!Events.Callbacks.TryRun() && timeout > TimeSpan.Zero)
                    Events.Callbacks.Arrival.Wait(timeout, wait.Token);
                return;
            }
            if (_groupDenialBackoff is { HasExpired: false } backoff)
            {
                Task.Delay(backoff.Remaining(timeout), TimeProvider.System, CancellationToken.None).Wait(wait.Token);
                // The application did call Consume, so max.poll.interval.ms starts again.
                _lastPoll = TimeProvider.System.GetTimestamp();
                return;
            }
            if (TimeProvider.System.GetElapsedTime(_lastSkip) >= PollInterval)
                SkipControlRecords();
            Poll(timeout, wait.Token);
            if (_fetched.IsEmpty)
                SkipControlRecords();
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Interrupted by another thread that needs the consumer.
        }
        finally
        {
            _wait = null;
        }
    }

    // Polls with all partitions paused, to advance rebalances and reset the poll timer without fetching more messages.
    private void KeepInGroup()
    {
        _client.Pause(_client.Assignment);
        try
        {
            Poll(TimeSpan.Zero, CancellationToken.None);
        }
        finally
        {
            if (!_isClosed)
                _client.Resume([.. _client.Assignment.Where(ShouldFetch)]);
        }
    }

    private void Poll(TimeSpan timeout, CancellationToken cancellationToken)
    {
        _fetched.Recycle();
        try
        {
            var messages = RunWithHandlers(() => _client.PollAsync(timeout, cancellationToken));
            RecordTopicIds(messages);
            _fetched.Add(messages);
        }
        catch (Barnabas.Client.Consumer.NoOffsetForPartitionException error) when (error.Partitions.All(_reportedWithoutOffset.Contains))
        {
            // Already reported. Keep consuming the other partitions.
        }
        catch (BarnabasException error)
        {
            if (error is Barnabas.Client.Consumer.NoOffsetForPartitionException { Partitions: var partitions })
                _reportedWithoutOffset.UnionWith(partitions);
            var failure = error.ToError();
            if (failure.IsFatal)
                Events.ReportIfFatal(failure);
            else if (failure.Code is ErrorCode.Local_Authentication or ErrorCode.Local_Resolve or ErrorCode.Local_Transport)
                Events.OnError(failure);
            else if (!IsRepeated(error, failure))
                _failures.Enqueue(Failure(failure, PlaceOf(error)));
        }
        finally
        {
            _lastPoll = TimeProvider.System.GetTimestamp();
        }
    }

    // A partition is not fetched again while it has buffered messages, so they all belong to the recorded topic.
    private void RecordTopicIds(IReadOnlyList<Barnabas.Client.Consumer.ConsumeResult<MessageBytes, MessageBytes>> messages)
    {
        BarnabasPartition? previous = null;
        for (var i = 0; i < messages.Count; i++)
        {
            var partition = messages[i].TopicPartition;
            if (partition != previous)
                _progress.SetTopicId(partition, _client.FetchedTopicId(partition));
            previous = partition;
        }
    }

    // The underlying client reports a missing ACL, an invalid topic name and an out-of-range offset after every attempt.
    private bool IsRepeated(BarnabasException error, Error failure)
    {
        var key =
            error is Barnabas.Client.Consumer.OffsetOutOfRangeException range ? OutOfRangeKey(range.Partition)
            : failure.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed or ErrorCode.TopicException ? failure.Reason
            : null;
        if (key is null)
            return false;
        if (failure.Code == ErrorCode.GroupAuthorizationFailed)
            _groupDenialBackoff = new Deadline(PollInterval);
        foreach (var expired in _reportedErrors.Where(reported => reported.Value.HasExpired).ToList())
            _reportedErrors.Remove(expired.Key);
        return !_reportedErrors.TryAdd(key, new Deadline(ErrorReportInterval));
    }

    private static string OutOfRangeKey(BarnabasPartition partition) => $"out of range: {partition}";

    private static TopicPartitionOffset? PlaceOf(BarnabasException error) =>
        error switch
        {
            Barnabas.Client.Consumer.NoOffsetForPartitionException { Partitions: var partitions } => new(partitions.First().ToConfluent(), Offset.Unset),
            Barnabas.Client.Consumer.OffsetOutOfRangeException range => new(range.Partition.ToConfluent(), range.Offset),
            Barnabas.Client.Consumer.LogTruncationException truncation => new(truncation.Partition.ToConfluent(), truncation.DivergentOffset),
            _ => null,
        };

    private T RunWithHandlers<T>(Func<ValueTask<T>> operation)
    {
        var running = Blocking.Start(operation);
        if (running.IsCompletedSuccessfully)
            return running.Result;
        var task = running.AsTask();
        WaitWithHandlers(task);
        return task.GetAwaiter().GetResult();
    }

    private void RunWithHandlers(Func<Task> operation)
    {
        var task = Blocking.Start(operation);
        WaitWithHandlers(task);
        task.GetAwaiter().GetResult();
    }

    // Handlers that the operation waits for run here.
    private void WaitWithHandlers(Task task)
    {
        if (!task.IsCompleted)
            task.ContinueWith(_ => _rebalanceCalls.Wake(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        while (true)
        {
            if (_rebalanceCalls.TryRun())
                continue;
            if (task.IsCompleted)
                return;
            _rebalanceCalls.Arrival.Wait();
        }
    }

    private void Exclusively(Action action) =>
        Exclusively(() =>
        {
            action();
            return true;
        });

    // Acquires the consumer, interrupting any thread that is waiting for messages. Reentrant for handlers.
    private T Exclusively<T>(Func<T> action)
    {
        if (_consumerLock.IsHeldByCurrentThread)
            return action();
        Interlocked.Increment(ref _waitingCallers);
        try
        {
            Interrupt();
            lock (_consumerLock)
                return action();
        }
        finally
        {
            Interlocked.Decrement(ref _waitingCallers);
        }
    }

    private void Interrupt()
    {
        try
        {
            _wait?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The wait has already ended.
        }
        Events.Callbacks.Wake();
    }

    private void ThrowIfClosed() => ObjectDisposedException.ThrowIf(_isClosed, this);
}
