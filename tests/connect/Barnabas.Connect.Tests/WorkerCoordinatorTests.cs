using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Groups;
using Barnabas.Client.Metadata;
using Barnabas.Client.Networking;
using Barnabas.Connect.Distributed;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Testing;

namespace Barnabas.Connect.Tests;

/// <summary>Group membership of workers on a simulated cluster, with the default timeouts.</summary>
public sealed class WorkerCoordinatorTests
{
    private const string GroupId = "workers";
    private static readonly TimeSpan UnsyncBackoff = TimeSpan.FromSeconds(40);

    [Fact]
    public Task The_config_offset_advances_only_after_every_member_has_stopped_the_replaced_tasks() => RunAsync(1, async group =>
        {
            var (leader, follower) = (group.Workers[0], group.Workers[1]);
            var (before, revocations) = (leader.Group.Assignment, group.Revocations);
            follower.Configs.Stall();
            await group.PutTasksAsync("c0");
            leader.Group.RequestRejoin("new task configs");
            await group.SleepAsync(12);
            Assert.True(leader.Group.Assignment.Generation > before.Generation);
            Assert.Equal(before.ConfigOffset, leader.Group.Assignment.ConfigOffset);

            follower.Configs.Resume();
            await group.ExpectAsync(10, () => group.IsSettled);
            Assert.Equal(revocations, group.Revocations);
        });

    [Fact]
    public Task A_config_mismatch_does_not_end_the_scheduled_rebalance_delay() => RunAsync(2, workers: 3, scenario: async group =>
        {
            var (leader, lost) = (group.Workers[0], group.Workers[2].Group.Assignment.Work!.ToString());
            group.Workers[2].Process.Kill();
            await group.ExpectAsync(20, () => leader.Group.Assignment.Lost.ToString() == lost);
            group.Workers[1].Configs.Stall();
            await group.PutTasksAsync("c0");
            leader.Group.RequestRejoin("new task configs");
            await group.SleepAsync(5);
            group.Workers[1].Configs.Resume();
            await group.ExpectAsync(10, () => leader.Group.Assignment.ConfigOffset == group.Configs.State.Offset);
            Assert.Equal(lost, leader.Group.Assignment.Lost.ToString());
        });

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(4, true)]
    [InlineData(5, true)]
    public Task Work_resumes_soon_after_the_coordinator_freezes(int seed, bool isRebalancing) => RunAsync(seed, async group =>
        {
            var simulation = group.Simulation;
            await using var client = Worker.NewClient(simulation, simulation.Environment);
            var coordinator = await client.FindCoordinatorAsync(CoordinatorKind.Group, GroupId, CancellationToken.None);
            if (isRebalancing)
                group.Workers[0].Group.RequestRejoin("test");
            await group.SleepAsync(0.05);
            simulation.Cluster.Pause(coordinator.Id);
            await group.SleepAsync(12);
            await group.ExpectAsync(13, () => group.IsSettled);
            await group.SleepAsync(30);
            Assert.True(group.IsSettled);
        });

    [Fact]
    public Task A_worker_paused_beyond_its_session_timeout_regains_its_assignment_without_the_rebalance_delay() => RunAsync(3, async group =>
        {
            group.Workers[1].Process.Pause();
            await group.ExpectAsync(20, () => !group.Workers[0].Group.Assignment.Lost.IsEmpty);
            group.Workers[1].Process.Resume();
            await group.ExpectAsync(10, () => group.IsSettled && group.Workers[0].Group.Assignment.Lost.IsEmpty);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_worker_that_cannot_read_the_config_topic_keeps_its_work_while_it_retries(bool areTasksReplaced) => RunAsync(4, async group =>
        {
            var (follower, revocations) = (group.Workers[1], group.Revocations);
            follower.Configs.Stall();
            await (areTasksReplaced ? group.PutTasksAsync("c0") : group.PutConnectorAsync("c1"));
            group.Workers[0].Group.RequestRejoin("new configuration");
            await group.SleepAsync(50);
            Assert.Equal((revocations, null), (group.Revocations, follower.Group.Problem));
            follower.Configs.Resume();
            await group.ExpectAsync(10, () => group.IsSettled);
        });

    [Fact]
    public Task A_worker_that_exhausts_its_config_read_retries_stops_its_work_and_rejoins_after_the_unsync_backoff() => RunAsync(5, async group =>
        {
            var follower = group.Workers[1];
            follower.Configs.Stall();
            await group.PutConnectorAsync("c1");
            group.Workers[0].Group.RequestRejoin("new connector");
            await group.ExpectAsync(120, () => follower.Group.Problem is not null);
            Assert.Contains("worker.unsync.backoff.ms", follower.Group.Problem, StringComparison.Ordinal);
            follower.Configs.Resume();
            await group.SleepAsync(UnsyncBackoff.TotalSeconds - 1);
            Assert.True(follower.Group.Assignment.Work!.IsEmpty);
            Assert.False(group.Workers[0].Group.Assignment.Lost.IsEmpty);
            await group.ExpectAsync(10, () => group.IsSettled);
        });

    [Fact]
    public Task The_loop_survives_a_cancellation_from_the_listener() => RunAsync(6, async group =>
        {
            group.Workers[0].JoinError = new TaskCanceledException("HTTP timeout");
            await group.PutTasksAsync("c0");
            group.Workers[0].Group.RequestRejoin("new task configs");
            await group.ExpectAsync(10, () => group.IsSettled);
            Assert.Null(group.Workers[0].JoinError);
        });

    [Fact]
    public Task Workers_without_brokers_stop_their_work_report_the_problem_and_can_shut_down() => RunAsync(7, async group =>
        {
            // The leader's JoinGroup request is pending when the brokers freeze.
            group.Workers[0].Group.RequestRejoin("test");
            await group.SleepAsync(0.05);
            for (var node = 1; node <= 3; node++)
                group.Simulation.Cluster.Pause(node);
            await group.ExpectAsync(11, () =>
                group.Workers.TrueForAll(worker => worker.Group is { Problem: not null, IsLeader: false, Assignment.Work.IsEmpty: true })
            );
            foreach (var worker in group.Workers)
                worker.IsStopping = true;
            await group.ExpectAsync(7, () => group.Workers.TrueForAll(worker => worker.Process.Completion.IsCompleted));
        });

    private static Task RunAsync(int seed, Func<TestGroup, Task> scenario, int workers = 2) =>
        Simulation.RunAsync(seed, new SimulationOptions { HasFaults = false }, async simulation =>
        {
            var group = new TestGroup(simulation);
            await group.PutConnectorAsync("c0");
            await group.PutTasksAsync("c0");
            for (var index = 0; index < workers; index++)
            {
                group.Workers.Add(new Worker(simulation, group.Configs, $"worker{index}"));
                await group.SleepAsync(0.1);
                await group.ExpectAsync(30, () => group.IsSettled && group.Workers.TrueForAll(worker => worker.Group.Assignment.Work!.Tasks.Count > 0));
            }

            await scenario(group);
        });

    private sealed class TestGroup(Simulation simulation)
    {
        public Simulation Simulation => simulation;

        public MemoryConfigStore Configs { get; } = new();

        public List<Worker> Workers { get; } = [];

        public int Revocations => Workers.Sum(worker => worker.Revocations);

        /// <summary>All workers are healthy, were notified of an assignment at the latest offset, and together hold each connector and task once.</summary>
        public bool IsSettled =>
            Workers.TrueForAll(worker =>
                worker.Group.Problem is null && worker.Notified == worker.Group.Assignment && worker.Notified.ConfigOffset == Configs.State.Offset
            )
            && Workers.Sum(worker => worker.Notified!.Work!.Connectors.Count) == Configs.State.Connectors.Count
            && Workers.SelectMany(worker => worker.Notified!.Work!.Tasks).Select(task => task.Task).Order().SequenceEqual(Enumerable.Range(0, 6));

        public Task PutConnectorAsync(string name) => Configs.PutConnectorAsync(name, new Dictionary<string, string>(), null, CancellationToken.None);

        public Task PutTasksAsync(string name) =>
            Configs.PutTasksAsync(name, [.. Enumerable.Repeat(new Dictionary<string, string>(), 6)], CancellationToken.None);

        public Task SleepAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), simulation.Time);

        public async Task ExpectAsync(int seconds, Func<bool> condition) =>
            Assert.True(
                await simulation.WaitUntilAsync(condition, TimeSpan.FromSeconds(seconds)),
                string.Join("\n", Workers.Select(worker => $"{worker.Group.Assignment} {worker.Group.Problem}"))
            );
    }

    private sealed class Worker : IWorkerGroupListener
    {
        public Worker(Simulation simulation, IConfigStore shared, string name) => Process = simulation.StartProcess(name, async environment =>
            {
                var options = new WorkerGroupOptions
                {
                    Group = new ClassicGroupOptions
                    {
                        GroupId = GroupId,
                        SessionTimeout = TimeSpan.FromSeconds(10),
                        RebalanceTimeout = TimeSpan.FromSeconds(60),
                        HeartbeatInterval = TimeSpan.FromSeconds(3),
                    },
                    Url = $"http://{name}:8083",
                    Protocol = ConnectProtocol.Sessioned,
                    MaxDelayMs = 300_000,
                    SyncTimeout = TimeSpan.FromSeconds(3),
                    UnsyncBackoff = UnsyncBackoff,
                };
                Configs = new StallingConfigStore(shared, environment.Time);
                await using var group = new WorkerCoordinator(
                    options,
                    NewClient(simulation, environment),
                    Configs,
                    environment.LoggerFactory.CreateLogger(name)
                );
                Group = group;
                group.Start(this);
                Assert.Null(group.Problem);
                while (!IsStopping)
                    await Task.Delay(TimeSpan.FromSeconds(1), environment.Time);
            });

        public SimulationProcess Process { get; }

        public StallingConfigStore Configs { get; private set; } = null!;

        public WorkerCoordinator Group { get; private set; } = null!;

        public WorkerAssignment? Notified { get; private set; }

        public int Revocations { get; private set; }

        public Exception? JoinError { get; set; }

        public bool IsStopping { get; set; }

        public static ClusterClient NewClient(Simulation simulation, ClientEnvironment environment) =>
            new(
                AdminClientOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = simulation.BootstrapServers }),
                new ClusterMetadataOptions { AllowAutoTopicCreation = false },
                environment
            );

        public Task OnRevokedAsync(IReadOnlySet<string> connectors, IReadOnlySet<ConnectorTaskId> tasks)
        {
            Revocations++;
            return Task.CompletedTask;
        }

        public Task<ClusterConfigState> OnJoiningAsync()
        {
            (var error, JoinError) = (JoinError, null);
            return error is null ? Task.FromResult(Configs.State) : Task.FromException<ClusterConfigState>(error);
        }

        public void OnAssigned() => Notified = Group.Assignment;
    }
}
