using Barnabas.Broker.Requests;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Apis;

/// <summary>Authorizes config operations against the matching topic, group or cluster ACLs.</summary>
internal static class ConfigAuthorization
{
    /// <returns>NONE, or Kafka's authorization error code for the resource type.</returns>
    public static ErrorCode Check(RequestContext context, AclOperation operation, sbyte type, string name) =>
        (ConfigResourceType)type switch
        {
            ConfigResourceType.Topic => context.IsAuthorized(operation, ResourceType.Topic, name) ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed,
            ConfigResourceType.Group => context.IsAuthorized(operation, ResourceType.Group, name) ? ErrorCode.None : ErrorCode.GroupAuthorizationFailed,
            _ => context.IsClusterAuthorized(operation) ? ErrorCode.None : ErrorCode.ClusterAuthorizationFailed,
        };

    /// <exception cref="KafkaException">The operation is not authorized.</exception>
    public static void Require(RequestContext context, AclOperation operation, sbyte type, string name)
    {
        if (Check(context, operation, type, name) is not ErrorCode.None and var error)
            throw new KafkaException(error, ErrorCodes.Message(error));
    }
}
