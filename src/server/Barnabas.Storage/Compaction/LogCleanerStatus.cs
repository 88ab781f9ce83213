namespace Barnabas.Storage.Compaction;

/// <summary>The log cleaner's metrics.</summary>
public sealed record LogCleanerStatus
{
    /// <summary>The highest dirty ratio of any log, in percent.</summary>
    public double MaxDirtyPercent { get; init; }

    /// <summary>The maximum time by which any log exceeds max.compaction.lag.ms, in milliseconds.</summary>
    public long MaxDelayMs { get; init; }

    /// <summary>The time of the last check for logs to compact, in Unix epoch milliseconds, or 0 if none has run.</summary>
    public long LastRunMs { get; init; }

    /// <summary>The number of logs that cannot be compacted.</summary>
    public int UncleanablePartitions { get; init; }

    /// <summary>The uncompacted bytes in the inactive segments of uncleanable logs.</summary>
    public long UncleanableBytes { get; init; }

    /// <summary>Milliseconds since a thread last searched for a log to compact; 0 if the cleaner is not running.</summary>
    public long TimeSinceLastRunMs { get; init; }

    /// <summary>The number of threads that failed for a reason unrelated to a partition and have not completed a pass since.</summary>
    public int DeadThreads { get; init; }

    /// <summary>The percentage of the bytes read that the last run retained.</summary>
    public double RecopyPercent { get; init; }

    /// <summary>How full the key map was in the last run, in percent.</summary>
    public double BufferUtilizationPercent { get; init; }

    /// <summary>How long the last run took, in milliseconds.</summary>
    public long LastCleanMs { get; init; }

    /// <summary>The number of compaction runs since startup.</summary>
    public long Runs { get; init; }
}
