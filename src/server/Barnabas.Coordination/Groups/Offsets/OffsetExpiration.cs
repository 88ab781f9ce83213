namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>Determines when the retention period of a group's offsets starts.</summary>
internal sealed class OffsetExpiration
{
    /// <summary>Measures retention from each offset's commit time.</summary>
    public static readonly OffsetExpiration SinceCommit = new(long.MinValue);

    private readonly long _sinceMs;

    private OffsetExpiration(long sinceMs) => _sinceMs = sinceMs;

    /// <summary>Measures retention from <paramref name="sinceMs"/>, the time at which the group became empty, or from a later commit.</summary>
    public static OffsetExpiration Since(long sinceMs) => new(sinceMs);

    /// <summary>Whether the offset has expired. A client-specified expiration time takes precedence.</summary>
    public bool IsExpired(OffsetAndMetadata offset, long nowMs, long retentionMs) =>
        offset.ExpireTimestampMs is { } expireMs ? nowMs >= expireMs : nowMs - IdleSinceMs(offset) >= retentionMs;

    /// <summary>The start of the offset's retention period, in Unix epoch milliseconds.</summary>
    private long IdleSinceMs(OffsetAndMetadata offset) => Math.Max(_sinceMs, offset.CommitTimestampMs);
}
