using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker;

/// <summary>Log messages for the broker lifecycle and replicas.</summary>
internal static partial class BrokerLogMessages
{
    [LoggerMessage(2101, LogLevel.Error, "Failed to open the replica of {TopicPartition}. It is offline on this broker.")]
    public static partial void ReplicaFailed(ILogger logger, TopicPartition topicPartition, Exception exception);

    [LoggerMessage(2121, LogLevel.Error, "Failed to resolve a variable in the dynamic setting {Key}, which keeps its previous value: {Reason}")]
    public static partial void DynamicVariableUnresolved(ILogger logger, string key, string reason);

    [LoggerMessage(2103, LogLevel.Information, "Node {NodeId} of cluster {ClusterId} is starting (log.dirs={LogDirs})")]
    public static partial void Starting(ILogger logger, int nodeId, string clusterId, string logDirs);

    [LoggerMessage(2104, LogLevel.Information, "Listening on {Listener}://{Address}, advertised as {Host}:{Port}")]
    public static partial void Listening(ILogger logger, string listener, string address, string host, int port);

    [LoggerMessage(2105, LogLevel.Information, "Kafka Server started: node {NodeId} is ready after {ElapsedMs} ms")]
    public static partial void Started(ILogger logger, int nodeId, long elapsedMs);

    [LoggerMessage(2106, LogLevel.Information, "Node {NodeId} is stopping: no longer accepting requests, flushing and closing logs")]
    public static partial void Stopping(ILogger logger, int nodeId);

    [LoggerMessage(2107, LogLevel.Information, "Node {NodeId} has stopped cleanly after {ElapsedMs} ms")]
    public static partial void Stopped(ILogger logger, int nodeId, long elapsedMs);

    [LoggerMessage(2108, LogLevel.Information, "{Note}")]
    public static partial void ConfigurationNote(ILogger logger, string note);

    [LoggerMessage(2109, LogLevel.Information, "Formatting empty log directories {LogDirs} with cluster id {ClusterId}")]
    public static partial void Formatting(ILogger logger, string logDirs, string clusterId);

    [LoggerMessage(2110, LogLevel.Critical, "The node can no longer follow its metadata log. Shutting down")]
    public static partial void MetadataFailed(ILogger logger, Exception exception);

    [LoggerMessage(2111, LogLevel.Warning, "Ignoring stray log {Path}: it does not belong to any partition assigned to this broker")]
    public static partial void StrayLog(ILogger logger, string path);

    [LoggerMessage(2112, LogLevel.Error, "Failed to auto-create topic {Topic}: {Error} {Message}")]
    public static partial void AutoCreationFailed(ILogger logger, string topic, ErrorCode error, string? message);

    [LoggerMessage(2113, LogLevel.Warning, "Failed to send a heartbeat to the controller: {Reason}. Retrying. The broker is fenced if its session expires")]
    public static partial void HeartbeatFailed(ILogger logger, string reason);

    [LoggerMessage(2114, LogLevel.Error, "Failed to apply some metadata changes up to offset {Offset}")]
    public static partial void PublishFailed(ILogger logger, long offset, Exception exception);

    [LoggerMessage(2116, LogLevel.Information, "{Partition} no longer exists. Skipping its transaction marker for {TransactionalId}")]
    public static partial void MarkerSkipped(ILogger logger, TopicPartition partition, string transactionalId);

    [LoggerMessage(2117, LogLevel.Warning, "Failed to write the transaction marker for {TransactionalId} to {Partition}: {Error}. Retrying")]
    public static partial void MarkerDelayed(ILogger logger, TopicPartition partition, string transactionalId, ErrorCode error);

    [LoggerMessage(
        2115,
        LogLevel.Warning,
        "Controller {NodeId} failed to register its endpoints, so admin clients cannot discover it through bootstrap.controllers. Retrying"
    )]
    public static partial void ControllerRegistrationFailed(ILogger logger, int nodeId, Exception exception);

    [LoggerMessage(
        2118,
        LogLevel.Warning,
        "Controlled shutdown of broker {NodeId} timed out after {PatienceMs} ms. Stopping anyway; its partitions get new leaders when its session expires"
    )]
    public static partial void ControlledShutdownLate(ILogger logger, int nodeId, long patienceMs);

    [LoggerMessage(2120, LogLevel.Warning, "Broker {NodeId} failed to register: {Reason}. Retrying")]
    public static partial void RegistrationWaits(ILogger logger, int nodeId, string reason);

    [LoggerMessage(2151, LogLevel.Warning, "Failed to send replica log directory assignments to the controller. Retrying")]
    public static partial void AssignmentsRefused(ILogger logger, Exception exception);

    [LoggerMessage(2153, LogLevel.Warning, "Failed to move {Partition} to log directory {Path}")]
    public static partial void MoveRefused(ILogger logger, TopicPartition partition, string path, Exception exception);

    [LoggerMessage(2154, LogLevel.Error, "Failed to move {Partition} to another log directory. It is still served from its current directory")]
    public static partial void MoveFailed(ILogger logger, TopicPartition partition, Exception exception);

    [LoggerMessage(2131, LogLevel.Warning, "Set the log level of {Logger} to {Level}")]
    public static partial void LogLevelSet(ILogger log, string logger, string level);

    [LoggerMessage(2132, LogLevel.Warning, "Reset the log level of {Logger} to that of its parent logger")]
    public static partial void LogLevelUnset(ILogger log, string logger);

    [LoggerMessage(2133, LogLevel.Information, "Serving /metrics, /health/live and /health/ready on http://{Address}")]
    public static partial void MetricsServed(ILogger logger, string address);

    [LoggerMessage(
        2191,
        LogLevel.Information,
        "Created topic {Topic} automatically, because a client used it. For most clients, auto.create.topics.enable=false prevents that"
    )]
    public static partial void AutoCreated(ILogger logger, string topic);
}
