using System.Net;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Barnabas.Trogdor.Rest;
using Barnabas.Trogdor.Specs;
using Barnabas.Trogdor.Workloads;
using Microsoft.Extensions.Logging;

namespace Barnabas.Trogdor.Coordination;

/// <summary>Serves the REST API and connects the <see cref="TaskTable"/> to the agents. Each has a loop, so a slow one delays no other. Thread-safe.</summary>
internal sealed class Coordinator
{
    private const int HeartbeatIntervalMs = 1000;
    private static readonly string[] States = ["PENDING", "RUNNING", "STOPPING", "DONE"];

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<bool> _shutdown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<AgentLink> _agents;
    private readonly TaskTable _table;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _startMs;

    public Coordinator(Topology topology, TimeProvider time, Random random, ILogger logger)
    {
        (_time, _logger) = (time, logger);
        _agents = [.. topology.Nodes.Where(node => node.AgentPort > 0).Select(node => new AgentLink(node.Name, new RestClient(node.AgentAddress)))];
        _table = new TaskTable([.. _agents.Select(agent => agent.Name)], random.NextInt64(long.MaxValue / 2));
        _startMs = NowMs;
    }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs until a shutdown request or the token ends it. Workers continue on their agents unless the request stops those.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var loops = _agents.ConvertAll(agent => HeartbeatAsync(agent, done.Token));
        await Task.WhenAny([.. loops, _shutdown.Task.WaitAsync(stop)]);
        await done.CancelAsync();
        await Task.WhenAll(loops);
        if (_shutdown.Task.IsCompleted && await _shutdown.Task)
            await Task.WhenAll(_agents.Select(agent => ShutDownAsync(agent, stop)));
        _agents.ForEach(agent => agent.Client.Dispose());
    }

    public JsonObject? Handle(RestRequest request)
    {
        var body = request.Body;
        switch (request.Method, request.Path)
        {
            case ("GET", ["coordinator", "status"]):
                return new JsonObject { ["serverStartMs"] = _startMs };
            case ("GET", ["coordinator", "uptime"]):
                return new JsonObject { ["serverStartMs"] = _startMs, ["nowMs"] = NowMs };
            case ("GET", ["coordinator", "tasks"]):
                var filter = ReadFilter(request);
                return Query(() =>
                    new JsonObject
                    {
                        ["tasks"] = new JsonObject(_table.Tasks.Where(filter).Select(task => KeyValuePair.Create(task.Id, (JsonNode?)task.ToJson()))),
                    }
                );
            case ("GET", ["coordinator", "tasks", var id]):
                return Query(() => _table.Find(id)?.ToJson() ?? throw new TrogdorException(HttpStatusCode.NotFound, $"No task with ID \"{id}\" exists."));
            case ("POST", ["coordinator", "task", "create"]):
                var (createdId, json) = (body.Text("id"), body.Node("spec"));
                body.RejectUnknownFields();
                var spec = new TaskSpec(json);
                var nodes = WorkloadCatalog.Create(spec).Nodes;
                return Change(() => _table.Create(TaskSpec.CheckId(createdId, "createTask"), spec, nodes, NowMs));
            case ("PUT", ["coordinator", "task", "stop"]):
                return Change(() => _table.Stop(TaskSpec.CheckId(body.Text("id"), "stopTask"), NowMs));
            case ("DELETE", ["coordinator", "tasks"]):
                return Change(() => _table.Destroy(TaskSpec.CheckId(request.Query["taskId"] ?? "", "destroyTask")));
            case ("PUT", ["coordinator", "shutdown"]):
                var stopsAgents = body.Flag("stopAgents");
                body.RejectUnknownFields();
                _shutdown.TrySetResult(stopsAgents);
                return [];
            default:
                return null;
        }
    }

    private static Func<ManagedTask, bool> ReadFilter(RestRequest request)
    {
        var (ids, state) = (request.Query.GetValues("taskId"), request.Query["state"] ?? "");
        if (state.Length > 0 && !States.Contains(state))
            throw TrogdorException.BadRequest($"State {state} is invalid. Must be one of [{string.Join(", ", States)}]");
        var started = (request.QueryNumber("firstStartMs"), request.QueryNumber("lastStartMs"));
        var ended = (request.QueryNumber("firstEndMs"), request.QueryNumber("lastEndMs"));
        return task =>
            ids?.Contains(task.Id) != false && (state.Length == 0 || state == task.StateName) && IsIn(task.StartedMs, started) && IsIn(task.DoneMs, ended);

        // A bound of 0 is no bound, and a time of -1 is not within any bound.
        static bool IsIn(long ms, (long First, long Last) range) =>
            (range.First <= 0 || ms >= range.First) && (range.Last <= 0 || (ms >= 0 && ms <= range.Last));
    }

    private JsonObject Query(Func<JsonObject> read)
    {
        lock (_gate)
        {
            _table.StartDueTasks(NowMs);
            return read();
        }
    }

    private JsonObject Change(Action change)
    {
        lock (_gate)
            change();
        _agents.ForEach(agent => agent.Wakeups.Writer.TryWrite(true));
        return [];
    }

    private async Task HeartbeatAsync(AgentLink agent, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await SynchronizeAsync(agent, stop);
                long delayMs;
                lock (_gate)
                    delayMs = Math.Clamp(_table.NextStartMs - NowMs, 1, HeartbeatIntervalMs);
                await using var timer = _time.CreateTimer(
                    _ => agent.Wakeups.Writer.TryWrite(true),
                    null,
                    TimeSpan.FromMilliseconds(delayMs),
                    Timeout.InfiniteTimeSpan
                );
                _ = await agent.Wakeups.Reader.ReadAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The coordinator is shutting down.
        }
    }

    private async Task SynchronizeAsync(AgentLink agent, CancellationToken stop)
    {
        try
        {
            var reports = new Dictionary<long, WorkerReport>();
            foreach (var (key, worker) in (await agent.Client.GetAsync("agent/status", stop)).Entries("workers"))
                if (long.TryParse(key, out var id))
                    reports[id] = new WorkerReport(worker.Text("state"), worker["status"]?.DeepClone(), worker.Text("error"));
            List<AgentRequest> requests;
            lock (_gate)
            {
                _table.StartDueTasks(NowMs);
                requests = _table.OnAgentStatus(agent.Name, reports, NowMs);
            }

            // Stops go first: they end faults and free the agent's capacity.
            foreach (var request in requests.OrderBy(request => request is AgentRequest.Create))
                await SendAsync(agent, request, stop);
        }
        catch (TrogdorException error)
        {
            TrogdorLogMessages.AgentUnreachable(_logger, agent.Name, error.Message);
            lock (_gate)
            {
                _table.StartDueTasks(NowMs);
                _table.OnAgentUnreachable(agent.Name, error.Message, NowMs);
            }
        }
    }

    private async Task SendAsync(AgentLink agent, AgentRequest request, CancellationToken stop)
    {
        var body = new JsonObject { ["workerId"] = request.WorkerId };
        if (request is not AgentRequest.Create create)
        {
            await (
                request is AgentRequest.Stop
                    ? agent.Client.SendAsync(HttpMethod.Put, "agent/worker/stop", body, stop)
                    : agent.Client.SendAsync(HttpMethod.Delete, $"agent/worker?workerId={request.WorkerId}", null, stop)
            );
            return;
        }

        (body["taskId"], body["spec"]) = (create.TaskId, create.Spec.ToJson());
        try
        {
            _ = await agent.Client.SendAsync(HttpMethod.Post, "agent/worker/create", body, stop);
            TrogdorLogMessages.WorkerCreated(_logger, create.WorkerId, create.TaskId, agent.Name);
        }
        catch (TrogdorException error) when (error.Status is < HttpStatusCode.InternalServerError or HttpStatusCode.NotImplemented)
        {
            TrogdorLogMessages.WorkerFailed(_logger, create.WorkerId, create.TaskId, error.Message.ReplaceLineEndings(" "));
            lock (_gate)
                _table.OnCreateRejected(agent.Name, create.WorkerId, error.Message, NowMs);
        }
    }

    private async Task ShutDownAsync(AgentLink agent, CancellationToken stop)
    {
        try
        {
            _ = await agent.Client.SendAsync(HttpMethod.Put, "agent/shutdown", null, stop);
        }
        catch (TrogdorException error)
        {
            TrogdorLogMessages.AgentNotStopped(_logger, agent.Name, error.Message);
        }
    }

    private sealed record AgentLink(string Name, RestClient Client)
    {
        public Channel<bool> Wakeups { get; } = Channel.CreateBounded<bool>(1);
    }
}
