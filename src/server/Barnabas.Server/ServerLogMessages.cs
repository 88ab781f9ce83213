using Microsoft.Extensions.Logging;

namespace Barnabas.Server;

/// <summary>Log messages for the node's host process.</summary>
internal static partial class ServerLogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "[KafkaRaftServer nodeId={NodeId}] Kafka Server started: clients are served")]
    public static partial void Started(ILogger logger, int nodeId);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Source} has unknown keys, which are ignored: {Names}")]
    public static partial void UnknownKeys(ILogger logger, string source, string names);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    public static partial void LogLevelProblem(ILogger logger, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    public static partial void ConfigurationWarning(ILogger logger, string warning);

    [LoggerMessage(Level = LogLevel.Information, Message = "Node {NodeId} stopped: shutdown was requested during startup")]
    public static partial void StoppedWhileStarting(ILogger logger, int nodeId);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Failed to start Kafka Connect; the node continues without it. Fix the error and restart the node: {Reason}"
    )]
    public static partial void ConnectNotStarted(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to start the web console; the node continues without it: {Reason}")]
    public static partial void ConsoleNotStarted(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {NodeId} exits without a clean shutdown, because a log directory does not respond.")]
    public static partial void ShutdownAbandoned(ILogger logger, int nodeId);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The process ran out of memory with a heap limit of {LimitMiB} MiB, so a request or a background job failed. "
            + "Raise the memory limit, or lower the memory budgets (docs/operate.md#memory)."
    )]
    public static partial void OutOfMemory(ILogger logger, long limitMiB);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Node {NodeId} failed: {Reason}")]
    public static partial void Failed(ILogger logger, int nodeId, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The schema registry failed to start: {Reason} The node continues without it.")]
    public static partial void RegistryNotStarted(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The REST Proxy failed to start: {Reason} The node continues without it.")]
    public static partial void ProxyNotStarted(ILogger logger, string reason);
}
