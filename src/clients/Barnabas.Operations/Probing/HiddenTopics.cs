using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Operations.Probing;

/// <summary>Detects that ACLs hide topics. A listing omits forbidden topics silently, but a request by name fails, even if the topic does not exist.</summary>
internal static class HiddenTopics
{
    /// <summary>A name that only a permission for all names covers.</summary>
    public const string UnusedName = "0-barnabas-access-check";

    /// <summary>Returns the names that the principal may not describe, among <see cref="UnusedName"/> and the names and prefixes in the ACLs.</summary>
    public static async Task<List<string>> FindAsync(AdminClient admin, IEnumerable<AclBinding> acls, IEnumerable<string> listed, CancellationToken stop)
    {
        var named = acls.Where(acl => acl is { ResourceType: ResourceType.Topic, ResourceName: not AclBinding.Wildcard }).Select(acl => acl.ResourceName);
        var described = await admin.DescribeTopicsAsync([.. named.Append(UnusedName).Except(listed)], cancellationToken: stop);
        return [.. described.Where(pair => pair.Value.Error?.ErrorCode == ErrorCode.TopicAuthorizationFailed).Select(pair => pair.Key)];
    }
}
