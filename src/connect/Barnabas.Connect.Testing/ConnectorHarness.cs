using System.Text;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing.Hosting;
using Barnabas.Connect.Worker;
using Barnabas.Testing;
using ConnectorOffset = System.Collections.Generic.KeyValuePair<
    System.Collections.Generic.IReadOnlyDictionary<string, object?>,
    System.Collections.Generic.IReadOnlyDictionary<string, object?>?
>;

namespace Barnabas.Connect.Testing;

/// <summary>
/// Runs one connector on a real distributed worker and an in-process broker. A wait that times out throws <see cref="ConnectorTestException"/> with the
/// connector's status and the end of the worker's log. Not thread-safe; several harnesses can run in parallel.
/// </summary>
public sealed class ConnectorHarness : IAsyncDisposable
{
    private const string DeadLetterTopicKey = "errors.deadletterqueue.topic.name";
    private const string RestartKey = "task.restart.enable";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MinCheckTime = TimeSpan.FromSeconds(1);

    private readonly Func<Connector> _create;
    private readonly ConnectorHarnessOptions _options;
    private readonly TestBroker _broker;
    private readonly WorkerConfig _workerConfig;
    private readonly HarnessLog _log = new();
    private HarnessWorker _worker;
    private int _workerCount;
    private Dictionary<string, string> _config = [];
    private RunState _target = RunState.Running;

    // The instances that the last operation replaces, and the failures that preceded it. Statuses follow an operation with a delay.
    private IReadOnlyList<PluginInstance> _replaced = [];
    private IReadOnlyList<Status> _earlierFailures = [];

    private ConnectorHarness(Func<Connector> create, ConnectorHarnessOptions options, TestBroker broker)
    {
        _create = create;
        _options = options;
        _broker = broker;
        _workerConfig = HarnessWorker.Configure(broker.BootstrapServers, options);
        Monitor = new PluginMonitor(_workerConfig.Values.GetMilliseconds("task.shutdown.graceful.timeout.ms"), _log);
        Clients = new HarnessClients(broker.BootstrapServers);
        _worker = new HarnessWorker(_workerConfig, Monitor);
    }

    /// <summary>The broker's address, for the test's own Kafka clients.</summary>
    public string BootstrapServers => _broker.BootstrapServers;

    /// <summary>The status of the connector and its tasks, or null if the connector has none yet or was deleted.</summary>
    public ConnectorStatus? Status
    {
        get
        {
            try
            {
                return _worker.Herder.StatusOf(_options.Name);
            }
            catch (RestException error) when (error.Status == 404)
            {
                return null;
            }
        }
    }

    /// <summary>The last 10,000 log entries of the workers and the connector.</summary>
    public string Log => _log.Text;

    internal PluginMonitor Monitor { get; }

    internal HarnessClients Clients { get; }

    /// <summary>Whether every wait fails as soon as the connector fails or breaks a rule.</summary>
    internal bool IsStrict { get; set; }

    private IEnumerable<Status> Statuses => Status is { } status ? [status.Connector, .. status.Tasks.Values] : [];

    private bool AreReplacedStopped => !Monitor.Instances.Intersect(_replaced).Any(instance => instance.Overdue is null);

    /// <summary>Starts a broker and a worker. Call <see cref="ConfigureAsync"/> to create the connector.</summary>
    /// <param name="create">Returns a new, unstarted connector on every call.</param>
    /// <param name="options">The options, or null for the defaults.</param>
    public static async Task<ConnectorHarness> StartAsync(Func<Connector> create, ConnectorHarnessOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(create);
        var properties = new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "1", ["transaction.state.log.num.partitions"] = "1" };
        var broker = await TestBroker.StartAsync(new TestBrokerOptions { Properties = properties });
        ConnectorHarness? harness = null;
        try
        {
            harness = new ConnectorHarness(create, options ?? new ConnectorHarnessOptions(), broker);
            harness._worker = await harness.StartWorkerAsync();
            return harness;
        }
        catch
        {
            await (harness?.DisposeAsync() ?? broker.DisposeAsync());
            throw;
        }
    }

    /// <summary>
    /// Creates the connector or replaces its configuration, without waiting for it to start. The harness supplies <c>name</c> and <c>connector.class</c>.
    /// Unless the configuration sets them, it disables <c>task.restart.enable</c> and gives the dead letter topic one replica.
    /// </summary>
    /// <exception cref="RestException">The worker rejects the configuration.</exception>
    public async Task ConfigureAsync(IReadOnlyDictionary<string, string> config)
    {
        var complete = Complete(config);
        var isChanged = complete.Count != _config.Count || complete.Except(_config).Any();
        var previous = Monitor.Instances;
        await ManageAsync("configure the connector", (herder, token) => herder.PutAsync(_options.Name, complete, null, mayReplace: true, token));
        _config = complete;
        if (isChanged)
            _replaced = previous;
    }

    /// <summary>Pauses the connector, and waits until it and all its tasks are paused.</summary>
    public Task PauseAsync() => SetTargetAsync(TargetState.Paused, RunState.Paused);

    /// <summary>Resumes a paused or stopped connector, and waits until it and all its tasks are running.</summary>
    public Task ResumeAsync() => SetTargetAsync(TargetState.Started, RunState.Running);

    /// <summary>Stops the connector, and waits until its tasks have stopped or were abandoned. Its offsets can then be altered.</summary>
    public Task StopAsync()
    {
        _replaced = Monitor.Instances;
        return SetTargetAsync(TargetState.Stopped, RunState.Stopped);
    }

    /// <summary>Deletes the connector, and waits until its tasks have stopped or were abandoned. Its offsets remain.</summary>
    public async Task DeleteAsync()
    {
        _replaced = Monitor.Instances;
        await ManageAsync("delete the connector", (herder, token) => herder.DeleteAsync(_options.Name, token));
        (_config, _target) = ([], RunState.Running);
        await WaitUntilAsync("the connector is deleted", () => Status is null && AreReplacedStopped);
    }

    /// <summary>Restarts the connector and its tasks gracefully, and waits for the new instances.</summary>
    public async Task RestartAsync()
    {
        _replaced = Monitor.Instances;
        var request = new RestartRequest(_options.Name, OnlyFailed: false, IncludeTasks: true);
        await ManageAsync("restart the connector", (herder, token) => herder.RestartAsync(request, token));
        await WaitForStateAsync(_target);
    }

    /// <summary>Starts a second worker and shuts down the first, and waits until the connector and its tasks have moved.</summary>
    public async Task RebalanceAsync()
    {
        Begin("move the connector to another worker");
        _replaced = Monitor.Instances;
        await using (_worker)
            _worker = await StartWorkerAsync();
        await WaitForStateAsync(_target);
    }

    /// <summary>
    /// Crashes the worker, and waits until a new one runs the connector. The old tasks get no final flush, close or commit. Their <c>StopAsync</c> is still
    /// called, after they have lost access to Kafka, to release what a process exit would release.
    /// </summary>
    public async Task CrashAsync()
    {
        Begin("crash the worker");
        await _worker.CrashAsync();
        await Clients.EvictMembersAsync(_workerConfig.Values.GetString("group.id"));
        await Clients.EvictMembersAsync(_config.GetValueOrDefault("consumer.override.group.id", $"connect-{_options.Name}"));
        _worker = await StartWorkerAsync();
        await WaitForStateAsync(_target);
    }

    /// <summary>Returns the committed offsets as pairs of partition and offset, in the format of the REST API.</summary>
    public Task<IReadOnlyList<ConnectorOffset>> GetOffsetsAsync() =>
        RequestAsync("read the offsets", (herder, token) => herder.OffsetsAsync(_options.Name, token));

    /// <summary>Sets one offset of a stopped connector, or deletes it if <paramref name="offset"/> is null.</summary>
    /// <exception cref="Errors.ConnectException">The connector is not stopped, or it rejects the offset.</exception>
    public Task AlterOffsetAsync(IReadOnlyDictionary<string, object?> partition, IReadOnlyDictionary<string, object?>? offset) =>
        ManageAsync("alter an offset", (herder, token) => herder.AlterOffsetsAsync(_options.Name, [new(partition, offset)], token));

    /// <summary>Deletes all offsets of a stopped connector.</summary>
    /// <exception cref="Errors.ConnectException">The connector is not stopped.</exception>
    public Task ResetOffsetsAsync() => ManageAsync("reset the offsets", (herder, token) => herder.ResetOffsetsAsync(_options.Name, token));

    /// <summary>Creates a topic. A topic that is not created here gets one partition when it is first written.</summary>
    public Task CreateTopicAsync(string topic, int partitions) => Clients.CreateTopicAsync(topic, partitions);

    /// <summary>Writes UTF-8 values without keys. A null value is a tombstone.</summary>
    public Task ProduceAsync(string topic, params IEnumerable<string?> values) =>
        ProduceAsync(values.Select(value => new ProducerRecord<byte[]?, byte[]?>(topic, null, value is null ? null : Encoding.UTF8.GetBytes(value))));

    /// <summary>Writes records, and waits until the broker has acknowledged them.</summary>
    public Task ProduceAsync(params IEnumerable<ProducerRecord<byte[]?, byte[]?>> records) => Clients.ProduceAsync(records);

    /// <summary>Waits until a topic has at least <paramref name="minCount"/> committed records, and returns all of them by partition and offset.</summary>
    public async Task<IReadOnlyList<ConsumeResult<byte[]?, byte[]?>>> ReadAsync(string topic, int minCount)
    {
        await using var reader = Clients.CreateReader(topic);
        IReadOnlyList<ConsumeResult<byte[]?, byte[]?>> records = [];
        await WaitAsync(
            () => $"topic {topic} has {minCount} record(s); it has {records.Count}",
            async () => (records = await reader.ReadAsync()).Count >= minCount,
            failsFast: true
        );
        return records;
    }

    /// <summary>Like <see cref="ReadAsync"/>, but returns the values as UTF-8 text.</summary>
    public async Task<IReadOnlyList<string?>> ReadValuesAsync(string topic, int minCount) =>
        [.. (await ReadAsync(topic, minCount)).Select(record => record.Value is null ? null : Encoding.UTF8.GetString(record.Value))];

    /// <summary>Like <see cref="ReadAsync"/>, for the connector's dead letter topic.</summary>
    /// <exception cref="InvalidOperationException">The connector has no dead letter topic.</exception>
    public Task<IReadOnlyList<ConsumeResult<byte[]?, byte[]?>>> ReadDeadLettersAsync(int minCount) =>
        ReadAsync(_config.GetValueOrDefault(DeadLetterTopicKey) ?? throw new InvalidOperationException($"{DeadLetterTopicKey} is not set."), minCount);

    /// <summary>
    /// Waits until the connector and all its tasks, of which there must be at least one, are in a state. For <see cref="RunState.Failed"/>, one failed task
    /// or a failed connector is enough.
    /// </summary>
    /// <returns>The status, which includes the trace of a failure.</returns>
    public async Task<ConnectorStatus> WaitForStateAsync(RunState state)
    {
        ConnectorStatus? status = null;
        await WaitAsync(
            () => $"the connector is {state.ToString().ToUpperInvariant()}",
            () => Task.FromResult((status = Status) is not null && IsIn(state, status)),
            failsFast: state != RunState.Failed
        );
        return status!;
    }

    /// <summary>Polls a condition until it holds. <paramref name="description"/> completes the sentence "Timed out waiting until ...".</summary>
    public Task WaitUntilAsync(string description, Func<bool> condition) => WaitUntilAsync(description, () => Task.FromResult(condition()));

    /// <inheritdoc cref="WaitUntilAsync(string, Func{bool})"/>
    public Task WaitUntilAsync(string description, Func<Task<bool>> condition) => WaitAsync(() => description, condition, failsFast: false);

    /// <summary>Shuts down the worker gracefully, and then the broker.</summary>
    public async ValueTask DisposeAsync()
    {
        await using (_broker)
        await using (Clients)
            await _worker.DisposeAsync();
    }

    /// <summary>Resumes a connector that may be unable to create its tasks.</summary>
    internal async Task ResumeWithoutWaitingAsync()
    {
        await ManageAsync("resume the connector", (herder, token) => herder.SetTargetAsync(_options.Name, TargetState.Started, token));
        _target = RunState.Running;
    }

    /// <summary>Adds the settings that the harness supplies.</summary>
    internal Dictionary<string, string> Complete(IReadOnlyDictionary<string, string> config)
    {
        var complete = new Dictionary<string, string>(config);
        if (!complete.TryAdd("name", _options.Name) && complete["name"] != _options.Name)
            throw new ArgumentException($"The connector is named {_options.Name}. Use ConnectorHarnessOptions.Name to change that.", nameof(config));
        complete.TryAdd("connector.class", _create().GetType().FullName!);
        complete.TryAdd(RestartKey, "false");
        if (complete.ContainsKey(DeadLetterTopicKey))
            complete.TryAdd("errors.deadletterqueue.topic.replication.factor", "1");
        return complete;
    }

    internal async Task WaitAsync(Func<string> description, Func<Task<bool>> condition, bool failsFast, TimeSpan extraTime = default)
    {
        var timeout = _options.Timeout + extraTime;
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            // Read before the condition: whatever preceded the failure must count.
            var hasFailed = (failsFast || IsStrict) && HasFailedPermanently();
            var left = timeout - TimeProvider.System.GetElapsedTime(start);
            var check = condition();
            var isMet = await CompletesAsync(check, left > MinCheckTime ? left : MinCheckTime) && await check;
            if (IsStrict && Monitor.Violation is { } violation)
                throw Failure(violation);
            if (isMet)
                return;
            if (hasFailed)
                throw Failure($"The connector failed while the test waited until {description()}.");
            if (!check.IsCompleted || left <= TimeSpan.Zero)
                throw Failure($"Timed out after {timeout} waiting until {description()}.");
            await Task.Delay(PollInterval, TimeProvider.System);
        }
    }

    internal ConnectorTestException Failure(string message)
    {
        var text = new StringBuilder(message).Append("\nStatus:");
        if (Status is { } status)
        {
            Describe("connector", status.Connector);
            foreach (var (task, state) in status.Tasks.OrderBy(task => task.Key))
                Describe($"task {task}", state);
        }
        else
        {
            text.Append(" none");
        }

        text.Append("\nCalls in progress: ").AppendJoin(", ", Monitor.Instances.SelectMany(instance => instance.CallsInProgress).DefaultIfEmpty("none"));
        return new ConnectorTestException(text.Append("\nEnd of the log:\n").Append(_log.Tail(30)).ToString());

        void Describe(string subject, Status state)
        {
            text.Append("\n  ").Append(subject).Append(": ").Append(state.State.ToString().ToUpperInvariant()).Append(" on ").Append(state.WorkerId);
            if (state.Waiting is { } waiting)
                text.Append(", waits for: ").Append(waiting.Reason);
            if (state.Trace is { } trace)
                text.Append('\n').Append(trace);
            if (state.Records is { } counts)
                text.Append("\n    ").Append(counts);
        }
    }

    private static async Task<bool> CompletesAsync(Task task, TimeSpan timeout)
    {
        try
        {
            await task.WaitAsync(timeout, TimeProvider.System);
            return true;
        }
        catch (TimeoutException) when (!task.IsFaulted)
        {
            return false;
        }
    }

    private bool HasFailedPermanently() =>
        Statuses.Except(_earlierFailures).Any(status => status.State == RunState.Failed)
        && !string.Equals(_config.GetValueOrDefault(RestartKey), "true", StringComparison.OrdinalIgnoreCase);

    private bool IsIn(RunState state, ConnectorStatus status)
    {
        List<Status> all = [status.Connector, .. status.Tasks.Values];
        if (state == RunState.Failed)
            return all.Exists(part => part.State == state);
        if (!AreReplacedStopped)
            return false;
        var taskCount = _worker.Herder.Info(_options.Name).TaskCount;
        if (state == RunState.Stopped)
            return status.Connector.State == state && taskCount == 0;
        if (taskCount == 0 || status.Tasks.Count != taskCount || !all.TrueForAll(part => part.State == state && part.WorkerId == _worker.Id))
            return false;

        // A start that takes long is reported as RUNNING too.
        var running = Monitor.Instances.Except(_replaced).Where(instance => instance.IsRunning && instance.Overdue is null).ToList();
        return state != RunState.Running || (running.Exists(instance => !instance.IsTask) && running.Count(instance => instance.IsTask) == taskCount);
    }

    private async Task SetTargetAsync(TargetState target, RunState state)
    {
        await ManageAsync($"set the target state to {target}", (herder, token) => herder.SetTargetAsync(_options.Name, target, token));
        _target = state;
        await WaitForStateAsync(state);
    }

    private async Task<HarnessWorker> StartWorkerAsync()
    {
        var worker = new HarnessWorker(_workerConfig, Monitor);
        try
        {
            await worker.StartAsync($"worker {++_workerCount}", _create, _options, _log);
            return worker;
        }
        catch (OperationCanceledException)
        {
            throw new ConnectorTestException($"Timed out after {_options.Timeout} waiting until the worker has started.\nEnd of the log:\n{_log.Tail(30)}");
        }
    }

    private void Begin(string operation)
    {
        _log.Add("harness", operation);
        _earlierFailures = [.. Statuses.Where(status => status.State == RunState.Failed)];
    }

    private async Task ManageAsync(string operation, Func<Herder, CancellationToken, Task> request)
    {
        Begin(operation);
        await RequestAsync(operation, async (herder, token) =>
        {
            await request(herder, token);
            return true;
        });
    }

    private async Task<T> RequestAsync<T>(string operation, Func<Herder, CancellationToken, Task<T>> request)
    {
        T result = default!;
        var rejection = "";
        await WaitAsync(
            () => $"the worker accepts the request to {operation}{rejection}",
            async () =>
            {
                try
                {
                    result = await request(_worker.Herder, CancellationToken.None);
                    return true;
                }
                catch (Exception error) when (error is RequestTargetException or RestException { Status: 409 })
                {
                    // A rebalance is in progress.
                    rejection = $" ({error.Message})";
                    return false;
                }
            },
            failsFast: false
        );
        return result;
    }
}
