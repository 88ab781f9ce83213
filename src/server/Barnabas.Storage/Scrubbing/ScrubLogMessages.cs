using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Scrubbing;

/// <summary>Log messages about the verification and repair of segments.</summary>
internal static partial class ScrubLogMessages
{
    [LoggerMessage(
        3840,
        LogLevel.Error,
        "Segment {Segment} of {Partition} is corrupt at position {Position}. Found {Count} damaged or missing ranges within offsets {From} to {To}. {Remedy}"
    )]
    public static partial void Damaged(ILogger logger, string segment, TopicPartition partition, int position, int count, long from, long to, string remedy);

    [LoggerMessage(
        3841,
        LogLevel.Error,
        "Transaction index {Path} is corrupt: the entry for offset {Offset} is missing or wrong, so "
            + "read_committed consumers may have received aborted records. {Remedy}"
    )]
    public static partial void TransactionIndexDamaged(ILogger logger, string path, long offset, string remedy);

    [LoggerMessage(
        3842,
        LogLevel.Warning,
        "Repaired segment {Segment} of {Partition}: replaced offsets {From} to {To} with the verified copy of broker {Brokers}. Check the disk."
    )]
    public static partial void Repaired(ILogger logger, string segment, TopicPartition partition, long from, long to, string brokers);

    [LoggerMessage(3843, LogLevel.Warning, "Cannot repair segment {Segment} of {Partition}: {Reason}. The segment is unchanged. Retrying.")]
    public static partial void NotRepaired(ILogger logger, string segment, TopicPartition partition, string reason);

    [LoggerMessage(3844, LogLevel.Information, "Finished scrubbing {Directory} after {Seconds} s. {Damaged} of its segments are damaged.")]
    public static partial void PassCompleted(ILogger logger, string directory, long seconds, int damaged);

    [LoggerMessage(3845, LogLevel.Warning, "Cannot read {Path}. Scrubbing starts from the first partition.")]
    public static partial void CheckpointIgnored(ILogger logger, string path);
}
