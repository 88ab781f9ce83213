using Barnabas.Broker.Telemetry;
using Barnabas.Client;
using Barnabas.Connect;
using Barnabas.Connect.Dedicated;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;
using Barnabas.Protocol.Threading;
using Barnabas.Server;
using Microsoft.Extensions.Logging;

namespace Barnabas.Mirror.Dedicated;

/// <summary>
/// Runs the worker of one flow. It retries a failed start, so that a lost site does not stop the other flows. Because there is no REST API to query, it
/// repeats the statuses of failed and blocked tasks in the log. Thread-safe.
/// </summary>
internal sealed class FlowRunner(DedicatedWorker worker, bool isEnabled, ClientEnvironment process)
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource<Exception?> _firstStart = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Herder? _herder;

    /// <summary>Whether the flow replicates topics, rather than only writing heartbeats.</summary>
    public bool IsEnabled => isEnabled;

    /// <summary>Completes after the first attempt to start, with its error or null.</summary>
    public Task<Exception?> FirstStart => _firstStart.Task;

    /// <summary>Runs until it is stopped. Then stops the tasks, which commit their offsets.</summary>
    public async Task RunAsync(DedicatedHost host, CancellationToken stop)
    {
        var environment = process with { LoggerFactory = new FlowLoggerFactory(process.LoggerFactory, worker.Flow) };
        var logger = environment.LoggerFactory.CreateLogger(MirrorMakerLogMessages.Category);
        try
        {
            while (true)
            {
                await using var herder = _herder = await StartAsync(host, environment, logger, stop);
                while (!herder.Truncated.IsCompleted)
                {
                    await herder.Truncated.Joined().WaitAsync(ReportInterval, environment.Time, stop).Ended();
                    stop.ThrowIfCancellationRequested();
                    Report(logger);
                }

                NodeLogMessages.Reloading(logger, await herder.Truncated);
                _herder = null;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            _firstStart.TrySetCanceled(stop);
        }
    }

    /// <summary>The state of the flow, with the connectors and tasks of all its processes.</summary>
    public IEnumerable<MetricSample> ReadMetrics()
    {
        var statuses = Statuses().Select(entry => entry.Status).ToList();
        yield return Gauge("enabled", "Whether the flow replicates topics, rather than only writing heartbeats.", isEnabled ? 1 : 0);
        yield return Gauge("started", "Whether this process has started the flow's worker.", _herder is null ? 0 : 1);
        yield return Gauge("failed", "The flow's failed connectors and tasks.", statuses.Count(status => status.State == RunState.Failed));
        yield return Gauge("blocked", "The flow's connectors and tasks that report a wait reason.", statuses.Count(status => status.Waiting is not null));
        yield return Gauge("warnings", "The flow's running connectors and tasks whose status has a warning.", statuses.Count(HasWarning));
        yield return Gauge(
            "unassigned",
            "The flow's connectors and tasks that no process runs.",
            statuses.Count(status => status.State == RunState.Unassigned)
        );

        MetricSample Gauge(string name, string help, int value) => new("barnabas_mirror_flow_" + name, MetricKind.Gauge, help, value, ("flow", worker.Flow));
    }

    private static bool HasWarning(Status status) => status is { State: RunState.Running, Trace: not null };

    private async Task<Herder> StartAsync(DedicatedHost host, ClientEnvironment environment, ILogger logger, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                var herder = await host.StartWorkerAsync(worker, environment, stop);
                MirrorMakerLogMessages.FlowStarted(
                    logger,
                    worker.Config.Values.GetString("group.id"),
                    worker.Target,
                    isEnabled ? "replicates" : "only writes heartbeats"
                );
                _firstStart.TrySetResult(null);
                return herder;
            }
            catch (Exception error)
            {
                stop.ThrowIfCancellationRequested();
                var reason = error.Message.TrimEnd('.');
                if (isEnabled)
                    MirrorMakerLogMessages.FlowNotStarted(logger, reason, RetryBackoff.TotalSeconds);
                else
                    MirrorMakerLogMessages.HeartbeatFlowNotStarted(logger, reason, worker.Target, worker.Flow);
                _firstStart.TrySetResult(new HostException($"flow {worker.Flow}: {reason}.", error));
            }

            await Task.Delay(isEnabled ? RetryBackoff : ReportInterval, environment.Time, stop);
        }
    }

    private void Report(ILogger logger)
    {
        foreach (var (subject, status) in Statuses())
        {
            if (status.State == RunState.Failed)
                MirrorMakerLogMessages.StillFailed(logger, subject, status.WorkerId, status.Trace?.Split('\n')[0].Trim());
            else if (status.Waiting is { } waiting)
                MirrorMakerLogMessages.StillBlocked(logger, subject, status.WorkerId, waiting.SinceText, waiting.Reason);
            else if (HasWarning(status))
                MirrorMakerLogMessages.StillWarning(logger, subject, status.WorkerId, status.Trace);
            else if (status.State is RunState.Unassigned or RunState.Paused or RunState.Stopped)
                MirrorMakerLogMessages.NotRunning(logger, subject, status.State);
        }
    }

    private IEnumerable<(string Subject, Status Status)> Statuses()
    {
        if (_herder is not { } herder)
            yield break;
        foreach (var name in herder.Names)
        {
            if (herder.Describe(name) is not var (info, status))
                continue;
            yield return ($"Connector {name}", status.Connector);
            foreach (var task in status.Tasks.Where(task => task.Key < info.TaskCount))
                yield return ($"Task {name}-{task.Key}", task.Value);
        }
    }
}
