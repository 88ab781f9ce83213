// DescribeAcls, versions 0-3 (prefixed resources from 1, user resources from 3; Apache Kafka 4 dropped 0). SECURITY_DISABLED without an authorizer.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DescribeAclsApi(MetadataCache metadata, StandardAuthorizer? authorizer)
    : ApiHandler<DescribeAclsRequest, DescribeAclsResponse>(ApiKey.DescribeAcls, ListenerKind.Any)
{
    internal override bool IsCpuIntensive(RequestContext context, IRequest request) => true;

    public override AclOperation? ClusterOperation => AclOperation.Describe;

    internal override bool IsReadOnly => true;

    protected override ValueTask<DescribeAclsResponse?> HandleAsync(RequestContext context, DescribeAclsRequest request)
    {
        if (authorizer is null)
            throw new KafkaException(ErrorCode.SecurityDisabled, "No Authorizer is configured on the broker");
        var filter = new AclBindingFilter(
            (ResourceType)request.ResourceTypeFilter,
            request.ResourceNameFilter,
            (PatternType)request.PatternTypeFilter,
            request.PrincipalFilter,
            request.HostFilter,
            (AclOperation)request.Operation,
            (AclPermissionType)request.PermissionType
        );
        if (filter.IsPatternUnknown || filter.IsEntryUnknown)
            throw new KafkaException(ErrorCode.InvalidRequest, "The AclBindingFilter must not contain UNKNOWN elements.");
        List<AclBinding> matching = [.. metadata.Image.Acls.ByBinding.Keys.Where(filter.Matches)];
        matching.Sort(CompareResources);
        var resources = matching.Where((binding, index) => index == 0 || CompareResources(matching[index - 1], binding) != 0).Count();
        return new(new DescribeAclsResponse { StreamedResources = new(resources, Describe(matching)) });
    }

    protected override DescribeAclsResponse ErrorResponse(RequestContext context, DescribeAclsRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };

    private static int CompareResources(AclBinding left, AclBinding right) =>
        left.ResourceType != right.ResourceType ? left.ResourceType - right.ResourceType
        : left.PatternType != right.PatternType ? left.PatternType - right.PatternType
        : string.CompareOrdinal(left.ResourceName, right.ResourceName);

    private static IEnumerable<DescribeAclsResponse.DescribeAclsResource> Describe(List<AclBinding> sorted)
    {
        for (var next = 0; next < sorted.Count; )
        {
            var first = sorted[next];
            var described = new DescribeAclsResponse.DescribeAclsResource
            {
                ResourceType = (sbyte)first.ResourceType,
                ResourceName = first.ResourceName,
                PatternType = (sbyte)first.PatternType,
            };
            for (; next < sorted.Count && sorted[next] is var binding && CompareResources(first, binding) == 0; next++)
            {
                described.Acls.Add(
                    new()
                    {
                        Principal = binding.Principal,
                        Host = binding.Host,
                        Operation = (sbyte)binding.Operation,
                        PermissionType = (sbyte)binding.PermissionType,
                    }
                );
            }
            yield return described;
        }
    }
}
