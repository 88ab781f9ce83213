using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.MongoDb;

internal static partial class MongoLogMessages
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    public static partial void ConfigWarning(ILogger logger, string warning);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Skipped {Count} record(s) because errors are tolerated. The first is at {Place}.")]
    public static partial void RecordsSkipped(ILogger logger, int count, string place);

    [LoggerMessage(Level = LogLevel.Error, Message = "Skipped a record: {Reason}")]
    public static partial void RecordSkipped(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to check whether records are already stored in {Namespace}: {Reason}. Writing them.")]
    public static partial void InsertCheckFailed(ILogger logger, string @namespace, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The record of {Place} differs from the document with its ID in {Namespace}, so it is stored as {Id}. Later records are handled in the same "
            + "way. Offsets are reused after a restore, an unclean election or the re-creation of a topic."
    )]
    public static partial void OffsetReused(ILogger logger, string place, string @namespace, string id);

    [LoggerMessage(Level = LogLevel.Information, Message = "No offset is stored for {Partition}; starting with startup.mode={Mode}.")]
    public static partial void NoOffset(ILogger logger, string partition, string mode);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Failed to resume the change stream: {Reason}. mongo.errors.tolerance=all is set, so the stream restarts at the "
            + "current time. Changes since the stored offset are lost."
    )]
    public static partial void HistoryLost(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Failed to resume the change stream: {Reason}. mongo.errors.tolerance=all is set, so the stream continues with the "
            + "later changes in the oplog. Other changes since the stored offset are lost."
    )]
    public static partial void OplogReplaced(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Failed to read local.oplog.rs: {Reason}. Resuming without checking that the replica set is older than the offset."
    )]
    public static partial void OplogUnreadable(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Failed to resume after the last event: {Reason}. Resuming at that event's cluster time instead.")]
    public static partial void Replaying(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Skipped a change event that exceeds 16 MB and cannot be split, because errors are tolerated: {Event}")]
    public static partial void LargeEventSkipped(ILogger logger, string @event);

    [LoggerMessage(Level = LogLevel.Information, Message = "The server cannot split change events larger than 16 MB: {Reason}. Continuing without splitting.")]
    public static partial void SplittingUnavailable(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Abandoned an unfinished copy, because startup.mode is now {Mode}. The remaining documents "
            + "are not published. To copy them, set startup.mode=copy_existing and reset the connector's offsets."
    )]
    public static partial void CopyAbandoned(ILogger logger, string mode);

    [LoggerMessage(Level = LogLevel.Information, Message = "Finished copying the existing documents. Reading the change stream.")]
    public static partial void CopyFinished(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to search the deployment for the offset's event: {Reason}. Resuming without checking that the oplog contains it."
    )]
    public static partial void EventSearchDenied(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to read the majority commit point: {Reason}")]
    public static partial void CommitPointUnknown(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to close a cursor: {Reason}. The server will expire it.")]
    public static partial void CursorCloseFailed(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "No offset is stored for {Partition}. Resuming from the offset of {Earlier}, because only the hosts differ."
    )]
    public static partial void EarlierOffsetUsed(ILogger logger, string partition, string earlier);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Ignoring the offset of {Earlier}, because it has none of the current hosts, and starting with startup.mode={Mode}. "
            + "If it is the same deployment, set offset.partition.name to that name."
    )]
    public static partial void EarlierOffsetIgnored(ILogger logger, string earlier, string mode);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to check whether the connector {Source} copies the collection {Collection} to this sink's input. "
            + "Writing continues, and the check is repeated every {Interval}."
    )]
    public static partial void LoopCheckFailed(ILogger logger, string source, string collection, TimeSpan interval);
}
