using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Formation;

/// <summary>Log messages about formatting, joining a cluster and the replication of internal topics.</summary>
internal static partial class FormationLogMessages
{
    [LoggerMessage(EventId = 3400, Message = "The log directories are empty and are not formatted yet. {Reason}. {Advice}. Retrying")]
    public static partial void Waiting(ILogger logger, LogLevel level, string reason, string advice);

    [LoggerMessage(3401, LogLevel.Information, "Added directory id {DirectoryId} to meta.properties in {Path}")]
    public static partial void DirectoryIdAdded(ILogger logger, Uuid directoryId, string path);

    [LoggerMessage(3402, LogLevel.Error, "Failed to add a directory id to meta.properties in {Path}: {Reason}. The directory stays offline")]
    public static partial void DirectoryIdNotAdded(ILogger logger, string path, string reason);

    [LoggerMessage(
        3403,
        LogLevel.Warning,
        "{Path} is not used, because the metadata log is in {MetadataLogDir}. Apache Kafka does not start until it is removed"
    )]
    public static partial void UnusedMetadataLog(ILogger logger, string path, string metadataLogDir);

    [LoggerMessage(3404, LogLevel.Warning, "The controller at {Host}:{Port} denied DescribeQuorum. Add this node to super.users. Retrying")]
    public static partial void DescribeQuorumDenied(ILogger logger, string host, int port);

    [LoggerMessage(
        3405,
        LogLevel.Warning,
        "Node {NodeId} formats empty log directories and lists only itself in controller.quorum.bootstrap.servers, although the cluster has other "
            + "controllers. If its machine is replaced while they are unreachable, it can create a second cluster (split brain). "
            + "List all controllers in controller.quorum.bootstrap.servers; the others so far are {Controllers}"
    )]
    public static partial void OnlyItselfListed(ILogger logger, int nodeId, string controllers);

    [LoggerMessage(
        3406,
        LogLevel.Warning,
        "Failed to write {Path}, which keeps the node from formatting an unmounted disk: {Reason}. Set barnabas.membership.dir to a writable directory"
    )]
    public static partial void RecordNotStored(ILogger logger, string path, string reason);

    [LoggerMessage(
        3407,
        LogLevel.Error,
        "Controller {LeaderId} of cluster {OtherClusterId} counts this node among its voters, but this node belongs to cluster {ClusterId}. Its requests "
            + "are rejected. If this node was formatted after a disk replacement, it is running a second cluster: stop it and rejoin the first"
    )]
    public static partial void VoterOfOtherCluster(ILogger logger, int leaderId, string otherClusterId, string clusterId);

    [LoggerMessage(
        3409,
        LogLevel.Warning,
        "Another running controller (directory {DirectoryId}) is the voter with node.id {NodeId}. This node stays an observer. Give each node its own node.id"
    )]
    public static partial void VoterIdInUse(ILogger logger, Uuid directoryId, int nodeId);

    [LoggerMessage(
        3410,
        LogLevel.Warning,
        "Voter {NodeId} has directory id {DirectoryId}, which is not this node's metadata directory, so this node is only an observer. After a disk "
            + "replacement, run kafka-metadata-quorum.sh remove-controller for that directory id and then add-controller, "
            + "or set controller.quorum.auto.join.enable=true"
    )]
    public static partial void StaleVoter(ILogger logger, int nodeId, Uuid directoryId);

    [LoggerMessage(
        3411,
        LogLevel.Warning,
        "{Count} partitions of {Topic} have only one replica although the cluster has {Brokers} brokers, so they are unavailable while one broker is "
            + "down. Add replicas with kafka-reassign-partitions.sh, or remove {Key} on all brokers"
    )]
    public static partial void InternalTopicNotReplicated(ILogger logger, int count, string topic, int brokers, string key);

    [LoggerMessage(3412, LogLevel.Information, "Adding replicas to {Count} partitions of {Topic}, because the cluster has grown")]
    public static partial void AddingReplicas(ILogger logger, int count, string topic);

    [LoggerMessage(3413, LogLevel.Warning, "Failed to raise the replication of {Topic}: {Reason}. Retrying")]
    public static partial void ReplicationNotRaised(ILogger logger, string topic, string reason);

    [LoggerMessage(
        3633,
        LogLevel.Warning,
        "Node {NodeId} is a voter, but cannot vote without the controller role, so the quorum tolerates one failure fewer. Add controller to "
            + "process.roles, or remove the voter with kafka-metadata-quorum.sh remove-controller"
    )]
    public static partial void VoterWithoutControllerRole(ILogger logger, int nodeId);
}
