// Fetch on a controller listener, versions 4-18. Serves only the metadata log, to the controllers and brokers that replicate it (KIP-595).
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Driver;

namespace Barnabas.Broker.Apis;

internal sealed class MetadataFetchApi(RaftDriver quorum) : ApiHandler<FetchRequest, FetchResponse>(ApiKey.Fetch, ListenerKind.Controller)
{
    private const short FirstVersionWithEndpoints = 16;

    public override short LowestVersion => 4;

    public override AclOperation? ClusterOperation => AclOperation.ClusterAction;

    protected override async ValueTask<FetchResponse?> HandleAsync(RequestContext context, FetchRequest request)
    {
        context.ReleaseFrame();
        return await quorum.FetchAsync(request, context.ApiVersion >= FirstVersionWithEndpoints ? context.ListenerName : null, context.Cancellation);
    }

    protected override FetchResponse ErrorResponse(RequestContext context, FetchRequest request, KafkaException error) => new() { ErrorCode = error.ErrorCode };
}
