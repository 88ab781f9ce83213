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
}

/// <summary>The facts that determine the directory assignment of a local replica (KIP-858).</summary>
/// <param name="Directory">The directory of the log, or null if the log is not open.</param>
/// <param name="Reasons">The reasons why the replica is not eligible.</param>
/// <param name="Destination">The destination of a move whose copy has caught up, or null.</param>
internal readonly record struct ReplicaState(Uuid? Directory, Ineligibility Reasons = Ineligibility.None, Uuid? Destination = null)
{
    /// <summary>Whether the log is an empty replacement that may fetch from a leader. It counts as emptied if the partition goes offline first.</summary>
    public bool AwaitsFirstRecords { get; init; }

    /// <summary>
    /// Whether the replica was in the ISR or ELR when its broker started, and nothing can have been committed without it since. It then has all committed
    /// records, except any that a power failure has cost it. KIP-966 calls this a last known ELR member, but the metadata stores only the last leader.
    /// </summary>
    public bool WasEligible { get; init; }

    /// <summary>
    /// Whether the log has not replaced another one. If it is empty, it never had records or has lost them in place, as after a power failure, so no other disk
    /// can bring them back.
    /// </summary>
    public bool IsOriginal { get; init; }

    public bool Has(Ineligibility reasons) => (Reasons & reasons) != 0;

    public ReplicaState With(Ineligibility reasons, bool apply) => this with { Reasons = apply ? Reasons | reasons : Reasons & ~reasons };

    /// <summary>Returns the state after a change of the partition's metadata.</summary>
    public ReplicaState After(PartitionRegistration registration, int localId, int minIsr, bool isLogEmpty)
    {
        // With a leader, the replica can catch up, or an unclean election has accepted the loss.
        var ended = registration.HasLeader ? Ineligibility.DirectoryMissing | Ineligibility.Emptied | Ineligibility.Behind : Ineligibility.Unreachable;
        var commitsWithoutIt = !registration.Isr.Contains(localId) && registration.Isr.Length >= registration.EffectiveMinIsr(minIsr);
        var state = With(ended, false) with { AwaitsFirstRecords = false, WasEligible = WasEligible && !commitsWithoutIt };
        if (!isLogEmpty || registration.Isr.Contains(localId))
            return state;
        return registration.HasLeader ? state with { AwaitsFirstRecords = AwaitsFirstRecords || Has(Ineligibility.Emptied) }
            : AwaitsFirstRecords ? state.With(Ineligibility.Emptied, true)
            : state;
    }

    /// <summary>Returns the state after a move has completed or failed, with the log in the given directory.</summary>
    public ReplicaState InDirectory(Uuid directory) => new(directory, directory == Directory ? Reasons : Reasons & ~Ineligibility.DiskFull);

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
