using System.Text.Json.Nodes;
using Barnabas.Client.Producer;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Tests.Support;

/// <summary>
/// Runs Connect workers as processes, and takes their connectors through a rebalance, a server outage and a worker kill while records flow. Every task is
/// moved gracefully once and killed once. A failed connector or task fails the test. Not thread-safe.
/// </summary>
public sealed class FaultScenario(ServerProcess broker) : IAsyncDisposable
{
    private static readonly string[] FastTakeover =
    [
        "scheduled.rebalance.max.delay.ms=0",
        "consumer.session.timeout.ms=6000",
        "consumer.heartbeat.interval.ms=500",
    ];

    private readonly Producer<string?, string> _producer = new(new ProducerOptions { BootstrapServers = [broker.Bootstrap] });
    private readonly List<ConnectWorker> _workers = [];
    private readonly List<RecordFlow> _flows = [];

    /// <summary>The worker that was started last.</summary>
    public ConnectWorker Worker => _workers[^1];

    public async Task AddWorkerAsync() =>
        _workers.Add(await ConnectWorker.StartAsync(Distribution.Barnabas, broker.Bootstrap, broker.Folder.Path, FastTakeover));

    /// <inheritdoc cref="RecordFlow"/>
    public RecordFlow StartFlow(Func<int, Task<bool>> tryWrite, Func<int, Task<bool>> isDelivered)
    {
        _flows.Add(new RecordFlow(tryWrite, isDelivered));
        return _flows[^1];
    }

    /// <summary>Starts a flow into a topic, which continues during the outage. Record n goes to partition n modulo <paramref name="partitions"/>.</summary>
    public RecordFlow StartProducing(string topic, int partitions, Func<int, string> valueOf, Func<int, Task<bool>> isDelivered) =>
        StartFlow(
            async n =>
            {
                await _producer.ProduceAsync(new ProducerRecord<string?, string>(topic, null, valueOf(n)) { Partition = n % partitions });
                return true;
            },
            isDelivered
        );

    /// <summary>Injects the faults, stops the flows, and waits until all their records are delivered.</summary>
    /// <param name="whileServerIsDown">Kills the server, runs its argument, and restarts the server.</param>
    /// <param name="affected">The connectors whose tasks must all report the outage.</param>
    /// <param name="reason">A part of the reported reason.</param>
    /// <param name="whileNoWorkerRuns">Runs between the kill of the worker and the start of its successor.</param>
    public async Task RunAsync(Func<Func<Task>, Task> whileServerIsDown, string[] affected, string reason, Func<Task>? whileNoWorkerRuns = null)
    {
        var first = Worker;
        await AwaitNewRecordsAsync("the start");
        var taskCount = (await TasksAsync()).Count;
        await AwaitOwnersAsync(taskCount, first);

        await AddWorkerAsync();
        await AwaitOwnersAsync(taskCount, first, Worker);
        await AwaitNewRecordsAsync("the rebalance");

        await whileServerIsDown(async () =>
        {
            await first.StopAsync();
            await AwaitOwnersAsync(taskCount, Worker);
            await AwaitAsync("the status shows the outage", async () =>
                await TasksAsync() is var tasks
                && affected.All(name =>
                    tasks.Exists(task => task.Connector == name) && tasks.TrueForAll(task => task.Connector != name || task.WaitsFor(reason))
                )
            );
        });
        await AwaitNewRecordsAsync("the outage");
        await AwaitAsync("the status no longer shows the outage", async () =>
            await TasksAsync() is var tasks && tasks.Count == taskCount && !tasks.Exists(task => task.WaitsFor(reason))
        );

        await Worker.KillAsync();
        if (whileNoWorkerRuns is not null)
            await whileNoWorkerRuns();
        await AddWorkerAsync();
        await AwaitOwnersAsync(taskCount, Worker);
        await AwaitNewRecordsAsync("the worker kill");

        foreach (var flow in _flows)
            await flow.StopAsync();
        foreach (var flow in _flows)
            await AwaitAsync($"all {flow.Count} records are delivered", () => flow.IsDeliveredAsync(flow.Count));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var worker in _workers)
            await worker.DisposeAsync();
        foreach (var flow in _flows)
            await flow.StopAsync();
        await _producer.DisposeAsync();
    }

    private async Task AwaitNewRecordsAsync(string step)
    {
        foreach (var (flow, count) in _flows.ConvertAll(flow => (flow, flow.Count + 2)))
            await AwaitAsync($"records are delivered after {step}", () => flow.IsDeliveredAsync(count));
    }

    private Task AwaitOwnersAsync(int taskCount, params ConnectWorker[] owners) =>
        AwaitAsync($"the tasks run on {string.Join(" and ", owners.Select(owner => owner.Id))}", async () =>
            (await TasksAsync()).FindAll(task => task.State == "RUNNING") is var running
            && running.Count == taskCount
            && running.Select(task => task.WorkerId).ToHashSet().SetEquals(owners.Select(owner => owner.Id))
        );

    private async Task AwaitAsync(string description, Func<Task<bool>> condition)
    {
        await Worker.AwaitAsync(description, async () =>
        {
            await TasksAsync();
            return await condition();
        });
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {description}");
    }

    // Also asserts that no connector or task has failed.
    private async Task<List<TaskState>> TasksAsync()
    {
        List<TaskState> tasks = [];
        foreach (var (name, connector) in (await Worker.TryGetAsync("/connectors?expand=status"))?.AsObject() ?? [])
        {
            var status = connector!["status"]!;
            tasks.AddRange(status["tasks"]!.AsArray().Select(task => new TaskState(name, task!)));
            Assert.False((string?)status["connector"]!["state"] == "FAILED" || tasks.Exists(task => task.State == "FAILED"), status.ToJsonString());
        }

        return tasks;
    }

    private sealed record TaskState(string Connector, JsonNode Status)
    {
        public string State => (string)Status["state"]!;

        public string WorkerId => (string)Status["worker_id"]!;

        public bool WaitsFor(string reason) => ((string?)Status["waits_for"])?.Contains(reason, StringComparison.Ordinal) == true;
    }
}

/// <summary>Writes records 0, 1, 2 and so on in the background, about ten per second.</summary>
public sealed class RecordFlow
{
    private readonly Func<int, Task<bool>> _isDelivered;
    private readonly Task _writing;
    private volatile bool _isStopping;
    private volatile int _count;

    /// <param name="tryWrite">Writes a record. It must be idempotent, because it is retried if it returns false.</param>
    /// <param name="isDelivered">Whether that many records have reached their destination.</param>
    public RecordFlow(Func<int, Task<bool>> tryWrite, Func<int, Task<bool>> isDelivered) => (_isDelivered, _writing) = (isDelivered, WriteAsync(tryWrite));

    /// <summary>The number of acknowledged writes.</summary>
    public int Count => _count;

    public async Task<bool> IsDeliveredAsync(int count)
    {
        if (_writing.IsFaulted)
            await _writing;
        return await _isDelivered(count);
    }

    public Task StopAsync()
    {
        _isStopping = true;
        return _writing;
    }

    private async Task WriteAsync(Func<int, Task<bool>> tryWrite)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await pace.WaitForNextTickAsync() && !_isStopping)
        {
            if (await tryWrite(_count))
                _count++;
        }
    }
}
