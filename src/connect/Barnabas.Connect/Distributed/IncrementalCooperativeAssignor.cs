namespace Barnabas.Connect.Distributed;

/// <summary>
/// Incremental cooperative assignment (KIP-415). Workers keep their work; surplus work is revoked first and assigned in the next round. The work of a departed
/// worker stays unassigned, in case that worker returns, for up to <c>scheduled.rebalance.max.delay.ms</c>. Workers are recognized by their URL, so a worker
/// that returns with a new member ID gets its work back at once. One instance serves one term of leadership. No clock, no I/O, not thread-safe.
/// </summary>
internal sealed partial class IncrementalCooperativeAssignor(int maxDelayMs)
{
    // By worker URL: the work that was last assigned to it, including the lost work of departed workers.
    private Dictionary<string, ConnectorsAndTasks> _previous = [];
    private long? _reassignAtMs;

    /// <summary>Computes one round.</summary>
    /// <param name="configured">All connectors and tasks.</param>
    /// <param name="members">The state that each member joined with, by member ID.</param>
    /// <param name="nowMs">The time in milliseconds of a monotonic clock.</param>
    public ClusterAssignment Assign(ConnectorsAndTasks configured, IReadOnlyDictionary<string, WorkerState> members, long nowMs)
    {
        var held = members.ToDictionary(member => member.Key, member => member.Value.AssignedWork);
        var active = ConnectorsAndTasks.Union(held.Values);
        var unwanted = active.Without(configured).And(Duplicated(held.Values));
        var workers = held.OrderBy(member => member.Key, StringComparer.Ordinal)
            .Select(member => new WorkerLoad(member.Key, member.Value.Without(unwanted)))
            .ToList();

        var lost = ReturnMissingWork(configured.Without(active), workers, members);
        _reassignAtMs = lost.Count == 0 ? null : _reassignAtMs ?? nowMs + maxDelayMs;
        if (_reassignAtMs <= nowMs)
        {
            lost.Clear();
            _reassignAtMs = null;
        }

        var delayMs = _reassignAtMs is { } at ? (int)(at - nowMs) : Balance(configured, workers, nowMs);
        var allLost = ConnectorsAndTasks.Union(lost.Values);
        var unassigned = configured.Without(active).Without(allLost).Without(ConnectorsAndTasks.Union(workers.Select(worker => worker.AssignedWork)));
        Spread(workers, unassigned.Connectors, load => load.Connectors.Count, (load, connector) => load.Add(connector));
        Spread(workers, unassigned.Tasks, load => load.Tasks.Count, (load, task) => load.Add(task));

        var all = workers.ToDictionary(worker => worker.Worker, worker => worker.AssignedWork);
        _previous = lost;
        foreach (var worker in all.GroupBy(member => members[member.Key].Url, member => member.Value))
            _previous[worker.Key] = ConnectorsAndTasks.Union(worker);
        return new ClusterAssignment(
            all.ToDictionary(worker => worker.Key, worker => worker.Value.Without(held[worker.Key])),
            all.ToDictionary(worker => worker.Key, worker => held[worker.Key].Without(worker.Value)),
            all,
            delayMs
        )
        {
            Lost = allLost,
        };
    }

    // Gives work that no member holds to its previous owner, which has restarted, lost its session or missed the last assignment.
    // Returns the work of the owners that are absent.
    private Dictionary<string, ConnectorsAndTasks> ReturnMissingWork(
        ConnectorsAndTasks missing,
        List<WorkerLoad> workers,
        IReadOnlyDictionary<string, WorkerState> members
    )
    {
        var lost = new Dictionary<string, ConnectorsAndTasks>();
        foreach (var (url, previous) in _previous)
        {
            var work = previous.Intersect(missing);
            if (work.IsEmpty)
                continue;
            if (workers.Find(worker => members[worker.Worker].Url == url) is { } owner)
                owner.Add(work);
            else
                lost[url] = work;
        }

        return lost;
    }

    // Work that runs on several workers is revoked from all of them, and assigned in the next round.
    private static ConnectorsAndTasks Duplicated(IReadOnlyCollection<ConnectorsAndTasks> members) =>
        new(Repeated(members.SelectMany(member => member.Connectors)), Repeated(members.SelectMany(member => member.Tasks)));

    private static IEnumerable<T> Repeated<T>(IEnumerable<T> items)
        where T : notnull => items.CountBy(item => item).Where(count => count.Value > 1).Select(count => count.Key);

    // Each item goes to the worker with the lowest load.
    private static void Spread<T>(List<WorkerLoad> workers, IReadOnlySet<T> work, Func<WorkerLoad, int> sizeOf, Action<WorkerLoad, T> add)
    {
        foreach (var item in work)
            add(workers.MinBy(sizeOf)!, item);
    }
}
