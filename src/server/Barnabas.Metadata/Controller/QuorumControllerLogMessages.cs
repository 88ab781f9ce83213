using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Controller;

/// <summary>Log messages of the controller.</summary>
internal static partial class QuorumControllerLogMessages
{
    [LoggerMessage(1, LogLevel.Information, "Controller {NodeId} is active in epoch {Epoch}, starting at offset {Offset}.")]
    internal static partial void Activated(ILogger logger, int nodeId, int epoch, long offset);

    [LoggerMessage(2, LogLevel.Information, "Controller {NodeId} has become inactive. Failing uncommitted requests.")]
    internal static partial void Renounced(ILogger logger, int nodeId);

    [LoggerMessage(3, LogLevel.Information, "The metadata log is empty: writing {Count} bootstrap record(s) from {Source} at metadata.version {Level}.")]
    internal static partial void Bootstrapping(ILogger logger, int count, string source, short level);

    [LoggerMessage(4, LogLevel.Error, "{Api} failed unexpectedly. Returning UNKNOWN_SERVER_ERROR; no changes were made.")]
    internal static partial void UnexpectedError(ILogger logger, Barnabas.Protocol.ApiKey api, Exception exception);

    [LoggerMessage(8, LogLevel.Warning, "Fencing broker {BrokerId} because its process has exited.")]
    internal static partial void FencedDeadBroker(ILogger logger, int brokerId);

    [LoggerMessage(5, LogLevel.Warning, "Fencing broker {BrokerId} because its session has timed out.")]
    internal static partial void FencedStaleBroker(ILogger logger, int brokerId);

    [LoggerMessage(6, LogLevel.Critical, "The controller failed to process the metadata log. Shutting down this node.")]
    internal static partial void Failed(ILogger logger, Exception exception);

    [LoggerMessage(7, LogLevel.Information, "{Name}: {Result}")]
    internal static partial void Result(ILogger logger, string name, string result);
}
