using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Elasticsearch;

internal static partial class SearchLogMessages
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "Skipped the record at {Location}. {Reason}")]
    public static partial void RecordSkipped(ILogger logger, string location, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The record at {Location} had a version conflict in {Index}; the task has had {Count}. {Action} Conflicts follow a restart, an offset reset, "
            + "a re-created topic, a falling timestamp or a key in several partitions."
    )]
    public static partial void VersionConflict(ILogger logger, string location, string index, long count, string action);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The record at {Location} omits an unchanged large value, and {Index} has no stored value for it; the task has had {Count} such writes. "
            + "The document was written without the field. Snapshot the table again, or give it REPLICA IDENTITY FULL."
    )]
    public static partial void UnchangedValueMissing(ILogger logger, string location, string index, long count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to add new fields to the mapping of {Index}: {Reason}. The server derives their types from their values."
    )]
    public static partial void MappingNotExtended(ILogger logger, string index, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The field {Field} of {Index} is mapped as long, so searches see the fraction of the record at {Location} as an integer. The document is "
            + "stored unchanged. Reindex it with the type double."
    )]
    public static partial void FractionTruncated(ILogger logger, string field, string index, string location);
}
