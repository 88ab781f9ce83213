using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Fetching;

/// <summary>The identity and isolation level of a fetching consumer or follower.</summary>
/// <param name="Isolation">Followers read up to the end of the log.</param>
/// <param name="ReplicaId">The follower's broker id; -1 for a consumer.</param>
/// <param name="BrokerEpoch">The follower's broker epoch; -1 if not specified.</param>
/// <param name="Rack">The consumer's rack; null if the client does not support fetching from followers.</param>
internal readonly record struct FetchingClient(FetchIsolation Isolation, int ReplicaId = -1, long BrokerEpoch = -1, string? Rack = null)
{
    /// <summary>The replica id with which one replica reads from another that need not be the leader.</summary>
    public const int DebuggingReplicaId = -2;

    private const short FirstVersionWithRack = 11;

    public bool IsReplica => ReplicaId >= 0;

    /// <summary>Whether a broker reads as a consumer does, to repair its replica.</summary>
    public bool IsRepair { get; private init; }

    public static FetchingClient Of(FetchRequest request, short version)
    {
        var replicaId = request.ReplicaId >= 0 ? request.ReplicaId : request.ReplicaState.ReplicaId;
        return replicaId >= 0
            ? new FetchingClient(FetchIsolation.LogEnd, replicaId, request.ReplicaState.ReplicaEpoch)
            : new FetchingClient(
                request.IsolationLevel == 1 ? FetchIsolation.TransactionCommitted : FetchIsolation.HighWatermark,
                Rack: version >= FirstVersionWithRack ? request.RackId : null
            )
            {
                IsRepair = replicaId == DebuggingReplicaId,
            };
    }
}
