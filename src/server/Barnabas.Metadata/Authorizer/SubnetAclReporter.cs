using Barnabas.Metadata.Image;
using Barnabas.Metadata.Publishing;
using Barnabas.Protocol.Acls;
using Microsoft.Extensions.Logging;

namespace Barnabas.Metadata.Authorizer;

/// <summary>
/// Reports the subnet ACLs that an earlier version stored and ignored: at startup, and again when the metadata.version makes them grant access. Runs on the
/// metadata loader's thread.
/// </summary>
internal sealed class SubnetAclReporter(ILogger logger) : IMetadataPublisher
{
    private const int MaxRules = 100;

    private bool? _allowedSubnets;

    public void OnMetadataUpdate(MetadataDelta delta, MetadataImage image)
    {
        var (before, allowsSubnets) = (_allowedSubnets, MetadataRules.SubnetAcls(image.Features.MetadataVersion));
        if (before == allowsSubnets || image.Features.MetadataVersion == 0)
            return;
        _allowedSubnets = allowsSubnets;
        var findings = image
            .Acls.ByBinding.Where(acl => AclSubnet.IsCidr(acl.Key.Host))
            .OrderBy(acl => acl.Value)
            .Select(acl => (Acl: acl.Key, Effect: EffectOf(acl.Key, allowsSubnets, isUpgrade: before is not null)))
            .Where(finding => finding.Effect is not null)
            .ToList();
        foreach (var (acl, effect) in findings.Take(MaxRules))
            AuthorizerLogMessages.StoredSubnetRule(logger, AuthorizerLogMessages.Printable(AuthorizerLogMessages.Describe(acl)), effect!);
        if (findings.Count > MaxRules)
            AuthorizerLogMessages.MoreSubnetRules(logger, findings.Count - MaxRules);
    }

    private static string? EffectOf(AclBinding acl, bool allowsSubnets, bool isUpgrade)
    {
        if (AclSubnet.TryParse(acl.Host) is null)
            return "It matches no client, because its host is not a valid subnet";
        if (acl.PermissionType == AclPermissionType.Deny)
            return allowsSubnets ? null : "It is enforced, although Apache Kafka 4.3 ignores it";
        if (!allowsSubnets)
            return $"It grants nothing now, but will grant access when metadata.version is raised to {AclSubnet.MinimumVersion} or higher";
        return isUpgrade ? "It now grants access, because metadata.version was raised" : null;
    }
}
