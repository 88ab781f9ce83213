using Barnabas.Connect.Distributed;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Herding.State;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Tests;

public sealed class HerderStateMachineTests
{
    private const string Self = "self:8083";
    private static readonly ConnectorTaskId Task0 = new("c", 0);
    private static readonly Dictionary<string, string> Configs = new() { ["name"] = "c" };
    private static readonly RestartPolicy Policy = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(300));

    private readonly HerderStateMachine _machine = new(Self, _ => "1");
    private ConnectorConfig? _config = new(Configs, TargetState.Started, NewTasks()) { Applied = Configs, TasksOffset = 5 };
    private WorkerAssignment _assignment = new(3, IsLeader: false, new ConnectorsAndTasks(["c"], [Task0]), ConfigOffset: 5);
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Reconfigured_task_starts_only_after_the_next_rebalance()
    {
        var first = Step().OfType<StartTask>().Single().Instance;
        _config = _config! with { Tasks = NewTasks(), TasksOffset = 8 };
        var actions = Step();
        Assert.Contains(new StopTask(first), actions);
        Assert.Single(actions.OfType<RequestRejoin>());
        Assert.True(_machine.Tasks.HasOutdated(State));
        _machine.Tasks.OnStopped(first);
        Assert.Empty(Step().OfType<StartTask>());
        Assert.False(_machine.Tasks.HasOutdated(State));
        _assignment = _assignment with { Generation = 4, ConfigOffset = 8 };
        Assert.Single(Step().OfType<StartTask>());
    }

    [Fact]
    public void Standalone_worker_starts_no_new_task_until_all_old_tasks_have_stopped()
    {
        _assignment = new SingleWorker().Assignment;
        _config = _config! with { Tasks = NewTasks(2) };
        var old = Step().OfType<StartTask>().Select(start => start.Instance).ToList();
        _config = _config with { Tasks = NewTasks(3) };
        Assert.Equal(2, Step().OfType<StopTask>().Count());
        _machine.Tasks.OnStopped(old[0]);
        Assert.Empty(Step().OfType<StartTask>());
        _machine.Tasks.OnStopped(old[1]);
        Assert.Equal(3, Step().OfType<StartTask>().Count());
    }

    [Fact]
    public void Task_configs_are_republished_if_the_worker_missed_a_connector_stop_and_resume()
    {
        var connector = RunConnector();
        _config = _config! with { Tasks = [], TasksOffset = 7 };
        Assert.Empty(Step().OfType<PublishTasks>());
        _now = _machine.NextDeadline!.Value;
        Assert.Single(Step().OfType<PublishTasks>().Single().Tasks);
        _config = _config with { Tasks = NewTasks(), TasksOffset = 10 };
        _machine.Connectors.TasksOf(connector)!.OnPublished(_now);
        _now += TimeSpan.FromMinutes(5);
        Assert.Empty(Step().OfType<PublishTasks>());
    }

    [Fact]
    public void Failed_publication_is_reported_and_retried_after_a_backoff()
    {
        var connector = RunConnector();
        _config = _config! with { Tasks = [] };
        Step();
        _now = _machine.NextDeadline!.Value;
        Step();
        _machine.Connectors.TasksOf(connector)!.OnPublishFailed("no leader", _now);
        var actions = Step();
        Assert.Contains("no leader", StatusOf(actions, new StatusKey("c")).Waiting!.Reason, StringComparison.Ordinal);
        Assert.Empty(actions.OfType<PublishTasks>());
        _now = _machine.NextDeadline!.Value;
        Assert.Single(Step().OfType<PublishTasks>());
    }

    [Fact]
    public void Connector_recovers_when_generating_tasks_succeeds_on_a_retry()
    {
        var connector = RunConnector();
        var tasks = _machine.Connectors.TasksOf(connector)!;
        tasks.OnReconfigurationRequested();
        Assert.Single(Step().OfType<GenerateTasks>());
        tasks.OnGenerationFailed("trace", _now);
        Assert.Equal(RunState.Failed, StatusOf(Step(), new StatusKey("c")).State);
        _now = _machine.NextDeadline!.Value;
        Assert.Single(Step().OfType<GenerateTasks>());
        tasks.OnGenerated(NewTasks());
        Assert.Equal(RunState.Running, StatusOf(Step(), new StatusKey("c")).State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Paused_task_resumes_only_if_its_connector_was_not_reconfigured(bool isReconfigured)
    {
        _config = _config! with { Target = TargetState.Paused };
        Step();
        _config = _config with { Configs = isReconfigured ? new Dictionary<string, string>() : Configs, Target = TargetState.Started };
        Assert.Equal(!isReconfigured, Step().OfType<SetTaskTarget>().Any());
    }

    [Fact]
    public void Events_of_a_replaced_instance_are_ignored()
    {
        var actions = Step();
        var (connector, task) = (actions.OfType<StartConnector>().Single().Instance, actions.OfType<StartTask>().Single().Instance);
        _machine.Restart(new RestartRequest("c", OnlyFailed: false, IncludeTasks: true));
        Assert.Empty(Step().OfType<StartConnector>());
        _machine.Connectors.OnStopped(connector);
        _machine.Tasks.OnStopped(task);
        Assert.Equal(2, Step().Count(action => action is StartConnector or StartTask));
        _machine.Connectors.OnFailed(connector, "late", Policy, _now);
        _machine.Tasks.OnFailed(task, "late", Policy, _now);
        Assert.Empty(Step());
    }

    [Fact]
    public void Restart_backoff_doubles_and_is_reset_by_a_long_run()
    {
        var task = Step().OfType<StartTask>().Single().Instance;
        var delays = new List<double>();
        foreach (var runSeconds in (int[])[0, 0, 0, 301])
        {
            _now += TimeSpan.FromSeconds(runSeconds);
            _machine.Tasks.OnFailed(task, "trace", Policy, _now);
            Assert.Equal(RunState.Failed, StatusOf(Step(), new StatusKey(Task0)).State);
            delays.Add((_machine.NextDeadline!.Value - _now).TotalSeconds);
            _now = _machine.NextDeadline.Value;
            Assert.Contains(new StopTask(task), Step());
            _machine.Tasks.OnStopped(task);
            task = Step().OfType<StartTask>().Single().Instance;
        }

        Assert.Equal([10, 20, 40, 10], delays);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, true)]
    [InlineData(4, false)]
    public void The_owning_worker_restores_an_overwritten_connector_status_unless_the_stored_status_has_a_later_generation(int generation, bool isRestored)
    {
        RunConnector();
        var stored = new Dictionary<StatusKey, Status> { [new StatusKey("c")] = new(RunState.Unassigned, "other:8083", generation, null) };
        Step(stored);
        Assert.Equal(isRestored, Step(stored).Any(action => action is WriteStatus { Status: { State: RunState.Running, WorkerId: Self } }));
    }

    [Fact]
    public void Leader_marks_the_work_of_a_departed_worker_as_unassigned()
    {
        _assignment = new WorkerAssignment(4, IsLeader: true, ConnectorsAndTasks.Empty, 5) { Lost = new ConnectorsAndTasks([], [Task0]) };
        var running = new Status(RunState.Running, "other:8083", 3, null);
        var write = Assert.Single(Step(new() { [new StatusKey(Task0)] = running, [new StatusKey("c")] = running }).OfType<WriteStatus>());
        Assert.Equal((new StatusKey(Task0), RunState.Unassigned), (write.Key, write.Status.State));
    }

    [Fact]
    public void Task_progress_is_independent_of_waits_and_is_shown_only_while_the_task_runs()
    {
        var task = Step().OfType<StartTask>().Single().Instance;
        _machine.Tasks.OnProgress(task, "3 rows");
        Assert.Equal((null, null, "3 rows"), StatusAfter(RunState.Running, null));
        Assert.Equal((null, "Kafka", "3 rows"), StatusAfter(RunState.Running, new Waiting("Kafka", _now)));
        Assert.Equal(("No key", null, "3 rows"), StatusAfter(RunState.Running, new Waiting("No key", _now) { IsWarning = true }));
        Assert.Equal((null, null, null), StatusAfter(RunState.Paused, null));

        (string? Trace, string? WaitsFor, string? Progress) StatusAfter(RunState state, Waiting? waiting)
        {
            _machine.Tasks.OnActive(task, state, waiting);
            var status = StatusOf(Step(), new StatusKey(Task0));
            return (status.Trace, status.Waiting?.Reason, status.Progress);
        }
    }

    [Fact]
    public void Assigned_task_without_a_configuration_is_reported_as_failed()
    {
        _config = new ConnectorConfig(Configs, TargetState.Started, []);
        _assignment = _assignment with { ConfigOffset = State.Offset };
        Assert.Equal(RunState.Failed, StatusOf(Step(), new StatusKey(Task0)).State);
    }

    private ClusterConfigState State => new() { Offset = 20, Connectors = _config is null ? [] : new Dictionary<string, ConnectorConfig> { ["c"] = _config } };

    private static List<IReadOnlyDictionary<string, string>> NewTasks(int count = 1) => [.. Enumerable.Repeat(Configs, count)];

    private static Status StatusOf(IEnumerable<HerderAction> actions, StatusKey key) => actions.OfType<WriteStatus>().Single(write => write.Key == key).Status;

    private IReadOnlyList<HerderAction> Step(Dictionary<StatusKey, Status>? stored = null) => _machine.Step(new ClusterView(State, _assignment, _now), stored);

    private ConnectorInstance RunConnector()
    {
        var connector = Step().OfType<StartConnector>().Single().Instance;
        _machine.Connectors.OnStarted(connector);
        Assert.Single(Step().OfType<GenerateTasks>());
        _machine.Connectors.TasksOf(connector)!.OnGenerated(NewTasks());
        Assert.Empty(Step());
        return connector;
    }
}
