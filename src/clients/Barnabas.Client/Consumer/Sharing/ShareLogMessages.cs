using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer.Sharing;

internal static partial class ShareLogMessages
{
    [LoggerMessage(
        170,
        LogLevel.Warning,
        "A share consumer ignores AutoOffsetReset and IsolationLevel, because they are settings of group {Group}. If it lacks {Name}={Value}, add that "
            + "with barnabas configs --alter --entity-type groups."
    )]
    public static partial void OptionIgnored(ILogger logger, string group, string name, string value);

    [LoggerMessage(171, LogLevel.Warning, "Failed to renew record locks of group {Group}: {Reason} Records that take over {LockDuration} may be redelivered.")]
    public static partial void RenewalFailed(ILogger logger, string group, string reason, TimeSpan lockDuration);

    [LoggerMessage(172, LogLevel.Debug, "Failed to read the delivery limit of group {Group}: {Reason} Assuming the lowest limit.")]
    public static partial void DeliveryLimitUnknown(ILogger logger, string group, string reason);
}
