using Barnabas.Broker.Telemetry;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;

namespace Barnabas.WorkerHost.Metrics;

/// <summary>The series that outlive a task: a worker's tasks by connector and state, and each connector's lost records.</summary>
internal static class TaskStateMetrics
{
    private static readonly (string Name, RunState State)[] States = [("running", RunState.Running), ("paused", RunState.Paused), ("failed", RunState.Failed)];

    public static IEnumerable<MetricSample> Read(Herder herder)
    {
        var connectors = (
            from name in herder.Names
            let description = herder.Describe(name)
            where description is not null
            select (Name: name, description.Value.Status.Tasks, description.Value.Status.Connector.Lost)
        ).ToList();
        var tasks =
            from state in States
            from connector in connectors
            select new MetricSample(
                $"kafka_connect_worker_connector_{state.Name}_task_count",
                MetricKind.Gauge,
                $"The connector's {state.Name} tasks on this worker.",
                connector.Tasks.Count(task => task.Value.State == state.State && task.Value.WorkerId == herder.WorkerId),
                ("connector", connector.Name)
            );
        return tasks.Concat(
            connectors.Select(connector => new MetricSample(
                "kafka_connect_worker_connector_lost_records",
                MetricKind.Gauge,
                "The records that the connector has lost on all workers since the count was cleared.",
                connector.Lost?.Count ?? 0,
                ("connector", connector.Name)
            ))
        );
    }
}
