using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Detects that this broker's heartbeats reach the controller while its followers cannot reach it. Shrinking the ISR would then block acks=all writes
/// indefinitely. If no acknowledged record is at risk, the broker hands over leadership instead: the replica is ineligible until the controller has
/// elected another ISR member, or until the next run. Runs on the loop that shrinks the ISR.
/// </summary>
internal sealed class UnreachableLeaderCheck(
    ReplicationContext context,
    AssignmentsManager assignments,
    MetadataCache metadata,
    DynamicBrokerConfig config,
    ILogger logger
)
{
    private const long WarningIntervalMs = 300_000;

    private HashSet<Partition> _resigning = [];
    private long _nextWarningMs;

    /// <returns>The partitions that are being handed over. Their ISR must not shrink before the next run.</returns>
    public IReadOnlySet<Partition> Run(IEnumerable<Partition> partitions)
    {
        foreach (var partition in _resigning)
        {
            partition.CancelResignation();
            assignments.Update(partition.Id, state => state.With(Ineligibility.Unreachable, false));
        }
        _resigning = [];
        // A follower that is still unfenced after this long has sent heartbeats while it did not fetch.
        var silenceMs = Math.Max(context.MaxLagMs / 2, config.Current.GetInt("broker.session.timeout.ms") * 3L / 2);
        silenceMs = Math.Max(silenceMs, config.Current.GetInt("replica.fetch.wait.max.ms") * 2L);
        var (stalled, followers) = (new List<TopicPartition>(), new SortedSet<int>());
        foreach (var partition in partitions)
        {
            if (partition.SilentFollowers(silenceMs) is not { Length: > 0 } silent)
                continue;
            if (metadata.Image.Features.SupportsDirectoryAssignment && partition.TryResign(silent))
            {
                _resigning.Add(partition);
                assignments.Update(partition.Id, state => state.With(Ineligibility.Unreachable, true));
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
        if (_resigning.Count > 0 || (stalled.Count > 0 && context.NowMs >= _nextWarningMs))
        {
            _nextWarningMs = context.NowMs + WarningIntervalMs;
            ReplicationLogMessages.LeaderUnreachable(logger, string.Join(",", followers), stalled.Count, stalled[0], _resigning.Count);
        }
        return _resigning;
    }
}
