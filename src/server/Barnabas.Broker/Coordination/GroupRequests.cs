using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Coordination;

/// <summary>Helpers shared by the group API handlers.</summary>
internal static class GroupRequests
{
    /// <summary>Creates the group request context. The client host has a leading slash, matching Java's format for an address without a host name.</summary>
    public static GroupRequestContext ContextOf(RequestContext context) =>
        new(context.ApiVersion, context.ClientId ?? "", "/" + AclHosts.Format(context.ClientAddress));

    /// <summary>Throws unless the client is authorized for the operation on the group.</summary>
    /// <exception cref="KafkaException">GROUP_AUTHORIZATION_FAILED, or INVALID_GROUP_ID if the group id is empty.</exception>
    public static void RequireGroup(this RequestContext context, AclOperation operation, string groupId)
    {
        if (!context.IsAuthorized(operation, ResourceType.Group, groupId))
            throw new KafkaException(ErrorCode.GroupAuthorizationFailed);
        if (groupId.Length == 0)
            throw new KafkaException(ErrorCode.InvalidGroupId);
    }
}
