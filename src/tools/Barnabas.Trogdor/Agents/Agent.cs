using System.Text.Json.Nodes;
using Barnabas.Trogdor.Rest;
using Barnabas.Trogdor.Specs;
using Barnabas.Trogdor.Workloads;

namespace Barnabas.Trogdor.Agents;

/// <summary>Serves the agent's REST API and runs the workers that the <see cref="WorkerTable"/> admits. Thread-safe. Disposal stops all workers.</summary>
internal sealed class Agent : IAsyncDisposable
{
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly WorkerTable _table = new();
    private readonly Dictionary<long, Execution> _executions = [];
    private readonly TaskCompletionSource _shutdown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WorkerContext _context;
    private readonly long _startMs;
    private readonly ITimer _expiry;

    /// <param name="context">The environment of all workers. Its task ID is ignored.</param>
    public Agent(WorkerContext context)
    {
        _context = context;
        _startMs = NowMs;
        _expiry = context.Time.CreateTimer(_ => StopExpiredWorkers(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public Task ShutdownRequested => _shutdown.Task;

    private long NowMs => _context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public JsonObject? Handle(RestRequest request)
    {
        var body = request.Body;
        switch (request.Method, request.Path)
        {
            case ("GET", ["agent", "status"]):
                lock (_gate)
                    return new JsonObject { ["serverStartMs"] = _startMs, ["workers"] = _table.ToJson(id => _executions[id].Workload.GetStatus()) };
            case ("GET", ["agent", "uptime"]):
                return new JsonObject { ["serverStartMs"] = _startMs, ["nowMs"] = NowMs };
            case ("POST", ["agent", "worker", "create"]):
                var (workerId, taskId, spec) = (body.Long("workerId"), body.Text("taskId"), body.Node("spec"));
                body.RejectUnknownFields();
                _ = CreateWorker(workerId, TaskSpec.CheckId(taskId, "createWorker"), new TaskSpec(spec));
                return [];
            case ("PUT", ["agent", "worker", "stop"]):
                var stoppedId = body.Long("workerId");
                body.RejectUnknownFields();
                StopWorker(stoppedId, destroy: false);
                return [];
            case ("DELETE", ["agent", "worker"]):
                StopWorker(request.QueryNumber("workerId"), destroy: true);
                return [];
            case ("PUT", ["agent", "shutdown"]):
                _shutdown.TrySetResult();
                return [];
            default:
                return null;
        }
    }

    /// <returns>A task that completes when the worker is done, or null if the worker already exists.</returns>
    /// <exception cref="TrogdorException">The request is rejected.</exception>
    public Task<Worker>? CreateWorker(long id, string taskId, TaskSpec spec)
    {
        Workload? workload = null;
        string? problem = null;
        try
        {
            workload = WorkloadCatalog.Create(spec);
        }
        catch (UnsupportedSpecException error)
        {
            problem = error.Message;
        }

        lock (_gate)
        {
            if (_table.Create(id, taskId, spec, workload?.Clients ?? 0, problem, NowMs) is not { } worker)
                return null;
            if (worker.State == WorkerState.Done)
            {
                TrogdorLogMessages.WorkerFailed(_context.Logger, id, taskId, worker.Error);
                return Task.FromResult(worker);
            }

            TrogdorLogMessages.WorkerStarted(_context.Logger, id, taskId, spec.ClassName);
            var cancellation = new CancellationTokenSource();
            var completion = RunAsync(id, worker, workload!, cancellation.Token);
            _executions[id] = new Execution(workload!, cancellation, completion);
            if (_executions.Count == 1)
                _expiry.Change(ExpiryInterval, ExpiryInterval);
            return completion;
        }
    }

    public void StopWorker(long id, bool destroy)
    {
        lock (_gate)
            // The worker's continuations must not run under the lock.
            if (_table.Stop(id, destroy))
                _ = _executions[id].Cancellation.CancelAsync();
    }

    public async ValueTask DisposeAsync()
    {
        List<KeyValuePair<long, Execution>> running;
        lock (_gate)
            running = [.. _executions];
        foreach (var (id, _) in running)
            StopWorker(id, destroy: false);
        await Task.WhenAll(running.Select(pair => pair.Value.Completion));
        await _expiry.DisposeAsync();
    }

    private void StopExpiredWorkers()
    {
        lock (_gate)
            foreach (var id in _table.Expired(NowMs))
                StopWorker(id, destroy: false);
    }

    private async Task<Worker> RunAsync(long id, Worker worker, Workload workload, CancellationToken stop)
    {
        // The caller holds the lock.
        await Task.Yield();
        var error = "";
        try
        {
            await workload.RunAsync(_context with { TaskId = worker.TaskId }, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Being stopped is the normal end of many workloads.
            if (workload.IsPreparing && NowMs >= worker.Spec.EndMs)
                error = "The task's duration elapsed before its topics were created. Check bootstrapServers and the agent's log.";
        }
        catch (Exception failure)
        {
            error = failure.Message.Length > 0 ? failure.Message : failure.GetType().Name;
        }

        if (error.Length > 0)
            TrogdorLogMessages.WorkerFailed(_context.Logger, id, worker.TaskId, error.ReplaceLineEndings(" "));
        else
            TrogdorLogMessages.WorkerDone(_context.Logger, id, worker.TaskId);
        lock (_gate)
        {
            _table.Complete(id, workload.GetStatus(), error, NowMs);
            _executions.Remove(id);
            if (_executions.Count == 0)
                _expiry.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        return worker;
    }

    private sealed record Execution(Workload Workload, CancellationTokenSource Cancellation, Task<Worker> Completion);
}
