using Microsoft.Extensions.Logging;

namespace Barnabas.Streams.State;

internal static partial class StateLogMessages
{
    [LoggerMessage(60, LogLevel.Warning, "Another instance of {ApplicationId} uses the same state directory. Using a temporary process ID.")]
    public static partial void SharedDirectory(ILogger logger, string applicationId);

    [LoggerMessage(61, LogLevel.Information, "Deleted the local state of task {Task} of {ApplicationId}, which has not run on this instance for {Delay}.")]
    public static partial void Deleted(ILogger logger, string task, string applicationId, TimeSpan delay);

    [LoggerMessage(62, LogLevel.Warning, "Failed to delete the local state of task {Task} of {ApplicationId}. Retrying later.")]
    public static partial void NotDeleted(ILogger logger, string task, string applicationId, Exception error);

    [LoggerMessage(63, LogLevel.Warning, "Failed to list the local state of {ApplicationId}. It is ignored for this task assignment or cleanup.")]
    public static partial void NotListed(ILogger logger, string applicationId, Exception error);

    [LoggerMessage(64, LogLevel.Warning, "Store {Store} of task {Task} is outdated because topic {Topic} was re-created. Restoring the store.")]
    public static partial void TopicReplaced(ILogger logger, string store, string task, string topic);

    [LoggerMessage(65, LogLevel.Warning, "Deleted the damaged store {Store} of task {Task}: {Reason}. Restoring it from {Topic}.")]
    public static partial void Damaged(ILogger logger, string store, string task, string reason, string topic);

    [LoggerMessage(66, LogLevel.Warning, "Emptied store {Store} of task {Task}, which has no changelog: an earlier version did not persist all its changes.")]
    public static partial void StaleStoreEmptied(ILogger logger, string store, string task);
}
