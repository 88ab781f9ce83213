using Barnabas.Protocol.Acls;

namespace Barnabas.Mirror.Migration.Access;

/// <summary>
/// Finds the rules whose creation or removal on the target may affect a promoted application, without I/O. No cluster records which application uses a
/// transactional ID or an idle group, so the rules of the principals that may use a promoted topic count as well.
/// </summary>
internal sealed class LiveAccess
{
    private readonly bool _isEmpty;
    private readonly ClusterAccess _target;
    private readonly HashSet<AclBinding> _onResources;
    private readonly HashSet<string> _users;
    private readonly HashSet<string> _writers;
    private readonly List<AclBinding> _transactionalIds;

    public LiveAccess(ClusterAccess source, ClusterAccess target, Promotions promotions)
    {
        (_isEmpty, _target) = (promotions.Topics.Count == 0, target);
        ClusterAccess[] clusters = [source, target];
        _onResources =
        [
            .. clusters.SelectMany(cluster => promotions.Topics.SelectMany(topic => cluster.RulesOf(ResourceType.Topic, topic))),
            .. clusters.SelectMany(cluster => promotions.Groups.SelectMany(group => cluster.RulesOf(ResourceType.Group, group))),
        ];
        _users = [.. clusters.SelectMany(cluster => cluster.PrincipalsOf(promotions.Topics, isWriting: false))];
        _writers = [.. clusters.SelectMany(cluster => cluster.PrincipalsOf(promotions.Topics, isWriting: true))];
        _transactionalIds = [.. target.Acls.Where(acl => acl.ResourceType == ResourceType.TransactionalId && Names(acl, _writers))];
    }

    /// <summary>Whether a rule applies to one of the principals. Either side may have the wildcard.</summary>
    public static bool Names(AclBinding acl, HashSet<string> principals) =>
        principals.Contains(acl.Principal)
        || principals.Contains(AclBinding.WildcardPrincipal)
        || (acl.Principal == AclBinding.WildcardPrincipal && principals.Count > 0);

    /// <summary>Whether a rule of either cluster may affect a promoted application.</summary>
    public bool IsAffectedBy(AclBinding acl) =>
        !_isEmpty
        && acl.ResourceType switch
        {
            ResourceType.Topic => _onResources.Contains(acl),
            ResourceType.Group => _onResources.Contains(acl) || Names(acl, _users),
            ResourceType.TransactionalId => Names(acl, _writers)
                || ClosesOrOpens(acl)
                || _transactionalIds.Exists(live => Covers(live, acl) || Covers(acl, live)),
            _ => Names(acl, _users) || ClosesOrOpens(acl),
        };

    // The first rule of an open resource denies it to all other principals, and the removal of its last rule allows it to them.
    private bool ClosesOrOpens(AclBinding acl) =>
        _target.IsOpen(acl.ResourceType, acl.ResourceName) != false || (_target.AllowsWithoutAcls != false && _target.Acls.Contains(acl));

    private static bool Covers(AclBinding acl, AclBinding other) =>
        acl.PatternType == PatternType.Prefixed
            ? other.ResourceName.StartsWith(acl.ResourceName, StringComparison.Ordinal)
            : acl.ResourceName == other.ResourceName || acl.ResourceName == AclBinding.Wildcard;
}
