using Barnabas.Protocol.Threading;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>One started connector or task instance. Checks the order of its callbacks, and injects the faults of its connector into them.</summary>
internal sealed class PluginInstance
{
    // The worker's timer for the graceful timeout starts shortly after it cancels the task.
    private static readonly TimeSpan AbandonmentMargin = TimeSpan.FromMilliseconds(50);

    private readonly string _name;
    private Callback? _inProgress;
    private long? _stopRequestedAt;

    /// <param name="host">The process that runs the instance.</param>
    /// <param name="model">Its connector.</param>
    /// <param name="task">The task number, or null for a connector instance.</param>
    /// <param name="configuration">Identifies the connector configuration, or the set of task configurations.</param>
    internal PluginInstance(PluginHost host, ConnectorModel model, int? task, string configuration)
    {
        (Host, Model, TaskNumber, Configuration) = (host, model, task, configuration);
        _name = $"{model.Name}{(task is null ? "" : $"-{task}")}#{model.Instances.Count} ({configuration})";
        model.Add(this);
    }

    internal PluginHost Host { get; }

    internal ConnectorModel Model { get; }

    internal int? TaskNumber { get; }

    internal string Configuration { get; }

    /// <summary>Whether StartAsync has returned normally.</summary>
    internal bool HasStarted { get; private set; }

    /// <summary>Whether the process is alive and StopAsync has not completed.</summary>
    internal bool IsAlive => !Host.Process.IsDead && !IsStopped;

    /// <summary>Whether the graceful timeout has expired since the task was cancelled, so that its worker may replace it.</summary>
    internal bool IsOverdue => Trial.World.Now - _stopRequestedAt >= Trial.Settings.GracefulTimeout.Ticks;

    /// <summary>Whether the worker has had the time to abandon the overdue task.</summary>
    internal bool IsAbandoned { get; private set; }

    /// <summary>Requests new task configurations; null for a task.</summary>
    internal Action? RequestTaskReconfiguration { get; init; }

    private bool IsStopped { get; set; }

    private ConnectTrial Trial => Host.Trial;

    public override string ToString() => $"{_name} on {Host.Worker}";

    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        Tell("starts");
        if (TaskNumber is not null)
            cancellationToken.UnsafeRegister(_ => OnStopRequested(), null);
        await CallAsync(Callback.Start, cancellationToken);
        HasStarted = true;
    }

    internal async Task StopAsync()
    {
        try
        {
            await CallAsync(Callback.Stop, CancellationToken.None);
        }
        finally
        {
            IsStopped = true;
            Tell("has stopped");
        }
    }

    /// <summary>Runs an asynchronous callback: first its fault, if any, and then its work.</summary>
    internal async Task CallAsync(Callback callback, CancellationToken cancellationToken, Func<Task>? work = null)
    {
        var fault = Enter(callback);
        _inProgress = callback;
        try
        {
            if (fault is not null)
                await InjectAsync(callback, fault.Value, cancellationToken);
            if (work is not null)
                await work();
        }
        finally
        {
            _inProgress = null;
        }
    }

    /// <summary>Runs a synchronous callback, which can throw but cannot block the simulation's only thread.</summary>
    internal void Call(Callback callback)
    {
        if (Enter(callback) == PluginFault.Throws)
            throw NewException(callback);
    }

    internal void Require(bool condition, string otherwise)
    {
        if (!condition)
            Trial.Fail(Invariant.PluginLifecycle, $"{this}: {otherwise}");
    }

    internal void Tell(string what) => Trial.World.LogEvent(Host.Process.Name, $"plugin {_name} {what}");

    private PluginFault? Enter(Callback callback)
    {
        Require(_inProgress is null, $"{callback} was called during {_inProgress}");
        Require(!IsStopped, $"{callback} was called after Stop");
        Require(HasStarted || callback is Callback.Start or Callback.Stop, $"{callback} was called although Start failed");
        return Trial.IsOver ? null : Model.Misbehavior.Next(callback);
    }

    private async Task InjectAsync(Callback callback, PluginFault fault, CancellationToken cancellationToken)
    {
        if (fault == PluginFault.Throws)
            throw NewException(callback);
        Tell($"{fault} in {callback}");
        Model.BeginBlock(this);
        try
        {
            var graceful = Trial.Settings.GracefulTimeout;
            await (
                fault switch
                {
                    PluginFault.IsSlow => Task.Delay(graceful * (0.3 + (0.65 * Trial.Random.NextDouble())), Host.Process.Time, CancellationToken.None),
                    PluginFault.Blocks => Task.Delay(graceful * (1.2 + (3 * Trial.Random.NextDouble())), Host.Process.Time, CancellationToken.None),
                    PluginFault.Hangs => Trial.FaultsEnded,
                    _ => Trial.FaultsEnded.Joined().WaitAsync(cancellationToken),
                }
            );
        }
        finally
        {
            Model.EndBlock(this);
            Tell($"continues {callback}");
        }
    }

    private Exception NewException(Callback callback)
    {
        var error = Model.Misbehavior.NewException();
        Tell($"throws {error.GetType().Name} in {callback}");
        return error;
    }

    // The timers belong to the worker's process, so that a pause delays them like the worker's own.
    private void OnStopRequested()
    {
        _stopRequestedAt = Trial.World.Now;
        Trial.Run(Host.Process, async () =>
        {
            await Task.Delay(Trial.Settings.GracefulTimeout, Host.Process.Time);
            await Task.Delay(AbandonmentMargin, Host.Process.Time);
            IsAbandoned = true;
        });
    }
}
