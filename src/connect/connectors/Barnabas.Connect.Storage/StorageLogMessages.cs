using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage;

internal static partial class StorageLogMessages
{
    [LoggerMessage(Level = LogLevel.Debug, Message = "Committed {Records} records of {Partition} in {Files} files. The next offset is {Offset}.")]
    public static partial void Committed(ILogger logger, int records, TopicPartition partition, int files, long offset);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Skipping the already stored records of {Partition} from offset {From} until {To}. "
            + "To write them again, stop the connector and alter its offsets."
    )]
    public static partial void SkippingStored(ILogger logger, TopicPartition partition, long from, long to);

    [LoggerMessage(Level = LogLevel.Information, Message = "Resuming {Partition} after another connector's files, at offset {Offset}.")]
    public static partial void TakenOver(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The last file of {Partition}, {Path}, is missing. Writing the records again from offset {Offset}.")]
    public static partial void LastFileMissing(ILogger logger, TopicPartition partition, string? path, long offset);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The stored files of {Partition} predate a topic re-creation or log truncation, or come from another cluster. "
            + "New file names get the suffix -{Generation}."
    )]
    public static partial void OtherHistoryFound(ILogger logger, TopicPartition partition, int generation);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The commit log of {Partition} has too many offset ranges. Dropped offsets {From} until {To}; a rewind will store their records again."
    )]
    public static partial void RangeDropped(ILogger logger, TopicPartition partition, long from, long to);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A different file already exists at {Existing}. Writing {Path} instead; some records may appear in both files."
    )]
    public static partial void NameTaken(ILogger logger, string existing, string path);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Another task claimed {Partition}. Discarding the open files and rewinding to offset {Offset}.")]
    public static partial void Fenced(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Partition} has new records at the previously used offset {Offset}, so the partition was re-created or truncated. "
            + "New file names get the suffix -{Generation}."
    )]
    public static partial void OffsetsRestarted(ILogger logger, TopicPartition partition, long offset, int generation);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The commit log in {Directory} is damaged or archived. Resuming at the consumer group's offset, which can store the latest records twice."
    )]
    public static partial void CommitLogDamaged(ILogger logger, string directory);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to commit the open files of {Partition}: {Reason}. Its next owner will write the records.")]
    public static partial void CloseFailed(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Another user's connector has a commit log of {Partition} in {Directory}. Ignoring existing files and starting at the consumer's position."
    )]
    public static partial void ForeignLogFound(ILogger logger, TopicPartition partition, string directory);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to use buffer.spill.dir: {Reason}. Until the task restarts, it commits early at {Bytes} bytes of buffered records."
    )]
    public static partial void SpillFailed(ILogger logger, string reason, long bytes);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Reason}. The state directories there keep their previous group, mode and ACL. "
            + "Give them their parent's group with hdfs dfs -chgrp -R, and restart the task."
    )]
    public static partial void PermissionsNotUpdated(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Created the Hive table {Database}.{Table}.")]
    public static partial void HiveTableCreated(ILogger logger, string database, string table);

    [LoggerMessage(Level = LogLevel.Information, Message = "Updated the columns of the Hive table {Database}.{Table}.")]
    public static partial void HiveTableExtended(ILogger logger, string database, string table);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The Hive table {Database}.{Table} cannot show the field {Field} to all readers: {Reason}. The files are complete."
    )]
    public static partial void HiveFieldHidden(ILogger logger, string database, string table, string field, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to read the columns of {Path} for its Hive table: {Reason}")]
    public static partial void HiveFileIgnored(ILogger logger, string path, string reason);
}
