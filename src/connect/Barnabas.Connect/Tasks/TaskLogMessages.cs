using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tasks;

internal static partial class TaskLogMessages
{
    [LoggerMessage(Level = LogLevel.Error, Message = "Task {Task} failed: {Reason}")]
    public static partial void Failed(ILogger logger, ConnectorTaskId task, string reason, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task} could not be closed cleanly: {Reason}")]
    public static partial void CloseFailed(ILogger logger, ConnectorTaskId task, string reason, Exception error);

    [LoggerMessage(Level = LogLevel.Error, Message = "Task {Task} did not stop within {Limit}; it was abandoned and its Kafka clients are being closed.")]
    public static partial void DidNotStop(ILogger logger, ConnectorTaskId task, TimeSpan limit);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task}: a record failed in {Stage} (plugin {Plugin}) and was skipped: {Reason}")]
    public static partial void RecordSkipped(ILogger logger, ConnectorTaskId task, string stage, string plugin, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task}: the record {Record} failed in {Stage} (plugin {Plugin}) and was skipped: {Reason}")]
    public static partial void NamedRecordSkipped(ILogger logger, ConnectorTaskId task, string record, string stage, string plugin, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task}: offsets could not be committed: {Reason}. Retrying with the next commit.")]
    public static partial void CommitFailed(ILogger logger, ConnectorTaskId task, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Subject} is blocked (waits_for: {Reason}). It resumes automatically.")]
    public static partial void Waits(ILogger logger, string subject, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Subject} resumed after {Duration}.")]
    public static partial void GoesOn(ILogger logger, string subject, TimeSpan duration);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Task {Task}: the cluster has fewer brokers than errors.deadletterqueue.topic.replication.factor ({Factor}). "
            + "Creating the dead letter topic {Topic} with the default replication factor."
    )]
    public static partial void DeadLettersLessReplicated(ILogger logger, ConnectorTaskId task, string topic, short factor);

    [LoggerMessage(Level = LogLevel.Information, Message = "Task {Task} has started.")]
    public static partial void Started(ILogger logger, ConnectorTaskId task);

    [LoggerMessage(Level = LogLevel.Information, Message = "Task {Task} aborted a transaction at the connector's request. Its offsets are committed.")]
    public static partial void TransactionAborted(ILogger logger, ConnectorTaskId task);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Task {Task} is skipping records that fail in {Stage} by {Plugin} ({Count} skipped so far). Set errors.log.enable to log each failure."
    )]
    public static partial void SkippingRecords(ILogger logger, ConnectorTaskId task, string stage, string plugin, long count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task} is stopping. Records skipped: {Count}")]
    public static partial void SkippedTotal(ILogger logger, ConnectorTaskId task, long count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {Task}: {Warning}")]
    public static partial void ConverterWarning(ILogger logger, ConnectorTaskId task, string warning);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to read the configuration of the topic {Topic}: {Reason}. A record that the topic rejects will fail the task instead of becoming "
            + "a dead letter. The producer needs the DescribeConfigs ACL."
    )]
    public static partial void TopicLimitsUnknown(ILogger logger, string topic, string reason);
}
