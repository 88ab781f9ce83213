using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

internal static partial class SourceTaskLogMessages
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Task {Task} failed to commit its offsets while stopping: {Reason}. The next task resumes at the last committed offsets."
    )]
    public static partial void FinalCommitFailed(ILogger logger, ConnectorTaskId task, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Task {Task} failed to abort its transaction: {Reason}. It is aborted when the task restarts or the transaction times out."
    )]
    public static partial void AbortFailed(ILogger logger, ConnectorTaskId task, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Task {Task}: {Method} threw an exception: {Reason}. The task continues.")]
    public static partial void CallbackFailed(ILogger logger, ConnectorTaskId task, string method, string reason, Exception error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to copy offsets from the connector's offsets topic {Topic} to the worker's offsets topic: {Reason}. "
            + "The connector's topic remains in use."
    )]
    public static partial void MirrorFailed(ILogger logger, string topic, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task} paused the source partition {Partition}: {Reason}. Retrying.")]
    public static partial void PartitionPaused(ILogger logger, ConnectorTaskId task, string partition, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to close the clients of the offsets topic {Topic}: {Reason}")]
    public static partial void OffsetsTopicCloseFailed(ILogger logger, string topic, string reason, Exception error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Task {Task} failed to read cleanup.policy of the topic {Topic}: {Reason}. Writing a truncate event with the key that compaction needs."
    )]
    public static partial void CleanupPolicyUnknown(ILogger logger, ConnectorTaskId task, string topic, string reason);
}
