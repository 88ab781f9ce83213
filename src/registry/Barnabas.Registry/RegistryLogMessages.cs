using Microsoft.Extensions.Logging;

namespace Barnabas.Registry;

internal static partial class RegistryLogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Loading schemas from the topic {Topic} at {Servers}.")]
    public static partial void Loading(ILogger logger, string topic, string servers);

    // Startup scripts wait for the first sentence.
    [LoggerMessage(Level = LogLevel.Information, Message = "Server started, listening for requests... The schema registry is at {Addresses}.")]
    public static partial void Started(ILogger logger, string addresses);

    [LoggerMessage(Level = LogLevel.Warning, Message = "These schema registry settings have no effect: {Keys}")]
    public static partial void IgnoredSettings(ILogger logger, string keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Skipped the record at offset {Offset} of the schemas topic: {Reason}")]
    public static partial void RecordSkipped(ILogger logger, long offset, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The record at offset {Offset} of the schemas topic has a different schema for ID {Id} than version {Version} of {Subject}."
    )]
    public static partial void ConflictingId(ILogger logger, long offset, int id, string subject, int version);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Failed to write to the topic {Topic}, possibly because another instance is writing: {Reason} Retrying."
    )]
    public static partial void WriteRetried(ILogger logger, string topic, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Created the topic {Topic} with one replica, because the cluster has one broker. Reassign its partitions if you add brokers."
    )]
    public static partial void TransactionLogCreated(ILogger logger, string topic);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to create the topic {Topic}: {Reason} If writes time out, set transaction.state.log.replication.factor=1 on the broker."
    )]
    public static partial void TransactionLogNotCreated(ILogger logger, string topic, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The record at offset {Offset} of the schemas topic replaced version {Version} of {Subject}, which had the ID {Id}. "
            + "Two registries may have written that version. If records use the ID, import its schema as another version."
    )]
    public static partial void VersionReplaced(ILogger logger, long offset, int version, string subject, int id);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Took over the topic {Topic} from another registry, and skipped {Count} IDs that it may have assigned. No mirror may write to the topic now."
    )]
    public static partial void Promoted(ILogger logger, string topic, int count);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to check whether the mirror from {Alias} writes to the topic {Topic}: {Reason} Assuming that it does not."
    )]
    public static partial void MirrorNotInspected(ILogger logger, string alias, string topic, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Method} {Path} failed: {Reason}")]
    public static partial void RequestFailed(ILogger logger, string method, string path, string reason);
}
