namespace Barnabas.Mirror.Migration.Comparison;

internal enum ContentState
{
    /// <summary>The partitions have the same records, except for those that retention or compaction removed from one of them.</summary>
    Equal,

    /// <summary>The target lacks only the newest records.</summary>
    Behind,

    Different,
}

/// <summary>Result of comparing a partition.</summary>
/// <param name="State">The relation between the two logs.</param>
/// <param name="Matched">The number of records found on both clusters.</param>
/// <param name="Detail">The location of a difference. Empty if the logs are equal.</param>
internal sealed record ComparisonResult(ContentState State, long Matched, string Detail = "")
{
    /// <summary>The number of records that retention has deleted only from the target.</summary>
    public long OnlyOnSource { get; init; }

    /// <summary>Whether <c>retention.bytes</c> has deleted unexpired records from the target that the source still has.</summary>
    public bool IsOversized { get; init; }

    /// <summary>The number of records that have been deleted only from the source.</summary>
    public long OnlyOnTarget { get; init; }

    /// <summary>Whether the target's offsets have a gap that is larger than a transaction marker.</summary>
    public bool HasGaps { get; init; }

    /// <summary>The groups that would not resume at the same record. Empty unless the logs are equal.</summary>
    public IReadOnlyList<(string Group, string Problem)> GroupProblems { get; init; } = [];
}
