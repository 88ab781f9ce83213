using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Detects that this broker's heartbeats reach the controller while its followers cannot reach it. Shrinking the ISR would then block acks=all writes
/// indefinitely. If no acknowledged record is at risk, the broker hands over leadership instead, and the replica stays ineligible until one of its peers has
/// connected to this broker (see <see cref="Handover"/>). Thread-safe.
/// </summary>
internal sealed class UnreachableLeaderCheck(
    ReplicationContext context,
    ReplicaManager replicas,
    AssignmentsManager assignments,
    PeerReachability peers,
    MetadataCache metadata,
    DynamicBrokerConfig config,
    TimeProvider time,
    ILogger logger
)
{
    private const long WarningIntervalMs = 300_000;
    private const long ResignationTimeoutMs = 15_000;

    // How long a replica that is elected again, before any peer has connected, waits for a fetch.
    private const long RepeatedSilenceMs = 3000;
    private static readonly TimeSpan ReviewInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Dictionary<Partition, Handover> _handovers = [];
    private readonly Signal _handedOver = new(time);
    private long _nextWarningMs;

    /// <summary>Hands over the partitions whose followers are silent. Call before the ISR is shrunk.</summary>
    public void Run(IEnumerable<Partition> partitions)
    {
        // A follower that is still unfenced after this long has sent heartbeats while it did not fetch.
        var silenceMs = Math.Max(context.MaxLagMs / 2, config.Current.GetInt("broker.session.timeout.ms") * 3L / 2);
        silenceMs = Math.Max(silenceMs, config.Current.GetInt("replica.fetch.wait.max.ms") * 2L);
        var (stalled, followers, resigned) = (new List<TopicPartition>(), new SortedSet<int>(), 0);
        foreach (var partition in partitions)
        {
            if (partition.SilentFollowers(silenceMs) is not { Length: > 0 } silent)
                continue;
            if (metadata.Image.Features.SupportsDirectoryAssignment && TryResign(partition, silent))
            {
                resigned++;
            }
            else if (
                !silent.Intersect(partition.Registration.Isr).Any()
                && partition.Registration.Isr.Length >= partition.Registration.EffectiveMinIsr(partition.MinInSyncReplicas)
            )
            {
                // The ISR has shrunk, and is still large enough for acks=all writes.
                continue;
            }
            stalled.Add(partition.TopicPartition);
            followers.UnionWith(silent);
        }
        if (resigned > 0 || (stalled.Count > 0 && context.NowMs >= _nextWarningMs))
        {
            _nextWarningMs = context.NowMs + WarningIntervalMs;
            ReplicationLogMessages.LeaderUnreachable(logger, string.Join(",", followers), stalled.Count, stalled[0], resigned);
        }
    }

    /// <summary>Keeps the eligibility of the replicas that have handed over leadership up to date, until cancellation.</summary>
    public async Task ReviewAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            TimeSpan pause;
            lock (_lock)
            {
                foreach (var (partition, handover) in _handovers.ToList())
                    Review(partition, handover, stopping);
                pause = _handovers.Count > 0 ? ReviewInterval : Timeout.InfiniteTimeSpan;
            }
            await _handedOver.PauseAsync(pause, stopping);
        }
    }

    private bool TryResign(Partition partition, int[] silentFollowers)
    {
        lock (_lock)
        {
            // Allocate first: only the review ends a resignation, so it must find each one.
            var previous = _handovers.GetValueOrDefault(partition);
            var handover = Handover.Begin(previous, context.NowMs, partition.LeaderEpoch);
            _handovers.EnsureCapacity(_handovers.Count + 1);
            if (!partition.TryResign(silentFollowers, isRepeated: previous is not null))
                return false;
            _handovers[partition] = handover;
            _handedOver.Set();
            return true;
        }
    }

    private void Review(Partition partition, Handover handover, CancellationToken stopping)
    {
        FailurePoint.Reach("replica.handover.review");
        var registration = partition.Registration;
        var others = Array.FindAll(registration.Replicas, id => id != context.LocalId);
        foreach (var id in others.Where(context.IsAlive))
            peers.Probe(id, stopping);
        var isOnline = ReferenceEquals(replicas.Find(partition.TopicPartition), partition);
        if (isOnline && registration.LeaderEpoch == handover.LeaderEpoch && context.NowMs - handover.AtMs < ResignationTimeoutMs)
        {
            SetIneligible(partition, true);
            return;
        }
        partition.CancelResignation();
        if (!isOnline || others.Length == 0 || others.Max(peers.ConnectedAtMs) > handover.AtMs)
        {
            SetIneligible(partition, false);
            _handovers.Remove(partition);
            if (isOnline)
                ReplicationLogMessages.LeaderReachable(logger, partition.TopicPartition);
        }
        else if (!partition.IsLeader)
        {
            SetIneligible(
                partition,
                handover.IsIneligible(registration, context.LocalId, partition.MinInSyncReplicas, others.Max(peers.FailedAtMs), context.NowMs)
            );
        }
        else if (partition.SilentFollowers(RepeatedSilenceMs) is { Length: > 0 } silent && TryResign(partition, silent))
        {
            ReplicationLogMessages.LeaderUnreachable(logger, string.Join(",", silent), 1, partition.TopicPartition, 1);
        }
        else
        {
            SetIneligible(partition, false);
        }
    }

    private void SetIneligible(Partition partition, bool isIneligible)
    {
        if (assignments.StateOf(partition.Id).Has(Ineligibility.Unreachable) != isIneligible)
            assignments.Update(partition.Id, state => state.With(Ineligibility.Unreachable, isIneligible));
    }
}
