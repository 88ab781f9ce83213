// BeginQuorumEpoch, versions 0-1: a new leader announces its election (KIP-595, KIP-853).
using Barnabas.Broker.Formation;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Driver;

namespace Barnabas.Broker.Apis;

internal sealed class BeginQuorumEpochApi(RaftDriver quorum, BrokerIdentity identity, SecondClusterGuard guard)
    : QuorumApi<BeginQuorumEpochRequest, BeginQuorumEpochResponse>(ApiKey.BeginQuorumEpoch)
{
    protected override Task<BeginQuorumEpochResponse> HandleQuorumRequestAsync(BeginQuorumEpochRequest request, string? listenerName)
    {
        // A voter directory id shows that this node was once added to the sender's quorum. A mistyped static voter has none.
        if (
            request is { ClusterId: { } other, Topics: [{ Partitions: [var epoch] }] }
            && other != identity.ClusterId
            && request.VoterId == identity.NodeId
            && epoch.VoterDirectoryId != Uuid.Zero
        )
            guard.OnClaimed(epoch.LeaderId, other, isOnlyVoter: quorum.Describe().VoterNodes.Voters.Count == 1);
        return quorum.BeginEpochAsync(request, listenerName);
    }

    protected override BeginQuorumEpochResponse ErrorResponse(RequestContext context, BeginQuorumEpochRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
