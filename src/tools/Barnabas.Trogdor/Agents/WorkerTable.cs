using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Agents;

/// <summary>The state machine of an agent: it decides which workers start, stop and are retained. It has no I/O, clock or lock.</summary>
internal sealed class WorkerTable
{
    private readonly SortedDictionary<long, Worker> _workers = [];

    /// <summary>Adds a worker. A repeated request has no effect.</summary>
    /// <param name="id">The worker ID.</param>
    /// <param name="taskId">The task ID.</param>
    /// <param name="spec">The spec.</param>
    /// <param name="clients">The number of Kafka clients that the worker opens.</param>
    /// <param name="problem">The reason why the spec cannot run, or null.</param>
    /// <param name="nowMs">The time, in Unix epoch milliseconds.</param>
    /// <returns>The new worker, which the caller must start unless it is done. Null if it already exists.</returns>
    /// <exception cref="TrogdorException">The ID belongs to a different worker, or the running workers use all the space for specs.</exception>
    public Worker? Create(long id, string taskId, TaskSpec spec, int clients, string? problem, long nowMs)
    {
        if (_workers.TryGetValue(id, out var existing))
        {
            if (existing.TaskId == taskId && existing.Spec.IsSameAs(spec))
                return null;
            throw new TrogdorException(
                HttpStatusCode.Conflict,
                $"There is already a worker ID {id} with a different task {(existing.TaskId == taskId ? "spec" : "ID")}."
            );
        }

        MakeSpace(spec.SizeInBytes);
        var active = _workers.Values.Where(worker => worker.State != WorkerState.Done).ToList();
        var error = problem
            ?? (
                spec.EndMs <= nowMs ? "worker expired"
                : active.Count >= TrogdorLimits.ActiveWorkers ? $"The agent is already running {TrogdorLimits.ActiveWorkers} workers, which is its limit."
                : active.Sum(worker => worker.Clients) + clients > TrogdorLimits.Clients
                    ? $"The worker would exceed the agent's limit of {TrogdorLimits.Clients} clients."
                : null
            );
        var created = _workers[id] = new Worker(taskId, spec, clients, nowMs);
        if (error is not null)
            Complete(id, null, error, nowMs);
        return created;
    }

    /// <param name="id">The worker ID, which need not exist.</param>
    /// <param name="destroy">Whether to remove the worker once it is done.</param>
    /// <returns>Whether the caller must cancel the worker.</returns>
    public bool Stop(long id, bool destroy)
    {
        if (!_workers.TryGetValue(id, out var worker))
            return false;
        worker.IsDestroyed |= destroy;
        if (worker is { State: WorkerState.Done, IsDestroyed: true })
            _workers.Remove(id);
        if (worker.State != WorkerState.Running)
            return false;
        worker.State = WorkerState.Stopping;
        return true;
    }

    /// <summary>Lists the running workers whose duration has elapsed.</summary>
    public List<long> Expired(long nowMs) =>
        [.. _workers.Where(pair => pair.Value.State == WorkerState.Running && pair.Value.Spec.EndMs <= nowMs).Select(pair => pair.Key)];

    public void Complete(long id, JsonNode? status, string error, long nowMs)
    {
        var worker = _workers[id];
        (worker.State, worker.FinalStatus, worker.Error, worker.DoneMs) = (WorkerState.Done, status, error, nowMs);
        if (worker.IsDestroyed)
            _workers.Remove(id);
    }

    /// <param name="currentStatus">Returns the status of a worker that is not done.</param>
    public JsonObject ToJson(Func<long, JsonNode?> currentStatus)
    {
        var workers = new JsonObject();
        foreach (var (id, worker) in _workers)
        {
            var json = new JsonObject
            {
                ["state"] = worker.State.ToString().ToUpperInvariant(),
                ["taskId"] = worker.TaskId,
                ["spec"] = worker.Spec.ToJson(),
                ["startedMs"] = worker.StartedMs,
            };
            if (worker.State == WorkerState.Done)
                json["doneMs"] = worker.DoneMs;
            json["status"] = worker.State == WorkerState.Done ? worker.FinalStatus?.DeepClone() : currentStatus(id);
            if (worker.Error.Length > 0)
                json["error"] = worker.Error;
            workers[id.ToString(CultureInfo.InvariantCulture)] = json;
        }

        return workers;
    }

    // Apache Kafka's coordinator never destroys workers, so the oldest results are evicted.
    private void MakeSpace(int specBytes)
    {
        var bytes = specBytes + _workers.Values.Sum(worker => (long)worker.Spec.SizeInBytes);
        var done = new Queue<KeyValuePair<long, Worker>>(_workers.Where(pair => pair.Value.State == WorkerState.Done).OrderBy(pair => pair.Value.DoneMs));
        while (_workers.Count >= TrogdorLimits.RetainedWorkers || bytes > TrogdorLimits.StoredSpecBytes)
        {
            if (!done.TryDequeue(out var oldest))
                throw new TrogdorException(
                    HttpStatusCode.TooManyRequests,
                    $"The specs of the agent's workers would exceed {TrogdorLimits.StoredSpecBytes} bytes."
                );
            _workers.Remove(oldest.Key);
            bytes -= oldest.Value.Spec.SizeInBytes;
        }
    }
}

internal enum WorkerState
{
    Running,
    Stopping,
    Done,
}

/// <summary>A row of the <see cref="WorkerTable"/>, which alone modifies it.</summary>
internal sealed record Worker(string TaskId, TaskSpec Spec, int Clients, long StartedMs)
{
    public WorkerState State { get; set; }

    public bool IsDestroyed { get; set; }

    public long DoneMs { get; set; }

    public JsonNode? FinalStatus { get; set; }

    /// <summary>The reason why the worker failed, or an empty string.</summary>
    public string Error { get; set; } = "";
}
