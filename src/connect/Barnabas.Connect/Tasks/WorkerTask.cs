using Barnabas.Client.Networking;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Threading;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Runs one task instance through its lifecycle and reports its status. The task's loop runs on plugin threads and owns the plugin and the clients.
/// The public methods are thread-safe. Only <see cref="Stopping"/> means shutdown: any other exception or cancellation fails the task.
/// </summary>
internal abstract class WorkerTask
{
    private static readonly TimeSpan AbandonTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ClientCheckPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromSeconds(2);

    private readonly ITaskListener _listener;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake;
    private readonly StallWatchdog _watchdog;
    private readonly CountsThrottle _throttle = new();

    // Also held while the listener is called, so that the last report is the current one.
    private readonly Lock _gate = new();
    private volatile Phase _phase;
    private volatile bool _isPaused;
    private volatile bool _isStopRequested;
    private volatile Exception? _failure;
    private Exception? _failureToReport;
    private (long RequestedAt, TimeSpan Limit)? _stop;
    private (RunState State, Waiting? Waiting)? _reported;
    private string? _progress;
    private string? _difference;
    private Task _loop = Task.CompletedTask;

    /// <summary>Creates the task. Nothing runs before <see cref="Start"/>.</summary>
    protected WorkerTask(ConnectorTaskId id, ITaskListener listener, TimeProvider time, ILogger logger)
    {
        Id = id;
        _listener = listener;
        Time = time;
        Logger = logger;
        Records = new RecordLedger(time);
        Waits = new WaitReport($"Task {id}", time, logger, ReportWaiting);
        _wake = new Signal(time);
        _watchdog = new StallWatchdog(time, OnStall);
    }

    // A task only moves down this list, except between Running and Paused. The last two phases are final.
    private enum Phase
    {
        Created,
        Starting,
        Running,
        Paused,
        Closing,
        Ended,
        Abandoned,
    }

    /// <summary>The task's id.</summary>
    public ConnectorTaskId Id { get; }

    /// <summary>Runs before the task's work, and fails the task if its clients cannot connect. Set before <see cref="Start"/>.</summary>
    internal Func<CancellationToken, Task>? VerifyAccess { get; set; }

    /// <summary>The services for the plugin's context; null if the task was created without a worker. Set before <see cref="Start"/>.</summary>
    internal PluginServices? Services { get; set; }

    /// <summary>The task's share of the memory budget, for the plugin's context.</summary>
    private protected TaskMemory Memory => field ??= Services is { Memory: { } share } services ? new(share, services.Clients.Memory) : TaskMemory.Unlimited;

    /// <summary>Stores the task's losses; null if the task runs without a herder. Set before <see cref="Start"/>.</summary>
    internal ILossLedger? Losses { get; set; }

    /// <summary>The task's record counts.</summary>
    internal RecordLedger Records { get; }

    /// <summary>Whether the task did not stop in time. An abandoned task must not write or commit anything.</summary>
    private protected bool IsAbandoned => _phase == Phase.Abandoned;

    /// <summary>The connections of the task's Kafka clients. Read by a timer.</summary>
    private protected virtual IEnumerable<ClusterClient> Clients => [];

    /// <summary>A problem that would block the task's loop until the task is restarted, or null. Read by a timer.</summary>
    private protected virtual string? FatalProblem => null;

    /// <summary>The clock.</summary>
    protected TimeProvider Time { get; }

    /// <summary>Explains the authorization errors of the task's clients.</summary>
    private protected Denials Denials => field ??= new(Time);

    /// <summary>The task's logger.</summary>
    protected ILogger Logger { get; }

    /// <summary>Cancelled when the task must stop.</summary>
    protected CancellationToken Stopping => _stopping.Token;

    /// <summary>The time until the task is abandoned, or null if no stop was requested or the stop has no timeout.</summary>
    private protected TimeSpan? UntilAbandoned
    {
        get
        {
            lock (_gate)
                return _stop is var (requestedAt, limit) ? TimeSpan.FromTicks(Math.Max(0, (limit - Time.GetElapsedTime(requestedAt)).Ticks)) : null;
        }
    }

    /// <summary>The source of <c>waits_for</c> in the task's status.</summary>
    private protected WaitReport Waits { get; }

    /// <summary>Whether the target state is paused.</summary>
    protected bool IsPaused => _isPaused;

    /// <summary>The plugin's task.</summary>
    protected abstract ConnectTask Inner { get; }

    /// <summary>Starts the task's loop. Does nothing if the task was already started or stopped.</summary>
    public void Start(TargetState target)
    {
        lock (_gate)
        {
            if (_phase != Phase.Created)
                return;
            _isPaused = target == TargetState.Paused;
            _phase = Phase.Starting;
            _loop = PluginThreads.RunAsync(RunAsync);
        }
    }

    /// <summary>Pauses or resumes the task.</summary>
    public void SetTarget(TargetState target)
    {
        var isPaused = target == TargetState.Paused;
        if (Interlocked.Exchange(ref _isPaused, isPaused) == isPaused)
            return;
        Wake();
        OnTargetChanged();
    }

    /// <summary>
    /// Stops the task and waits for it. A task that has not ended within the limit is abandoned: its clients are closed and it reports nothing more.
    /// A task that was not started only releases its clients.
    /// </summary>
    public async Task StopAsync(TimeSpan limit)
    {
        lock (_gate)
            if (limit != Timeout.InfiniteTimeSpan)
                _stop ??= (Time.GetTimestamp(), limit);
        _isStopRequested = true;
        Cancel();
        Start(TargetState.Stopped);
        await _loop.Joined().WaitAsync(limit == Timeout.InfiniteTimeSpan ? limit : TimerLimits.Clamp(limit), Time).Ended();
        if (!TryEnter(Phase.Abandoned))
            return;
        TaskLogMessages.DidNotStop(Logger, Id, limit);
        DisposeServices();
        await ReleaseAsync(() => AbandonAsync().Joined().WaitAsync(AbandonTimeout, Time));
    }

    /// <summary>Runs before <see cref="ExecuteAsync"/> and must not call the plugin. If it throws, the plugin is neither started nor stopped.</summary>
    private protected virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>Starts the plugin's task as its first step, calls <see cref="Started"/>, and works until <see cref="Stopping"/> is cancelled.</summary>
    protected abstract Task ExecuteAsync();

    /// <summary>Releases the task's clients. Called exactly once, even if <see cref="ExecuteAsync"/> was not, and before the plugin is stopped.</summary>
    /// <param name="error">The exception that ended the task, or null.</param>
    protected abstract Task CloseAsync(Exception? error);

    /// <summary>
    /// Closes the clients of a task that did not stop in time. Runs concurrently with the task's loop, must not call plugin code, and must return promptly.
    /// </summary>
    private protected virtual Task AbandonAsync() => Task.CompletedTask;

    /// <summary>Disposes converters and transforms. The last step, after the plugin has stopped; runs even if the plugin was never started.</summary>
    private protected virtual Task DisposePipelineAsync() => Task.CompletedTask;

    /// <summary>Explains an authorization error that has ended the task's loop. Returns null if the client is unknown.</summary>
    private protected virtual string? ExplainDenial(KafkaException error) => null;

    /// <summary>Fails the task from outside its loop, and cancels <see cref="Stopping"/> to end a call that waits. Thread-safe.</summary>
    private protected void Fail(Exception error)
    {
        if (Interlocked.CompareExchange(ref _failure, error, null) is null)
            Cancel();
    }

    /// <summary>Called on the caller's thread when <see cref="IsPaused"/> has changed. Must not block or call plugin code.</summary>
    private protected virtual void OnTargetChanged() { }

    /// <summary>Reports that the task has started or resumed.</summary>
    protected void Started() => TryEnter(_isPaused ? Phase.Paused : Phase.Running);

    /// <summary>
    /// Reports that the task is running, even if a pause has been requested. <see cref="Started"/> would report the task as paused before its loop has seen the
    /// request.
    /// </summary>
    private protected void Running() => TryEnter(Phase.Running);

    /// <summary>Reports that the task has paused.</summary>
    protected void Paused() => TryEnter(Phase.Paused);

    /// <summary>Reports a topic that the task uses.</summary>
    protected void Uses(string topic)
    {
        if (!IsAbandoned)
            _listener.OnTopic(Id, topic);
    }

    /// <summary>Reports the task's description of its progress; null clears it. Thread-safe.</summary>
    private protected void ReportProgress(string? progress)
    {
        lock (_gate)
        {
            if (_phase >= Phase.Ended || progress == _progress)
                return;
            _progress = progress;
            _listener.OnProgress(Id, progress);
        }
    }

    /// <summary>Reports that a replica differs from its source; null clears it. A failed task keeps its last report. Thread-safe.</summary>
    private protected void ReportDifference(string? difference)
    {
        lock (_gate)
        {
            if (_phase >= Phase.Closing || difference == _difference)
                return;
            _difference = difference;
            _listener.OnDifference(Id, difference);
        }
    }

    /// <summary>Adds the task's new losses to its connector's count. Call it before a commit that passes the lost records. Thread-safe.</summary>
    private protected Task StoreLossesAsync() => Losses is not null && Records.TakeLost() is { } lost ? Losses.AddAsync(Id, lost) : Task.CompletedTask;

    /// <summary>Waits while the task is paused, up to a limit.</summary>
    protected async Task PauseAsync(TimeSpan limit)
    {
        if (_isPaused)
            await _wake.WaitAsync(limit, Stopping);
        if (!_isPaused && _phase == Phase.Paused)
            TryEnter(Phase.Running);
    }

    /// <summary>Waits before a retry. Returns early if the target state changes or <see cref="Wake"/> is called.</summary>
    private protected async Task BackOffAsync(TimeSpan delay) => await _wake.WaitAsync(delay, Stopping);

    /// <summary>Ends the current or the next <see cref="PauseAsync"/> or <see cref="BackOffAsync"/>. Thread-safe.</summary>
    private protected void Wake() => _wake.Set();

    /// <inheritdoc cref="StallWatchdog.Watch"/>
    private protected StallWatchdog.Scope Watch(string? reason, object? subject = null, TimeSpan? after = null) => _watchdog.Watch(reason, subject, after);

    /// <summary>Runs one step of the shutdown. A failure is logged, so that the remaining steps still run.</summary>
    private protected async Task ReleaseAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (Exception error)
        {
            TaskLogMessages.CloseFailed(Logger, Id, error.Message, error);
        }
    }

    // A producer retries a rejected login until delivery.timeout.ms, which is unlimited. Only a restart reads a rotated password.
    private void CheckClients()
    {
        if (_isStopRequested || _phase >= Phase.Closing)
            return;
        if (Clients.Select(client => client.PersistentLoginFailure).FirstOrDefault(error => error is not null) is { } rejection)
            Fail(new ConnectException($"The task's login to Kafka keeps failing: {rejection.Message}", rejection));
        else if (FatalProblem is { } problem)
            Fail(new ConnectException(problem));
        else
            Waits.KafkaUnreachable(Clients.Select(client => client.Metadata.DescribeOutage()).FirstOrDefault(outage => outage.Length > 0));
    }

    private void SampleCounts()
    {
        _ = StoreLossesAsync();
        lock (_gate)
        {
            if (_phase < Phase.Closing && Records.Snapshot() is var counts && _throttle.Admit(counts, SamplePeriod))
                _listener.OnCounts(Id, counts, precedesState: false);
        }
    }

    private async Task RunAsync()
    {
        PluginThreads.OnAsyncVoidFailure(error =>
        {
            if (_isStopRequested || _phase >= Phase.Closing)
                TaskLogMessages.CloseFailed(Logger, Id, error.Message, error);
            else
                Fail(error);
        });
        var isPluginStarted = false;
        _watchdog.Start();
        try
        {
            using var checks = Time.CreateTimer(_ => CheckClients(), null, ClientCheckPeriod, ClientCheckPeriod);
            using var samples = Time.CreateTimer(_ => SampleCounts(), null, SamplePeriod, SamplePeriod);
            if (Services is { } services)
                Records.Publish(services.Metrics);
            if (!_isStopRequested && VerifyAccess is not null)
                using (Watch("a connection to Kafka"))
                    await VerifyAccess(Stopping);
            if (!_isStopRequested)
                await PrepareAsync();
            isPluginStarted = !_isStopRequested;
            if (isPluginStarted)
                await ExecuteAsync();
        }
        catch (OperationCanceledException) when (Stopping.IsCancellationRequested)
        {
            // A normal stop.
        }
        catch (KafkaException denial) when (Denials.IsDenial(denial) && ExplainDenial(denial) is { } explanation)
        {
            Interlocked.CompareExchange(ref _failure, new ConnectException(explanation, denial), null);
        }
        catch (Exception failure)
        {
            Interlocked.CompareExchange(ref _failure, failure, null);
        }

        var error = _failure;
        var isFailed = !_isStopRequested;
        if (error is not null && isFailed)
            TaskLogMessages.Failed(Logger, Id, error.Message, error);
        else if (error is not null)
            TaskLogMessages.CloseFailed(Logger, Id, error.Message, error);

        // The loop may have resumed inside a cancellation callback, and the plugin's StopAsync may depend on the remaining callbacks.
        await Task.Yield();
        lock (_gate)
            _failureToReport = isFailed ? error : null;
        TryEnter(Phase.Closing);
        using (Watch("the task's Kafka clients to close"))
            await ReleaseAsync(() => CloseAsync(error));
        if (isPluginStarted)
            using (Watch("the task's StopAsync call to return"))
                await ReleaseAsync(() => Inner.StopAsync());
        using (Watch("the converters and transforms to be disposed"))
            await ReleaseAsync(DisposePipelineAsync);
        await StoreLossesAsync();
        DisposeServices();
        TryEnter(Phase.Ended);
    }

    private void Cancel() => _ = ReleaseAsync(() => PluginThreads.CancelAsync(_stopping));

    private void DisposeServices()
    {
        _watchdog.Dispose();
        Records.Close();
        Services?.Dispose();
    }

    private bool TryEnter(Phase next)
    {
        if (_phase == next)
            return false;
        lock (_gate)
        {
            if (_phase >= Phase.Ended || (_phase == Phase.Closing && next < Phase.Closing))
                return false;
            _phase = next;
            if (next == Phase.Running)
                Report(RunState.Running);
            else if (next == Phase.Paused)
                Report(RunState.Paused);
            else if (next == Phase.Ended)
                Report(_failureToReport is null ? RunState.Unassigned : RunState.Failed);
            return true;
        }
    }

    // A failure is normally reported once the task has ended, but a stalled shutdown must not hide it.
    private void OnStall(string? reason)
    {
        Waits.Stalled(reason);
        lock (_gate)
            if (reason is not null && _phase == Phase.Closing && _failureToReport is not null)
                Report(RunState.Failed);
    }

    private void ReportWaiting()
    {
        lock (_gate)
        {
            if (_phase is not (Phase.Starting or Phase.Running or Phase.Closing) || _failureToReport is not null)
                return;
            if (Waits.Current is not null || _reported?.State == RunState.Running)
                Report(RunState.Running);
        }
    }

    private void Report(RunState state)
    {
        var waiting = state == RunState.Running ? Waits.Current : null;
        if (_reported == (state, waiting))
            return;
        _reported = (state, waiting);
        var counts = Records.Snapshot();
        _throttle.OnWritten(counts);
        _listener.OnCounts(Id, counts, precedesState: true);
        _listener.OnState(Id, state, state == RunState.Failed ? _failureToReport : null, waiting);
    }
}
