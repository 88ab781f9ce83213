using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Cdc;

internal static partial class CdcLogMessages
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    public static partial void Warning(ILogger logger, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Ran the statement {Statement}.")]
    public static partial void StatementRun(ILogger logger, string statement);

    [LoggerMessage(Level = LogLevel.Information, Message = "Started the {Kind} snapshot of {Tables} tables.")]
    public static partial void SnapshotStarted(ILogger logger, string kind, int tables);

    [LoggerMessage(Level = LogLevel.Information, Message = "Finished the {Kind} snapshot of {Table}.")]
    public static partial void SnapshotFinished(ILogger logger, string kind, string table);

    [LoggerMessage(Level = LogLevel.Information, Message = "Started streaming at {Position}.")]
    public static partial void StreamingStarted(ILogger logger, string position);

    [LoggerMessage(Level = LogLevel.Information, Message = "Received the signal {Type}: {Data}")]
    public static partial void SignalReceived(ILogger logger, string type, string? data);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to read the replication status: {Reason}. Retrying.")]
    public static partial void MonitorFailed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to update the publication: {Reason}. Retrying.")]
    public static partial void PublishingDelayed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The database connections did not close within {Timeout}. Closing continues in the background.")]
    public static partial void CloseTimedOut(ILogger logger, TimeSpan timeout);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to drop the replication slot: {Reason}. It retains WAL until it is dropped.")]
    public static partial void CleanupFailed(ILogger logger, string reason);
}
