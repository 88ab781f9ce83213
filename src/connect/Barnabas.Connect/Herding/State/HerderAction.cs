using Barnabas.Connect.Stores;
using Barnabas.Connect.Tasks;

namespace Barnabas.Connect.Herding.State;

/// <summary>The input of one step of the state machine. Immutable.</summary>
internal sealed record ClusterView(ClusterConfigState Config, WorkerAssignment Assignment, DateTimeOffset Now);

/// <summary>One run of a connector, from its start to its stop. Events of an earlier run are ignored.</summary>
internal readonly record struct ConnectorInstance(string Name, long Number);

/// <summary>One run of a task, from its start to its stop. Events of an earlier run are ignored.</summary>
internal readonly record struct TaskInstance(ConnectorTaskId Id, long Number);

/// <summary>A decision of the state machine. No action may block the herder loop; those that take time report their results as events.</summary>
internal closed record HerderAction;

internal sealed record StartConnector(ConnectorInstance Instance, IReadOnlyDictionary<string, string> Configs) : HerderAction;

internal sealed record StopConnector(ConnectorInstance Instance) : HerderAction;

/// <summary>Discards the remaining state of a stopped connector that is no longer assigned to this worker.</summary>
internal sealed record ReleaseConnector(string Name, bool IsDeleted) : HerderAction;

internal sealed record GenerateTasks(ConnectorInstance Instance) : HerderAction;

/// <summary>Writes the task configurations that were generated from <paramref name="Configs"/> to the config topic, through the leader.</summary>
internal sealed record PublishTasks(
    ConnectorInstance Instance,
    IReadOnlyDictionary<string, string> Configs,
    IReadOnlyList<IReadOnlyDictionary<string, string>> Tasks
) : HerderAction;

/// <summary>Replaces the secrets that an earlier release stored in task configurations with their variables.</summary>
internal sealed record RestoreVariables(ConnectorInstance Instance, ConnectorConfig Config) : HerderAction;

/// <summary>Starts a task. <paramref name="Generation"/> is the generation of the connector's task configurations, which zombie fencing uses.</summary>
internal sealed record StartTask(TaskInstance Instance, ConnectorConfig Config, int Generation) : HerderAction
{
    /// <summary>The record for which Kafka failed the previous instance, or null.</summary>
    public RejectedRecord? Rejected { get; init; }
}

internal sealed record StopTask(TaskInstance Instance) : HerderAction;

internal sealed record SetTaskTarget(TaskInstance Instance, TargetState Target) : HerderAction;

/// <summary>Writes a status. If <paramref name="OnlyIfOwn"/> is true, does not overwrite a status that another worker has written in the meantime.</summary>
internal sealed record WriteStatus(StatusKey Key, Status Status, bool OnlyIfOwn = false) : HerderAction;

internal sealed record DeleteActiveTopics(string Connector) : HerderAction;

internal sealed record RequestRejoin(string Reason) : HerderAction;

internal sealed record LogRestartScheduled(string Subject, TimeSpan Delay, int Attempt) : HerderAction;

internal sealed record LogMissingTaskConfig(ConnectorTaskId Task) : HerderAction;
