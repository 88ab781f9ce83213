using System.Collections.Concurrent;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Connect.Tests.Support.SourceTaskRig;

namespace Barnabas.Connect.Tests;

/// <summary>The lifecycle that source and sink tasks share.</summary>
public sealed class TaskLifecycleTests : ITaskListener
{
    private static readonly TimeSpan NoLimit = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<(RunState State, Exception? Error, string? WaitsFor)> _states = new();
    private readonly ConcurrentQueue<string> _calls = new();

    [Fact]
    public async Task Stop_before_Start_only_releases_the_clients()
    {
        var task = new Runner(this, TimeProvider.System, _ => Task.CompletedTask);
        await task.StopAsync(NoLimit);
        task.Start(TargetState.Started);
        await task.StopAsync(NoLimit);
        Assert.Equal(["close"], _calls);
    }

    [Fact]
    public async Task Unexpected_cancellation_fails_the_task_and_a_failing_close_does_not_skip_the_stop()
    {
        var task = new Runner(this, TimeProvider.System, _ => throw new TaskCanceledException("timeout")) { Close = () => throw new IOException("close") };
        task.Start(TargetState.Started);
        await UntilAsync("the task has ended", () => !_states.IsEmpty);
        await task.StopAsync(NoLimit);
        Assert.Equal((RunState.Failed, "timeout"), _states.Select(report => (report.State, report.Error?.Message)).Single());
        Assert.Equal(["execute", "close", "stop"], _calls);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stop_returns_if_a_cancellation_callback_blocks_or_throws(bool blocks)
    {
        var gate = new TaskCompletionSource();
        var task = new Runner(this, TimeProvider.System, async stopping =>
        {
            var idle = Task.Delay(Timeout.Infinite, stopping);
            stopping.Register(() => (blocks ? gate.Task : throw new IOException("callback")).Wait(CancellationToken.None));
            _calls.Enqueue("registered");
            await idle;
        });
        task.Start(TargetState.Started);
        await UntilAsync("the callback is registered", () => _calls.Contains("registered"));
        await task.StopAsync(blocks ? TimeSpan.FromMilliseconds(20) : NoLimit);
        gate.SetResult();
        await UntilAsync("the plugin is stopped", () => _calls.Contains("stop"));
        Assert.Equal(blocks ? [] : [RunState.Unassigned], _states.Select(report => report.State));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stalled_close_is_reported_and_does_not_hide_a_failure(bool fails)
    {
        var (time, gate) = (new ManualTimeProvider(DateTimeOffset.UnixEpoch), new TaskCompletionSource());
        var task = new Runner(this, time, _ => fails ? throw new IOException("poll") : Task.CompletedTask) { Close = () => gate.Task };
        task.Start(TargetState.Started);
        await UntilAsync("the stall is reported", () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return !_states.IsEmpty;
        });
        var (state, _, waitsFor) = _states.First();
        Assert.Equal(fails ? (RunState.Failed, null) : (RunState.Running, "the task's Kafka clients to close"), (state, waitsFor));
        gate.SetResult();
        await task.StopAsync(NoLimit);
        Assert.Equal(fails ? RunState.Failed : RunState.Unassigned, _states.Last().State);
    }

    void ITaskListener.OnState(ConnectorTaskId task, RunState state, Exception? error, Waiting? waiting) => _states.Enqueue((state, error, waiting?.Reason));

    void ITaskListener.OnTopic(ConnectorTaskId task, string topic) => _calls.Enqueue(topic);

    private sealed class Runner(TaskLifecycleTests test, TimeProvider time, Func<CancellationToken, Task> execute)
        : WorkerTask(new ConnectorTaskId("c", 0), test, time, NullLogger.Instance)
    {
        public Func<Task> Close { get; init; } = () => Task.CompletedTask;

        protected override ConnectTask Inner => new PollingTask { OnStop = () => CallAsync("stop", () => Task.CompletedTask) };

        protected override Task ExecuteAsync() => CallAsync("execute", () => execute(Stopping));

        protected override Task CloseAsync(Exception? error) => CallAsync("close", Close);

        private Task CallAsync(string name, Func<Task> call)
        {
            test._calls.Enqueue(name);
            return call();
        }
    }
}
