using System.Collections.Immutable;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>
/// Performs one reconciliation step for a member (KIP-848). The member first revokes partitions, then moves to the target epoch, then receives partitions as
/// other members release them. Has no side effects.
/// </summary>
/// <param name="targetEpoch">The epoch of the target assignment.</param>
/// <param name="assigned">The member's target assignment.</param>
/// <param name="subscribed">The member's currently subscribed topics, which may be newer than the target assignment.</param>
/// <param name="epochOfOwner">Returns the member epoch of a partition's owner, or -1 if it has no owner.</param>
/// <param name="owned">The owned partitions that the member reported, or null if it did not report them.</param>
internal sealed class CurrentAssignmentBuilder(
    int targetEpoch,
    Assignment assigned,
    IReadOnlySet<Uuid> subscribed,
    Func<Uuid, int, int> epochOfOwner,
    Assignment? owned
)
{
    private readonly Assignment _target = Subscribed(assigned, subscribed);

    /// <summary>Returns the updated member, or the same instance if nothing changed.</summary>
    /// <exception cref="KafkaException">FENCED_MEMBER_EPOCH: the member's state is unknown. It must abandon its partitions and rejoin.</exception>
    public ConsumerGroupMember Build(ConsumerGroupMember member) =>
        member.State switch
        {
            MemberState.Stable when member.MemberEpoch == targetEpoch && member.AssignedPartitions.Equals(_target) => member,
            MemberState.Stable => Advance(member),
            MemberState.UnrevokedPartitions when StillOwnsAny(member.PartitionsPendingRevocation) => Unsubscribe(member),
            MemberState.UnrevokedPartitions => Advance(member),
            MemberState.UnreleasedPartitions => Advance(member) is var next && HasProgressed(member, next) ? next : member,
            _ when owned is { IsEmpty: true } => Advance(member),
            _ => throw new KafkaException(
                ErrorCode.FencedMemberEpoch,
                "The consumer group member is in a unknown state. The member must abandon all its partitions and rejoin."
            ),
        };

    private static bool HasProgressed(ConsumerGroupMember member, ConsumerGroupMember next) =>
        next.State != member.State || next.MemberEpoch != member.MemberEpoch || !next.AssignedPartitions.Equals(member.AssignedPartitions);

    /// <summary>A member keeps its epoch while it revokes partitions, so that no partition has two owners in one epoch (KAFKA-19974).</summary>
    private ConsumerGroupMember Advance(ConsumerGroupMember member)
    {
        var next = ImmutableDictionary.CreateBuilder<Uuid, ImmutableSortedSet<int>>();
        var revoked = ImmutableDictionary.CreateBuilder<Uuid, ImmutableSortedSet<int>>();
        var added = ImmutableDictionary.CreateBuilder<Uuid, ImmutableSortedSet<int>>();
        var waits = false;
        foreach (var topicId in _target.Partitions.Keys.Union(member.AssignedPartitions.Partitions.Keys))
        {
            var kept = member.AssignedPartitions[topicId].Intersect(_target[topicId]);
            var toAssign = _target[topicId].Except(kept);
            var free = toAssign.Where(partition => epochOfOwner(topicId, partition) == -1).ToImmutableSortedSet();
            waits |= free.Count < toAssign.Count;
            next[topicId] = kept;
            revoked[topicId] = member.AssignedPartitions[topicId].Except(kept);
            added[topicId] = free;
        }

        var keptPartitions = Assignment.Of(next);
        var revokedPartitions = Assignment.Of(revoked);
        if (!revokedPartitions.IsEmpty && StillOwnsAny(revokedPartitions))
            return member.WithAssignment(keptPartitions, revokedPartitions, targetEpoch) with { State = MemberState.UnrevokedPartitions };

        foreach (var (topicId, partitions) in added)
            next[topicId] = next[topicId].Union(partitions);
        return member.WithMemberEpoch(targetEpoch).WithAssignment(Assignment.Of(next), Assignment.Empty, targetEpoch) with
        {
            State = waits ? MemberState.UnreleasedPartitions : MemberState.Stable,
        };
    }

    /// <summary>Also revokes the partitions of topics that the member unsubscribed from while a revocation was pending.</summary>
    private ConsumerGroupMember Unsubscribe(ConsumerGroupMember member)
    {
        var kept = Subscribed(member.AssignedPartitions, subscribed);
        return kept.Equals(member.AssignedPartitions)
            ? member
            : member.WithAssignment(
                kept,
                member.PartitionsPendingRevocation.Union(Assignment.Of(member.AssignedPartitions.Partitions.Where(topic => !subscribed.Contains(topic.Key)))),
                targetEpoch
            );
    }

    private static Assignment Subscribed(Assignment all, IReadOnlySet<Uuid> subscribed) =>
        Assignment.Of(all.Partitions.Where(topic => subscribed.Contains(topic.Key)));

    /// <summary>Whether the member still owns any of the partitions. Assumed true if it did not report its owned partitions.</summary>
    private bool StillOwnsAny(Assignment partitions) => owned is null || partitions.Partitions.Any(topic => owned[topic.Key].Overlaps(topic.Value));
}
