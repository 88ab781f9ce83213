using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer.Sharing;

internal static partial class ShareLogMessages
{
    [LoggerMessage(173, LogLevel.Information, "Set {Name}={Value} for share group {Group}, as the consumer options specify.")]
    public static partial void GroupConfigSet(ILogger logger, string name, string value, string group);

    [LoggerMessage(174, LogLevel.Information, "Share group {Group} has {Name}={Actual}, which takes precedence over the consumer's option {Value}.")]
    public static partial void GroupConfigDiffers(ILogger logger, string group, string name, string actual, string value);

    [LoggerMessage(171, LogLevel.Warning, "Failed to renew record locks of group {Group}: {Reason} Records that take over {LockDuration} may be redelivered.")]
    public static partial void RenewalFailed(ILogger logger, string group, string reason, TimeSpan lockDuration);

    [LoggerMessage(172, LogLevel.Debug, "Failed to read the delivery limit of group {Group}: {Reason} Assuming the lowest limit.")]
    public static partial void DeliveryLimitUnknown(ILogger logger, string group, string reason);
}
