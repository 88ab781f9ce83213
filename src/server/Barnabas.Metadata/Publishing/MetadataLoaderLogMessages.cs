using Barnabas.Raft;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Publishing;

/// <summary>Log messages of the metadata loader.</summary>
internal static partial class MetadataLoaderLogMessages
{
    [LoggerMessage(21, LogLevel.Information, "Metadata is caught up at offset {Offset}: {Topics} topic(s), {Brokers} broker(s).")]
    internal static partial void CaughtUp(ILogger logger, long offset, int topics, int brokers);

    [LoggerMessage(22, LogLevel.Error, "Publisher {Publisher} failed to apply the metadata at offset {Offset}. It will still receive later updates.")]
    internal static partial void PublisherFailed(ILogger logger, string publisher, long offset, Exception exception);

    [LoggerMessage(23, LogLevel.Critical, "Failed to replay the metadata log. Shutting down this node.")]
    internal static partial void Failed(ILogger logger, Exception exception);

    [LoggerMessage(24, LogLevel.Error, "Failed to write metadata snapshot {Id}. Another snapshot will be attempted later.")]
    internal static partial void SnapshotFailed(ILogger logger, OffsetAndEpoch id, Exception exception);
}
