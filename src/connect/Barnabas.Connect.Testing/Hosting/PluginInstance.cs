using System.Globalization;

namespace Barnabas.Connect.Testing.Hosting;

/// <summary>
/// Observes the calls to one connector or task without changing their order or thread. After a crash, no call reaches the plugin or returns to the
/// worker. Thread-safe.
/// </summary>
internal sealed class PluginInstance(string name, bool isTask, Func<Task> stop, PluginMonitor monitor, CancellationToken crashed)
{
    private const string Start = "StartAsync";
    private const string Stop = "StopAsync";

    private readonly Lock _gate = new();
    private readonly List<Call> _calls = [];
    private volatile bool _isRunning;
    private volatile bool _isStopCalled;

    public string Name => name;

    public bool IsTask => isTask;

    public bool IsCrashed => crashed.IsCancellationRequested;

    /// <summary>Whether StartAsync has succeeded and StopAsync has not been called.</summary>
    public bool IsRunning => _isRunning && !_isStopCalled;

    /// <summary>Describes a call that is exceeding the stop timeout, or null if there is none.</summary>
    public string? Overdue => IsCrashed ? null : Calls.Select(OverdueMessage).FirstOrDefault(message => message is not null);

    public IEnumerable<string> CallsInProgress => Calls.Select(call => $"{name}.{call.Callback}");

    private Call[] Calls
    {
        get
        {
            lock (_gate)
                return [.. _calls];
        }
    }

    /// <summary>A task that never completes. It is not shared, so that its waiters can be collected.</summary>
    public static Task Never() => new TaskCompletionSource().Task;

    public Task StartAsync(Func<CancellationToken, Task> start, CancellationToken cancellationToken)
    {
        monitor.Add(this);
        return CallAsync(
            Start,
            async token =>
            {
                await start(token);
                _isRunning = true;
            },
            cancellationToken
        );
    }

    public Task StopAsync() => CloseAsync(Stop, async () =>
        {
            _isStopCalled = true;
            try
            {
                await stop();
            }
            catch (Exception error)
            {
                monitor.Report($"{name}.{Stop} threw {error}");
                throw;
            }
        });

    /// <summary>Runs a plugin callback that takes no cancellation token. The stop timeout starts when the callback starts.</summary>
    public Task CloseAsync(string callback, Func<Task> call) => CallAsync(callback, _ => call(), new CancellationToken(canceled: true));

    public Task CallAsync(string callback, Func<CancellationToken, Task> call, CancellationToken cancellationToken) =>
        CallAsync(
            callback,
            async token =>
            {
                await call(token);
                return true;
            },
            cancellationToken
        );

    public async Task<T> CallAsync<T>(string callback, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var current = new Call(callback, isCancellable: !cancellationToken.IsCancellationRequested);
        lock (_gate)
            _calls.Add(current);
        var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, crashed);
        using var registration = cancellationToken.Register(current.StartDeadline);
        try
        {
            crashed.ThrowIfCancellationRequested();
            return await call(linked.Token);
        }
        finally
        {
            // A plugin may keep the token of StartAsync for its background work.
            if (callback != Start)
                linked.Dispose();
            if (!IsCrashed && OverdueMessage(current) is { } overdue)
                monitor.Report(overdue);
            lock (_gate)
                _calls.Remove(current);
            current.Ended.SetResult();
            if (callback == Stop && _isStopCalled)
                monitor.Remove(this);
            if (IsCrashed)
                await Never();
        }
    }

    /// <summary>After a crash, waits for the cancelled calls and stops the plugin.</summary>
    public async Task ReleaseAsync()
    {
        await Task.WhenAll(Calls.Select(call => call.Ended.Task));
        if (!_isStopCalled)
            await stop();
    }

    private string? OverdueMessage(Call call) =>
        call.SinceDeadlineStart > monitor.StopTimeout
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"{name}.{call.Callback} did not return within {monitor.StopTimeout.TotalMilliseconds} ms{(call.IsCancellable ? " of its cancellation" : "")}."
            )
            : null;

    private sealed class Call(string callback, bool isCancellable)
    {
        private long _deadlineStart;

        public string Callback => callback;

        public bool IsCancellable => isCancellable;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan? SinceDeadlineStart => Volatile.Read(ref _deadlineStart) is var start and not 0 ? TimeProvider.System.GetElapsedTime(start) : null;

        public void StartDeadline() => Volatile.Write(ref _deadlineStart, TimeProvider.System.GetTimestamp());
    }
}
