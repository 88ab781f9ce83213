using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Server;

/// <summary>What the program that runs a node tells.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "[KafkaRaftServer nodeId={NodeId}] Kafka Server started: clients are served")]
    public static partial void Started(ILogger logger, int nodeId);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Source} has keys that are not known and change nothing: {Names}")]
    public static partial void UnknownKeys(ILogger logger, string source, string names);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    public static partial void LogLevelProblem(ILogger logger, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    public static partial void ConfigurationWarning(ILogger logger, string warning);

    [LoggerMessage(Level = LogLevel.Information, Message = "Node {NodeId} was asked to stop while it started, and has stopped")]
    public static partial void StoppedWhileStarting(ILogger logger, int nodeId);

    [LoggerMessage(Level = LogLevel.Error, Message = "Kafka Connect does not run; the node goes on without it. Start the node again when this is mended: {Reason}")]
    public static partial void ConnectNotStarted(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The web console does not run; the node goes on without it: {Reason}")]
    public static partial void ConsoleNotStarted(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {NodeId} exits without a clean shutdown, because a log directory does not respond.")]
    public static partial void ShutdownAbandoned(ILogger logger, int nodeId);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Node {NodeId} ends: {Reason}")]
    public static partial void Failed(ILogger logger, int nodeId, string reason);
}
