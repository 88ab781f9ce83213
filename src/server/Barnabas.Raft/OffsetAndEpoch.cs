using System.Globalization;

namespace Barnabas.Raft;

/// <summary>A metadata log offset and its leader epoch. In a snapshot id, the offset is the exclusive end offset.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="Epoch">The leader epoch.</param>
public readonly record struct OffsetAndEpoch(long Offset, int Epoch) : IComparable<OffsetAndEpoch>
{
    /// <summary>The id of the bootstrap snapshot written by formatting. It contains the voters but no log records.</summary>
    public static readonly OffsetAndEpoch Bootstrap = new(0, 0);

    /// <inheritdoc/>
    public int CompareTo(OffsetAndEpoch other) => Epoch != other.Epoch ? Epoch.CompareTo(other.Epoch) : Offset.CompareTo(other.Offset);

    /// <summary>Orders by epoch, then offset.</summary>
    public static bool operator <(OffsetAndEpoch left, OffsetAndEpoch right) => left.CompareTo(right) < 0;

    /// <summary>Orders by epoch, then offset.</summary>
    public static bool operator >(OffsetAndEpoch left, OffsetAndEpoch right) => left.CompareTo(right) > 0;

    /// <summary>Orders by epoch, then offset.</summary>
    public static bool operator <=(OffsetAndEpoch left, OffsetAndEpoch right) => left.CompareTo(right) <= 0;

    /// <summary>Orders by epoch, then offset.</summary>
    public static bool operator >=(OffsetAndEpoch left, OffsetAndEpoch right) => left.CompareTo(right) >= 0;

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"(offset={Offset}, epoch={Epoch})");
}

/// <summary>The quorum leader and its epoch.</summary>
/// <param name="LeaderId">The leader's node id, or null while there is none.</param>
/// <param name="Epoch">The leader epoch, 0 before the first election.</param>
public readonly record struct LeaderAndEpoch(int? LeaderId, int Epoch)
{
    /// <summary>Whether the given node is the leader.</summary>
    public bool IsLeader(int nodeId) => LeaderId == nodeId;
}
