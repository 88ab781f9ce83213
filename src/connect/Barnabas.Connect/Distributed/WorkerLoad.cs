using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Distributed;

/// <summary>A worker's connectors and tasks while an assignment is computed. Not thread-safe.</summary>
internal sealed class WorkerLoad(string worker, ConnectorsAndTasks holds)
{
    private readonly SortedSet<string> _connectors = new(holds.Connectors, StringComparer.Ordinal);
    private readonly List<ConnectorTaskId> _tasks = [.. holds.Tasks];

    public string Worker { get; } = worker;

    public IReadOnlyCollection<string> Connectors => _connectors;

    public IReadOnlyCollection<ConnectorTaskId> Tasks => _tasks;

    public bool IsEmpty => _connectors.Count == 0 && _tasks.Count == 0;

    public ConnectorsAndTasks AssignedWork => new(_connectors, _tasks);

    public void Add(string connector) => _connectors.Add(connector);

    public void Add(ConnectorTaskId task) => _tasks.Add(task);

    public void Add(ConnectorsAndTasks work)
    {
        _connectors.UnionWith(work.Connectors);
        _tasks.AddRange(work.Tasks);
    }

    public void Remove(ConnectorsAndTasks work)
    {
        _connectors.ExceptWith(work.Connectors);
        _tasks.RemoveAll(work.Tasks.Contains);
    }
}
