using Barnabas.Connect.Stores;

namespace Barnabas.Connect.Herding.State;

/// <summary>
/// Decides what runs on this worker. It has no I/O, clock or lock, and never calls plugin code. Events only record facts in <see cref="Connectors"/> and
/// <see cref="Tasks"/>; each <see cref="Step"/> compares these facts with the latest configuration and assignment. The result is therefore the same if
/// intermediate configurations are missed. Not thread-safe.
/// </summary>
internal sealed class HerderStateMachine
{
    private readonly List<HerderAction> _actions = [];
    private readonly StatusLedger _statuses;
    private IReadOnlyDictionary<string, ConnectorConfig>? _previous;

    /// <param name="workerId">This worker, as host:port.</param>
    /// <param name="versionOf">Returns the plugin version for a connector's configuration, or null if the plugin is not installed.</param>
    public HerderStateMachine(string workerId, Func<IReadOnlyDictionary<string, string>, string?> versionOf)
    {
        _statuses = new StatusLedger(workerId, versionOf, _actions);
        Connectors = new ConnectorSupervisor(_statuses, _actions);
        Tasks = new TaskSupervisor(_statuses, _actions);
    }

    public ConnectorSupervisor Connectors { get; }

    public TaskSupervisor Tasks { get; }

    /// <summary>The earliest time at which a step is due without any event; null if there is none.</summary>
    public DateTimeOffset? NextDeadline => new[] { Connectors.NextRetry, Tasks.NextRestart }.Min();

    /// <summary>Whether nothing runs on this worker.</summary>
    public bool IsEmpty => Connectors.IsEmpty && Tasks.IsEmpty;

    /// <summary>Whether neither the connector nor any of its tasks is in transition on this worker.</summary>
    public bool IsSettled(string connector) => Connectors.IsSettled(connector) && !Tasks.IsStopping(connector);

    /// <summary>Restarts the part of a connector that runs on this worker (KIP-745).</summary>
    public void Restart(RestartRequest request)
    {
        Connectors.Restart(request.Connector, request.OnlyFailed);
        if (request.IncludeTasks)
            Tasks.Restart(task => task.Connector == request.Connector, request.OnlyFailed);
    }

    /// <summary>Returns the actions that reconcile this worker with the view.</summary>
    /// <param name="view">The configuration and the assignment.</param>
    /// <param name="stored">The statuses to check and correct, read before the view; null to skip the check.</param>
    public IReadOnlyList<HerderAction> Step(ClusterView view, IReadOnlyDictionary<StatusKey, Tasks.Status>? stored)
    {
        if (HasWorkChanged(view.Config.Connectors))
            _actions.Add(new RequestRejoin("connectors or tasks were added, changed or removed"));
        Tasks.Step(view);
        Connectors.Step(view);
        if (stored is not null)
            _statuses.Audit(view, stored);
        HerderAction[] actions = [.. _actions];
        _actions.Clear();
        return actions;
    }

    private bool HasWorkChanged(IReadOnlyDictionary<string, ConnectorConfig> current)
    {
        var previous = _previous ?? current;
        _previous = current;
        return !ReferenceEquals(previous, current)
            && (
                previous.Count != current.Count
                || current.Any(entry => !previous.TryGetValue(entry.Key, out var old) || !ReferenceEquals(old.Tasks, entry.Value.Tasks))
            );
    }
}
