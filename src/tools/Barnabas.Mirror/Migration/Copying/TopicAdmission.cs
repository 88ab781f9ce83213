using Barnabas.Protocol;

namespace Barnabas.Mirror.Migration.Copying;

/// <summary>States that a target topic was empty when the migration began to copy a source topic into it.</summary>
/// <param name="SourceId">The source topic's ID, or zero if its cluster has no topic IDs.</param>
/// <param name="TargetId">The target topic's ID, likewise.</param>
/// <param name="Generation">Higher than that of the claim that the opposite direction had at the time.</param>
/// <param name="WasUnused">Whether every target partition is known to have ended at offset 0.</param>
internal sealed record TopicClaim(Uuid SourceId, Uuid TargetId, int Generation, bool WasUnused = false);

/// <summary>Decides whether the mirror may write to a target topic, without I/O.</summary>
internal static class TopicAdmission
{
    /// <summary>Whether the mirror can continue from its stored offsets.</summary>
    /// <param name="source">The source topic.</param>
    /// <param name="target">The topic of the same name on the target, if any.</param>
    /// <param name="claim">This direction's claim, if any.</param>
    /// <param name="reverse">The opposite direction's claim, if any.</param>
    public static bool CanResume(TopicSnapshot source, TopicSnapshot? target, TopicClaim? claim, TopicClaim? reverse) =>
        target is not null
        && claim is not null
        && IsSame(claim.SourceId, source.Id)
        && IsSame(claim.TargetId, target.Id)
        && !(reverse?.Generation > claim.Generation)
        && target.PartitionCount <= source.PartitionCount;

    /// <summary>For a topic that cannot resume, returns why it cannot be copied from its beginning either, or null if it can.</summary>
    public static string? ConflictOf(TopicSnapshot source, TopicSnapshot? target, bool isTargetEmpty, TopicClaim? claim, TopicClaim? reverse)
    {
        if (target is null)
            return null;
        if (target.PartitionCount > source.PartitionCount)
            return $"has {target.PartitionCount} partitions on the target, but {source.PartitionCount} on the source";
        if (isTargetEmpty)
            return null;
        if (reverse is not null && reverse.Generation > (claim?.Generation ?? 0) && IsSame(reverse.TargetId, source.Id))
            return "was copied in the opposite direction";
        return claim is not null && IsSame(claim.TargetId, target.Id) ? "was re-created on the source" : "already has other records on the target";
    }

    // A cluster assigns IDs to its existing topics when it is upgraded to Kafka 2.8.
    private static bool IsSame(Uuid claimed, Uuid current) => claimed == current || claimed == Uuid.Zero || current == Uuid.Zero;
}
