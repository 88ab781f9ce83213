using System.Collections.Immutable;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>The persisted state of a member of a KIP-848 group. Immutable.</summary>
internal sealed record ConsumerGroupMember(string MemberId)
{
    public int MemberEpoch { get; init; }

    /// <summary>The previous member epoch, which is still accepted in case the member missed a response.</summary>
    public int PreviousMemberEpoch { get; init; } = -1;

    public MemberState State { get; init; } = MemberState.Stable;

    public string? InstanceId { get; init; }

    public string? RackId { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    /// <summary>The maximum time for the member to revoke partitions, in milliseconds.</summary>
    public int RebalanceTimeoutMs { get; init; } = -1;

    public ImmutableSortedSet<string> SubscribedTopicNames { get; init; } = [];

    /// <summary>The member's RE2J subscription pattern, or null.</summary>
    public string? SubscribedTopicRegex { get; init; }

    /// <summary>The server-side assignor the member prefers, or null.</summary>
    public string? ServerAssignorName { get; init; }

    public Assignment AssignedPartitions { get; init; } = Assignment.Empty;

    public Assignment PartitionsPendingRevocation { get; init; } = Assignment.Empty;

    /// <summary>The assignment epoch of each partition that is assigned or pending revocation (KIP-1251).</summary>
    public ImmutableDictionary<(Uuid TopicId, int Partition), int> AssignmentEpochs { get; init; } =
        ImmutableDictionary<(Uuid TopicId, int Partition), int>.Empty;

    /// <summary>The JoinGroup metadata of a member that uses the classic protocol, or null for a KIP-848 member.</summary>
    public ConsumerGroupMemberMetadataValue.ClassicMemberMetadataData? ClassicMemberMetadata { get; init; }

    /// <summary>Whether the member has no persisted assignment yet.</summary>
    public bool IsNew => MemberEpoch == 0 && PreviousMemberEpoch == -1;

    public bool UsesClassicProtocol => ClassicMemberMetadata is not null;

    /// <summary>Whether the member is stable in <paramref name="targetEpoch"/>.</summary>
    public bool IsReconciledTo(int targetEpoch) => State == MemberState.Stable && MemberEpoch == targetEpoch;

    /// <summary>Returns a copy with the given partitions. Newly assigned partitions get <paramref name="epoch"/> as their assignment epoch.</summary>
    public ConsumerGroupMember WithAssignment(Assignment assigned, Assignment pendingRevocation, int epoch) =>
        this with
        {
            AssignedPartitions = assigned,
            PartitionsPendingRevocation = pendingRevocation,
            AssignmentEpochs = assigned.Union(pendingRevocation).All.ToImmutableDictionary(one => one, one => AssignmentEpochs.GetValueOrDefault(one, epoch)),
        };

    /// <summary>Returns a copy with a new member epoch. The current epoch becomes the previous epoch.</summary>
    public ConsumerGroupMember WithMemberEpoch(int memberEpoch) =>
        memberEpoch == MemberEpoch ? this : this with { PreviousMemberEpoch = MemberEpoch, MemberEpoch = memberEpoch };
}
