using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;

namespace Barnabas.Broker.Replication;

/// <summary>The reasons why a local replica must not lead or be in the ISR.</summary>
[Flags]
internal enum Ineligibility
{
    None = 0,

    /// <summary>The log cannot be opened or served.</summary>
    Offline = 1,

    /// <summary>This is the partition's only replica, and its records are in a directory that the broker no longer has.</summary>
    DirectoryMissing = 2,

    /// <summary>The log is empty and may have replaced a log with records. As the leader, it would make the other replicas truncate theirs.</summary>
    Emptied = 4,

    /// <summary>The partition has no leader, and another replica has a more complete log.</summary>
    Behind = 8,

    /// <summary>The replica's log directory is full, and another ISR member can take over.</summary>
    DiskFull = 16,

    /// <summary>The replica has handed over leadership, because its followers cannot reach it.</summary>
    Unreachable = 32,

    /// <summary>The replica has handed over leadership, because its coordinator cannot serve.</summary>
    CoordinatorFailed = 64,
}

/// <summary>The facts that determine the directory assignment of a local replica (KIP-858).</summary>
/// <param name="Directory">The directory of the log, or null if the log is not open.</param>
/// <param name="Reasons">The reasons why the replica is not eligible.</param>
/// <param name="Destination">The destination of a move whose copy has caught up, or null.</param>
internal readonly record struct ReplicaState(Uuid? Directory, Ineligibility Reasons = Ineligibility.None, Uuid? Destination = null)
{
    /// <summary>The origin of the log, which <see cref="LogOriginStore"/> persists.</summary>
    public LogOrigin Origin { get; init; }

    /// <summary>Whether the replica is offline, and its log was not emptied when it was last open.</summary>
    public bool WasIntact { get; init; }

    /// <summary>Whether the replica could lead if no other log were more complete.</summary>
    public bool IsHealthy => !Has(~Ineligibility.Behind);

    /// <summary>Whether the log is empty, and may have lost or replaced records.</summary>
    public bool IsEmptied => Origin is LogOrigin.Wiped or LogOrigin.Replacement;

    public bool Has(Ineligibility reasons) => (Reasons & reasons) != 0;

    public ReplicaState With(Ineligibility reasons, bool apply) => this with { Reasons = apply ? Reasons | reasons : Reasons & ~reasons };

    /// <summary>Returns the state after a change of the partition's metadata.</summary>
    public ReplicaState After(PartitionRegistration registration, int localId, int minIsr, bool isLogEmpty)
    {
        // With a leader, the replica can catch up, or an unclean election has accepted the loss.
        var ended = registration.HasLeader ? Ineligibility.DirectoryMissing | Ineligibility.Emptied | Ineligibility.Behind : Ineligibility.Unreachable;
        var commitsWithoutIt = !registration.Isr.Contains(localId) && registration.Isr.Length >= registration.EffectiveMinIsr(minIsr);
        // Without the ELR feature, the last ISR member of an offline partition stays in the ISR even if it is emptied.
        var isInSync = registration.IsInIsrOrElr(localId) && (registration.HasLeader || !Has(Ineligibility.Emptied));
        var hasOriginEnded = IsEmptied ? !isLogEmpty || isInSync : commitsWithoutIt;
        var state = With(ended, false) with { Origin = hasOriginEnded ? LogOrigin.Original : Origin };
        // An emptied replica may fetch from a leader, and is withheld if the partition goes offline first.
        return state.With(Ineligibility.Emptied, state.IsEmptied && registration is { HasLeader: false, Replicas.Length: > 1 });
    }

    /// <summary>Returns the state after the logs of an offline partition have been compared.</summary>
    public ReplicaState AfterComparison(bool isBehind, bool areAllLogsEmpty)
    {
        var state = With(Ineligibility.Behind, isBehind);
        var hasCaughtUp = IsEmptied && areAllLogsEmpty && !isBehind;
        return hasCaughtUp ? state.With(Ineligibility.Emptied, false) with { Origin = LogOrigin.Original } : state;
    }

    /// <summary>Returns the state after the log has been closed.</summary>
    public ReplicaState Closed(Ineligibility reasons) => new(null, reasons) { WasIntact = Directory is null ? WasIntact : !IsEmptied };

    /// <summary>Returns the state after a move has completed or failed, with the log in the given directory.</summary>
    public ReplicaState InDirectory(Uuid directory) => new(directory, directory == Directory ? Reasons : Reasons & ~Ineligibility.DiskFull) { Origin = Origin };

    /// <summary>Returns the directory that the metadata should assign to the replica. No controller elects a replica whose directory is not online.</summary>
    /// <param name="assigned">The directory that the metadata assigns now.</param>
    /// <param name="isAssignedOnline">Whether that directory is online.</param>
    public Uuid Assignment(Uuid assigned, bool isAssignedOnline)
    {
        // Moving a replica is a way out of a full directory.
        var reasons = Destination is null ? Reasons : Reasons & ~Ineligibility.DiskFull;
        if (reasons == Ineligibility.None)
            return Destination ?? Directory ?? assigned;
        // The assignment of a failed or missing directory is kept, because it records where the log is.
        var keepsAssignment = !isAssignedOnline && (reasons & ~(Ineligibility.Offline | Ineligibility.DirectoryMissing)) == 0;
        return keepsAssignment ? assigned : DirectoryId.Lost;
    }
}
