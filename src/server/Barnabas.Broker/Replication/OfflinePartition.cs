using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage.Epochs;

namespace Barnabas.Broker.Replication;

/// <summary>A partition without a leader, with the log ends of its available replicas. Ranks the replicas, and performs no I/O.</summary>
/// <param name="Id">The partition.</param>
/// <param name="Registration">Its metadata.</param>
/// <param name="LocalId">This broker.</param>
/// <param name="Ends">The last leader epoch and the end offset of each log by broker, including the local one.</param>
/// <param name="MinIsr">The topic's min.insync.replicas.</param>
/// <param name="Local">The state of the local replica.</param>
internal sealed record OfflinePartition(
    TopicIdPartition Id,
    PartitionRegistration Registration,
    int LocalId,
    IReadOnlyDictionary<int, OffsetAndEpoch> Ends,
    int MinIsr,
    ReplicaState Local
)
{
    public TopicPartition TopicPartition => new(Id.Topic, Id.Partition);

    /// <summary>Whether the logs of all replicas are known.</summary>
    public bool IsComplete => Registration.Replicas.All(Ends.ContainsKey);

    /// <summary>The replica with the most complete log; the first one of the assignment in a tie.</summary>
    public int MostComplete => MostCompleteOf(Available);

    /// <summary>Whether the ISR and ELR are empty, and the last known leader has returned with its log.</summary>
    /// <remarks>An emptied replica and one that is only behind are both reported as lost. Only their own broker can distinguish them.</remarks>
    public bool HasLogOfLastLeader =>
        Registration.UnverifiedLeader is { } last
        && Ends.TryGetValue(last, out var end)
        && (end.Offset > 0 || !IsLost(last) || (last == LocalId && Local.IsOriginal));

    /// <summary>
    /// The leader that this broker nominates once no further log can be expected. Null if the last known leader decides, or if committed records may be only
    /// in a log that is unavailable for another reason than a crash.
    /// </summary>
    public int? Nominee
    {
        get
        {
            if (Registration.Isr.Length > 0 || Registration.HasNoLeaderCandidate)
                return null;
            if (HasLogOfLastLeader)
                return Registration.UnverifiedLeader == LocalId ? NomineeOfLastLeader : null;
            // Other replicas may be partial copies, and min.insync.replicas or the assignment may have changed since the records were committed.
            if (!Local.WasEligible)
                return null;
            // Each committed record is on at least MinIsr replicas, so any set with more than the remaining number includes one of them.
            var intact = Registration.Replicas.Where(IsIntact).ToList();
            return intact.Count > Math.Max(0, Registration.Replicas.Length - MinIsr) ? MostCompleteOf(intact) : null;
        }
    }

    /// <summary>Whether the local replica must report itself as lost, so that an election chooses a more complete one. Null if that is not known.</summary>
    public bool? IsBehind
    {
        get
        {
            // The controller elects the only replica that is not lost, so this needs all logs and a single winner.
            if (Registration.HasNoLeaderCandidate)
                return IsComplete ? MostComplete != LocalId : null;
            if (Registration.Isr.Contains(LocalId) || Registration.Elr.Contains(LocalId))
                return false;
            if (Registration.UnverifiedLeader is { } last && Ends.GetValueOrDefault(last).Offset > 0)
                return last == LocalId && NomineeOfLastLeader != LocalId;
            return MostCompleteOf(Ends.Keys.OrderByDescending(broker => broker == LocalId)) != LocalId;
        }
    }

    private IEnumerable<int> Available => Registration.Replicas.Where(Ends.ContainsKey);

    private int NomineeOfLastLeader =>
        Available.Where(broker => broker != LocalId && IsAheadOfLastLeader(Ends[broker], Ends[LocalId], Registration.LeaderEpoch)).ToList() is [_, ..] ahead
            ? MostCompleteOf(ahead)
            : LocalId;

    /// <summary>
    /// Whether another replica has records that the last known leader has lost. Extra records at the log end that were never committed do not count.
    /// </summary>
    /// <param name="other">The last leader epoch and the end offset of the other replica's log.</param>
    /// <param name="local">The same for the last known leader.</param>
    /// <param name="currentEpoch">The partition's leader epoch, which began when the partition lost its leader.</param>
    public static bool IsAheadOfLastLeader(OffsetAndEpoch other, OffsetAndEpoch local, int currentEpoch)
    {
        // Apache Kafka reports the current epoch instead of the log's, so its log may have diverged.
        if (other.Epoch >= currentEpoch)
            return local.Offset == 0 && other.Offset > 0;
        return other.Offset > local.Offset ? other.Epoch >= local.Epoch : other.Epoch > local.Epoch && other.Epoch == currentEpoch - 1;
    }

    /// <summary>Whether a log is available and trusted. An empty one may have replaced a log with records, and Apache Kafka's may have diverged.</summary>
    public bool IsIntact(int broker) =>
        Ends.TryGetValue(broker, out var end)
        && (end.Offset > 0 ? end.Epoch < Registration.LeaderEpoch : !IsLost(broker) && Ends.Values.All(other => other.Offset == 0));

    private bool IsLost(int broker) => Registration.Directory(broker) == DirectoryId.Lost;

    /// <summary>Returns the first broker with the highest leader epoch and then end offset. With Apache Kafka, only offsets are comparable.</summary>
    private int MostCompleteOf(IEnumerable<int> brokers)
    {
        var hasEpochs = brokers.All(broker => Ends[broker].Epoch < Registration.LeaderEpoch);
        return brokers.MaxBy(broker => (hasEpochs && Ends[broker].Offset > 0 ? Ends[broker].Epoch : -1, Ends[broker].Offset));
    }
}
