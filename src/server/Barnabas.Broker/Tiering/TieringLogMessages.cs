using Barnabas.Protocol;
using Barnabas.Tiering.Metadata;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

internal static partial class TieringLogMessages
{
    [LoggerMessage(
        2400,
        LogLevel.Warning,
        "Tiered storage is off, because {Setting} is not supported. All data stays on local disks. To use the built-in tiered storage, set "
            + "barnabas.tiered.storage to s3://BUCKET/PREFIX or to a directory."
    )]
    public static partial void ManagerNotSupported(ILogger logger, string setting);

    [LoggerMessage(2417, LogLevel.Warning, "{Warning}.")]
    public static partial void LocationIsRelative(ILogger logger, string warning);

    [LoggerMessage(2402, LogLevel.Information, "Tiered storage uses {Location}.")]
    public static partial void StoreReady(ILogger logger, string location);

    [LoggerMessage(2403, LogLevel.Error, "Tiered storage cannot use {Location}. {Reason}. Segments stay on local disks until uploads succeed.")]
    public static partial void StoreNotReady(ILogger logger, string location, string reason);

    [LoggerMessage(
        2404,
        LogLevel.Warning,
        "The location of tiered storage has changed from {Previous} to {Location}. Its objects must have been copied there."
    )]
    public static partial void LocationChanged(ILogger logger, string previous, string location);

    [LoggerMessage(2430, LogLevel.Warning, "These settings have no effect on the built-in tiered storage and are ignored: {Keys}.")]
    public static partial void SettingsIgnored(ILogger logger, IReadOnlyList<string> keys);

    [LoggerMessage(2431, LogLevel.Warning, "These settings are ignored, because tiered storage is off on this node: {Keys}.")]
    public static partial void SettingsIgnoredWhileOff(ILogger logger, IReadOnlyList<string> keys);

    [LoggerMessage(2405, LogLevel.Warning, "Tiering has not started, because brokers {Brokers} have no remote storage. Set barnabas.tiered.storage on them.")]
    public static partial void WaitingForBrokers(ILogger logger, string brokers);

    [LoggerMessage(2406, LogLevel.Warning, "Failed to create __remote_log_metadata: {Reason}. Retrying. Nothing is uploaded until it exists.")]
    public static partial void MetadataTopicNotCreated(ILogger logger, string reason);

    [LoggerMessage(2407, LogLevel.Warning, "Failed to read __remote_log_metadata from broker {Leader}: {Reason}. Retrying.")]
    public static partial void MetadataNotRead(ILogger logger, int leader, string reason);

    [LoggerMessage(2408, LogLevel.Warning, "Skipped the record at offset {Offset} of __remote_log_metadata-{Partition}: {Reason}.")]
    public static partial void RecordSkipped(ILogger logger, long offset, int partition, string reason);

    [LoggerMessage(2409, LogLevel.Information, "Uploaded the remote segment {Segment}, which has {Bytes} bytes, in {ElapsedMs} ms.")]
    public static partial void Uploaded(ILogger logger, RemoteSegment segment, int bytes, long elapsedMs);

    [LoggerMessage(2410, LogLevel.Warning, "Failed to {Action} {Partition}: {Reason}. Retrying.")]
    public static partial void TaskFailed(ILogger logger, string action, TopicPartition partition, string reason);

    [LoggerMessage(
        2411,
        LogLevel.Error,
        "The remote segment {Segment} is not usable: {Reason}. This replica keeps its local copy until the leader has uploaded it again. "
            + "Check that all brokers have the same remote storage, and that no lifecycle rule expires or archives its objects."
    )]
    public static partial void SegmentNotVerified(ILogger logger, RemoteSegment segment, string reason);

    [LoggerMessage(
        2460,
        LogLevel.Warning,
        "Offsets {Offsets} of {Partition} are lost from remote storage: {Reason}. {Advice}. "
            + "Otherwise, delete all records before offset {EndOffset} with kafka-delete-records.sh."
    )]
    public static partial void OffsetsLost(ILogger logger, string offsets, TopicPartition partition, string reason, string advice, long endOffset);

    [LoggerMessage(2461, LogLevel.Information, "The lost offsets of {Partition} have been restored or deleted.")]
    public static partial void LossEnded(ILogger logger, TopicPartition partition);

    [LoggerMessage(2412, LogLevel.Information, "Deleted {Count} remote segments of {Partition}.")]
    public static partial void Deleted(ILogger logger, int count, TopicPartition partition);

    [LoggerMessage(2413, LogLevel.Error, "Failed to read {Partition} from remote storage: {Reason}. The client receives {Error}.")]
    public static partial void ReadFailed(ILogger logger, TopicPartition partition, string reason, string error);

    [LoggerMessage(2414, LogLevel.Warning, "Offsets {From} to {To} of {Partition} are in neither tier. Moving the log start offset past them.")]
    public static partial void OffsetsSkipped(ILogger logger, long from, long to, TopicPartition partition);

    [LoggerMessage(
        2416,
        LogLevel.Warning,
        "__remote_log_metadata had no segment for offsets {From} to {To} of {Partition}. Recovered the metadata of {Count} segments from remote storage."
    )]
    public static partial void MetadataRecovered(ILogger logger, long from, long to, TopicPartition partition, int count);

    [LoggerMessage(2415, LogLevel.Information, "Restored the state of {Partition} from remote storage. Replication continues at offset {Offset}.")]
    public static partial void ReplicaRestored(ILogger logger, TopicPartition partition, long offset);
}
