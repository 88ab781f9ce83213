namespace Barnabas.Storage;

/// <summary>The result of an offset lookup by timestamp.</summary>
/// <param name="Timestamp">The record's timestamp in Unix epoch milliseconds, or -1 for an earliest or latest offset lookup.</param>
/// <param name="Offset">The record's offset.</param>
/// <param name="LeaderEpoch">The leader epoch of its batch; -1 when unknown.</param>
public readonly record struct TimestampedOffset(long Timestamp, long Offset, int LeaderEpoch);
