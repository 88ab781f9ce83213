using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>Log messages about a node's settings and shutdown.</summary>
internal static partial class NodeLogMessages
{
    [LoggerMessage(EventId = 3700, Message = "The setting {Key} {Origin} {Problem}.")]
    public static partial void IneffectiveSetting(ILogger logger, LogLevel level, string key, string origin, string problem);

    [LoggerMessage(
        3701,
        LogLevel.Error,
        "Skipped the invalid dynamic setting {Key}: {Reason}. All other dynamic settings apply. Correct or delete it with kafka-configs.sh."
    )]
    public static partial void DynamicSettingSkipped(ILogger logger, string key, string reason);

    [LoggerMessage(3702, LogLevel.Error, "Failed to apply the dynamic configuration to one component. The other components have applied it.")]
    public static partial void ReconfigurationFailed(ILogger logger, Exception exception);

    [LoggerMessage(3703, LogLevel.Warning, "Skipped an entry of max.connections.per.ip.overrides: cannot resolve {Host}.")]
    public static partial void ConnectionOverrideUnresolved(ILogger logger, string host);

    [LoggerMessage(3704, LogLevel.Warning, "Failed to stop a component after the node failed. Stopping the remaining components.")]
    public static partial void StopFailed(ILogger logger, Exception exception);

    [LoggerMessage(3705, LogLevel.Error, "Failed to apply metadata up to offset {Offset} to {Component}. The other components have applied it.")]
    public static partial void PublishStepFailed(ILogger logger, long offset, string component, Exception exception);
}
