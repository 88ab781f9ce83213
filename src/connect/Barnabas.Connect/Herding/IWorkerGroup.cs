using Barnabas.Connect.Distributed;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Herding;

/// <summary>The worker group as one member sees it. Thread-safe.</summary>
internal interface IWorkerGroup : IAsyncDisposable
{
    /// <summary>A consistent snapshot of this worker's assignment.</summary>
    WorkerAssignment Assignment { get; }

    /// <summary>Why this worker cannot currently take part in the group, as a sentence; null if it can.</summary>
    string? Problem { get; }

    /// <summary>Whether this worker is the leader, which writes the configurations.</summary>
    bool IsLeader { get; }

    /// <summary>The URL of the leader's REST API; null if no leader is known.</summary>
    string? LeaderUrl { get; }

    /// <summary>Whether requests between workers are signed.</summary>
    bool SignsRequests { get; }

    /// <summary>The URL of the worker that runs the connector; null if it is unassigned or this worker is not the leader.</summary>
    string? OwnerUrl(string connector);

    /// <summary>The URL of the worker that runs the task; null if it is unassigned or this worker is not the leader.</summary>
    string? OwnerUrl(ConnectorTaskId task);

    /// <summary>Joins the group in the background.</summary>
    void Start(IWorkerGroupListener listener);

    /// <summary>Completes when no rebalance is in progress.</summary>
    /// <exception cref="RestException">The rebalance takes too long (409).</exception>
    Task AwaitStableAsync(CancellationToken cancellationToken);

    /// <summary>Starts a rebalance.</summary>
    void RequestRejoin(string reason);
}

/// <summary>Receives this worker's assignments. The group makes one call at a time.</summary>
internal interface IWorkerGroupListener
{
    /// <summary>Completes when the revoked connectors and tasks have stopped and their statuses are written.</summary>
    Task OnRevokedAsync(IReadOnlySet<string> connectors, IReadOnlySet<ConnectorTaskId> tasks);

    /// <summary>Stops the tasks whose configurations have been replaced, before the worker joins the group. Completes in bounded time.</summary>
    /// <returns>The configuration to join with: no task of an earlier configuration still runs on this worker.</returns>
    Task<ClusterConfigState> OnJoiningAsync();

    /// <summary>The assignment or the leader has changed.</summary>
    void OnAssigned();
}

/// <summary>The work that the group has assigned to this worker. Immutable.</summary>
/// <param name="Generation">The group's generation; 0 outside a group.</param>
/// <param name="IsLeader">Whether this worker is the leader.</param>
/// <param name="Work">The connectors and tasks to run; null for a standalone worker, which runs everything.</param>
/// <param name="ConfigOffset">The config offset of the last successful rebalance: all members have stopped the tasks that were replaced up to it.</param>
internal sealed record WorkerAssignment(int Generation, bool IsLeader, ConnectorsAndTasks? Work, long ConfigOffset)
{
    /// <summary>On the leader: the work of departed workers that stays unassigned until the scheduled rebalance.</summary>
    public ConnectorsAndTasks Lost { get; init; } = ConnectorsAndTasks.Empty;

    public bool Owns(string connector) => Work?.Connectors.Contains(connector) != false;

    public bool Owns(ConnectorTaskId task) => Work?.Tasks.Contains(task) != false;
}
