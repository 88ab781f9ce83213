// AlterUserScramCredentials, version 0 (KIP-554). Clients send salted passwords, from which the keys are derived.
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class AlterUserScramCredentialsApi(ControllerChannel controller)
    : ApiHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(ApiKey.AlterUserScramCredentials, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Alter;

    protected override async ValueTask<AlterUserScramCredentialsResponse?> HandleAsync(RequestContext context, AlterUserScramCredentialsRequest request) =>
        await controller.SendForClientAsync(context, request);

    protected override AlterUserScramCredentialsResponse ErrorResponse(
        RequestContext context,
        AlterUserScramCredentialsRequest request,
        KafkaException error
    ) =>
        new()
        {
            Results =
            [
                .. request
                    .Deletions.Select(d => d.Name)
                    .Concat(request.Upsertions.Select(u => u.Name))
                    .Distinct()
                    .Select(user => new AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult
                    {
                        User = user,
                        ErrorCode = error.ErrorCode,
                        ErrorMessage = error.Message,
                    }),
            ],
        };
}
