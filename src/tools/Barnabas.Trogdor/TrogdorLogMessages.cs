using Microsoft.Extensions.Logging;

namespace Barnabas.Trogdor;

internal static partial class TrogdorLogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "The Trogdor {Role} of {Node} is listening on {Address}.")]
    public static partial void Listening(ILogger logger, string role, string node, string address);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The REST API on {Address} has no authentication. Any host that can reach it can run tasks and read their specs."
    )]
    public static partial void Exposed(ILogger logger, string address);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Listening on loopback only, so other machines cannot connect to {Hostname}. To allow them, set {Key} for {Node} or pass --bind-address."
    )]
    public static partial void LoopbackOnly(ILogger logger, string hostname, string key, string node);

    [LoggerMessage(Level = LogLevel.Information, Message = "Started worker {WorkerId} for task {TaskId} ({Class}).")]
    public static partial void WorkerStarted(ILogger logger, long workerId, string taskId, string @class);

    [LoggerMessage(Level = LogLevel.Information, Message = "Worker {WorkerId} of task {TaskId} is done.")]
    public static partial void WorkerDone(ILogger logger, long workerId, string taskId);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Worker {WorkerId} of task {TaskId} failed: {Reason}")]
    public static partial void WorkerFailed(ILogger logger, long workerId, string taskId, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Task {TaskId} failed to {Operation}: {Reason} Continuing.")]
    public static partial void OperationFailed(ILogger logger, string taskId, string operation, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Task {TaskId} ({Stream}): {Line}")]
    public static partial void CommandOutput(ILogger logger, string taskId, string stream, string line);

    [LoggerMessage(Level = LogLevel.Information, Message = "Created worker {WorkerId} for task {TaskId} on {Node}.")]
    public static partial void WorkerCreated(ILogger logger, long workerId, string taskId, string node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A request to the agent of {Node} failed: {Reason} Retrying.")]
    public static partial void AgentUnreachable(ILogger logger, string node, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to shut down the agent of {Node}: {Reason}")]
    public static partial void AgentNotStopped(ILogger logger, string node, string reason);
}
