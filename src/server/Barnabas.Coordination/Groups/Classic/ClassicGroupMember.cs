using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>A member of a classic group. Modified only by its <see cref="ClassicGroup"/>.</summary>
internal sealed class ClassicGroupMember(
    string memberId,
    string? groupInstanceId,
    string clientId,
    string clientHost,
    int rebalanceTimeoutMs,
    int sessionTimeoutMs,
    string protocolType,
    MemberProtocols protocols,
    byte[] assignment
)
{
    public string MemberId { get; } = memberId;

    public string? GroupInstanceId { get; } = groupInstanceId;

    public string ClientId { get; } = clientId;

    public string ClientHost { get; } = clientHost;

    public string ProtocolType { get; } = protocolType;

    public int RebalanceTimeoutMs { get; set; } = rebalanceTimeoutMs;

    public int SessionTimeoutMs { get; set; } = sessionTimeoutMs;

    public MemberProtocols Protocols { get; set; } = protocols;

    public byte[] Assignment { get; set; } = assignment;

    /// <summary>Whether the member is joining for the first time. A new member cannot send heartbeats yet, so its JoinGroup request can expire.</summary>
    public bool IsNew { get; set; }

    public ParkedReply<JoinGroupResponse>? AwaitingJoin { get; set; }

    public ParkedReply<SyncGroupResponse>? AwaitingSync { get; set; }

    public bool IsStatic => GroupInstanceId is not null;

    public bool IsAwaitingJoin => AwaitingJoin is not null;

    public bool IsAwaitingSync => AwaitingSync is not null;

    /// <summary>Whether the member is exempt from session expiration because it is waiting for a JoinGroup or SyncGroup response.</summary>
    public bool HasSatisfiedHeartbeat => !IsNew && (IsAwaitingJoin || IsAwaitingSync);

    /// <summary>The first of the member's protocols that is among <paramref name="candidates"/>.</summary>
    public string Vote(HashSet<string> candidates)
    {
        foreach (var name in Protocols.Names)
        {
            if (candidates.Contains(name))
                return name;
        }

        throw new InvalidOperationException($"Member {MemberId} does not support any of the candidate protocols.");
    }

    /// <summary>The metadata for <paramref name="protocol"/>, which the member must offer.</summary>
    public byte[] MetadataOf(string? protocol) =>
        Protocols.MetadataOf(protocol) ?? throw new InvalidOperationException($"Member {MemberId} does not support protocol {protocol}.");
}
