// ExpireDelegationToken, versions 0-2 (KIP-48). Rejected on unauthenticated and token-authenticated connections.
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ExpireDelegationTokenApi(ControllerChannel controller)
    : ApiHandler<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(ApiKey.ExpireDelegationToken, ListenerKind.Any)
{
    protected override async ValueTask<ExpireDelegationTokenResponse?> HandleAsync(RequestContext context, ExpireDelegationTokenRequest request) =>
        context.MayUseTokens ? await controller.SendForClientAsync(context, request) : new() { ErrorCode = ErrorCode.DelegationTokenRequestNotAllowed };

    protected override ExpireDelegationTokenResponse ErrorResponse(RequestContext context, ExpireDelegationTokenRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
