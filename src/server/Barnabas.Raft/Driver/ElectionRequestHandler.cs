using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Driver;

/// <summary>Handles Vote, BeginQuorumEpoch and EndQuorumEpoch. Thread-safe: each request runs on the Raft thread.</summary>
internal sealed class ElectionRequestHandler(
    RaftOptions options,
    RaftNode node,
    ReplicaStorage storage,
    QuorumStateStore stateStore,
    PeerEndpoints peers,
    LoopInvoker invoker,
    ActionExecutor executeActions,
    ILogger logger
)
{
    internal Task<VoteResponse> VoteAsync(VoteRequest request, string? listener) =>
        invoker.InvokeAsync(() =>
        {
            if (options.IsOtherCluster(request.ClusterId))
                return new VoteResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ TopicName: MetadataPartition.Topic, Partitions: [{ PartitionIndex: 0 } partition] }])
                return new VoteResponse { ErrorCode = ErrorCode.InvalidRequest };
            var reply = node.VoteRequested(
                new Candidacy(
                    new ReplicaKey(partition.ReplicaId, partition.ReplicaDirectoryId),
                    partition.ReplicaEpoch,
                    new OffsetAndEpoch(partition.LastOffset, partition.LastOffsetEpoch),
                    VoterKey(request.VoterId, partition.VoterDirectoryId),
                    partition.PreVote
                ),
                node.IsMissingRecords ? storage.Log.RequiredEnd : storage.LogEnd
            );
            executeActions(reply.Actions);
            var isGranted = reply.VoteGranted && (partition.PreVote || stateStore.IsSaved || stateStore.Save(stateStore.State));
            RaftDriverLogMessages.VoteAnswered(logger, partition.ReplicaId, partition.ReplicaEpoch, partition.PreVote, isGranted, reply.Error);
            var response = new VoteResponse();
            response.Topics.Add(
                new()
                {
                    TopicName = MetadataPartition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = reply.Error,
                            LeaderId = node.LeaderId ?? -1,
                            LeaderEpoch = node.Epoch,
                            VoteGranted = isGranted,
                        },
                    ],
                }
            );
            foreach (var (id, host, port) in peers.AdvertisedEndpoint(node.LeaderId, listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    internal Task<BeginQuorumEpochResponse> BeginEpochAsync(BeginQuorumEpochRequest request, string? listener) =>
        invoker.InvokeAsync(() =>
        {
            if (options.IsOtherCluster(request.ClusterId))
                return new BeginQuorumEpochResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ TopicName: MetadataPartition.Topic, Partitions: [{ PartitionIndex: 0 } partition] }])
                return new BeginQuorumEpochResponse { ErrorCode = ErrorCode.InvalidRequest };
            if (partition.LeaderEpoch >= node.Epoch && request.LeaderEndpoints is [var endpoint, ..])
                peers.Update(partition.LeaderId, endpoint.Host, endpoint.Port);
            var reply = node.EpochBegun(partition.LeaderId, partition.LeaderEpoch, VoterKey(request.VoterId, partition.VoterDirectoryId));
            executeActions(reply.Actions);
            var response = new BeginQuorumEpochResponse();
            response.Topics.Add(
                new()
                {
                    TopicName = MetadataPartition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = reply.Error,
                            LeaderId = node.LeaderId ?? -1,
                            LeaderEpoch = node.Epoch,
                        },
                    ],
                }
            );
            foreach (var (id, host, port) in peers.AdvertisedEndpoint(node.LeaderId, listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    internal Task<EndQuorumEpochResponse> EndEpochAsync(EndQuorumEpochRequest request, string? listener) =>
        invoker.InvokeAsync(() =>
        {
            if (options.IsOtherCluster(request.ClusterId))
                return new EndQuorumEpochResponse { ErrorCode = ErrorCode.InconsistentClusterId };
            if (request.Topics is not [{ TopicName: MetadataPartition.Topic, Partitions: [{ PartitionIndex: 0 } partition] }])
                return new EndQuorumEpochResponse { ErrorCode = ErrorCode.InvalidRequest };
            var reply = node.EpochEnded(
                partition.LeaderId,
                partition.LeaderEpoch,
                partition.PreferredCandidates.Count > 0
                    ? [.. partition.PreferredCandidates.Select(candidate => candidate.CandidateId)]
                    : partition.PreferredSuccessors
            );
            executeActions(reply.Actions);
            var response = new EndQuorumEpochResponse();
            response.Topics.Add(
                new()
                {
                    TopicName = MetadataPartition.Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = reply.Error,
                            LeaderId = node.LeaderId ?? -1,
                            LeaderEpoch = node.Epoch,
                        },
                    ],
                }
            );
            foreach (var (id, host, port) in peers.AdvertisedEndpoint(node.LeaderId, listener))
                response.NodeEndpoints.Add(
                    new()
                    {
                        NodeId = id,
                        Host = host,
                        Port = port,
                    }
                );
            return response;
        });

    private static ReplicaKey? VoterKey(int id, Uuid directory) => id < 0 ? null : new ReplicaKey(id, directory);
}
