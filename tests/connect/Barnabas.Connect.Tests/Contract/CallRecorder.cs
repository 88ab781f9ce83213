using System.Collections.Concurrent;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Testing;
using Settings = System.Collections.Generic.Dictionary<string, string>;

namespace Barnabas.Connect.Tests.Contract;

/// <summary>The kind of connector and delivery that a contract test runs.</summary>
public enum PluginKind
{
    Source,
    ExactlyOnceSource,
    Sink,
}

/// <summary>One call of the worker to a plugin, named as in <c>Task.PollAsync</c>.</summary>
internal sealed class Call(RecordedInstance instance, string name, object? argument, CancellationToken token)
{
    private volatile bool _hasEnded;

    public RecordedInstance Instance => instance;

    public string Name => name;

    public object? Argument => argument;

    public CancellationToken Token => token;

    public string? Thread { get; } = System.Threading.Thread.CurrentThread.Name;

    public bool HasEnded
    {
        get => _hasEnded;
        set => _hasEnded = value;
    }

    public override string ToString() => $"{name} of instance {instance.Id} on thread '{Thread}'";
}

/// <summary>Records every plugin callback, and the violations of the rules that hold in every scenario. Thread-safe.</summary>
internal sealed class CallRecorder(PluginKind kind)
{
    public const string Topic = "items";

    private int _instances;

    public ConcurrentQueue<Call> Calls { get; } = [];

    public ConcurrentQueue<string> Violations { get; } = [];

    /// <summary>The external system: the input of the source, or the flushed output of the sink.</summary>
    public ConcurrentQueue<string> Items { get; } = [];

    /// <summary>Runs inside every callback, after the call is recorded.</summary>
    public Func<Call, Task> Behavior { get; set; } = _ => Task.CompletedTask;

    public Settings WorkerProperties { get; } = [];

    public Settings Config { get; } = kind == PluginKind.Sink ? new() { ["topics"] = Topic } : [];

    /// <summary>Creates the connector, runs a scenario, shuts down the worker, and checks the general rules.</summary>
    public async Task RunAsync(Func<ConnectorHarness, Task> scenario)
    {
        var options = new ConnectorHarnessOptions { ExactlyOnce = kind == PluginKind.ExactlyOnceSource, WorkerProperties = WorkerProperties };
        Sdk.Connector Create() => kind == PluginKind.Sink ? new RecordedSink(this) : new RecordedSource(this);
        await using (var connect = await ConnectorHarness.StartAsync(Create, options))
        {
            await connect.CreateTopicAsync(Topic, partitions: 2);
            await connect.ConfigureAsync(Config);
            await scenario(connect);
        }

        foreach (var start in Calls.Where(call => call.Name.EndsWith(".StartAsync", StringComparison.Ordinal) && !call.Instance.IsStopped))
            Violations.Enqueue($"{start}: the instance was not stopped when the worker shut down");
        Assert.True(Violations.IsEmpty, string.Join('\n', Violations.Distinct().Take(20)));
    }

    public RecordedInstance NewInstance(string role) => new(this, role, Interlocked.Increment(ref _instances));

    public List<Call> Named(string name) => [.. Calls.Where(call => call.Name == name)];

    public async Task<Call> WaitForAsync(ConnectorHarness connect, string name, int count = 1)
    {
        await connect.WaitUntilAsync($"{name} is called {count} time(s)", () => Named(name).Count >= count);
        return Named(name)[count - 1];
    }

    /// <summary>Runs an action inside the first call that matches.</summary>
    public void Once(Func<Call, bool> matches, Func<Call, Task> action)
    {
        var count = 0;
        Behavior = call => matches(call) && Interlocked.Increment(ref count) == 1 ? action(call) : Task.CompletedTask;
    }

    public Task WriteAsync(ConnectorHarness connect, params string[] items)
    {
        if (kind == PluginKind.Sink)
            return connect.ProduceAsync(Topic, items);
        foreach (var item in items)
            Items.Enqueue(item);
        return Task.CompletedTask;
    }

    public async Task<IReadOnlyList<string?>> ReadAsync(ConnectorHarness connect) =>
        kind == PluginKind.Sink ? [.. Items] : await connect.ReadValuesAsync(Topic, 0);

    /// <summary>Writes an item to the running connector, and waits until it is delivered.</summary>
    public async Task DeliverAsync(ConnectorHarness connect, string item)
    {
        await connect.WaitForStateAsync(RunState.Running);
        await WriteAsync(connect, item);
        await WaitForDeliveryAsync(connect, item);
    }

    public Task WaitForDeliveryAsync(ConnectorHarness connect, string item) =>
        connect.WaitUntilAsync($"{item} is delivered", async () => (await ReadAsync(connect)).Contains(item));
}

/// <summary>Checks the order, overlap and thread of the calls to one connector or task.</summary>
internal sealed class RecordedInstance(CallRecorder recorder, string role, int id)
{
    private const string PluginThread = "connect-plugin";
    private static readonly string[] WithoutStart = ["NewTask", "ValidateTogether", "AlterOffsets"];

    private Call? _current;
    private volatile bool _isStartCalled;
    private volatile bool _isStarted;
    private volatile bool _isStopCalled;
    private volatile bool _isStopped;

    public int Id => id;

    public bool IsStopped => _isStopped;

    public IEnumerable<Call> Calls => recorder.Calls.Where(call => call.Instance == this);

    public void Require(bool holds, string violation)
    {
        if (!holds)
            recorder.Violations.Enqueue($"{role} {id}: {violation}");
    }

    public async Task CallAsync(string callback, object? argument, CancellationToken token, Func<Task>? body = null)
    {
        var call = Enter(callback, argument, token);
        try
        {
            // Gives an overlapping call time to arrive, and shows where a continuation runs.
            await Task.Delay(1, CancellationToken.None);
            Require(Thread.CurrentThread.Name == PluginThread, $"{callback} resumed on thread '{Thread.CurrentThread.Name}'");
            await recorder.Behavior(call);
            if (body is not null)
                await body();
            if (callback == "StartAsync")
                _isStarted = true;
        }
        finally
        {
            Exit(call);
        }
    }

    public T Call<T>(string callback, T result)
    {
        var call = Enter(callback, null, CancellationToken.None);
        try
        {
            recorder.Behavior(call).GetAwaiter().GetResult();
            return result;
        }
        finally
        {
            Exit(call);
        }
    }

    private Call Enter(string callback, object? argument, CancellationToken token)
    {
        var call = new Call(this, $"{role}.{callback}", argument, token);
        recorder.Calls.Enqueue(call);
        var running = Interlocked.Exchange(ref _current, call);
        Require(running is null, $"{callback} overlaps {running}");
        Require(call.Thread == PluginThread, $"{callback} was called on thread '{call.Thread}'");
        Require(!_isStopCalled, $"{callback} was called after StopAsync");
        if (callback == "StartAsync")
            Require(!_isStartCalled, "StartAsync was called twice");
        else if (callback == "StopAsync")
            Require(_isStartCalled, "StopAsync was called without StartAsync");
        else
            Require(_isStarted || WithoutStart.Contains(callback), $"{callback} was called without a successful StartAsync");
        _isStartCalled |= callback == "StartAsync";
        _isStopCalled |= callback == "StopAsync";
        return call;
    }

    private void Exit(Call call)
    {
        Interlocked.CompareExchange(ref _current, null, call);
        _isStopped = _isStopCalled;
        call.HasEnded = true;
    }
}
