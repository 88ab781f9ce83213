using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Stores;

internal static partial class StoreLogMessages
{
    [LoggerMessage(EventId = 3, Level = LogLevel.Warning, Message = "Skipped an invalid record of the topic {Topic}: {Reason}.")]
    public static partial void RecordSkipped(ILogger logger, string topic, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to write {Subject} to the topic {Topic}: {Reason} {Consequence}")]
    public static partial void StatusNotWritten(ILogger logger, string subject, string topic, string reason, string consequence);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to write to the topic {Topic}: {Reason}")]
    public static partial void ConfigNotWritten(ILogger logger, string topic, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Rewriting the records of connector {Name} so that all workers read the same tasks from {Topic}.")]
    public static partial void RepairingTasks(ILogger logger, string name, string topic);
}
