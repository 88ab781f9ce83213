using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Replication;

/// <summary>The evidence about a log that has just been opened. Determines its <see cref="Origin"/>, and performs no I/O.</summary>
/// <param name="Registration">The partition's metadata.</param>
/// <param name="LocalId">This broker.</param>
/// <param name="Directory">The log directory that holds the log.</param>
/// <param name="EndOffset">The log end offset.</param>
internal sealed record OpenedLog(PartitionRegistration Registration, int LocalId, Uuid Directory, long EndOffset)
{
    /// <summary>Whether the partition's directory had segment files.</summary>
    public bool HadSegments { get; init; }

    /// <summary>Whether a high watermark above zero was checkpointed for the partition.</summary>
    public bool HadRecords { get; init; }

    /// <summary>Whether the replica was in the ISR or ELR before this broker registered.</summary>
    public bool WasListed { get; init; }

    /// <summary>The stored origin. It may be outdated, because Apache Kafka and version 0.2.0 neither update nor delete it.</summary>
    public StoredOrigin? Stored { get; init; }

    public LogOrigin Origin
    {
        get
        {
            if (EndOffset == 0 && MayHaveLostRecords)
                return IsSameLog ? LogOrigin.Wiped : LogOrigin.Replacement;
            return WasListed || CurrentOrigin == LogOrigin.Eligible ? LogOrigin.Eligible : LogOrigin.Original;
        }
    }

    private Uuid Assigned => Registration.Directory(LocalId);

    private bool IsInAssignedDirectory => Assigned == Directory;

    /// <summary>The stored origin, if the partition has had no leader and the log has not changed since it was stored.</summary>
    private LogOrigin? CurrentOrigin =>
        Stored is { } stored && !Registration.HasLeader && stored.LeaderEpoch == Registration.LeaderEpoch && stored.EndOffset == EndOffset
            ? stored.Origin
            : null;

    /// <summary>The stored origin of an emptied log, unless the metadata shows that this log has been in sync since.</summary>
    private LogOrigin? EmptiedOrigin
    {
        get
        {
            if (Stored is not { Origin: LogOrigin.Wiped or LogOrigin.Replacement } stored)
                return null;
            var wasInSync = IsInAssignedDirectory && (WasListed || Registration.LastKnownElr.Contains(LocalId));
            return wasInSync && stored.LeaderEpoch < Registration.LeaderEpoch ? null : stored.Origin;
        }
    }

    /// <summary>Whether this log was already empty when the last ISR member took it offline.</summary>
    private bool WasEmptyInIsr => CurrentOrigin == LogOrigin.Original && Registration.Isr.Contains(LocalId);

    private bool MayHaveLostRecords => EmptiedOrigin is not null || (IsInAssignedDirectory || WasEmptyInIsr ? HadRecords : Assigned != DirectoryId.Unassigned);

    /// <summary>Whether these files are the ones that held the replica's records.</summary>
    private bool IsSameLog
    {
        get
        {
            // The metadata no longer shows the directory of a replica that has reported itself as lost.
            var wasInAssignedDirectory = Assigned == DirectoryId.Lost && CurrentOrigin is not null;
            return HadSegments && EmptiedOrigin != LogOrigin.Replacement && (IsInAssignedDirectory || wasInAssignedDirectory);
        }
    }
}
