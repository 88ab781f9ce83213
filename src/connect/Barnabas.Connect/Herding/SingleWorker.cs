using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Herding;

/// <summary>The group of a standalone worker, which is always the leader and runs all connectors and tasks.</summary>
internal sealed class SingleWorker : IWorkerGroup
{
    public WorkerAssignment Assignment { get; } = new(0, IsLeader: true, Work: null, long.MaxValue);

    public string? Problem => null;

    public bool IsLeader => true;

    public string? LeaderUrl => null;

    public bool SignsRequests => false;

    public string? OwnerUrl(string connector) => null;

    public string? OwnerUrl(ConnectorTaskId task) => null;

    public void Start(IWorkerGroupListener listener) => listener.OnAssigned();

    public Task AwaitStableAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void RequestRejoin(string reason)
    {
        // There is no group to rebalance.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
