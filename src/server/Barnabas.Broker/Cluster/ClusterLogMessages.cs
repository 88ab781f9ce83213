using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Cluster;

/// <summary>Log messages for cluster membership and inter-node connections.</summary>
internal static partial class ClusterLogMessages
{
    [LoggerMessage(2171, LogLevel.Information, "Controller {NodeId} is now a voter of the metadata quorum")]
    public static partial void Joined(ILogger logger, int nodeId);

    [LoggerMessage(2174, LogLevel.Warning, "Cannot reach the node at {Host}:{Port}: {Reason}. Retrying")]
    public static partial void NodeAway(ILogger logger, string host, int port, string reason);

    [LoggerMessage(2176, LogLevel.Warning, "Failed to authenticate with the node at {Host}:{Port}: {Reason}. Check {Settings}. Retrying")]
    public static partial void AuthenticationFailed(ILogger logger, string host, int port, string reason, string settings);

    [LoggerMessage(2177, LogLevel.Warning, "{Problem}. The node starts because it is the only controller; correct this before you add nodes")]
    public static partial void LoginUnusable(ILogger logger, string problem);

    [LoggerMessage(
        2178,
        LogLevel.Warning,
        "super.users does not include {Principal}. A controller admits only super users until it has loaded its ACLs, regardless of "
            + "allow.everyone.if.no.acl.found, so the quorum cannot form after all controllers were stopped. Add every controller's principal to super.users"
    )]
    public static partial void ControllerNotSuperUser(ILogger logger, string principal);

    [LoggerMessage(
        2179,
        LogLevel.Warning,
        "sasl.mechanism.controller.protocol is {Mechanism}, whose credentials a controller can load only after the quorum has formed. "
            + "Use PLAIN, GSSAPI, OAUTHBEARER or mutual TLS between controllers"
    )]
    public static partial void ScramBetweenControllers(ILogger logger, string mechanism);

    [LoggerMessage(
        2180,
        LogLevel.Warning,
        "The controller at {Host}:{Port} denied the request for the cluster id. Add this node to super.users, or grant it CLUSTER_ACTION. Retrying"
    )]
    public static partial void ClusterIdDenied(ILogger logger, string host, int port);

    [LoggerMessage(
        2181,
        LogLevel.Warning,
        "The dynamic sasl.jaas.config of listener {Listener} applies only to incoming connections. This node still logs in to other nodes with the "
            + "credentials of its configuration file. To change them, edit the file and restart the node"
    )]
    public static partial void DynamicLoginIgnored(ILogger logger, string listener);

    [LoggerMessage(2175, LogLevel.Information, "The node at {Host}:{Port} is reachable again")]
    public static partial void NodeBack(ILogger logger, string host, int port);

    [LoggerMessage(
        2182,
        LogLevel.Warning,
        "Failed to reach controller {NodeId} at {Host}:{Port}: {Reason}. That address is not stored in the voter set. Check the controller's "
            + "advertised.listeners."
    )]
    public static partial void VoterUnreachable(ILogger logger, int nodeId, string host, int port, string reason);

    [LoggerMessage(2172, LogLevel.Debug, "Could not change the metadata quorum's voters yet: {Reason}")]
    public static partial void MembershipDelayed(ILogger logger, string reason);
}
