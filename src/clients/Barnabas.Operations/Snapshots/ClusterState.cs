using System.Collections.ObjectModel;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Snapshots;

/// <summary>The state of a cluster: the immutable input of the health checks and planners.</summary>
/// <param name="Brokers">The registered brokers, by ID.</param>
/// <param name="Partitions">The partitions that the principal can describe.</param>
/// <param name="Quorum">The controller quorum, or null if no active controller responded. The partitions are then unknown.</param>
internal sealed record ClusterState(IReadOnlyDictionary<int, BrokerState> Brokers, IReadOnlyList<PartitionState> Partitions, QuorumState? Quorum)
{
    /// <summary>One sentence for each part of the state that could not be read. A snapshot with gaps cannot prove that an action is safe.</summary>
    public IReadOnlyList<string> Gaps { get; init; } = [];

    /// <summary>The transactions that hang or may hang. Only the health command reads them.</summary>
    public IReadOnlyList<OpenTransaction> HangingTransactions { get; init; } = [];

    /// <summary>The offsets topic's online partitions without a loaded coordinator, or null if ACLs hide that. Only the health command reads them.</summary>
    public IReadOnlyList<PartitionState>? UnloadedCoordinators { get; init; } = [];

    /// <summary>The throttled replica lists of the topics that have any.</summary>
    public IReadOnlyDictionary<string, TopicThrottle> Throttles { get; init; } = ReadOnlyDictionary<string, TopicThrottle>.Empty;

    /// <summary>Whether <see cref="Brokers"/> includes fenced brokers. Before Apache Kafka 4.0, they look like unregistered brokers.</summary>
    public bool ListsFencedBrokers { get; init; } = true;

    /// <summary>Whether some of the live brokers have a rack and others do not.</summary>
    public bool HasMissingRacks => Brokers.Values.Where(broker => broker.IsLive).DistinctBy(broker => broker.Rack is null).Count() > 1;

    public bool IsLive(int brokerId) => Brokers.TryGetValue(brokerId, out var broker) && broker.IsLive;

    /// <inheritdoc cref="BrokerState.IsUnreachable"/>
    public bool IsUnreachable(int brokerId) => Brokers.TryGetValue(brokerId, out var broker) && broker.IsUnreachable;

    /// <summary>
    /// Returns the state as the controller sees it, in which unreachable brokers are live. A report states only what holds in this view. An action must be safe
    /// in the original, in which they may have failed.
    /// </summary>
    public ClusterState AsReported() =>
        this with
        {
            Brokers = Brokers.ToDictionary(entry => entry.Key, entry => entry.Value with { IsLive = entry.Value.IsLive || entry.Value.IsUnreachable }),
        };

    public bool IsUnregistered(int brokerId) => ListsFencedBrokers && !Brokers.ContainsKey(brokerId);

    public bool IsOnline(PartitionState partition) => partition.Leader is { } leader && IsLive(leader);

    /// <summary>Returns the ISR without brokers that have failed but are not fenced yet.</summary>
    public IEnumerable<int> LiveIsr(PartitionState partition) => partition.Isr.Where(IsLive);

    /// <summary>The brokers that are down and block the partition's reassignment. One that lowers the replication factor needs all target replicas.</summary>
    public IEnumerable<int> AwaitedBrokers(PartitionState partition) =>
        (
            !IsOnline(partition) ? partition.Replicas
            : partition.Adding.Count < partition.Removing.Count ? partition.TargetReplicas
            : partition.Adding
        ).Where(id => !IsLive(id));

    public bool IsStalled(PartitionState partition) => !IsOnline(partition) || AwaitedBrokers(partition).Any();

    public IEnumerable<PartitionState> PartitionsOn(int brokerId) => Partitions.Where(partition => partition.Replicas.Contains(brokerId));

    /// <summary>Whether the node is a registered broker or a voter, or is assigned a replica.</summary>
    public bool HasNode(int nodeId) => Brokers.ContainsKey(nodeId) || Quorum?.Find(nodeId) is not null || PartitionsOn(nodeId).Any();
}

/// <summary>A registered broker. It is live if it is unfenced and responds. Only a live broker reports directories and settings.</summary>
internal sealed record BrokerState(int Id, string? Rack, bool IsLive)
{
    /// <summary>Whether the broker is not fenced, but did not respond. It may have just failed, or only this client may be unable to reach it.</summary>
    public bool IsUnreachable { get; init; }

    public IReadOnlyDictionary<string, LogDirectory> Directories { get; init; } = ReadOnlyDictionary<string, LogDirectory>.Empty;

    /// <summary>The replication throttle rates that are set for this broker specifically, or null if neither is set.</summary>
    public ThrottleRates? Rates { get; init; }

    public bool HasAuthorizer { get; init; }

    /// <summary>The value of <c>controller.quorum.auto.join.enable</c>.</summary>
    public bool AutoJoins { get; init; }

    /// <summary>The value of <c>default.replication.factor</c>, or null if it is unset.</summary>
    public int? DefaultReplicationFactor { get; init; }

    /// <summary>The replication factors that internal topics need, by configuration key.</summary>
    public IReadOnlyDictionary<string, int> InternalFactors { get; init; } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>Whether a dynamic setting overrides the <c>min.insync.replicas</c> of the broker's file with a lower value.</summary>
    public bool IgnoresStaticMinIsr { get; init; }

    public bool IsCordoned => Directories.Count > 0 && Directories.Values.All(directory => directory.IsCordoned || directory.Error is not null);

    public bool AcceptsReplicas => IsLive && !IsCordoned;
}

/// <summary>A partition. During a reassignment, its replicas include both those being added and those being removed.</summary>
internal sealed record PartitionState(TopicPartition Id, int? Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> Isr)
{
    /// <summary>The eligible leader replicas (KIP-966), which are outside the ISR but have all committed records.</summary>
    public IReadOnlyList<int> Elr { get; init; } = [];

    public IReadOnlyList<int> Adding { get; init; } = [];

    public IReadOnlyList<int> Removing { get; init; } = [];

    public int MinIsr { get; init; } = 1;

    /// <summary>Whether <see cref="MinIsr"/> is the default for three replicas, which the controller removes when the topic gets fewer.</summary>
    public bool HasDefaultMinIsr { get; init; }

    /// <summary>The size of the largest replica. It excludes remote segments, which a new replica does not copy.</summary>
    public long SizeBytes { get; init; }

    public bool IsInternal { get; init; }

    /// <summary>Whether the topic has <c>remote.storage.enable</c>, or the leader reports <see cref="Tiers"/>.</summary>
    public bool IsTiered
    {
        get => field || Tiers is not null;
        init;
    }

    /// <summary>The value of <c>remote.log.copy.disable</c>.</summary>
    public bool IsCopyDisabled { get; init; }

    /// <summary>The tiered storage state, or null if the leader reports none. Apache Kafka never does.</summary>
    public TierStatus? Tiers { get; init; }

    /// <summary>The records of a tiered partition without <see cref="Tiers"/> that are not in remote storage. Only the health command reads them.</summary>
    public long? LocalOnlyRecords { get; init; }

    public bool IsReassigning => Adding.Count > 0 || Removing.Count > 0;

    /// <summary>The ISR size that acks=all requires. Brokers cap <c>min.insync.replicas</c> at the number of replicas.</summary>
    public int EffectiveMinIsr => Math.Min(MinIsr, Replicas.Count);

    /// <summary>The replicas before the current reassignment, if any, started.</summary>
    public IReadOnlyList<int> OriginalReplicas => Adding.Count == 0 ? Replicas : [.. Replicas.Except(Adding)];

    /// <summary>The replicas after the current reassignment, if any, completes.</summary>
    public IReadOnlyList<int> TargetReplicas => Removing.Count == 0 ? Replicas : [.. Replicas.Except(Removing)];
}

/// <summary>The controller quorum. Only a dynamic quorum (KIP-853) can change its voters.</summary>
internal sealed record QuorumState(int LeaderId, IReadOnlyList<VoterState> Voters, IReadOnlyList<int> Observers, bool IsDynamic)
{
    public static int MajorityOf(int voters) => (voters / 2) + 1;

    public VoterState? Find(int nodeId) => Voters.FirstOrDefault(voter => voter.Id == nodeId);

    public int CaughtUpWithout(int nodeId) => Voters.Count(voter => voter.IsCaughtUp && voter.Id != nodeId);
}

/// <summary>A voter. It is caught up if it fetched at the high watermark while the snapshot was read.</summary>
internal sealed record VoterState(int Id, Uuid DirectoryId, bool IsCaughtUp);

/// <summary>
/// A broker's replication throttle rates in bytes per second. An unset rate is <see cref="long.MaxValue"/>. The maintenance commands mark their rates with a
/// follower rate that is one above the leader rate. Unlike a mark in a topic's configuration, this is written atomically and outlives the topic.
/// </summary>
internal sealed record ThrottleRates(long Leader, long Follower)
{
    public bool IsMarked => Follower - 1 == Leader;

    public static ThrottleRates Marked(long rate) => rate < long.MaxValue ? new(rate, rate + 1) : new(rate - 1, rate);
}

/// <summary>A topic's throttled replica lists (KIP-73). An unset list is empty.</summary>
internal sealed record TopicThrottle(string Leaders, string Followers)
{
    public static readonly TopicThrottle None = new("", "");
}
