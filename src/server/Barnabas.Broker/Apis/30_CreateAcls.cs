// CreateAcls, versions 0-3 (prefixed resources from 1, user resources from 3; Apache Kafka 4 dropped 0). SECURITY_DISABLED without an authorizer.
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class CreateAclsApi(ControllerChannel controller, StandardAuthorizer? authorizer)
    : ApiHandler<CreateAclsRequest, CreateAclsResponse>(ApiKey.CreateAcls, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Alter;

    protected override async ValueTask<CreateAclsResponse?> HandleAsync(RequestContext context, CreateAclsRequest request)
    {
        if (authorizer is null)
            throw new KafkaException(ErrorCode.SecurityDisabled, "No Authorizer is configured.");
        return await controller.SendForClientAsync(context, request);
    }

    protected override CreateAclsResponse ErrorResponse(RequestContext context, CreateAclsRequest request, KafkaException error) =>
        new()
        {
            Results = request.Creations.ConvertAll(_ => new CreateAclsResponse.AclCreationResult { ErrorCode = error.ErrorCode, ErrorMessage = error.Message }),
        };
}
