// BeginQuorumEpoch, versions 0-1: a new leader announces its election (KIP-595, KIP-853).
using Barnabas.Broker.Formation;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Driver;

namespace Barnabas.Broker.Apis;

internal sealed class BeginQuorumEpochApi(RaftDriver quorum, SecondClusterGuard guard)
    : QuorumApi<BeginQuorumEpochRequest, BeginQuorumEpochResponse>(ApiKey.BeginQuorumEpoch)
{
    protected override Task<BeginQuorumEpochResponse> HandleQuorumRequestAsync(BeginQuorumEpochRequest request, string? listenerName)
    {
        guard.Observe(request);
        return quorum.BeginEpochAsync(request, listenerName);
    }

    protected override BeginQuorumEpochResponse ErrorResponse(RequestContext context, BeginQuorumEpochRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
