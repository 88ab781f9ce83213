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

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task} skipped records that Kafka rejected: {Reason}. Set errors.log.enable to log each one.")]
    public static partial void RecordsRejected(ILogger logger, ConnectorTaskId task, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Task {Task} is skipping records that fail in {Plugin} ({Count} skipped so far). Set errors.log.enable to log each failure."
    )]
    public static partial void RecordsNotConverted(ILogger logger, ConnectorTaskId task, string plugin, long count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task} is stopping. Records skipped in converters and transforms: {Count}")]
    public static partial void SkippedTotal(ILogger logger, ConnectorTaskId task, long count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to close the clients of the offsets topic {Topic}: {Reason}")]
    public static partial void OffsetsTopicCloseFailed(ILogger logger, string topic, string reason, Exception error);
}
