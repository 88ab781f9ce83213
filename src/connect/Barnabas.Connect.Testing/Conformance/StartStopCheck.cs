using System.Globalization;
using System.Net;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Configs = System.Collections.Generic.IReadOnlyDictionary<string, string>;
using SourceMap = System.Collections.Generic.IReadOnlyDictionary<string, object?>;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>
/// Checks failed and cancelled starts, and the number of tasks. It calls the plugin directly, on plugin threads, because a worker rejects an invalid
/// configuration before the start and cannot cancel a start at a chosen moment.
/// </summary>
internal sealed class StartStopCheck(Func<Connector> create, TimeSpan stopTimeout, TimeSpan timeout) : IOffsetReader
{
    /// <exception cref="ConnectorTestException">The connector or its task breaks a rule.</exception>
    public async Task RunAsync(Configs config, Func<IPEndPoint, Configs>? unresponsive)
    {
        var name = config["name"];
        await CheckStartsAsync(() => SubjectOf(create(), name), config, unresponsive);
        if (await CheckTaskCountsAsync(config) is [var taskConfig, ..])
            await CheckStartsAsync(() => SubjectOf(create().NewTask(), name), taskConfig, unresponsive);
    }

    Task<IReadOnlyList<SourceMap?>> IOffsetReader.ReadAsync(IReadOnlyList<SourceMap> partitions, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested
            ? Task.FromCanceled<IReadOnlyList<SourceMap?>>(cancellationToken)
            : Task.FromResult<IReadOnlyList<SourceMap?>>(new SourceMap?[partitions.Count]);

    private static Subject SubjectOf(Connector connector, string name)
    {
        var context = new ConnectorContext
        {
            Name = name,
            RequestTaskReconfiguration = () => { },
            Fail = _ => { },
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        return new Subject(connector.GetType().Name, (config, token) => connector.StartAsync(context, config, token), connector.StopAsync);
    }

    private static async Task EndsAsync(Task call, TimeSpan limit, string subject, string situation)
    {
        // WhenAny hides the call's own exception.
        var ended = Task.WhenAny(call);
        try
        {
            await ended.WaitAsync(limit, TimeProvider.System);
        }
        catch (TimeoutException)
        {
            var milliseconds = limit.TotalMilliseconds.ToString(CultureInfo.InvariantCulture);
            throw new ConnectorTestException($"{subject} did not return within {milliseconds} ms {situation}.");
        }
    }

    private Subject SubjectOf(ConnectTask task, string name)
    {
        var (time, logger) = (TimeProvider.System, NullLogger.Instance);
        return new Subject(task.GetType().Name, StartAsync, task.StopAsync);

        Task StartAsync(Configs config, CancellationToken token) =>
            task is SourceTask source
                ? source.StartAsync(
                    new SourceTaskContext
                    {
                        ConnectorName = name,
                        TaskNumber = 0,
                        Offsets = this,
                        Time = time,
                        Logger = logger,
                    },
                    config,
                    token
                )
                : ((SinkTask)task).StartAsync(
                    new SinkTaskContext
                    {
                        ConnectorName = name,
                        TaskNumber = 0,
                        Errants = null,
                        Time = time,
                        Logger = logger,
                    },
                    config,
                    token
                );
    }

    private async Task CheckStartsAsync(Func<Subject> createSubject, Configs config, Func<IPEndPoint, Configs>? unresponsive)
    {
        // An empty configuration would make a start fail too, but a plugin whose settings all have defaults would then connect to a real system.
        await CancelStartAsync(createSubject(), new UnreadableConfig(config), "with an unreadable configuration", isDue: () => true);
        await CancelStartAsync(createSubject(), config, "with a cancelled token", isDue: null);
        if (unresponsive is null)
            return;
        using var server = new UnresponsiveServer();
        await CancelStartAsync(createSubject(), server.Redirect(config, unresponsive), "with an unresponsive server", () => server.HasClient);
    }

    // Cancels the start as soon as isDue holds, or before the start if it is null. The start may succeed or throw; the stop must succeed.
    private async Task CancelStartAsync(Subject subject, Configs config, string situation, Func<bool>? isDue)
    {
        using var cancellation = new CancellationTokenSource();
        var token = cancellation.Token;
        if (isDue is null)
            await cancellation.CancelAsync();
        var began = TimeProvider.System.GetTimestamp();
        var start = PluginThreads.RunAsync(() => subject.Start(config, token));
        while (isDue?.Invoke() == false && !start.IsCompleted && TimeProvider.System.GetElapsedTime(began) < stopTimeout)
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, CancellationToken.None);

        // Lets the start get past its connect call, to where it waits for a response.
        if (isDue is not null)
            await Task.WhenAny(start, Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, CancellationToken.None));
        await EndsAsync(Task.WhenAll(cancellation.CancelAsync(), start), stopTimeout, $"{subject.Name}.StartAsync {situation}", "of its cancellation");
        (config as UnreadableConfig)?.IsReadable = true;
        await StopAsync(subject, $"after a start {situation}");
    }

    private async Task<IReadOnlyList<Configs>> CheckTaskCountsAsync(Configs config)
    {
        var connector = create();
        var subject = SubjectOf(connector, config["name"]);
        using var cancellation = new CancellationTokenSource();
        var token = cancellation.Token;
        var run = PluginThreads.RunAsync(async () =>
        {
            await subject.Start(config, token);
            return Enumerable.Range(1, 3).Select(max => (Max: max, Tasks: connector.TaskConfigs(max))).ToList();
        });
        try
        {
            await EndsAsync(run, timeout, $"{subject.Name}.StartAsync or TaskConfigs", "with the given configuration");
        }
        finally
        {
            await cancellation.CancelAsync();
        }

        await StopAsync(subject, "after a start with the given configuration");
        var results = await SucceedsAsync(run, $"{subject.Name}.StartAsync or TaskConfigs threw with the given configuration");
        foreach (var (max, tasks) in results)
            if (tasks.Count > max)
                throw new ConnectorTestException($"{subject.Name}.TaskConfigs returned {tasks.Count} tasks for tasks.max={max}.");
        return results[0].Tasks;
    }

    private async Task StopAsync(Subject subject, string situation)
    {
        var stop = PluginThreads.RunAsync(async () =>
        {
            await subject.Stop();
            return true;
        });
        await EndsAsync(stop, stopTimeout, $"{subject.Name}.StopAsync", situation);
        await SucceedsAsync(stop, $"{subject.Name}.StopAsync threw {situation}");
    }

    private static async Task<T> SucceedsAsync<T>(Task<T> call, string failure)
    {
        try
        {
            return await call;
        }
        catch (Exception error)
        {
            throw new ConnectorTestException($"{failure}: {error.Message}", error);
        }
    }

    private sealed record Subject(string Name, Func<Configs, CancellationToken, Task> Start, Func<Task> Stop);

    /// <summary>
    /// A configuration that makes a plugin's start fail as soon as the plugin reads a setting. The configuration becomes readable afterwards, so that the
    /// plugin can use it while stopping.
    /// </summary>
    private sealed class UnreadableConfig(Configs config) : Configs
    {
        public bool IsReadable { get; set; }

        public IEnumerable<string> Keys => Inner.Keys;

        public IEnumerable<string> Values => Inner.Values;

        public int Count => Inner.Count;

        private Configs Inner => IsReadable ? config : throw new Configuration.ConfigException("The conformance check made this start fail.");

        public string this[string key] => Inner[key];

        public bool ContainsKey(string key) => Inner.ContainsKey(key);

        public bool TryGetValue(string key, out string value) => Inner.TryGetValue(key, out value!);

        public IEnumerator<KeyValuePair<string, string>> GetEnumerator() => Inner.GetEnumerator();

        System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
