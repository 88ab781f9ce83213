// BeginQuorumEpoch, versions 0-1: a new leader announces its election (KIP-595, KIP-853).
using Barnabas.Broker.Formation;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Driver;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Apis;

internal sealed class BeginQuorumEpochApi(RaftDriver quorum, BrokerIdentity identity, ILogger logger)
    : QuorumApi<BeginQuorumEpochRequest, BeginQuorumEpochResponse>(ApiKey.BeginQuorumEpoch)
{
    private int _isReported;

    protected override Task<BeginQuorumEpochResponse> HandleQuorumRequestAsync(BeginQuorumEpochRequest request, string? listenerName)
    {
        // A voter directory id shows that this node was once added to the sender's quorum. A mistyped static voter has none.
        if (
            request is { ClusterId: { } other, Topics: [{ Partitions: [var epoch] }] }
            && other != identity.ClusterId
            && request.VoterId == identity.NodeId
            && epoch.VoterDirectoryId != Uuid.Zero
            && Interlocked.Exchange(ref _isReported, 1) == 0
        )
            FormationLogMessages.VoterOfOtherCluster(logger, epoch.LeaderId, other, identity.ClusterId);
        return quorum.BeginEpochAsync(request, listenerName);
    }

    protected override BeginQuorumEpochResponse ErrorResponse(RequestContext context, BeginQuorumEpochRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
