using Barnabas.Connect;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>A machine that runs a real distributed worker. A worker that cannot reach Kafka at startup is started again, as by a service manager.</summary>
internal sealed class SimulatedWorker
{
    internal const int Port = 8083;

    private readonly ConnectTrial _trial;
    private ConnectNode? _node;
    private long _startedAt;
    private long _pausedAt;
    private long? _isolatedAt;

    internal SimulatedWorker(ConnectTrial trial, int number)
    {
        _trial = trial;
        Machine = trial.Cluster.Network.Add($"worker-{number}");
        Process = trial.World.NewProcess(Machine.Host);
        Process.Kill();
    }

    internal Network.Machine Machine { get; }

    internal SimulatedProcess Process { get; private set; }

    /// <summary>The <c>worker_id</c> in statuses.</summary>
    internal string Id => $"{Machine.Host}:{Port}";

    /// <summary>Whether the worker has started and is not shutting down.</summary>
    internal bool IsServing => _node is not null;

    /// <summary>The time at which the latest pause or isolation ends or ended; null if there was none.</summary>
    internal long? DisturbedUntil { get; private set; }

    /// <summary>For how long this process has been running while cut off from the brokers.</summary>
    internal TimeSpan IsolatedFor =>
        _isolatedAt is { } since && !Process.IsPaused ? TimeSpan.FromTicks(Now - Math.Max(since, Math.Max(_startedAt, _pausedAt))) : TimeSpan.Zero;

    private long Now => _trial.World.Now;

    public override string ToString() => Machine.Host;

    internal void Start()
    {
        if (!Process.IsDead)
            return;
        Tell("starts");
        var process = Process = _trial.World.NewProcess(Machine.Host);
        var config = WorkerConfig.Distributed(_trial.Settings.WorkerProperties(Machine.Host, _trial.Cluster.BootstrapServers));
        _trial.Run(process, async () =>
        {
            try
            {
                var plugins = new PluginHost(_trial, this, process).Catalog();
                _node = await ConnectNode.StartAsync(config, plugins, _trial.Client(process), new SimulatedHttp(Machine), CancellationToken.None);
                _startedAt = Now;
            }
            catch (Exception error) when (error is ConnectException or KafkaException or TimeoutException && _trial.WasDisturbed)
            {
                Tell($"failed to start: {error.Message}");
                Exit(restartAfter: TimeSpan.FromSeconds(1));
            }
        });
    }

    internal void Kill(TimeSpan restartAfter)
    {
        if (Process.IsDead)
            return;
        Tell("is killed");
        Exit(restartAfter);
    }

    internal void StopGracefully(TimeSpan restartAfter)
    {
        if (_node is not { } node)
            return;
        Tell("shuts down");
        _node = null;
        _trial.Run(Process, async () =>
        {
            await node.DisposeAsync();
            Tell("has shut down");
            Exit(restartAfter);
        });
    }

    internal void Pause(TimeSpan duration)
    {
        if (Process.IsDead || Process.IsPaused)
            return;
        Tell($"is paused for {duration.TotalSeconds:0.0} s");
        var process = Process;
        process.Pause();
        Disturb(duration);
        _trial.World.After(duration, () =>
        {
            Tell("resumes");
            _pausedAt = Now;
            process.Resume();
        });
    }

    /// <summary>Cuts the worker off from the brokers, the other workers or both. Users can still reach it.</summary>
    internal void Isolate(TimeSpan duration, bool fromBrokers, bool fromWorkers)
    {
        var network = _trial.Cluster.Network;
        if (network.HasCuts)
            return;
        Tell($"is isolated for {duration.TotalSeconds:0.0} s (from brokers: {fromBrokers}, from workers: {fromWorkers})");
        foreach (var node in fromBrokers ? _trial.Cluster.Nodes : [])
            network.Cut(Machine, node.Machine);
        foreach (var other in _trial.Workers.Where(other => fromWorkers && other != this))
            network.Cut(Machine, other.Machine);
        if (fromBrokers)
            _isolatedAt = Now;
        Disturb(duration);
        _trial.World.After(duration, () =>
        {
            Tell("is reachable again");
            _isolatedAt = null;
            network.Heal();
        });
    }

    /// <summary>Records that the worker may not hear from its group for a time.</summary>
    internal void Disturb(TimeSpan duration) => DisturbedUntil = Math.Max(DisturbedUntil ?? 0, Now + duration.Ticks);

    private void Exit(TimeSpan restartAfter)
    {
        _node = null;
        Process.Kill();
        Machine.EndProcess();
        _trial.World.After(restartAfter, Start);
    }

    private void Tell(string what) => _trial.World.LogEvent(Machine.Host, what);
}
