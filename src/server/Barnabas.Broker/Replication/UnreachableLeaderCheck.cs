using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Detects that this broker's heartbeats reach the controller while its followers cannot reach it. Shrinking the ISR would then block acks=all writes
/// indefinitely. If no acknowledged record is at risk, the broker hands over leadership instead: it reports the replica's directory as lost (KIP-858),
/// which makes any controller elect another ISR member, and then reports the real directory again. Runs on the loop that shrinks the ISR.
/// </summary>
internal sealed class UnreachableLeaderCheck(
    ReplicationContext context,
    LogManager logs,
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
            if (partition.CancelResignation())
                ReportDirectory(partition);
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
                assignments.Assign(IdOf(partition), DirectoryId.Lost, () => ReportDirectory(partition));
            }
            else if (
                !silent.Intersect(partition.Registration.Isr).Any()
                && partition.Registration.Isr.Length >= Math.Min(partition.MinInSyncReplicas, partition.Registration.Replicas.Length)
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

    private void ReportDirectory(Partition partition) => assignments.Assign(IdOf(partition), logs.DirectoryOf(partition.Log).Id);

    private static TopicIdPartition IdOf(Partition partition) => new(partition.TopicId, partition.TopicPartition.Topic, partition.TopicPartition.Partition);
}
