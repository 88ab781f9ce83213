using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Hosts one shard with its log, timers and deferred responses. Public methods are thread-safe and post events to the <see cref="ShardMailbox"/>, which runs
/// all other code serially. Changes are applied before they are committed; a failed append rolls them back and fails their requests.
/// </summary>
internal sealed partial class CoordinatorContext<TShard>
    where TShard : class, ICoordinatorShard
{
    /// <summary>The longest timer delay; <see cref="ITimer"/> rejects delays above 49 days.</summary>
    private const long MaxWakeUpDelayMs = int.MaxValue;

    private readonly TopicPartition _topicPartition;
    private readonly CoordinatorEnvironment _environment;
    private readonly Func<CoordinatorShardContext, TShard> _createShard;
    private readonly ShardMailbox _mailbox;
    private readonly ITimer _wakeUp;
    private readonly DeferredReplyQueue _deferred = new();
    private readonly CancellationTokenSource _abandoned = new();

    private volatile CoordinatorContextState _state = CoordinatorContextState.Loading;
    private int _epoch = -1;
    private int _flushingThreadId;
    private LoadedShard? _parts;
    private long _wakeUpAtMs = long.MaxValue;
    private long _loadBackoffMs;
    private long _retryLoadAtMs;
    private long _loadFailures;

    public CoordinatorContext(TopicPartition topicPartition, CoordinatorEnvironment environment, Func<CoordinatorShardContext, TShard> createShard)
    {
        _topicPartition = topicPartition;
        _environment = environment;
        _createShard = createShard;
        _mailbox = new ShardMailbox(environment.Scheduler, OnPause);
        _wakeUp = environment.Time.CreateTimer(
            static self => ((CoordinatorContext<TShard>)self!).Post(OnWakeUp),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    public CoordinatorContextState State => _abandoned.IsCancellationRequested ? CoordinatorContextState.Closed : _state;

    /// <summary>
    /// Cancelled when the shard's thread is blocked on a disk that has timed out. The context then rejects all requests and cannot be loaded again.
    /// </summary>
    public CancellationToken Abandoned => _abandoned.Token;

    public long LoadFailures => Interlocked.Read(ref _loadFailures);

    /// <summary>Wall-clock time, for timestamps in records.</summary>
    private long NowMs => _environment.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Monotonic time, for deadlines.</summary>
    private long TickMs => (long)_environment.Time.GetElapsedTime(_environment.StartTimestamp).TotalMilliseconds;

    public void Load(int leaderEpoch) => Post(self => self.BeginLoad(leaderEpoch));

    /// <summary>Unloads the shard. This context is kept, so that a load requested immediately afterwards runs after the unload.</summary>
    public void Unload(int? leaderEpoch) =>
        Post(self =>
        {
            if (leaderEpoch is { } epoch && epoch <= self._epoch)
                return;

            self.Close(CoordinatorContextState.Closed);
            // A re-created partition restarts at epoch 0.
            self._epoch = leaderEpoch ?? -1;
        });

    /// <summary>Unloads the shard permanently.</summary>
    public void Dispose() =>
        Post(self =>
        {
            self.Close(CoordinatorContextState.Closed);
            self._epoch = int.MaxValue;
            self._wakeUp.Dispose();
        });

    /// <param name="operation">The operation.</param>
    /// <param name="mayRunInline">Whether an idle shard may run the operation and its append before this method returns.</param>
    public Task<T> WriteAsync<T>(Func<TShard, CoordinatorResult<T>> operation, bool mayRunInline = false)
    {
        var reply = new ParkedReply<T>().FailWhen(Abandoned);
        Action<CoordinatorContext<TShard>> request = self =>
            self.Execute(operation, reply, (parts, result) => self.Write(parts, result, new DeferredReply<T>(result.OnCommitted, result.Response, reply)));
        if (!(mayRunInline && State == CoordinatorContextState.Active && _mailbox.TryRun(() => Guard(request))))
            PostRequest(request);
        return reply.Task;
    }

    // A request's thread must not take over the steps of a load.
    private void PostRequest(Action<CoordinatorContext<TShard>> shardEvent) => Post(shardEvent, isRequest: _state == CoordinatorContextState.Active);

    private void Post(Action<CoordinatorContext<TShard>> shardEvent, bool isRequest = false)
    {
        if (!_abandoned.IsCancellationRequested)
            _mailbox.Post(() => Guard(shardEvent), isRequest);
    }

    /// <summary>Abandons the context if the disk times out before the returned registration is disposed.</summary>
    private CancellationTokenRegistration AbandonOnTimeout(LoadedShard parts) =>
        parts.Partition.TimedOut.UnsafeRegister(static self => ((CoordinatorContext<TShard>)self!).Abandon(), this);

    private void Abandon()
    {
        // Releases the shard if the blocked call ever returns.
        Dispose();
        _abandoned.Cancel();
    }

    /// <summary>Runs an event and reloads the shard if it throws, because it may have left a partial change.</summary>
    private void Guard(Action<CoordinatorContext<TShard>> shardEvent)
    {
        try
        {
            shardEvent(this);
        }
        catch (Exception e)
        {
            _environment.Logger.EventFailed(e, _topicPartition);
            Reload();
        }
    }

    private void Execute<T>(Func<TShard, CoordinatorResult<T>> operation, ParkedReply<T> reply, Action<LoadedShard, CoordinatorResult<T>> write)
    {
        if (_state != CoordinatorContextState.Active || _parts is not { } parts)
        {
            reply.TryFail(new KafkaException(_state == CoordinatorContextState.Loading ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.NotCoordinator));
            return;
        }

        parts.Context.NowMs = NowMs;
        parts.Rollback.Checkpoint();
        CoordinatorResult<T> result;
        try
        {
            result = operation(parts.Shard);
        }
        catch (KafkaException e)
        {
            parts.Rollback.UnwindToCheckpoint();
            reply.TryFail(e);
            return;
        }
        catch (Exception e)
        {
            parts.Rollback.UnwindToCheckpoint();
            _environment.RequestLogger.OperationFailed(e, _topicPartition, ErrorCode.UnknownServerError);
            reply.TryFail(e);
            return;
        }

        try
        {
            write(parts, result);
        }
        catch (Exception e)
        {
            _environment.Logger.EventFailed(e, _topicPartition);
            Reload();
            // The reload failed the requests in the batch, but this one may not have been added yet.
            reply.TryFail(new KafkaException(ErrorCode.NotCoordinator));
        }
    }

    private void RunTimedOperation(LoadedShard parts, Func<CoordinatorResult> operation)
    {
        parts.Rollback.Checkpoint();
        CoordinatorResult result;
        try
        {
            result = operation();
        }
        catch (Exception e)
        {
            parts.Rollback.UnwindToCheckpoint();
            _environment.RequestLogger.TimedOperationFailed(e, _topicPartition);
            return;
        }

        Write(parts, result, result.OnCommitted is { } onCommitted ? new DeferredEffect(onCommitted) : null);
    }

    private void OnPause()
    {
        if (_state == CoordinatorContextState.Active && _environment.Options.AppendLingerMs <= 0)
            Guard(static self => self.Flush());
        // Without an open batch there is no append whose failure could revert these changes.
        if (_parts is { Batch: null } parts)
            parts.Rollback.Clear();
        Guard(static self => self.ArmWakeUp());
    }

    private static void OnWakeUp(CoordinatorContext<TShard> self)
    {
        self._wakeUpAtMs = long.MaxValue;
        if (self._state == CoordinatorContextState.Failed && self._retryLoadAtMs <= self.TickMs)
            self.Reload();
        if (self._state != CoordinatorContextState.Active || self._parts is not { } parts)
            return;

        var now = self.TickMs;
        parts.Context.NowMs = self.NowMs;
        self._deferred.FailDue(now);
        if (parts.Batch is { } batch && batch.FlushAtMs <= now)
            self.Flush();
        while (ReferenceEquals(self._parts, parts) && parts.Timers.TryTakeDue(now, out var operation))
            self.RunTimedOperation(parts, operation);
    }

    private void ArmWakeUp()
    {
        var next = _state switch
        {
            CoordinatorContextState.Failed => _retryLoadAtMs,
            CoordinatorContextState.Active when _parts is { } parts => Math.Min(
                Math.Min(parts.Timers.NextWakeMs ?? long.MaxValue, _deferred.NextDeadlineMs ?? long.MaxValue),
                parts.Batch?.FlushAtMs ?? long.MaxValue
            ),
            _ => long.MaxValue,
        };
        if (next >= _wakeUpAtMs)
            return;
        _wakeUpAtMs = next;
        _wakeUp.Change(TimeSpan.FromMilliseconds(Math.Clamp(next - TickMs, 0, MaxWakeUpDelayMs)), Timeout.InfiniteTimeSpan);
    }

    private void Close(CoordinatorContextState state)
    {
        var wasOpen = _parts is not null;
        if (_parts is { } parts)
        {
            _parts = null;
            var failure = new KafkaException(ErrorCode.NotCoordinator);
            if (parts.Batch is { } batch)
            {
                parts.Rollback.Unwind();
                batch.FailAll(failure);
                batch.Dispose();
            }

            _deferred.FailAll(failure);
            parts.Shard.OnUnloaded();
            parts.Partition.Dispose();
        }

        _state = state;
        if (wasOpen)
            _environment.Logger.Unloaded(_topicPartition, _epoch);
    }

    /// <summary>The objects and offsets that are re-created each time the shard is loaded.</summary>
    private sealed class LoadedShard(ICoordinatorPartition partition, CoordinatorShardContext context, TimerQueue timers, RollbackLog rollback, TShard shard)
    {
        public ICoordinatorPartition Partition { get; } = partition;

        public CoordinatorShardContext Context { get; } = context;

        public TimerQueue Timers { get; } = timers;

        public RollbackLog Rollback { get; } = rollback;

        public TShard Shard { get; } = shard;

        /// <summary>The open batch: records that have been replayed but not yet appended.</summary>
        public CoordinatorBatch? Batch { get; set; }

        /// <summary>The log end offset after the last append, excluding the open batch.</summary>
        public long WrittenOffset { get; set; }

        public long CommittedOffset { get; set; }
    }
}
