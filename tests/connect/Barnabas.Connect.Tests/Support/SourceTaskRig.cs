using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Runs one source task on a worker without a herder. The worker's offsets are in memory, and the test can stall their writes.</summary>
internal sealed class SourceTaskRig : ITaskListener, IOffsetStore, IAsyncDisposable
{
    private static readonly ConnectorTaskId Id = new("c", 0);

    private readonly ConcurrentDictionary<string, string> _offsets = new();
    private readonly ConnectWorker _worker;
    private SourceTask? _next;
    private int _writes;

    public SourceTaskRig(string servers, params (string Key, string Value)[] settings)
    {
        var properties = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = servers,
            ["group.id"] = "g",
            ["key.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["offset.flush.interval.ms"] = "10",
            ["offset.flush.timeout.ms"] = "60000",
            ["task.shutdown.graceful.timeout.ms"] = "60000",
            ["offset.storage.topic"] = "offsets",
            ["offset.storage.partitions"] = "1",
            ["offset.storage.replication.factor"] = "1",
            ["config.storage.topic"] = "configs",
            ["status.storage.topic"] = "statuses",
        };
        foreach (var (key, value) in settings)
            properties[key] = value;
        IsExactlyOnce = properties.ContainsKey("exactly.once.source.support");
        ConnectorPlugin[] plugins = [new("Rig", "1", IsSource: true, () => new RigConnector(_next!), [])];
        _worker = new ConnectWorker(WorkerConfig.Distributed(properties), new PluginCatalog(() => plugins), this, ClientEnvironment.ForProgram());
    }

    public bool IsExactlyOnce { get; }

    public bool IsStoreStopped { get; private set; }

    public bool AllowsScans { get; init; }

    public int Writes => Volatile.Read(ref _writes);

    public bool HasDiscardedWrites { get; private set; }

    public IReadOnlyDictionary<string, string> Offsets => _offsets;

    public ConcurrentQueue<(RunState State, Exception? Error, string? WaitsFor)> States { get; } = new();

    public ConcurrentQueue<string> Topics { get; } = new();

    /// <summary>Offset writes wait for this task.</summary>
    public Task OffsetsOnline { get; set; } = Task.CompletedTask;

    public static SourceRecord Record(string value, string? part, long? offset, string topic = "rows") =>
        new()
        {
            Topic = topic,
            ValueSchema = Schema.String,
            Value = value,
            SourcePartition = part is null ? null : new Dictionary<string, object?> { ["part"] = part },
            SourceOffset = offset is null ? null : new Dictionary<string, object?> { ["at"] = offset },
        };

    public static Task UntilAsync(string what, Func<bool> condition) => TestWorker.AwaitAsync(what, () => Task.FromResult(condition()));

    public void Start(SourceTask task, params (string Key, string Value)[] settings)
    {
        _next = task;
        var connector = new Dictionary<string, string> { ["name"] = Id.Connector, ["connector.class"] = "Rig" };
        foreach (var (key, value) in settings)
            connector[key] = value;
        var preflight = IsExactlyOnce ? new TaskPreflight(_ => Task.CompletedTask, _ => Task.CompletedTask) : null;
        _worker.StartTask(Id, connector, connector, TargetState.Started, this, preflight);
    }

    public Task StopTaskAsync() => _worker.StopTasksAsync([Id]);

    public void Pause() => _worker.SetTarget(Id.Connector, TargetState.Paused);

    public Task AwaitStateAsync(RunState state) => UntilAsync($"the task is {state}", () => States.Any(report => report.State == state));

    public Task AwaitWaitAsync(string text) =>
        UntilAsync($"the task waits for {text}", () => States.Any(report => report.WaitsFor?.Contains(text, StringComparison.Ordinal) == true));

    public async ValueTask DisposeAsync()
    {
        await StopTaskAsync();
        await _worker.DisposeAsync();
    }

    void ITaskListener.OnState(ConnectorTaskId task, RunState state, Exception? error, Waiting? waiting) => States.Enqueue((state, error, waiting?.Reason));

    void ITaskListener.OnTopic(ConnectorTaskId task, string topic) => Topics.Enqueue(topic);

    Task IOffsetStore.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IOffsetStore.StopAsync() => Task.FromResult(IsStoreStopped = true);

    Task IOffsetStore.DiscardPendingAsync() => Task.FromResult(HasDiscardedWrites = true);

    Task<IReadOnlyList<byte[]?>> IOffsetStore.GetAsync(IReadOnlyList<byte[]> keys, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<byte[]?>>([.. keys.Select(key => _offsets.TryGetValue(Text(key), out var value) ? Bytes(value) : null)]);

    Task<IReadOnlyList<KeyValuePair<byte[], byte[]?>>> IOffsetStore.GetAllAsync(CancellationToken cancellationToken) =>
        AllowsScans
            ? Task.FromResult<IReadOnlyList<KeyValuePair<byte[], byte[]?>>>([
                .. _offsets.Select(pair => new KeyValuePair<byte[], byte[]?>(Bytes(pair.Key), Bytes(pair.Value))),
            ])
            : throw new InvalidOperationException("A task must not scan all offsets.");

    async Task IOffsetStore.SetAsync(IReadOnlyList<KeyValuePair<byte[], byte[]?>> values, CancellationToken cancellationToken)
    {
        var online = OffsetsOnline;
        Interlocked.Increment(ref _writes);
        await online;
        foreach (var (key, value) in values)
        {
            if (value is null)
                _offsets.TryRemove(Text(key), out _);
            else
                _offsets[Text(key)] = Text(value);
        }
    }

    private static string Text(byte[] bytes) => System.Text.Encoding.UTF8.GetString(bytes);

    private static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private sealed class RigConnector(SourceTask task) : SourceConnector
    {
        public override string Version => "1";

        public override ConfigDef Config { get; } = new();

        public override ConnectTask NewTask() => task;

        public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [];

        public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}

/// <summary>A source task whose polls are numbered from 1. It waits until it is stopped once a poll returns null.</summary>
internal class PollingTask(Func<int, CancellationToken, Task<SourceRecord[]?>> poll) : SourceTask
{
    private int _polls;
    private int _stops;

    public PollingTask(params SourceRecord[][] polls)
        : this((number, _) => Task.FromResult(polls.ElementAtOrDefault(number - 1))) { }

    public Func<SourceTaskContext, CancellationToken, Task> OnStart { get; init; } = (_, _) => Task.CompletedTask;

    public Func<Task> OnStop { get; init; } = () => Task.CompletedTask;

    public int Polls => Volatile.Read(ref _polls);

    public int Stops => Volatile.Read(ref _stops);

    public override Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken) =>
        OnStart(context, cancellationToken);

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        var records = await poll(Interlocked.Increment(ref _polls), cancellationToken);
        if (records is null)
            await Task.Delay(Timeout.Infinite, cancellationToken);
        return records!;
    }

    public override Task StopAsync()
    {
        Interlocked.Increment(ref _stops);
        return OnStop();
    }
}
