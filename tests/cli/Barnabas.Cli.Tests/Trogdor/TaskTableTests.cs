using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor;
using Barnabas.Cli.Verbs.Diagnostics.Trogdor.Coordination;
using Barnabas.Trogdor;
using Barnabas.Trogdor.Coordination;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Cli.Tests.Trogdor;

public sealed class TaskTableTests
{
    private const long Now = 1000;

    private readonly TaskTable _table = new(["a", "b"], firstWorkerId: 7);

    private ManagedTask Task => _table.Find("t")!;

    [Fact]
    public void A_task_waits_for_its_start_and_is_done_when_all_workers_are()
    {
        _table.Create("t", Spec(startMs: 2000), null, Now);
        Assert.Equal((TaskState.Pending, 2000), (Task.State, _table.NextStartMs));
        Assert.Empty(Report("a"));

        _table.StartDueTasks(2000);
        Assert.Equal(7, Assert.IsType<AgentRequest.Create>(Assert.Single(Report("a"))).WorkerId);
        Assert.Empty(Report("a", (7, "DONE", "")));
        Assert.Equal(TaskState.Running, Task.State);
        Report("b");
        Report("b", (8, "DONE", ""));

        Assert.Equal((TaskState.Done, "", false), (Task.State, Task.Error, Task.IsCancelled));
        Assert.Equal("""{"a":"DONE","b":"DONE"}""", Task.ToJson()["status"]!.ToJsonString());
        Assert.Empty(Report("a"));
    }

    [Fact]
    public void A_failed_worker_stops_the_others()
    {
        StartOnBothNodes();

        Report("a", (7, "DONE", "broken"));

        Assert.Equal(TaskState.Stopping, Task.State);
        Assert.Equal([new AgentRequest.Stop(8)], Report("b", (8, "RUNNING", "")));
        Report("b", (8, "DONE", "later"));
        Assert.Equal((TaskState.Done, "broken"), (Task.State, Task.Error));
    }

    [Fact]
    public void A_stopped_task_ends_even_if_its_agents_have_lost_the_workers()
    {
        StartOnBothNodes();
        Assert.IsType<AgentRequest.Create>(Assert.Single(Report("a")));

        _table.Stop("t", Now);

        Assert.Empty(Report("a"));
        Assert.Empty(Report("b"));
        Assert.Equal((TaskState.Done, true), (Task.State, Task.IsCancelled));
    }

    [Fact]
    public void An_unreachable_agent_fails_an_overdue_task_and_its_worker_is_stopped_when_it_returns()
    {
        _table.Create("t", Spec(), ["a"], Now);
        Report("a");
        var overdue = Task.Spec.EndMs + TaskTable.AgentTimeoutMs;

        _table.OnAgentUnreachable("a", "refused", overdue - 1);
        Assert.Equal(TaskState.Running, Task.State);
        _table.OnAgentUnreachable("a", "refused", overdue);

        Assert.Equal((TaskState.Done, "The agent of a is unreachable: refused"), (Task.State, Task.Error));
        Assert.Equal([new AgentRequest.Stop(7)], Report("a", (7, "RUNNING", "")));
    }

    [Fact]
    public void A_destroyed_task_is_removed_from_its_agents_and_its_ID_is_free()
    {
        StartOnBothNodes();

        _table.Destroy("t");
        _table.Create("t", Spec(), ["a"], Now);

        Assert.Equal([9, 7], Report("a", (7, "RUNNING", "")).Select(request => request.WorkerId));
        Assert.Equal([new AgentRequest.Destroy(8)], Report("b", (8, "DONE", "")));
    }

    [Fact]
    public void Create_is_idempotent_and_rejects_a_different_spec()
    {
        _table.Create("t", Spec(), ["a"], Now);
        _table.Create("t", Spec(), ["a"], Now + 1);

        Assert.Equal(Now, Task.Spec.StartMs);
        Assert.Equal(HttpStatusCode.Conflict, Assert.Throws<TrogdorException>(() => _table.Create("t", Spec(startMs: 5), ["a"], Now)).Status);
    }

    [Fact]
    public void Unknown_nodes_and_rejected_workers_fail_the_task()
    {
        _table.Create("u", Spec(), ["a", "z"], Now);
        _table.Create("t", Spec(), ["a"], Now);
        _table.OnCreateRejected("a", Assert.Single(Report("a")).WorkerId, "no", Now);

        Assert.Equal("Unable to find nodes for task: Unknown node names: z", _table.Find("u")!.Error);
        Assert.Equal((TaskState.Done, "The agent of a rejected the task: no"), (Task.State, Task.Error));
    }

    [Fact]
    public void The_number_of_tasks_is_limited_until_one_is_destroyed()
    {
        var spec = Spec();
        for (var index = 0; index < TrogdorLimits.Tasks; index++)
            _table.Create($"t{index}", spec, ["a"], Now);

        Assert.Equal(HttpStatusCode.TooManyRequests, Assert.Throws<TrogdorException>(() => _table.Create("t", spec, ["a"], Now)).Status);
        _table.Destroy("t0");
        _table.Create("t", spec, ["a"], Now);
        Assert.Equal(TaskState.Running, Task.State);
    }

    internal static TaskSpec Spec(long startMs = 0) => new(JsonNode.Parse($$"""{"class":"c","startMs":{{startMs}},"durationMs":5000}"""));

    private void StartOnBothNodes()
    {
        _table.Create("t", Spec(), null, Now);
        Report("a");
        Report("b");
    }

    private List<AgentRequest> Report(string node, params (long Id, string State, string Error)[] workers) =>
        _table.OnAgentStatus(node, workers.ToDictionary(worker => worker.Id, worker => new WorkerReport(worker.State, worker.State, worker.Error)), Now);
}
