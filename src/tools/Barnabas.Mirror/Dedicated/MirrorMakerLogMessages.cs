using Barnabas.Connect.Tasks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Mirror.Dedicated;

internal static partial class MirrorMakerLogMessages
{
    public const string Category = MirrorMakerKeys.Package + "MirrorMaker";

    [LoggerMessage(Level = LogLevel.Information, Message = "Kafka MirrorMaker started.")]
    public static partial void MirrorMakerStarted(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "Kafka MirrorMaker stopped.")]
    public static partial void MirrorMakerStopped(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "The internal REST API listens on {Addresses}.")]
    public static partial void InternalRestListening(ILogger logger, string addresses);

    [LoggerMessage(Level = LogLevel.Information, Message = "Started the worker in group {Group} on cluster {Target}. This flow {Purpose}.")]
    public static partial void FlowStarted(ILogger logger, string group, string target, string purpose);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to start the flow: {Reason}. Retrying in {Seconds} s.")]
    public static partial void FlowNotStarted(ILogger logger, string reason, double seconds);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to start the flow: {Reason}. Retrying. "
            + "This flow only writes heartbeats to {Target}; to turn it off, set {Flow}.emit.heartbeats.enabled=false."
    )]
    public static partial void HeartbeatFlowNotStarted(ILogger logger, string reason, string target, string flow);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Subject} is FAILED on worker {Worker}: {Reason}")]
    public static partial void StillFailed(ILogger logger, string subject, string worker, string? reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Subject} on worker {Worker} has been blocked since {Since}: {Reason}")]
    public static partial void StillBlocked(ILogger logger, string subject, string worker, string since, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Subject} on worker {Worker} reports: {Warning}")]
    public static partial void StillWarning(ILogger logger, string subject, string worker, string? warning);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Subject} is not running. Its state is {State}.")]
    public static partial void NotRunning(ILogger logger, string subject, RunState state);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{File}: {Problem}")]
    public static partial void KeyIgnored(ILogger logger, string file, string problem);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "No flow of this process is enabled, so it only writes heartbeats. To mirror topics, set for example {Flow}.enabled=true."
    )]
    public static partial void NoFlowEnabled(ILogger logger, Flow flow);

    [LoggerMessage(Level = LogLevel.Warning, Message = "[{Flow}] {Connector} does not run: {Reason}")]
    public static partial void ConnectorSkipped(ILogger logger, Flow flow, string connector, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Target}.connect.protocol is not sessioned, so the internal REST API accepts unsigned requests. "
            + "Any client that reaches it can reconfigure tasks."
    )]
    public static partial void RequestsUnsigned(ILogger logger, string target);
}
