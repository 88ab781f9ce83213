using Barnabas.Client.Admin;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Features;

namespace Barnabas.Operations;

/// <summary>Checks ACLs for subnets before they are sent, because Apache Kafka 4.3 stores them without enforcing them.</summary>
internal static class SubnetAcls
{
    /// <summary>The metadata.version from which a cluster enforces rules for subnets.</summary>
    public static MetadataVersion MinimumVersion => AclSubnet.MinimumVersion;

    /// <summary>Returns the reason why a cluster with this metadata.version cannot enforce an ACL, or null if it can.</summary>
    public static string? FindError(AclBinding acl, short level) => AclSubnet.FindError(acl.Host, level)?.Message.TrimEnd('.');

    /// <summary>Returns the ACLs that a cluster cannot enforce, each with the reason.</summary>
    public static async Task<List<(AclBinding Acl, string Reason)>> FindUnenforceableAsync(
        AdminClient admin,
        IEnumerable<AclBinding> acls,
        CancellationToken stop
    )
    {
        var candidates = acls.Where(DependsOnLevel).ToList();
        if (candidates.Count == 0)
            return [];
        var level = await ReadLevelAsync(admin, stop);
        List<(AclBinding, string)> found = [];
        foreach (var acl in candidates)
        {
            if (FindError(acl, level) is { } reason)
                found.Add((acl, reason));
        }
        return found;
    }

    /// <summary>Whether the effect or the validity of an ACL depends on the metadata.version.</summary>
    private static bool DependsOnLevel(AclBinding acl) => acl.Host.Length == 0 || AclSubnet.IsCidr(acl.Host);

    /// <summary>Returns a cluster's metadata.version, or 0 if it has none.</summary>
    public static async Task<short> ReadLevelAsync(AdminClient admin, CancellationToken stop) =>
        (await admin.DescribeFeaturesAsync(cancellationToken: stop)).Finalized.GetValueOrDefault(MetadataVersion.FeatureName).Highest;

    /// <summary>Formats an ACL for a message.</summary>
    public static string Describe(AclBinding acl) =>
        string.Concat(
            (
                $"{AclNames.Permission(acl.PermissionType)} {AclNames.Operation(acl.Operation)} for {acl.Principal} from host {acl.Host} "
                + $"on {AclNames.Type(acl.ResourceType)}:{AclNames.Pattern(acl.PatternType)}:{acl.ResourceName}"
            ).Select(static letter => char.IsControl(letter) ? ' ' : letter)
        );
}
