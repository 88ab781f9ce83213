using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Consumer;

namespace Barnabas.Coordination.Groups.Share;

/// <summary>The persisted state of a share group member. Immutable.</summary>
internal sealed record ShareGroupMember(string MemberId)
{
    public int MemberEpoch { get; init; }

    /// <summary>The previous member epoch, which is still accepted in case the member missed a response.</summary>
    public int PreviousMemberEpoch { get; init; } = -1;

    public string? RackId { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    public ImmutableSortedSet<string> SubscribedTopicNames { get; init; } = [];

    public Assignment AssignedPartitions { get; init; } = Assignment.Empty;

    public bool SameMetadata(ShareGroupMember other) =>
        SameSubscription(other) && RackId == other.RackId && ClientId == other.ClientId && ClientHost == other.ClientHost;

    public bool SameSubscription(ShareGroupMember other) => SubscribedTopicNames.SetEquals(other.SubscribedTopicNames);

    /// <summary>Returns a copy with a new member epoch. The current epoch becomes the previous epoch.</summary>
    public ShareGroupMember WithMemberEpoch(int memberEpoch) =>
        memberEpoch == MemberEpoch ? this : this with { PreviousMemberEpoch = MemberEpoch, MemberEpoch = memberEpoch };
}
