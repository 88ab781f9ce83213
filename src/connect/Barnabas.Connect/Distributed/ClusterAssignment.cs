namespace Barnabas.Connect.Distributed;

/// <summary>The result of one round of assignment, by member ID. Immutable.</summary>
/// <param name="Added">The work that each worker must start.</param>
/// <param name="Revoked">The work that each worker must stop.</param>
/// <param name="All">The work that each worker holds afterwards.</param>
/// <param name="DelayMs">The time until all workers must rejoin; 0 if no rebalance is scheduled.</param>
internal sealed record ClusterAssignment(
    IReadOnlyDictionary<string, ConnectorsAndTasks> Added,
    IReadOnlyDictionary<string, ConnectorsAndTasks> Revoked,
    IReadOnlyDictionary<string, ConnectorsAndTasks> All,
    int DelayMs
)
{
    /// <summary>The work of departed workers that stays unassigned until the scheduled rebalance.</summary>
    public ConnectorsAndTasks Lost { get; init; } = ConnectorsAndTasks.Empty;
}
