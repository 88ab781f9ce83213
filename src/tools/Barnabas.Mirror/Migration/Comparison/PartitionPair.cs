namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>The committed records of a partition on one cluster.</summary>
/// <param name="Start">The log start offset.</param>
/// <param name="End">The last stable offset.</param>
/// <param name="Records">The records between the two offsets. Each enumeration reads them again, and only one enumeration may be in progress.</param>
internal sealed record PartitionLog(long Start, long End, IAsyncEnumerable<RecordDigest> Records);

/// <summary>The rules by which a topic removes records.</summary>
/// <param name="IsCompacted">Whether <c>cleanup.policy</c> includes <c>compact</c>.</param>
/// <param name="ExpiredBefore">Records with an earlier timestamp are past <c>retention.ms</c>. Null if records do not expire.</param>
/// <param name="RetentionBytes">The value of <c>retention.bytes</c>, or null if the size is unlimited.</param>
internal sealed record CleanupRules(bool IsCompacted, long? ExpiredBefore, long? RetentionBytes)
{
    /// <summary>Whether retention explains that a log of at most <paramref name="logBytes"/> no longer has a record with this timestamp.</summary>
    public bool AllowsDeletion(long timestamp, long logBytes) => IsExpired(timestamp) || logBytes >= RetentionBytes;

    /// <summary>The age of a record without a timestamp is unknown.</summary>
    public bool IsExpired(long timestamp) => timestamp >= 0 && timestamp < ExpiredBefore;
}

/// <summary>A group's committed offsets for one partition. Null if it has none on that cluster.</summary>
internal sealed record GroupPosition(string Group, long? Source, long? Target);

/// <summary>The input of a comparison: a partition on both clusters, and the groups that consume it.</summary>
internal sealed record PartitionPair(PartitionLog Source, PartitionLog Target, CleanupRules Cleanup, IReadOnlyList<GroupPosition> Groups);
