using Barnabas.Broker.Telemetry;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;

namespace Barnabas.WorkerHost.Metrics;

/// <summary>The series that outlive a task: the worker's health, and every problem that the status of a connector can show.</summary>
internal static class TaskStateMetrics
{
    private static readonly (string Name, RunState State)[] States = [("running", RunState.Running), ("paused", RunState.Paused), ("failed", RunState.Failed)];

    /// <param name="herder">The worker's herder, or null if the worker has not started.</param>
    /// <param name="now">The current time.</param>
    public static IEnumerable<MetricSample> Read(Herder? herder, DateTimeOffset now) =>
        [
            MetricSample.Gauge(
                "barnabas_connect_worker_healthy",
                "1 if the worker has started, and can use its group and its internal topics.",
                herder is { Problem: null } ? 1 : 0
            ),
            .. herder?.Names.SelectMany(name => OfConnector(name, herder.Describe(name), herder.Counts.DeadLetterAgeOf(name), herder.WorkerId, now)) ?? [],
        ];

    /// <summary>The series of one connector. Its description is null until a worker has reported its status.</summary>
    internal static IEnumerable<MetricSample> OfConnector(
        string name,
        (ConnectorInfo Info, ConnectorStatus Status)? description,
        TimeSpan? deadLetterAge,
        string workerId,
        DateTimeOffset now
    )
    {
        var connector = description?.Status.Connector ?? new Status(RunState.Unassigned, "", 0, null);
        var taskCount = description?.Info.TaskCount ?? 0;
        List<Status> tasks = [.. description?.Status.Tasks.Where(task => task.Key < taskCount).Select(task => task.Value) ?? []];
        var local = tasks.FindAll(task => task.WorkerId == workerId);
        var waits = local.Append(connector).Where(IsWaiting).Select(status => (now - status.Waiting!.Since).TotalSeconds);
        foreach (var (stateName, state) in States)
            yield return Gauge($"{stateName}_task_count", $"The connector's {stateName} tasks on this worker.", local.Count(task => task.State == state));
        yield return Gauge("waiting_task_count", "The connector's running tasks on this worker that are blocked.", local.Count(IsWaiting));
        yield return Gauge("waiting_seconds", "The longest current wait of the connector or its tasks on this worker.", waits.Append(0).Max());
        yield return Gauge("failed", "1 if the connector itself has failed.", connector.State == RunState.Failed ? 1 : 0);
        yield return Gauge(
            "unassigned",
            "How many of the connector and its tasks no worker runs.",
            1 + taskCount - tasks.Append(connector).Count(status => status.State is RunState.Running or RunState.Paused or RunState.Failed or RunState.Stopped)
        );
        yield return Gauge(
            "replica_differs_task_count",
            "The connector's tasks on all workers that report a differing replica.",
            tasks.Count(task => task.Difference is not null)
        );
        yield return Gauge("lost_records", "The records that the connector has lost on all workers since the count was cleared.", connector.Lost?.Count ?? 0);
        yield return Gauge("has_lost_records", "1 if the connector has lost records, even if their number is unknown.", connector.Lost is null ? 0 : 1);
        if (deadLetterAge is { } age)
            yield return Gauge("dead_letter_age_seconds", "The time since the connector's latest dead letter on this worker.", age.TotalSeconds);

        bool IsWaiting(Status status) => status is { State: RunState.Running, Waiting: not null } && status.WorkerId == workerId;

        MetricSample Gauge(string suffix, string help, double value) =>
            MetricSample.Gauge("kafka_connect_worker_connector_" + suffix, help, value, ("connector", name));
    }
}
