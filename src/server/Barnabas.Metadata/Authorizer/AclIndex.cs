using Barnabas.Protocol.Acls;

namespace Barnabas.Metadata.Authorizer;

/// <summary>
/// An immutable index of ACLs by literal name and by prefix. An authorization check looks up the resource name, <c>*</c>, and one prefix for each distinct
/// prefix length.
/// </summary>
internal sealed class AclIndex
{
    private readonly Dictionary<ResourceType, Section> _sections = [];

    public AclIndex(IEnumerable<AclBinding> bindings)
    {
        foreach (var binding in bindings.SelectMany(AclHosts.WithJavaHost))
        {
            if (!_sections.TryGetValue(binding.ResourceType, out var section))
                _sections[binding.ResourceType] = section = new Section();
            section.Add(binding);
        }
    }

    public static AclIndex Empty { get; } = new([]);

    /// <summary>Authorizes one action. DENY takes precedence over ALLOW. <paramref name="rule"/> is the ACL that determined the result.</summary>
    /// <returns>Null if the resource has no ACLs.</returns>
    public bool? Decide(PrincipalSpellings principal, string host, AclOperation operation, ResourceType type, string name, out AclBinding? rule)
    {
        rule = null;
        if (!_sections.TryGetValue(type, out var section))
            return null;
        var decision = new Decision(principal, host, operation);
        decision.Evaluate(section.Literal(name));
        if (name != AclBinding.Wildcard)
            decision.Evaluate(section.Literal(AclBinding.Wildcard));
        foreach (var length in section.PrefixLengths)
        {
            if (length > name.Length)
                break;
            decision.Evaluate(section.Prefix(name.AsSpan(0, length)));
        }
        rule = decision.Denying ?? decision.Allowing;
        return decision.Found ? decision.Denying is null && decision.Allowing is not null : null;
    }

    /// <summary>Returns the ACLs of a resource type that match the principal, host and operation, ignoring implied operations.</summary>
    public IEnumerable<AclBinding> FindByResourceType(PrincipalSpellings principal, string host, AclOperation operation, ResourceType type) =>
        _sections.TryGetValue(type, out var section)
            ? section.All.Where(entry =>
                MatchesPrincipalAndHost(entry, principal, host) && (entry.Operation == AclOperation.All || entry.Operation == operation)
            )
            : [];

    private static bool MatchesPrincipalAndHost(AclBinding entry, PrincipalSpellings principal, string host) =>
        (principal.IsNamedBy(entry) || entry.Principal == AclBinding.WildcardPrincipal) && (entry.Host == AclBinding.Wildcard || entry.Host == host);

    private static bool Covers(AclBinding entry, AclOperation operation)
    {
        if (entry.Operation == AclOperation.All || entry.Operation == operation)
            return true;
        // Only ALLOW ACLs imply other operations.
        return entry.PermissionType == AclPermissionType.Allow
            && operation switch
            {
                AclOperation.Describe => entry.Operation is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
                AclOperation.DescribeConfigs => entry.Operation == AclOperation.AlterConfigs,
                _ => false,
            };
    }

    private struct Decision(PrincipalSpellings principal, string host, AclOperation operation)
    {
        public bool Found { get; private set; }

        public AclBinding? Denying { get; private set; }

        public AclBinding? Allowing { get; private set; }

        public void Evaluate(List<AclBinding>? entries)
        {
            if (entries is null)
                return;
            Found = true;
            foreach (var entry in entries)
            {
                if (!MatchesPrincipalAndHost(entry, principal, host) || !Covers(entry, operation))
                    continue;
                if (entry.PermissionType == AclPermissionType.Deny)
                    Denying ??= entry;
                else
                    Allowing ??= entry;
            }
        }
    }

    private sealed class Section
    {
        private readonly Dictionary<string, List<AclBinding>> _literal = new(StringComparer.Ordinal);
        private readonly Dictionary<string, List<AclBinding>> _prefixed = new(StringComparer.Ordinal);

        public SortedSet<int> PrefixLengths { get; } = [];

        public IEnumerable<AclBinding> All => _literal.Values.Concat(_prefixed.Values).SelectMany(entries => entries);

        public List<AclBinding>? Literal(string name) => _literal.GetValueOrDefault(name);

        public List<AclBinding>? Prefix(ReadOnlySpan<char> name) =>
            _prefixed.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var entries) ? entries : null;

        public void Add(AclBinding binding)
        {
            var isPrefix = binding.PatternType == PatternType.Prefixed;
            var map = isPrefix ? _prefixed : _literal;
            if (!map.TryGetValue(binding.ResourceName, out var entries))
                map[binding.ResourceName] = entries = [];
            entries.Add(binding);
            if (isPrefix)
                PrefixLengths.Add(binding.ResourceName.Length);
        }
    }
}
