using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Stores;

/// <summary>Tracks the task configuration records in the config topic that have no tombstone. Thread-safe.</summary>
internal sealed class TaskRecordIndex
{
    private readonly Lock _gate = new();

    // By connector and task: the task count of the last commit record that follows the task's record, or null if none does.
    private readonly Dictionary<string, Dictionary<int, int?>> _committedCounts = [];

    public void OnTask(ConnectorTaskId task, bool isTombstone)
    {
        lock (_gate)
        {
            if (!_committedCounts.TryGetValue(task.Connector, out var tasks))
                _committedCounts[task.Connector] = tasks = [];
            if (isTombstone)
                tasks.Remove(task.Task);
            else
                tasks[task.Task] = null;
            if (tasks.Count == 0)
                _committedCounts.Remove(task.Connector);
        }
    }

    public void OnCommit(string connector, int count)
    {
        lock (_gate)
        {
            if (_committedCounts.TryGetValue(connector, out var tasks))
                foreach (var task in tasks.Keys.ToList())
                    tasks[task] = count;
        }
    }

    /// <summary>
    /// Finds obsolete task records. A record is obsolete if its connector was deleted, or if a later commit with fewer tasks no longer includes its task.
    /// </summary>
    public IReadOnlyList<ConnectorTaskId> FindUnused(ClusterConfigState state)
    {
        lock (_gate)
        {
            return
            [
                .. from connector in _committedCounts
                from task in connector.Value
                where !state.Connectors.ContainsKey(connector.Key) || task.Key >= task.Value
                select new ConnectorTaskId(connector.Key, task.Key),
            ];
        }
    }
}
