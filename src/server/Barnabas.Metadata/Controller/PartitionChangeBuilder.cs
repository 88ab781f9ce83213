using System.Collections.ObjectModel;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Controller;

/// <summary>
/// Builds the record for a partition change. Elects a leader, maintains the eligible leader replicas (KIP-966) and completes a reassignment whose new replicas
/// have caught up.
/// </summary>
/// <param name="State">The controller's state.</param>
/// <param name="Partition">The current partition state.</param>
/// <param name="TopicId">The topic id.</param>
/// <param name="Index">The partition index.</param>
/// <param name="MayLead">Whether a broker may lead, provided that its replica's directory is online.</param>
/// <param name="MinIsr">min.insync.replicas of the topic, at most the number of replicas.</param>
internal sealed record PartitionChangeBuilder(
    ControllerState State,
    PartitionRegistration Partition,
    Uuid TopicId,
    int Index,
    Func<int, bool> MayLead,
    int MinIsr
)
{
    private readonly bool _isElrEnabled = State.ElrEnabled;

    // The arrays are shared with the image, so they are replaced and never modified.
    private int[] _isr = Partition.Isr;
    private int[] _replicas = Partition.Replicas;
    private int[] _removing = Partition.RemovingReplicas;
    private int[] _adding = Partition.AddingReplicas;
    private int[] _elr = Partition.Elr;
    private int _lostLeader = PartitionRegistration.NoLeader;

    internal Election Election { get; init; } = Election.Online;

    internal int[] Isr
    {
        init => _isr = value;
    }

    internal int[] Replicas
    {
        init => _replicas = value;
    }

    internal int[] Removing
    {
        init => _removing = value;
    }

    internal int[] Adding
    {
        init => _adding = value;
    }

    /// <summary>A broker whose earlier incarnation did not stop cleanly: it may have lost data.</summary>
    internal int UncleanShutdownReplica { get; init; } = -1;

    internal LeaderRecoveryState RecoveryState { get; init; } = Partition.LeaderRecoveryState;

    /// <summary>New directories of replicas, by broker.</summary>
    internal IReadOnlyDictionary<int, Uuid> Directories { get; init; } = ReadOnlyDictionary<int, Uuid>.Empty;

    /// <summary>The brokers' current reports, if the partition is offline.</summary>
    internal IReadOnlyList<LogReport> Reports { get; init; } = [];

    /// <summary>Whether <see cref="Build"/> has postponed an unclean election until more replicas have reported.</summary>
    internal bool AwaitsReports { get; private set; }

    /// <summary>The record, or null when nothing changes.</summary>
    internal PartitionChangeRecord? Build()
    {
        var record = new PartitionChangeRecord { TopicId = TopicId, PartitionId = Index };
        CompleteReassignment();
        PopulateElr();
        Elect(record);
        if (record.Leader == PartitionRegistration.NoLeaderChange && Partition.Replicas.AsSpan().ContainsAnyExcept(_replicas))
        {
            // Replicas were removed. Bump the leader epoch to fence them.
            record.Leader = Partition.Leader;
        }
        if (record.Isr is not null || !_isElrEnabled)
            _elr = [];
        if (!_elr.SequenceEqual(Partition.Elr))
            record.EligibleLeaderReplicas = [.. _elr];
        if (record.Isr is null && (_isr.Length > 0 || _isElrEnabled) && !_isr.SequenceEqual(Partition.Isr))
            record.Isr = [.. _isr];
        if (
            MetadataRules.EpochBumpOnIsrShrink(State.MetadataVersion)
            && record.Leader == PartitionRegistration.NoLeaderChange
            && record.Isr is { } newIsr
            && Partition.Isr.Except(newIsr).Any()
        )
        {
            record.Leader = Partition.Leader;
        }
        KeepLastKnownLeader(record);
        SetAssignment(record);
        if (RecoveryState != Partition.LeaderRecoveryState && record.LeaderRecoveryState == -1)
        {
            record.LeaderRecoveryState = (sbyte)RecoveryState;
        }
        return IsNoOp(record) ? null : record;
    }

    /// <summary>Returns the brokers other than the given one, in the same order.</summary>
    internal static int[] Without(ReadOnlySpan<int> brokers, int excluded)
    {
        var (others, count) = (new int[brokers.Length - brokers.Count(excluded)], 0);
        foreach (var broker in brokers)
        {
            if (broker != excluded)
                others[count++] = broker;
        }
        return others;
    }

    private static bool IsNoOp(PartitionChangeRecord r) =>
        r.Isr is null
        && r.Leader == PartitionRegistration.NoLeaderChange
        && r.Replicas is null
        && r.RemovingReplicas is null
        && r.AddingReplicas is null
        && r.LeaderRecoveryState == -1
        && r.Directories is null
        && r.EligibleLeaderReplicas is null
        && r.LastKnownElr is null;

    private void CompleteReassignment()
    {
        if (_removing.Length == 0 && _adding.Length == 0)
            return;
        var isr = _isr.Except(_removing).ToArray();
        var replicas = _replicas.Except(_removing).ToArray();
        if (isr.Length == 0)
        {
            // No target replica is in the ISR, so completing would leave the partition without a leader.
            return;
        }
        if (replicas.Length == 0 || _adding.Except(isr).Any())
            return;
        // If the replication factor shrinks, no added replica makes up for a removed one: every remaining replica must be in sync (KAFKA-19975).
        if (_adding.Length < _removing.Length && replicas.Except(isr).Any())
            return;
        _isr = isr;
        _replicas = replicas;
        _removing = [];
        _adding = [];
    }

    private void PopulateElr()
    {
        if (!_isElrEnabled)
            return;
        if (_isr.Length >= MinIsr)
        {
            _elr = [];
            return;
        }
        // A replica that leaves while the ISR is below the minimum size still has all committed records. Exclude removed replicas, which the partition would
        // wait for indefinitely, and replicas that were already lost while in the ISR, which may be empty.
        _elr =
        [
            .. _elr.Concat(Partition.Isr.Where(replica => Partition.Directory(replica) != DirectoryId.Lost))
                .Distinct()
                .Where(replica => _replicas.Contains(replica) && !_isr.Contains(replica) && replica != UncleanShutdownReplica)
                .Order(),
        ];
    }

    private void Elect(PartitionChangeRecord record)
    {
        var (node, unclean) = ElectFromIsrOrElr() is { } member ? (member, false) : ElectFromOtherReplicas();
        if (node == Partition.Leader)
            return;
        if (_elr.Contains(node))
        {
            _isr = [node];
            // With min.insync.replicas=1 the new leader commits records alone, so the other members fall behind.
            _elr = MinIsr > 1 ? Without(_elr, node) : [];
        }
        record.Leader = node;
        if (!unclean)
            return;
        // An unclean leader is the only ISR member. Records that only other replicas had are lost.
        record.Isr = [node];
        if (Partition.LeaderRecoveryState != LeaderRecoveryState.Recovering)
        {
            record.LeaderRecoveryState = (sbyte)LeaderRecoveryState.Recovering;
        }
    }

    private int? ElectFromIsrOrElr()
    {
        if (Election == Election.Preferred && _replicas.Length > 0 && IsValidLeader(_replicas[0]))
            return _replicas[0];
        if (IsValidLeader(Partition.Leader))
            return Partition.Leader;
        foreach (var replica in _replicas)
        {
            if (IsValidLeader(replica))
                return replica;
        }
        return null;
    }

    private (int Node, bool Unclean) ElectFromOtherReplicas()
    {
        if (!_replicas.Any(MayLead))
            return (PartitionRegistration.NoLeader, false);
        var replicas = _replicas.Select(id => ReplicaFacts.Of(id, DirectoryOf(id), State.Image.Cluster, Reports) with { IsActive = MayLead(id) });
        var partition = new OfflinePartition(Partition, MinIsr, [.. replicas]) { HasIsrOrElr = _isr.Length > 0 || _elr.Length > 0 };
        var result = partition.ChooseLeader(Election);
        AwaitsReports = result.AwaitsReports;
        if (result.Leader is not { } leader)
            return (PartitionRegistration.NoLeader, false);
        if (!leader.HasOnlineDirectory)
            _lostLeader = leader.BrokerId;
        return (leader.BrokerId, true);
    }

    private bool AcceptableLeader(int replica)
    {
        if (!MayLead(replica) || State.Image.Cluster.Broker(replica) is not { } broker)
            return false;
        if (Directories.TryGetValue(replica, out var directory))
            return broker.HasOnlineDirectory(directory);
        return !Partition.Replicas.Contains(replica) || broker.HasOnlineDirectory(Partition.Directory(replica));
    }

    private bool IsValidLeader(int replica) => (_isr.Contains(replica) || (_isr.Length == 0 && _elr.Contains(replica))) && AcceptableLeader(replica);

    private void KeepLastKnownLeader(PartitionChangeRecord record)
    {
        if (!_isElrEnabled)
        {
            if (Partition.LastKnownElr.Length > 0)
                record.LastKnownElr = [];
            return;
        }
        if (record.Isr is { Count: 0 } && (Partition.LastKnownElr.Length != 1 || Partition.LastKnownElr[0] != Partition.Leader))
        {
            // Without a leader, the last member of the ISR has the most recent records.
            if (Partition.HasLeader)
                record.LastKnownElr = [Partition.Leader];
            else if (Partition.LastKnownElr.Length == 0 && Partition.Isr is [.., var last])
                record.LastKnownElr = [last];
        }
        else if (Partition.LastKnownElr.Length > 0 && (record.Leader >= 0 || (Partition.HasLeader && record.Leader != PartitionRegistration.NoLeader)))
        {
            record.LastKnownElr = [];
        }
    }

    private void SetAssignment(PartitionChangeRecord record)
    {
        if (_replicas.Length > 0)
        {
            var keepsDirectories = _replicas == Partition.Replicas && Directories.Count == 0 && _lostLeader == PartitionRegistration.NoLeader;
            if (!keepsDirectories && MetadataRules.DirectoryAssignment(State.MetadataVersion))
            {
                List<Uuid> directories = [.. _replicas.Select(DirectoryOf)];
                if (!directories.SequenceEqual(Partition.Directories))
                    record.Directories = directories;
            }
            if (!_replicas.SequenceEqual(Partition.Replicas))
                record.Replicas = [.. _replicas];
        }
        if (!_removing.SequenceEqual(Partition.RemovingReplicas))
            record.RemovingReplicas = [.. _removing];
        if (!_adding.SequenceEqual(Partition.AddingReplicas))
            record.AddingReplicas = [.. _adding];
    }

    private Uuid DirectoryOf(int replica)
    {
        if (replica == _lostLeader)
            return DirectoryId.Unassigned;
        if (Directories.TryGetValue(replica, out var directory))
            return directory;
        return Partition.Replicas.Contains(replica) ? Partition.Directory(replica) : State.DefaultDirectory(replica);
    }
}
