using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Features;

namespace Barnabas.Operations;

/// <summary>Finds the consequences of a feature level change that cannot be undone.</summary>
internal static class FeatureWarnings
{
    public static async Task<List<string>> FindAsync(AdminClient admin, IReadOnlyDictionary<string, FeatureUpdate> updates, CancellationToken stop)
    {
        var lastOf43 = MetadataVersion.V4_3_IV0;
        (string Name, int Level)[] levelsOf44 =
        [
            (MetadataVersion.FeatureName, lastOf43.Level + 1),
            (Feature.ShareVersion.Name, Feature.ShareVersion.DefaultLevel(lastOf43) + 1),
        ];
        if (!levelsOf44.Any(feature => updates.GetValueOrDefault(feature.Name).MaxLevel >= feature.Level))
            return [];
        var finalized = (await admin.DescribeFeaturesAsync(cancellationToken: stop)).Finalized;
        List<string> warnings = [];
        if (levelsOf44.All(feature => finalized.GetValueOrDefault(feature.Name).Highest < feature.Level))
            warnings.Add("After this upgrade, Apache Kafka 4.3 cannot join the cluster or open its directories, even after a downgrade.");
        var subnets = AclSubnet.MinimumVersion.Level;
        if (
            finalized.GetValueOrDefault(MetadataVersion.FeatureName).Highest < subnets
            && updates.GetValueOrDefault(MetadataVersion.FeatureName).MaxLevel >= subnets
        )
            warnings.AddRange(await FindActivatedAclsAsync(admin, stop));
        return warnings;
    }

    /// <summary>Describes the stored ACLs whose effect changes when the metadata.version begins to support subnets.</summary>
    public static IEnumerable<string> DescribeActivated(IEnumerable<AclBinding> acls) =>
        acls.Where(acl => AclSubnet.TryParse(acl.Host) is not null)
            .Select(acl =>
                acl.PermissionType == AclPermissionType.Allow
                    ? $"This upgrade activates the stored ACL {SubnetAcls.Describe(acl)}, which grants nothing now. If that is not intended, remove it."
                    : $"After this upgrade, every node enforces the stored ACL {SubnetAcls.Describe(acl)}."
            )
            .Order(StringComparer.Ordinal);

    private static async Task<IEnumerable<string>> FindActivatedAclsAsync(AdminClient admin, CancellationToken stop)
    {
        try
        {
            return DescribeActivated(await admin.DescribeAclsAsync(AclBindingFilter.Any, cancellationToken: stop));
        }
        catch (KafkaException error)
        {
            return error.ErrorCode == ErrorCode.SecurityDisabled
                ? []
                : [$"This upgrade activates any stored ACLs for subnets, which could not be listed: {error.Message}"];
        }
    }
}
