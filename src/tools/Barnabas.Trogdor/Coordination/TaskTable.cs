using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Coordination;

/// <summary>A worker in an agent's status response.</summary>
internal sealed record WorkerReport(string State, JsonNode? Status, string Error);

/// <summary>A request that the coordinator must send to an agent.</summary>
internal closed record AgentRequest(long WorkerId)
{
    public sealed record Create(long WorkerId, string TaskId, TaskSpec Spec) : AgentRequest(WorkerId);

    public sealed record Stop(long WorkerId) : AgentRequest(WorkerId);

    public sealed record Destroy(long WorkerId) : AgentRequest(WorkerId);
}

/// <summary>
/// The state machine of the coordinator. It has no I/O, clock or lock: it compares each agent's reported workers with its tasks and returns the requests that
/// remove the difference, so a lost request is repeated. All times are Unix epoch milliseconds.
/// </summary>
/// <param name="agents">The names of the nodes that have an agent.</param>
/// <param name="firstWorkerId">A random number, so that worker IDs differ from those of an earlier coordinator.</param>
internal sealed class TaskTable(IReadOnlyList<string> agents, long firstWorkerId)
{
    /// <summary>How long a task waits for an unreachable agent after it should have ended.</summary>
    public const long AgentTimeoutMs = 30_000;

    private readonly SortedDictionary<string, ManagedTask> _tasks = new(StringComparer.Ordinal);
    private readonly HashSet<(string Node, long WorkerId)> _destroyed = [];
    private long _nextWorkerId = firstWorkerId;
    private long _specBytes;

    public IEnumerable<ManagedTask> Tasks => _tasks.Values;

    /// <summary>The start of the next pending task, or <see cref="long.MaxValue"/>.</summary>
    public long NextStartMs => Tasks.Where(task => task.State == TaskState.Pending).Select(task => task.Spec.StartMs).DefaultIfEmpty(long.MaxValue).Min();

    public ManagedTask? Find(string id) => _tasks.GetValueOrDefault(id);

    /// <summary>Adds a task that runs on the given nodes, or on all agents if they are null. A repeated request has no effect.</summary>
    /// <exception cref="TrogdorException">The ID belongs to a different task, or a limit is reached.</exception>
    public void Create(string id, TaskSpec spec, IReadOnlyList<string>? nodes, long nowMs)
    {
        if (Find(id) is { } existing)
        {
            if (!existing.Submitted.IsSameAs(spec))
                throw new TrogdorException(HttpStatusCode.Conflict, $"Task ID {id} already exists, and has a different spec.");
            return;
        }

        if (_tasks.Count >= TrogdorLimits.Tasks || _specBytes + spec.SizeInBytes > TrogdorLimits.StoredSpecBytes)
        {
            throw new TrogdorException(
                HttpStatusCode.TooManyRequests,
                $"The coordinator keeps at most {TrogdorLimits.Tasks} tasks and {TrogdorLimits.StoredSpecBytes} bytes of specs. Remove tasks with destroyTask."
            );
        }

        _tasks[id] = new ManagedTask(id, spec, [.. (nodes ?? agents).Where(node => node.Length > 0).Distinct().Order(StringComparer.Ordinal)], nowMs);
        _specBytes += spec.SizeInBytes;
        StartIfDue(_tasks[id], nowMs);
    }

    public void StartDueTasks(long nowMs)
    {
        foreach (var task in Tasks)
            StartIfDue(task, nowMs);
    }

    public void Stop(string id, long nowMs)
    {
        if (Find(id) is not { State: TaskState.Pending or TaskState.Running } task)
            return;
        task.IsCancelled = true;
        BeginStopping(task, nowMs);
    }

    public void Destroy(string id)
    {
        if (!_tasks.Remove(id, out var task))
            return;
        _specBytes -= task.Submitted.SizeInBytes;
        _destroyed.UnionWith(task.Workers.Where(worker => worker.IsSent).Select(worker => (worker.Node, worker.Id)));
    }

    /// <summary>Applies an agent's status. The caller must complete the returned requests before it fetches that agent's status again.</summary>
    public List<AgentRequest> OnAgentStatus(string node, IReadOnlyDictionary<long, WorkerReport> reports, long nowMs)
    {
        var requests = new List<AgentRequest>();
        var wanted = new HashSet<long>();
        foreach (var (task, worker) in ActiveWorkersOn(node))
        {
            if (reports.TryGetValue(worker.Id, out var report))
            {
                worker.Status = report.Status;
                if (report.State == "DONE")
                    Complete(task, worker, report.Error, nowMs);
                else if (task.State == TaskState.Running)
                    wanted.Add(worker.Id);
            }
            else if (task.State == TaskState.Running)
            {
                // As in Kafka, an agent that has restarted runs the worker again.
                worker.IsSent = true;
                requests.Add(new AgentRequest.Create(worker.Id, task.Id, task.Spec));
            }
            else
            {
                Complete(task, worker, "", nowMs);
            }
        }

        _destroyed.RemoveWhere(worker => worker.Node == node && !reports.ContainsKey(worker.WorkerId));
        // As in Kafka, this also stops the workers of an earlier coordinator.
        foreach (var (id, report) in reports)
        {
            if (_destroyed.Contains((node, id)))
                requests.Add(new AgentRequest.Destroy(id));
            else if (report.State is "STARTING" or "RUNNING" && !wanted.Contains(id))
                requests.Add(new AgentRequest.Stop(id));
        }

        return requests;
    }

    /// <summary>Fails a worker that the agent will never accept.</summary>
    public void OnCreateRejected(string node, long workerId, string reason, long nowMs)
    {
        foreach (var (task, worker) in ActiveWorkersOn(node).Where(pair => pair.Worker.Id == workerId))
            Complete(task, worker, $"The agent of {node} rejected the task: {reason}", nowMs);
    }

    /// <summary>Fails the overdue workers of an unreachable agent. If the agent returns, they are stopped like any unknown worker.</summary>
    public void OnAgentUnreachable(string node, string reason, long nowMs)
    {
        foreach (var (task, worker) in ActiveWorkersOn(node))
        {
            if (nowMs - AgentTimeoutMs >= Math.Min(task.Spec.EndMs, task.StoppingMs))
                Complete(task, worker, $"The agent of {node} is unreachable: {reason}", nowMs);
            else if (!worker.IsSent)
                worker.Status = $"waiting for the agent of {node}: {reason}";
        }
    }

    private static void Complete(ManagedTask task, ManagedWorker worker, string error, long nowMs)
    {
        worker.IsDone = true;
        if (task.Error.Length == 0)
            task.Error = error;
        if (task.Error.Length > 0 || task.Workers.TrueForAll(other => other.IsDone))
            BeginStopping(task, nowMs);
    }

    private static void BeginStopping(ManagedTask task, long nowMs)
    {
        (task.State, task.StoppingMs) = (TaskState.Stopping, Math.Min(task.StoppingMs, nowMs));
        foreach (var worker in task.Workers.Where(worker => !worker.IsSent))
            worker.IsDone = true;
        if (task.Workers.TrueForAll(worker => worker.IsDone))
            (task.State, task.DoneMs) = (TaskState.Done, nowMs);
    }

    private void StartIfDue(ManagedTask task, long nowMs)
    {
        if (task.State != TaskState.Pending || task.Spec.StartMs > nowMs)
            return;
        var unknown = task.Nodes.Except(agents).ToList();
        if (unknown.Count > 0 || task.Nodes.Count == 0)
        {
            task.Error =
                "Unable to find nodes for task: " + (unknown.Count > 0 ? $"Unknown node names: {string.Join(", ", unknown)}" : "No node names specified.");
            BeginStopping(task, nowMs);
            return;
        }

        (task.State, task.StartedMs) = (TaskState.Running, nowMs);
        task.Workers.AddRange(task.Nodes.Select(node => new ManagedWorker(_nextWorkerId++, node)));
    }

    private List<(ManagedTask Task, ManagedWorker Worker)> ActiveWorkersOn(string node) =>
        [.. Tasks.SelectMany(task => task.Workers.Where(worker => worker.Node == node && !worker.IsDone).Select(worker => (task, worker)))];
}
