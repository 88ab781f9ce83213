using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Finds the ACLs that match the filters of one request. The work and the results are limited, because both grow with the product of filters and ACLs, and the
/// controller thread handles nothing else meanwhile.
/// </summary>
internal sealed class AclSearch(AclsImage acls)
{
    private const long MaxComparisons = 100_000_000;

    // The response lists an ACL again for each further filter that matches it.
    private const long MaxRepeatedMatchBytes = 4 * 1024 * 1024;
    private const int BytesPerMatch = 16;

    private readonly KeyValuePair<AclBinding, Uuid>[] _all = [.. acls.ByBinding];
    private readonly HashSet<Uuid> _matched = [];
    private ILookup<string, KeyValuePair<AclBinding, Uuid>>? _byName;
    private ILookup<string, KeyValuePair<AclBinding, Uuid>>? _byPrincipal;
    private long _comparisons;
    private long _repeatedMatchBytes;

    /// <exception cref="KafkaException">INVALID_REQUEST: the request's filters have exceeded a limit.</exception>
    public IEnumerable<KeyValuePair<AclBinding, Uuid>> Find(AclBindingFilter filter)
    {
        foreach (var acl in CandidatesOf(filter))
        {
            if (++_comparisons > MaxComparisons)
                throw new KafkaException(ErrorCode.InvalidRequest, "The filters must be compared with too many ACLs. Send fewer filters per request.");
            if (!filter.Matches(acl.Key))
                continue;
            if (!_matched.Add(acl.Value))
                _repeatedMatchBytes += BytesPerMatch + acl.Key.ResourceName.Length + acl.Key.Principal.Length + acl.Key.Host.Length;
            if (_repeatedMatchBytes > MaxRepeatedMatchBytes)
                throw new KafkaException(ErrorCode.InvalidRequest, "Too many filters match the same ACLs. Remove the repeated filters.");
            yield return acl;
        }
    }

    // An index costs more than a scan, so it is built only for a request that has already scanned several times.
    private IEnumerable<KeyValuePair<AclBinding, Uuid>> CandidatesOf(AclBindingFilter filter) =>
        filter switch
        {
            _ when _comparisons < 16L * _all.Length => _all,
            { ResourceName: { } name, PatternType: not PatternType.Match } => (_byName ??= _all.ToLookup(acl => acl.Key.ResourceName, StringComparer.Ordinal))[
                name
            ],
            { Principal: { } principal } => (_byPrincipal ??= _all.ToLookup(acl => acl.Key.Principal, StringComparer.Ordinal))[principal],
            _ => _all,
        };
}
