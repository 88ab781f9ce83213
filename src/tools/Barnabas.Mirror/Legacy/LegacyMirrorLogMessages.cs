using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Mirror.Legacy;

internal static partial class LegacyMirrorLogMessages
{
    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Ignoring enable.auto.commit=true, which could lose records. Offsets are committed every --offset.commit.interval.ms."
    )]
    public static partial void AutoCommitIgnored(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The producer has acks={Acks}. Records can be lost if a target broker fails.")]
    public static partial void WeakAcks(ILogger logger, string acks);

    [LoggerMessage(Level = LogLevel.Error, Message = "Skipped the record at offset {Offset} of {Partition}, which could not be sent: {Reason}")]
    public static partial void RecordSkipped(ILogger logger, long offset, TopicPartition partition, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to commit offsets, so some records may be copied again: {Reason}")]
    public static partial void CommitFailed(ILogger logger, string reason);
}
