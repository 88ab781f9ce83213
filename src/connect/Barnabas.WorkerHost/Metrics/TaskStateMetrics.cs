using Barnabas.Broker.Telemetry;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;

namespace Barnabas.WorkerHost.Metrics;

/// <summary>Counts a worker's tasks by connector and state. A task's own series end when it fails, so they cannot report the failure.</summary>
internal static class TaskStateMetrics
{
    private static readonly (string Name, RunState State)[] States = [("running", RunState.Running), ("paused", RunState.Paused), ("failed", RunState.Failed)];

    public static IEnumerable<MetricSample> Read(Herder herder)
    {
        var connectors = (
            from name in herder.Names
            let description = herder.Describe(name)
            where description is not null
            select (Name: name, description.Value.Status.Tasks)
        ).ToList();
        return from state in States
            from connector in connectors
            select new MetricSample(
                $"kafka_connect_worker_connector_{state.Name}_task_count",
                MetricKind.Gauge,
                $"The connector's {state.Name} tasks on this worker.",
                connector.Tasks.Count(task => task.Value.State == state.State && task.Value.WorkerId == herder.WorkerId),
                ("connector", connector.Name)
            );
    }
}
