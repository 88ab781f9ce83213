using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Herding.State;

/// <summary>
/// The lifecycle of the connectors that are assigned to this worker: Idle, Starting, Running or Failed, Stopping, and Idle again. A new instance starts only
/// after the previous one has stopped or was abandoned. Part of <see cref="HerderStateMachine"/>.
/// </summary>
internal sealed class ConnectorSupervisor(StatusLedger statuses, List<HerderAction> actions)
{
    private readonly Dictionary<string, Entry> _entries = [];
    private long _instances;

    private enum Phase
    {
        Idle,
        Starting,
        Running,
        Failed,
        Stopping,
    }

    public bool IsEmpty => _entries.Count == 0;

    public DateTimeOffset? NextRetry { get; private set; }

    public bool Contains(string name) => _entries.ContainsKey(name);

    /// <summary>Whether a connector is in a stable state. A starting connector counts as settled once it has reported a wait reason.</summary>
    public bool IsSettled(string name) =>
        !_entries.TryGetValue(name, out var entry)
        || entry.Phase switch
        {
            Phase.Starting => entry.Waiting is not null,
            Phase.Stopping => false,
            Phase.Idle => true,
            _ => !entry.Tasks.IsBusy,
        };

    public void Restart(string name, bool onlyFailed)
    {
        if (_entries.TryGetValue(name, out var entry) && (!onlyFailed || entry.Trace is not null))
            entry.IsRestartRequested = true;
    }

    public void OnStarted(ConnectorInstance instance)
    {
        if (Find(instance) is not { Phase: Phase.Starting } entry)
            return;
        entry.Phase = Phase.Running;
        entry.Stall = null;
    }

    /// <summary>Records that a connector has failed. It is restarted after a backoff unless the restart policy is null.</summary>
    public void OnFailed(ConnectorInstance instance, string trace, RestartPolicy? policy, DateTimeOffset now)
    {
        if (Find(instance) is not { Phase: Phase.Starting or Phase.Running } entry)
            return;
        entry.Phase = Phase.Failed;
        entry.Restart = policy?.Schedule(entry.Attempts, entry.StartedAt, now);
        entry.Failure = trace + entry.Restart?.Note;
        if (entry.Restart is { } restart)
            actions.Add(new LogRestartScheduled($"Connector {instance.Name}", restart.Time - now, restart.Attempt));
    }

    /// <summary>Records the wait reason that the connector reported, or clears it if null.</summary>
    public void OnWaiting(ConnectorInstance instance, Waiting? waiting) => Find(instance)?.ReportedWait = waiting;

    /// <summary>Records that a call to the connector has stalled, or clears the stall if null.</summary>
    public void OnStalled(ConnectorInstance instance, Waiting? stall) => Find(instance)?.Stall = stall;

    public void OnStopped(ConnectorInstance instance) => Find(instance)?.Phase = Phase.Idle;

    /// <summary>
    /// Returns the task configuration tracker of a connector instance, so that action results can be reported to it. Returns null if the instance has been
    /// replaced.
    /// </summary>
    public TaskConfigTracker? TasksOf(ConnectorInstance instance) => Find(instance)?.Tasks;

    public void Step(ClusterView view)
    {
        NextRetry = null;
        foreach (var name in view.Config.Connectors.Keys)
            if (view.Assignment.Owns(name) && !_entries.ContainsKey(name))
                _entries[name] = new Entry { Instance = new ConnectorInstance(name, -1) };
        foreach (var (name, entry) in _entries)
        {
            var config = view.Assignment.Owns(name) ? view.Config.Connectors.GetValueOrDefault(name) : null;
            if (entry.Phase is Phase.Starting or Phase.Running or Phase.Failed && (MustStop(entry, config) || entry.Restart?.Time <= view.Now))
                Stop(entry);
            if (entry.Phase == Phase.Stopping)
                continue;
            if (config is null)
                Remove(name, view);
            else
                Run(entry, config, view);
        }
    }

    // As in Apache Kafka, writing an unchanged configuration restarts the connector, but not its tasks.
    private static bool MustStop(Entry entry, ConnectorConfig? config) =>
        config is null || config.Target == TargetState.Stopped || !ReferenceEquals(entry.Configs, config.Configs) || entry.IsRestartRequested;

    private Entry? Find(ConnectorInstance instance) => _entries.TryGetValue(instance.Name, out var entry) && entry.Instance == instance ? entry : null;

    private void Stop(Entry entry)
    {
        entry.Phase = Phase.Stopping;
        statuses.Suspend(new StatusKey(entry.Instance.Name));
        actions.Add(new StopConnector(entry.Instance));
    }

    private void Remove(string name, ClusterView view)
    {
        _entries.Remove(name);
        statuses.Release(view, new StatusKey(name));
        actions.Add(new ReleaseConnector(name, IsDeleted: !view.Config.Connectors.ContainsKey(name)));
    }

    private void Run(Entry entry, ConnectorConfig config, ClusterView view)
    {
        var key = new StatusKey(entry.Instance.Name);
        if (config.Target == TargetState.Stopped)
        {
            statuses.Report(view, key, RunState.Stopped);
            return;
        }

        if (entry.Phase == Phase.Idle)
            Start(entry, config, view.Now);
        if (entry.Restart?.Time is { } restartAt && !(NextRetry < restartAt))
            NextRetry = restartAt;
        if (entry.Phase != Phase.Starting)
        {
            var canGenerate = entry.Phase == Phase.Running && config.Target == TargetState.Started;
            if (entry.Tasks.Step(entry.Instance, config, canGenerate, view) is { } action)
                actions.Add(action);
            if (entry.Tasks.RetryAt > view.Now && !(NextRetry < entry.Tasks.RetryAt))
                NextRetry = entry.Tasks.RetryAt;
        }

        if (entry.Trace is { } trace)
            statuses.Report(view, key, RunState.Failed, trace);
        else if (entry.Phase == Phase.Starting && entry.Waiting is null && !statuses.Contains(key))
            return;
        else if (config.Target == TargetState.Paused)
            statuses.Report(view, key, RunState.Paused);
        else
            statuses.Report(view, key, RunState.Running, waiting: entry.Waiting);
    }

    private void Start(Entry entry, ConnectorConfig config, DateTimeOffset now)
    {
        var isAutomatic = !entry.IsRestartRequested && ReferenceEquals(entry.Configs, config.Configs);
        entry.Attempts = isAutomatic ? entry.Restart?.Attempt ?? 0 : 0;
        (entry.Restart, entry.StartedAt) = (null, now);
        entry.Instance = entry.Instance with { Number = ++_instances };
        entry.Phase = Phase.Starting;
        entry.Configs = config.Configs;
        entry.IsRestartRequested = false;
        (entry.Failure, entry.ReportedWait, entry.Stall) = (null, null, null);
        entry.Tasks = entry.Tasks.ForNextInstance();
        statuses.Suspend(new StatusKey(entry.Instance.Name));
        actions.Add(new StartConnector(entry.Instance, config.Configs));
    }

    private sealed class Entry
    {
        public required ConnectorInstance Instance { get; set; }

        public Phase Phase { get; set; }

        /// <summary>The configuration that the instance was started with.</summary>
        public IReadOnlyDictionary<string, string>? Configs { get; set; }

        public TaskConfigTracker Tasks { get; set; } = new();

        public bool IsRestartRequested { get; set; }

        public string? Failure { get; set; }

        public DateTimeOffset StartedAt { get; set; }

        /// <summary>The number of automatic restarts in a row before this instance.</summary>
        public int Attempts { get; set; }

        public ScheduledRestart? Restart { get; set; }

        public Waiting? ReportedWait { get; set; }

        public Waiting? Stall { get; set; }

        public string? Trace => Failure ?? Tasks.GenerationFailure;

        public Waiting? Waiting => ReportedWait ?? Stall ?? Tasks.PublishFailure;
    }
}
