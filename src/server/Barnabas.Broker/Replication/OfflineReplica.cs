using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>The reason why a replica is offline, which determines when it is opened again.</summary>
internal enum OfflineCause
{
    /// <summary>Retried with each change of the partition.</summary>
    StorageError,

    /// <summary>Also retried when a log directory has space.</summary>
    DiskFull,

    /// <summary>Retried after a delay.</summary>
    Unexpected,

    /// <summary>Retried when the topic's configuration changes.</summary>
    Tiered,

    /// <summary>Retried after a delay, once the log has been repaired.</summary>
    Corrupt,
}

/// <summary>A replica that is assigned to this broker but not open.</summary>
/// <param name="TopicId">The topic.</param>
/// <param name="Cause">The cause.</param>
/// <param name="RetryAtMs">The earliest time of the next attempt after an unexpected failure or corruption.</param>
internal sealed record OfflineReplica(Uuid TopicId, OfflineCause Cause, long RetryAtMs = 0)
{
    /// <summary>Whether a change of the partition leaves the replica offline.</summary>
    public bool IsSuspended => Cause is OfflineCause.Unexpected or OfflineCause.Tiered or OfflineCause.Corrupt;

    public bool IsDue(long nowMs, bool hasDiskSpace, UnifiedLog? log) =>
        Cause switch
        {
            OfflineCause.DiskFull => hasDiskSpace,
            OfflineCause.Unexpected => RetryAtMs <= nowMs,
            OfflineCause.Corrupt => RetryAtMs <= nowMs && log is { HasSuspectedSegment: false },
            _ => false,
        };
}
