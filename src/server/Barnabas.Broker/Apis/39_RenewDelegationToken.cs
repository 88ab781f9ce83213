// RenewDelegationToken, versions 0-2 (KIP-48). Rejected on unauthenticated and token-authenticated connections.
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class RenewDelegationTokenApi(ControllerChannel controller)
    : ApiHandler<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(ApiKey.RenewDelegationToken, ListenerKind.Any)
{
    protected override async ValueTask<RenewDelegationTokenResponse?> HandleAsync(RequestContext context, RenewDelegationTokenRequest request) =>
        context.MayUseTokens ? await controller.SendForClientAsync(context, request) : new() { ErrorCode = ErrorCode.DelegationTokenRequestNotAllowed };

    protected override RenewDelegationTokenResponse ErrorResponse(RequestContext context, RenewDelegationTokenRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
