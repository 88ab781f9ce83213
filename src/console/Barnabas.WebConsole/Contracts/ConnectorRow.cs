namespace Barnabas.WebConsole.Contracts;

/// <summary>A connector in the list.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">source or sink.</param>
/// <param name="Class">Its connector class.</param>
/// <param name="State">The worst state of the connector instance and its tasks.</param>
/// <param name="RunningTasks">The number of running tasks.</param>
/// <param name="Tasks">The number of tasks.</param>
/// <param name="Topics">The topics that it reads or has written, in order.</param>
public sealed record ConnectorRow(string Name, string? Type, string? Class, string State, int RunningTasks, int Tasks, IReadOnlyList<string> Topics)
{
    /// <summary>Whether the connector instance is paused or stopped, whatever the state of its tasks.</summary>
    public bool CanResume { get; init; }

    /// <summary>The first failure, blocking cause or warning, or null.</summary>
    public string? Reason { get; init; }

    /// <summary>The consumer group of a sink, or null if the user sees none in this cluster.</summary>
    public GroupRow? Group { get; init; }

    /// <summary>The sums of the tasks' record counts, or null if the worker reports none.</summary>
    public RecordCounts? Records { get; init; }

    /// <summary>The number of records that the connector has lost.</summary>
    public long Lost { get; init; }

    /// <summary>Summarizes a connector. Kafka Connect reports the instance as RUNNING even if all its tasks have failed.</summary>
    internal static ConnectorRow Of(string name, Connector connector, IEnumerable<string> topics)
    {
        var (instance, tasks) = connector.Status;
        List<WorkStatus> all = [instance, .. tasks];
        var failed = all.Find(one => one.State == "FAILED");
        var waitsFor = all.Find(one => one.WaitsFor is not null)?.WaitsFor;
        var warning = all.Find(one => one.Trace is not null)?.Trace;
        var state = (failed ?? all.Find(one => one.State != "RUNNING"))?.State
            ?? (
                waitsFor is not null ? "WAITING"
                : warning is not null ? "WARNING"
                : tasks.Count == 0 ? "NO TASKS"
                : "RUNNING"
            );
        var counts = tasks.Select(task => task.Records).OfType<RecordCounts>().ToList();
        return new(
            name,
            connector.Info.Type,
            connector.Info.Config.GetValueOrDefault("connector.class"),
            state,
            tasks.Count(task => task.State == "RUNNING"),
            tasks.Count,
            [.. topics.Distinct().Order(StringComparer.Ordinal)]
        )
        {
            CanResume = instance.State is "PAUSED" or "STOPPED",
            Lost = instance.Lost?.Count ?? 0,
            Reason = failed?.Reason ?? waitsFor ?? warning,
            Records =
                counts.Count == 0
                    ? null
                    : new(
                        counts.Sum(one => one.Read),
                        counts.Sum(one => one.Delivered),
                        counts.Sum(one => one.Filtered),
                        counts.Sum(one => one.DeadLettered),
                        counts.Sum(one => one.Skipped),
                        counts.Sum(one => one.Buffered)
                    ),
        };
    }

    /// <summary>Whether the name, type, class, state or a topic contains a text.</summary>
    internal bool Matches(string text) =>
        ((string?[])[Name, Type, Class, State, .. Topics]).Any(field => field?.Contains(text, StringComparison.OrdinalIgnoreCase) == true);
}

/// <summary>A connector with its configuration and tasks.</summary>
/// <param name="Summary">Its row in the list.</param>
/// <param name="Connector">Its definition and status, with masked secrets.</param>
public sealed record ConnectorDetail(ConnectorRow Summary, Connector Connector);
