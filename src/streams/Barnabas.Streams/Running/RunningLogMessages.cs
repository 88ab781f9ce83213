using Microsoft.Extensions.Logging;

namespace Barnabas.Streams.Running;

internal static partial class RunningLogMessages
{
    [LoggerMessage(100, LogLevel.Information, "Moved store {Store} from task {From} to task {To}, because the topology has changed.")]
    public static partial void StoreMoved(ILogger logger, string store, string from, string to);

    [LoggerMessage(
        101,
        LogLevel.Warning,
        "Deleted the only copy of store {Store}, which has no changelog: task {Task} has not run on this instance for {Delay}."
    )]
    public static partial void OnlyCopyDeleted(ILogger logger, string store, string task, TimeSpan delay);

    [LoggerMessage(
        102,
        LogLevel.Warning,
        "Store {Store} of task {Task} was written without a changelog, and its rows cannot be copied to {Topic}: {Reason}. Moved its files to {Directory}. "
            + "The store is restored from that topic, without these rows."
    )]
    public static partial void StoreSetAside(ILogger logger, string store, string task, string topic, string reason, string directory);

    [LoggerMessage(
        103,
        LogLevel.Information,
        "Store {Store} of task {Task} did not use its changelog until now. Copying its rows from {Source} to the changelog."
    )]
    public static partial void Backfilling(ILogger logger, string store, string task, string source);

    [LoggerMessage(
        105,
        LogLevel.Warning,
        "Table {Store} of task {Task} was not restored from the current topic {Topic}: either topology.optimization has changed or the "
            + "topic was re-created. Restoring the table from the start."
    )]
    public static partial void TableTopicChanged(ILogger logger, string store, string task, string topic);

    [LoggerMessage(
        106,
        LogLevel.Warning,
        "The checkpoint of global store {Store} is outside the offset range of topic {Topic}. Reloading the store from the start."
    )]
    public static partial void GlobalStoreReloaded(ILogger logger, string store, string topic);

    [LoggerMessage(107, LogLevel.Information, "The assignment of static member {InstanceId} in group {ApplicationId} is outdated. Joining as a new member.")]
    public static partial void StaticMemberOutdated(ILogger logger, string instanceId, string applicationId);

    [LoggerMessage(108, LogLevel.Warning, "The topic of a global store lost records while the store was loading: {Reason}. Loading the store from the start.")]
    public static partial void GlobalLoadRestarted(ILogger logger, string reason);
}
