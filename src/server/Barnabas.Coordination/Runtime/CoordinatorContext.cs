using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Hosts one shard with its log, timers and deferred responses. Public methods are thread-safe and post events to the <see cref="ShardMailbox"/>, which runs
/// all other code serially. Changes are applied before they are committed. A failed operation or append is rolled back, and fails its requests. After any
/// exception that cannot be rolled back, the shard is reloaded from its log.
/// </summary>
internal sealed partial class CoordinatorContext<TShard>
    where TShard : class, ICoordinatorShard
{
    /// <summary>The longest timer delay; <see cref="ITimer"/> rejects delays above 49 days.</summary>
    private const long MaxWakeUpDelayMs = int.MaxValue;

    private static readonly TimeSpan NotificationBackoff = TimeSpan.FromMilliseconds(100);

    private readonly TopicPartition _topicPartition;
    private readonly CoordinatorEnvironment _environment;
    private readonly Func<CoordinatorShardContext, TShard> _createShard;
    private readonly ShardMailbox _mailbox;
    private readonly ITimer _wakeUp;
    private readonly CancellationTokenSource _abandoned = new();

    private volatile CoordinatorContextState _state = CoordinatorContextState.Loading;
    private CancellationTokenSource _unloading;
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
        _unloading = CancellationTokenSource.CreateLinkedTokenSource(_abandoned.Token);
        Unloaded = _unloading.Token;
        _mailbox = new ShardMailbox(environment.Scheduler, OnPause, WakeUpSoon);
        _wakeUp = environment.Time.CreateTimer(
            static self => ((CoordinatorContext<TShard>)self!).PostWakeUp(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    public CoordinatorContextState State => _abandoned.IsCancellationRequested ? CoordinatorContextState.Closed : _state;

    /// <summary>Whether the shard's thread is blocked on a disk that has timed out. The context then rejects all requests and cannot be loaded again.</summary>
    public bool IsAbandoned => _abandoned.IsCancellationRequested;

    /// <summary>
    /// Cancelled when the shard is next unloaded or is abandoned. Every pending request is registered with it, so it gets a response even if an exception has
    /// lost the reference to it.
    /// </summary>
    public CancellationToken Unloaded { get; private set; }

    public ShardStatus Status =>
        new(
            State == CoordinatorContextState.Active,
            IsAbandoned || (_state != CoordinatorContextState.Closed && Volatile.Read(ref _loadBackoffMs) > 0),
            _mailbox.PendingEvent
        );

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

    /// <summary>Reloads the shard after a failure of work that only a new load resumes.</summary>
    public void Reload(Exception cause) => Post(self => self.Recover(cause));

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
        var reply = new ParkedReply<T>().FailWhen(Unloaded);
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

    private void PostWakeUp()
    {
        try
        {
            Post(OnWakeUp);
        }
        catch (OutOfMemoryException)
        {
            WakeUpSoon();
        }
    }

    /// <summary>Retries a lost notification without allocating. A wake-up checks the high watermark and all deadlines.</summary>
    private void WakeUpSoon() => _wakeUp.Change(NotificationBackoff, Timeout.InfiniteTimeSpan);

    /// <summary>Abandons the context if the disk times out before the returned registration is disposed.</summary>
    private CancellationTokenRegistration AbandonOnTimeout(LoadedShard parts) =>
        parts.Partition.TimedOut.UnsafeRegister(static self => ((CoordinatorContext<TShard>)self!).Abandon(), this);

    private void Abandon()
    {
        try
        {
            // Releases the shard if the blocked call ever returns.
            Dispose();
        }
        finally
        {
            _abandoned.Cancel();
        }
    }

    /// <summary>Runs an event and reloads the shard if it throws, because it may have left a partial change.</summary>
    private void Guard(Action<CoordinatorContext<TShard>> shardEvent)
    {
        try
        {
            shardEvent(this);
            if (_state == CoordinatorContextState.Active)
                _parts?.Context.Memory.Publish();
        }
        catch (Exception e)
        {
            Recover(e);
        }
    }

    private void Execute<T>(Func<TShard, CoordinatorResult<T>> operation, ParkedReply<T> reply, Action<LoadedShard, CoordinatorResult<T>> write)
    {
        // The request failed while it was queued, and its buffers may have been released.
        if (reply.IsCompleted)
            return;

        if (_state != CoordinatorContextState.Active || _parts is not { } parts)
        {
            reply.TryFail(new KafkaException(_state == CoordinatorContextState.Loading ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.NotCoordinator));
            return;
        }

        parts.Context.NowMs = NowMs;
        parts.Context.HasUntrackedChanges = false;
        parts.Rollback.Checkpoint();
        CoordinatorResult<T> result;
        try
        {
            result = operation(parts.Shard);
            FailurePoint.Reach("coordinator.operation");
        }
        catch (KafkaException e)
        {
            parts.Rollback.UnwindToCheckpoint();
            reply.TryFail(e);
            return;
        }
        // Avoid a reload if possible: a client could repeat its request, and each reload interrupts the shard's other clients.
        catch (Exception e) when (!parts.Context.HasUntrackedChanges)
        {
            parts.Rollback.UnwindToCheckpoint();
            _environment.RequestLogger.OperationFailed(e, _topicPartition, CoordinatorErrors.ToClientError(e));
            reply.TryFail(e is OutOfMemoryException ? CoordinatorErrors.Wrap(e) : e);
            return;
        }

        write(parts, result);
    }

    /// <summary>Runs a timer's operation. An unexpected exception reloads the shard, because only a load schedules the timer again.</summary>
    private void RunTimedOperation(LoadedShard parts, Func<CoordinatorResult> operation)
    {
        parts.Rollback.Checkpoint();
        CoordinatorResult result;
        try
        {
            FailurePoint.Reach("coordinator.timer");
            result = operation();
        }
        catch (KafkaException e)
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
        ArmWakeUp();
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
        self.Advance(parts, parts.Partition.HighWatermark);
        parts.Deferred.FailDue(now);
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
                Math.Min(parts.Timers.NextWakeMs ?? long.MaxValue, parts.Deferred.NextDeadlineMs ?? long.MaxValue),
                parts.Batch?.FlushAtMs ?? long.MaxValue
            ),
            _ => long.MaxValue,
        };
        if (next >= _wakeUpAtMs)
            return;
        _wakeUpAtMs = next;
        _wakeUp.Change(TimeSpan.FromMilliseconds(Math.Clamp(next - TickMs, 0, MaxWakeUpDelayMs)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>The objects and offsets that are re-created each time the shard is loaded.</summary>
    private sealed class LoadedShard(ICoordinatorPartition partition, CoordinatorShardContext context, TimerQueue timers, RollbackLog rollback, TShard shard)
    {
        public ICoordinatorPartition Partition { get; } = partition;

        public CoordinatorShardContext Context { get; } = context;

        public TimerQueue Timers { get; } = timers;

        public RollbackLog Rollback { get; } = rollback;

        public TShard Shard { get; } = shard;

        public DeferredReplyQueue Deferred { get; } = new();

        /// <summary>The open batch: records that have been replayed but not yet appended.</summary>
        public CoordinatorBatch? Batch { get; set; }

        /// <summary>The log end offset after the last append, excluding the open batch.</summary>
        public long WrittenOffset { get; set; }

        public long CommittedOffset { get; set; }
    }
}
