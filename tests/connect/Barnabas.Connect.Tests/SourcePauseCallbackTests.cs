using Barnabas.Connect.Config;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Tests;

/// <summary>Tests when the worker calls <see cref="SourceTask.PauseAsync"/>.</summary>
public sealed class SourcePauseCallbackTests
{
    [Fact]
    public async Task PauseAsync_is_called_once_per_pause_before_the_task_is_paused()
    {
        var task = new CountingTask();
        await using var harness = await ConnectorHarness.StartAsync(() => new CountingConnector(task));
        await harness.ConfigureAsync(new Dictionary<string, string>());
        for (var pauses = 1; pauses <= 2; pauses++)
        {
            var polls = task.Polls;
            await harness.WaitUntilAsync("the task is polled", () => task.Polls > polls);
            await harness.PauseAsync();
            Assert.Equal(pauses, task.Pauses);
            await harness.ResumeAsync();
        }
    }

    private sealed class CountingTask : SourceTask
    {
        private int _polls;
        private int _pauses;

        public int Polls => Volatile.Read(ref _polls);

        public int Pauses => Volatile.Read(ref _pauses);

        public override Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken) =>
            Task.CompletedTask;

        public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _polls);
            // The poll interval of the source.
            await Task.Delay(10, cancellationToken);
            return [];
        }

        public override ValueTask PauseAsync(CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _pauses);
            return ValueTask.CompletedTask;
        }
    }

    private sealed class CountingConnector(SourceTask task) : SourceConnector
    {
        private IReadOnlyDictionary<string, string> _configs = new Dictionary<string, string>();

        public override string Version => "1";

        public override ConfigDef Config { get; } = new();

        public override ConnectTask NewTask() => task;

        public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(int maxTasks) => [_configs];

        public override Task StartAsync(ConnectorContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
        {
            _configs = configs;
            return Task.CompletedTask;
        }
    }
}
