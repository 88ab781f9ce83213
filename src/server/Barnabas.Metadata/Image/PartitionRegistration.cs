using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Image;

/// <summary>Whether the leader of a partition was elected uncleanly and still has to recover.</summary>
public enum LeaderRecoveryState : sbyte
{
    /// <summary>The leader is a former in-sync replica, or has recovered.</summary>
    Recovered = 0,

    /// <summary>The leader was elected from outside the in-sync replicas and has not recovered yet.</summary>
    Recovering = 1,
}

/// <summary>The state of one partition. Immutable; the arrays are shared among partitions and must not be written to.</summary>
public sealed class PartitionRegistration
{
    /// <summary>The leader id of a partition without a leader.</summary>
    public const int NoLeader = -1;

    /// <summary>The leader id in a change record that does not change the leader.</summary>
    public const int NoLeaderChange = -2;

    private readonly RareLists _rare = RareLists.Empty;

    /// <summary>The brokers that hold the partition, preferred leader first.</summary>
    public required int[] Replicas { get; init; }

    /// <summary>For each replica the log directory that holds it, see <see cref="DirectoryId"/>.</summary>
    public required Uuid[] Directories { get; init; }

    /// <summary>The in-sync replicas.</summary>
    public required int[] Isr { get; init; }

    /// <summary>The replicas that a reassignment is removing.</summary>
    public int[] RemovingReplicas
    {
        get => _rare.RemovingReplicas;
        init => _rare = value.Length == 0 && RemovingReplicas.Length == 0 ? _rare : _rare with { RemovingReplicas = value };
    }

    /// <summary>The replicas that a reassignment is adding.</summary>
    public int[] AddingReplicas
    {
        get => _rare.AddingReplicas;
        init => _rare = value.Length == 0 && AddingReplicas.Length == 0 ? _rare : _rare with { AddingReplicas = value };
    }

    /// <summary>The eligible leader replicas: replicas outside the ISR that have all committed data (KIP-966).</summary>
    public int[] Elr
    {
        get => _rare.Elr;
        init => _rare = value.Length == 0 && Elr.Length == 0 ? _rare : _rare with { Elr = value };
    }

    /// <summary>The last known eligible leader replicas, or the last known leader (KIP-966).</summary>
    public int[] LastKnownElr
    {
        get => _rare.LastKnownElr;
        init => _rare = value.Length == 0 && LastKnownElr.Length == 0 ? _rare : _rare with { LastKnownElr = value };
    }

    /// <summary>The leader, or <see cref="NoLeader"/>.</summary>
    public required int Leader { get; init; }

    /// <summary>Whether the leader is still recovering from an unclean election.</summary>
    public LeaderRecoveryState LeaderRecoveryState { get; init; }

    /// <summary>Incremented whenever the leader changes.</summary>
    public required int LeaderEpoch { get; init; }

    /// <summary>Incremented whenever the partition state changes.</summary>
    public required int PartitionEpoch { get; init; }

    /// <summary>Whether the partition has a leader.</summary>
    public bool HasLeader => Leader != NoLeader;

    /// <summary>True if the metadata no longer shows which replica has the most recent records: there is no ISR, ELR or last known leader.</summary>
    public bool HasNoLeaderCandidate => !HasLeader && Isr.Length == 0 && Elr.Length == 0 && !LastKnownElr.Any(Replicas.Contains);

    /// <summary>
    /// The last known leader, if the ISR and ELR are empty and there are other replicas. That leader may have lost records that the other replicas still
    /// have.
    /// </summary>
    internal int? UnverifiedLeader =>
        !HasLeader && Isr.Length == 0 && Elr.Length == 0 && Replicas.Length > 1 && LastKnownElr is [var last] && Replicas.Contains(last) ? last : null;

    internal bool IsInIsrOrElr(int brokerId) => Isr.Contains(brokerId) || Elr.Contains(brokerId);

    /// <summary>Returns the ISR size that a commit requires: min.insync.replicas, but at most the number of replicas.</summary>
    internal int EffectiveMinIsr(int minInSyncReplicas) => Math.Min(minInSyncReplicas, Replicas.Length);

    /// <summary>Whether the preferred (first) replica is the leader.</summary>
    public bool HasPreferredLeader => Replicas.Length > 0 && Leader == Replicas[0];

    /// <summary>Whether a reassignment is in progress.</summary>
    public bool IsReassigning => RemovingReplicas.Length > 0 || AddingReplicas.Length > 0;

    /// <summary>The directory that holds the replica of a broker.</summary>
    /// <exception cref="ArgumentException">The broker holds no replica.</exception>
    public Uuid Directory(int brokerId)
    {
        var index = Array.IndexOf(Replicas, brokerId);
        return index >= 0 ? Directories[index] : throw new ArgumentException($"No replica of this partition is on broker {brokerId}.", nameof(brokerId));
    }

    /// <summary>Returns a copy with the ISR and partition epoch from an AlterPartition response.</summary>
    public PartitionRegistration With(int[] isr, int partitionEpoch) =>
        new()
        {
            Replicas = Replicas,
            Directories = Directories,
            Isr = isr,
            RemovingReplicas = RemovingReplicas,
            AddingReplicas = AddingReplicas,
            Elr = Elr,
            LastKnownElr = LastKnownElr,
            Leader = Leader,
            LeaderEpoch = LeaderEpoch,
            PartitionEpoch = partitionEpoch,
        };

    internal static PartitionRegistration From(PartitionRecord record)
    {
        var replicas = Shared(record.Replicas);
        return new PartitionRegistration
        {
            Replicas = replicas,
            Directories = DirectoryId.OrMigrating(record.Directories, replicas.Length),
            Isr = Shared(record.Isr),
            RemovingReplicas = Shared(record.RemovingReplicas),
            AddingReplicas = Shared(record.AddingReplicas),
            Elr = Shared(record.EligibleLeaderReplicas),
            LastKnownElr = Shared(record.LastKnownElr),
            Leader = record.Leader,
            LeaderRecoveryState = (LeaderRecoveryState)record.LeaderRecoveryState,
            LeaderEpoch = record.LeaderEpoch,
            PartitionEpoch = record.PartitionEpoch,
        };
    }

    internal PartitionRegistration Merge(PartitionChangeRecord change)
    {
        int[] replicas = change.Replicas is { } newReplicas ? Shared(newReplicas) : Replicas;
        Uuid[] directories =
            change.Directories is { } newDirectories ? DirectoryId.OrMigrating(newDirectories, replicas.Length)
            : change.Replicas is null ? Directories
            : CarryDirectories(replicas);
        var leaderChanges = change.Leader != NoLeaderChange;
        return new PartitionRegistration
        {
            Replicas = replicas,
            Directories = directories,
            Isr = change.Isr is { } isr ? Shared(isr) : Isr,
            RemovingReplicas = change.RemovingReplicas is { } removing ? Shared(removing) : RemovingReplicas,
            AddingReplicas = change.AddingReplicas is { } adding ? Shared(adding) : AddingReplicas,
            Elr = change.EligibleLeaderReplicas is { } elr ? Shared(elr) : Elr,
            LastKnownElr = change.LastKnownElr is { } known ? Shared(known) : LastKnownElr,
            Leader = leaderChanges ? change.Leader : Leader,
            LeaderRecoveryState = change.LeaderRecoveryState == -1 ? LeaderRecoveryState : (LeaderRecoveryState)change.LeaderRecoveryState,
            LeaderEpoch = leaderChanges ? LeaderEpoch + 1 : LeaderEpoch,
            PartitionEpoch = PartitionEpoch + 1,
        };
    }

    internal PartitionRecord ToRecord(Uuid topicId, int partitionId, short metadataVersion)
    {
        var record = new PartitionRecord
        {
            PartitionId = partitionId,
            TopicId = topicId,
            Replicas = [.. Replicas],
            Isr = [.. Isr],
            RemovingReplicas = [.. RemovingReplicas],
            AddingReplicas = [.. AddingReplicas],
            Leader = Leader,
            LeaderRecoveryState = (sbyte)LeaderRecoveryState,
            LeaderEpoch = LeaderEpoch,
            PartitionEpoch = PartitionEpoch,
        };
        if (MetadataRules.DirectoryAssignment(metadataVersion))
            record.Directories = [.. Directories];
        if (MetadataRules.EligibleLeaderReplicas(metadataVersion))
        {
            if (Elr.Length > 0)
                record.EligibleLeaderReplicas = [.. Elr];
            if (LastKnownElr.Length > 0)
                record.LastKnownElr = [.. LastKnownElr];
        }
        return record;
    }

    private static int[] Shared(List<int>? brokers) => SharedArrays<int>.Of(brokers);

    private Uuid[] CarryDirectories(int[] replicas)
    {
        var result = new Uuid[replicas.Length];
        for (var i = 0; i < replicas.Length; i++)
        {
            var old = Array.IndexOf(Replicas, replicas[i]);
            result[i] = old >= 0 ? Directories[old] : DirectoryId.Unassigned;
        }
        return result;
    }

    /// <summary>The lists that are empty in almost all partitions. One shared instance saves three references per partition.</summary>
    private sealed record RareLists(int[] RemovingReplicas, int[] AddingReplicas, int[] Elr, int[] LastKnownElr)
    {
        public static RareLists Empty { get; } = new([], [], [], []);
    }
}
