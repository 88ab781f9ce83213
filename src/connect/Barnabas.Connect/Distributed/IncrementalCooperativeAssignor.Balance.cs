using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Distributed;

// Load balancing. Consecutive rounds that revoke work back off exponentially, to prevent rebalance storms (KAFKA-12495).
internal sealed partial class IncrementalCooperativeAssignor
{
    private const int BackoffBase = 40;

    private int _consecutiveRevocations;
    private long? _revokeAtMs;

    // Removes surplus work from the workers, or returns the delay after which a round may do so.
    private int Balance(ConnectorsAndTasks configured, List<WorkerLoad> workers, long nowMs)
    {
        var surplus = Surplus(configured, workers);
        if (surplus.Count > 0 && _consecutiveRevocations > 0)
        {
            _revokeAtMs ??= nowMs + (long)Math.Min(maxDelayMs, Math.Pow(BackoffBase, _consecutiveRevocations));
            if (_revokeAtMs > nowMs)
                return (int)(_revokeAtMs - nowMs);
        }

        _revokeAtMs = null;
        _consecutiveRevocations = surplus.Count == 0 ? 0 : _consecutiveRevocations + 1;
        foreach (var worker in workers)
            worker.Remove(surplus.GetValueOrDefault(worker.Worker, ConnectorsAndTasks.Empty));
        return 0;
    }

    private static Dictionary<string, ConnectorsAndTasks> Surplus(ConnectorsAndTasks configured, List<WorkerLoad> workers)
    {
        if (configured.IsEmpty || workers.TrueForAll(worker => worker.IsEmpty))
            return [];
        var connectors = Surplus(configured.Connectors.Count, workers, worker => worker.Connectors);
        var tasks = Surplus(configured.Tasks.Count, workers, worker => worker.Tasks);
        return connectors
            .Keys.Union(tasks.Keys)
            .ToDictionary(
                worker => worker,
                worker => new ConnectorsAndTasks(
                    connectors.TryGetValue(worker, out var itsConnectors) ? itsConnectors : Array.Empty<string>(),
                    tasks.TryGetValue(worker, out var itsTasks) ? itsTasks : Array.Empty<ConnectorTaskId>()
                )
            );
    }

    // The loads of two workers may differ by at most one.
    private static Dictionary<string, IReadOnlyList<T>> Surplus<T>(int total, List<WorkerLoad> workers, Func<WorkerLoad, IReadOnlyCollection<T>> holds)
    {
        var least = total / workers.Count;
        var extras = total % workers.Count;
        var withLeast = workers.Count(worker => holds(worker).Count == least);
        var withExtra = workers.Count(worker => holds(worker).Count == least + 1);
        if (withExtra == extras && withLeast + withExtra == workers.Count)
            return [];
        var surplus = new Dictionary<string, IReadOnlyList<T>>();
        foreach (var worker in workers)
        {
            var count = holds(worker).Count;
            if (count <= least)
                continue;
            var allowed = least;
            if (extras > 0)
            {
                extras--;
                allowed++;
            }

            if (count > allowed)
                surplus[worker.Worker] = [.. holds(worker).Skip(allowed)];
        }

        return surplus;
    }
}
