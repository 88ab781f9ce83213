using Barnabas.Connect.Herding.Requests;
using Barnabas.Connect.Herding.State;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Threading;
using Barnabas.Connect.Worker;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Running;

/// <summary>
/// Runs the connector actions of the state machine on plugin threads, one call at a time per instance, and posts their results as events. An exception from a
/// connector fails only that connector. The public methods are called on the herder loop and return immediately.
/// </summary>
internal sealed class ConnectorRunner(HerderLoop loop, ConnectWorker worker, SecretResolver secrets, LeaderClient leader, TimeProvider time, ILogger logger)
{
    /// <summary>How long a call may take before the status reports it.</summary>
    public static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan GenerationTimeout = TimeSpan.FromSeconds(90);

    // The current or last run of each connector that is assigned to this worker.
    private readonly Dictionary<string, Run> _runs = [];

    public void Start(StartConnector action)
    {
        var previous = _runs.GetValueOrDefault(action.Instance.Name)?.Secrets;
        var run = _runs[action.Instance.Name] = new Run(action.Instance) { Secrets = previous, Mask = worker.Mask };
        _ = StartAsync(run, action.Configs);
    }

    public void Stop(ConnectorInstance instance) => _ = StopAsync(_runs[instance.Name]);

    public void Release(ReleaseConnector action)
    {
        _runs.Remove(action.Name);
        if (action.IsDeleted)
            HerderLogMessages.Removed(logger, action.Name);
    }

    public void GenerateTasks(ConnectorInstance instance) => _ = GenerateTasksAsync(_runs[instance.Name]);

    public void Publish(PublishTasks action) =>
        _ = PublishAsync(_runs[action.Instance.Name], token => leader.PublishTasksAsync(action.Instance.Name, action.Configs, action.Tasks, token));

    public void RestoreVariables(RestoreVariables action) => _ = PublishAsync(_runs[action.Instance.Name], async token =>
        {
            var config = action.Config;
            var resolved = await PluginThreads.CallAsync(() => secrets.ResolveIfPossible(config.Applied ?? config.Configs));
            List<IReadOnlyDictionary<string, string>> tasks = [.. config.Tasks.Select(resolved.RestoreStored)];
            if (!ConfigMaps.AreEqual(tasks, config.Tasks))
                await leader.PublishTasksAsync(action.Instance.Name, config.Configs, tasks, token);
        });

    private async Task StartAsync(Run run, IReadOnlyDictionary<string, string> configs)
    {
        try
        {
            await WatchAsync(
                run,
                "StartAsync",
                run.CallAsync(async () =>
                {
                    PluginThreads.OnAsyncVoidFailure(error => Fail(run, error));
                    var connector = Create(run, configs);
                    run.Stopping.Token.ThrowIfCancellationRequested();
                    await connector.StartAsync(run.Stopping.Token);
                })
            );
            loop.Post(machine => machine.Connectors.OnStarted(run.Instance));
        }
        catch (Exception error)
        {
            Fail(run, error);
            await run.StopConnectorAsync();
        }
    }

    private WorkerConnector Create(Run run, IReadOnlyDictionary<string, string> configs)
    {
        var instance = run.Instance;
        run.Policy = RestartPolicy.Of(configs);
        var resolved = secrets.Resolve(configs);
        run.Policy = RestartPolicy.Of(resolved.Resolved);
        run.Mask = secrets.MaskOf(resolved);
        if (run.Secrets is { } previous && !ConfigMaps.AreEqual(previous.Resolved, resolved.Resolved))
            loop.Post(machine => machine.Connectors.TasksOf(instance)?.OnSecretRotated());
        run.Secrets = resolved;
        secrets.WarnOfIgnoredSettings(instance.Name, configs);
        resolved.WarnOfUnknownProviders(logger, instance.Name);
        // A dedicated worker's connectors repeat the worker's own settings.
        foreach (var warning in secrets.LocalSettings is null ? worker.FindUnusedKeys(resolved.Resolved) : [])
            HerderLogMessages.UnusedKeys(logger, instance.Name, warning);
        return run.Connector = worker.CreateConnector(
            instance.Name,
            resolved,
            reconfigure: () => loop.Post(machine => machine.Connectors.TasksOf(instance)?.OnReconfigurationRequested()),
            fail: error => Fail(run, error),
            waitChanged: () => loop.Post(machine => machine.Connectors.OnWaiting(instance, run.Connector?.Waiting))
        );
    }

    private void Fail(Run run, Exception error)
    {
        if (error is OperationCanceledException && run.Stopping.IsCancellationRequested)
            return;
        var masked = run.Mask.Apply(error);
        HerderLogMessages.ConnectorFailed(logger, run.Instance.Name, masked.Message, masked);
        var (trace, now) = (masked.ToString(), time.GetUtcNow());
        loop.Post(machine => machine.Connectors.OnFailed(run.Instance, trace, run.Policy, now));
    }

    private async Task StopAsync(Run run)
    {
        var cancelled = CancelAsync(run).Joined();
        if (!await Task.WhenAll(cancelled, run.StopConnectorAsync()).CompletesWithinAsync(worker.ShutdownTimeout, time))
            HerderLogMessages.ConnectorAbandoned(logger, run.Instance.Name, worker.ShutdownTimeout);
        run.Connector?.Dispose();
        loop.Post(machine => machine.Connectors.OnStopped(run.Instance));
    }

    private async Task CancelAsync(Run run)
    {
        try
        {
            await PluginThreads.CancelAsync(run.Stopping);
        }
        catch (AggregateException error)
        {
            var masked = run.Mask.Apply(error);
            WorkerLogMessages.ConnectorStopFailed(logger, run.Instance.Name, masked.Message, masked);
        }
    }

    // The connector has the values that it was started with, whatever the providers return now.
    private async Task GenerateTasksAsync(Run run)
    {
        try
        {
            List<IReadOnlyDictionary<string, string>> tasks = [];
            var call = run.CallAsync(() =>
            {
                run.Stopping.Token.ThrowIfCancellationRequested();
                tasks.AddRange(run.Connector!.GenerateTasks(run.Secrets!.Resolved).Select(secrets.WithoutLocalSettings).Select(run.Secrets.Restore));
                return Task.CompletedTask;
            });
            var watched = WatchAsync(run, "TaskConfigs", call);
            if (!await watched.CompletesWithinAsync(GenerationTimeout, time))
                Fail(run, new TimeoutException($"TaskConfigs did not return within {GenerationTimeout.TotalSeconds} seconds."));
            await watched;
            loop.Post(machine => machine.Connectors.TasksOf(run.Instance)?.OnGenerated(tasks));
        }
        catch (Exception error)
        {
            var masked = run.Mask.Apply(error);
            if (!run.Stopping.IsCancellationRequested)
                HerderLogMessages.TasksNotGenerated(logger, run.Instance.Name, masked.Message, masked);
            var trace = masked.ToString();
            loop.Post(machine => machine.Connectors.TasksOf(run.Instance)?.OnGenerationFailed(trace, time.GetUtcNow()));
        }
    }

    private async Task PublishAsync(Run run, Func<CancellationToken, Task> publish)
    {
        try
        {
            await ReportStallAsync(run, "The task configurations are being written to the config topic.", publish(run.Stopping.Token));
            loop.Post(machine => machine.Connectors.TasksOf(run.Instance)?.OnPublished(time.GetUtcNow()));
        }
        catch (Exception error)
        {
            var reason = run.Mask.Apply(error.Message);
            if (!run.Stopping.IsCancellationRequested)
                HerderLogMessages.TasksNotPublished(logger, run.Instance.Name, reason);
            loop.Post(machine => machine.Connectors.TasksOf(run.Instance)?.OnPublishFailed(reason, time.GetUtcNow()));
        }
    }

    private Task WatchAsync(Run run, string method, Task call) => ReportStallAsync(run, $"The connector's {method} method has not returned.", call);

    private async Task ReportStallAsync(Run run, string reason, Task call)
    {
        var stall = new Waiting(reason, time.GetUtcNow());
        if (!await call.CompletesWithinAsync(StallThreshold, time))
        {
            loop.Post(machine => machine.Connectors.OnStalled(run.Instance, stall));
            await call.Ended();
            loop.Post(machine => machine.Connectors.OnStalled(run.Instance, null));
        }

        await call;
    }

    private sealed class Run(ConnectorInstance instance)
    {
        private readonly SerialQueue _calls = new();

        public ConnectorInstance Instance => instance;

        public CancellationTokenSource Stopping { get; } = new();

        /// <summary>
        /// The resolved configuration of this run of the connector. Until that is available, holds the resolved configuration of the previous run.
        /// </summary>
        public required ConnectorSecrets? Secrets { get; set; }

        public required SecretMask Mask { get; set; }

        public WorkerConnector? Connector { get; set; }

        public RestartPolicy? Policy { get; set; }

        public Task CallAsync(Func<Task> call) => _calls.RunAsync(() => PluginThreads.RunAsync(call));

        public Task StopConnectorAsync() =>
            CallAsync(async () =>
            {
                using var connector = Connector;
                if (connector is not null)
                    await connector.StopAsync();
            });
    }
}
