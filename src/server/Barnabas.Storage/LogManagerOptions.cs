using Barnabas.Storage.Compaction;

namespace Barnabas.Storage;

/// <summary>The log manager's broker settings.</summary>
public sealed record LogManagerOptions
{
    /// <summary><c>log.dirs</c>.</summary>
    public required IReadOnlyList<string> LogDirs { get; init; }

    /// <summary><c>metadata.log.dir</c>, or null. It is locked in addition to the log directories if it is not one of them.</summary>
    public string? MetadataLogDir { get; init; }

    /// <summary><c>barnabas.disk.reserve.max.bytes</c>.</summary>
    internal long MaxReserveBytes { get; init; }

    /// <summary>The configuration for topics without overrides.</summary>
    public LogConfig DefaultConfig { get; init; } = LogConfig.Default;

    /// <summary><c>num.recovery.threads.per.data.dir</c>; 0 loads on the caller's thread.</summary>
    public int RecoveryThreadsPerDataDir { get; init; } = 2;

    /// <summary>The log cleaner options.</summary>
    public LogCleanerOptions Cleaner { get; init; } = new();

    /// <summary><c>log.initial.task.delay.ms</c>: the delay between startup and the first run of each periodic job.</summary>
    public long InitialTaskDelayMs { get; init; } = 30_000;

    /// <summary><c>log.retention.check.interval.ms</c>.</summary>
    public long RetentionCheckIntervalMs { get; init; } = 300_000;

    /// <summary><c>log.flush.scheduler.interval.ms</c>; <see cref="long.MaxValue"/> for never.</summary>
    public long FlushSchedulerIntervalMs { get; init; } = long.MaxValue;

    /// <summary><c>log.flush.offset.checkpoint.interval.ms</c>.</summary>
    public long FlushOffsetCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary><c>log.flush.start.offset.checkpoint.interval.ms</c>.</summary>
    public long FlushStartOffsetCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary><c>replica.high.watermark.checkpoint.interval.ms</c>.</summary>
    public long HighWatermarkCheckpointIntervalMs { get; init; } = 5_000;

    /// <summary><c>producer.id.expiration.check.interval.ms</c>.</summary>
    public long ProducerIdExpirationCheckIntervalMs { get; init; } = 600_000;
}
