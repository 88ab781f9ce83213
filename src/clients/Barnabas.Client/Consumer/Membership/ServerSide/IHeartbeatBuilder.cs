using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

/// <summary>Builds the heartbeat requests of one group type. The owner synchronizes access.</summary>
internal interface IHeartbeatBuilder
{
    /// <summary>Whether a change must be sent before the heartbeat interval elapses.</summary>
    bool HasPendingChanges => false;

    /// <summary>Forces a full heartbeat, because the coordinator may have missed earlier ones.</summary>
    void Reset();

    /// <summary>Builds a heartbeat with all fields when joining or after an error, and with only the changed fields otherwise.</summary>
    Heartbeat Build(ConsumerMembershipManager member, HeartbeatSubscription subscription);
}

/// <summary>A heartbeat request that is ready to send.</summary>
/// <param name="IncludesOwnedPartitions">Whether the request includes the owned partitions.</param>
/// <param name="SendAsync">Sends the request.</param>
internal sealed record Heartbeat(bool IncludesOwnedPartitions, Func<NodeConnection, CancellationToken, Task<HeartbeatResult>> SendAsync);

/// <summary>The protocol-independent fields of a heartbeat response.</summary>
/// <param name="ErrorCode">The error code.</param>
/// <param name="ErrorMessage">The error message.</param>
/// <param name="MemberEpoch">The new member epoch.</param>
/// <param name="HeartbeatIntervalMs">The heartbeat interval.</param>
/// <param name="Assignment">The target assignment, or null if unchanged.</param>
internal sealed record HeartbeatResult(
    ErrorCode ErrorCode,
    string? ErrorMessage,
    int MemberEpoch,
    int HeartbeatIntervalMs,
    IReadOnlyDictionary<Uuid, IReadOnlySet<int>>? Assignment
);
