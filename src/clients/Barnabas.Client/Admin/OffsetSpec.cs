namespace Barnabas.Client.Admin;

/// <summary>Specifies which offset of a partition to look up.</summary>
public readonly record struct OffsetSpec
{
    private OffsetSpec(long timestamp) => Timestamp = timestamp;

    /// <summary>The ListOffsets timestamp: Unix epoch milliseconds, or a negative sentinel value.</summary>
    public long Timestamp { get; }

    /// <summary>The log start offset.</summary>
    public static OffsetSpec Earliest => new(-2);

    /// <summary>The offset after the last record that is readable at the isolation level.</summary>
    public static OffsetSpec Latest => new(-1);

    /// <summary>The offset of the record with the largest timestamp (KIP-734).</summary>
    public static OffsetSpec MaxTimestamp => new(-3);

    /// <summary>The first offset that is on the broker's own disk (KIP-405).</summary>
    public static OffsetSpec EarliestLocal => new(-4);

    /// <summary>The last offset in tiered storage (KIP-1005).</summary>
    public static OffsetSpec LatestTiered => new(-5);

    /// <summary>The first offset not yet copied to tiered storage (KIP-1023).</summary>
    public static OffsetSpec EarliestPendingUpload => new(-6);

    /// <summary>The first offset whose timestamp is at or after a time in Unix epoch milliseconds.</summary>
    public static OffsetSpec ForTimestamp(long milliseconds) => new(milliseconds);

    /// <summary>The lowest ListOffsets version that supports this spec.</summary>
    internal short LowestVersion =>
        Timestamp switch
        {
            -3 => 7,
            -4 => 8,
            -5 => 9,
            -6 => 11,
            _ => 1,
        };
}

/// <summary>The ListOffsets result for a partition.</summary>
/// <param name="Offset">The offset, -1 when no record matches.</param>
/// <param name="Timestamp">The record's timestamp in Unix epoch milliseconds, or -1 if the lookup was not by time.</param>
/// <param name="LeaderEpoch">The record's leader epoch, or -1 if not reported.</param>
public sealed record ListedOffset(long Offset, long Timestamp, int LeaderEpoch);
