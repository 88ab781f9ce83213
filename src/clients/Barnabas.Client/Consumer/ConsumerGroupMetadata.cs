namespace Barnabas.Client.Consumer;

/// <summary>A consumer's group identity, used to commit offsets in a transaction (KIP-447).</summary>
/// <param name="GroupId">The group.</param>
/// <param name="GenerationId">The group generation or member epoch (KIP-848), or -1 if not a member.</param>
/// <param name="MemberId">The member id, or empty if not a member.</param>
/// <param name="GroupInstanceId">The static member's name, or null.</param>
public sealed record ConsumerGroupMetadata(string GroupId, int GenerationId = -1, string MemberId = "", string? GroupInstanceId = null)
{
    /// <summary>The automatic commits of the consumer that returned this value. Not part of the identity.</summary>
    internal Membership.AutoCommitter? AutoCommitter { get; init; }

    /// <summary>The uncommitted records of that consumer. Not part of the identity.</summary>
    internal Membership.TransactionInput? Input { get; init; }

    /// <summary>Whether both values identify the same member and generation.</summary>
    public bool Equals(ConsumerGroupMetadata? other) =>
        other is not null && (GroupId, GenerationId, MemberId, GroupInstanceId) == (other.GroupId, other.GenerationId, other.MemberId, other.GroupInstanceId);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(GroupId, GenerationId, MemberId, GroupInstanceId);
}
