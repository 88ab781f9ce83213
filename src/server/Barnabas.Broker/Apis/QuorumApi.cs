using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Apis;

/// <summary>Base class for Raft APIs. Starting with version 1, responses include node endpoints (KIP-853) for the listener that received the request.</summary>
internal abstract class QuorumApi<TRequest, TResponse>(ApiKey key) : ApiHandler<TRequest, TResponse>(key, ListenerKind.Controller)
    where TRequest : class, IRequest<TResponse>
    where TResponse : class, IResponse, new()
{
    private const short FirstVersionWithEndpoints = 1;

    public sealed override AclOperation? ClusterOperation => AclOperation.ClusterAction;

    protected sealed override async ValueTask<TResponse?> HandleAsync(RequestContext context, TRequest request) =>
        await HandleQuorumRequestAsync(request, context.ApiVersion >= FirstVersionWithEndpoints ? context.ListenerName : null);

    /// <param name="request">The request.</param>
    /// <param name="listenerName">The listener whose endpoints to include in the response, or null to omit endpoints.</param>
    protected abstract Task<TResponse> HandleQuorumRequestAsync(TRequest request, string? listenerName);
}
