using Barnabas.Broker.Cache;
using Barnabas.Metadata.Controller;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Reads the log ends of the available replicas of each offline partition, and reports them to the controller. A replica that is behind another one also
/// reports itself as lost, which is the only signal that Apache Kafka's controllers understand. If all replicas are empty, one that was withheld from elections
/// becomes electable again. Thread-safe; runs as one background loop.
/// </summary>
internal sealed class ReplicaLogComparison(
    int localId,
    BrokerEpoch epoch,
    ReplicaManager replicas,
    AssignmentsManager assignments,
    ReplicaLogEnds logEnds,
    LogReporter reporter,
    MetadataCache metadata,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan NominationInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly HashSet<TopicIdPartition> _partitions = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake = new(time);
    private Task _running = Task.CompletedTask;

    public bool IsNeeded(PartitionRegistration registration) =>
        !registration.HasLeader && registration.Replicas.Length > 1 && registration.Replicas.Contains(localId);

    /// <summary>Compares the logs of a partition now, and periodically for as long as <see cref="IsNeeded"/> is true.</summary>
    public void Add(TopicIdPartition id)
    {
        lock (_lock)
            _partitions.Add(id);
        _wake.Set();
    }

    public void Start() => _running = BackgroundLoop.RunAsync("replica-log-comparison", RunAsync, time, logger, _stopping.Token);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            var undecided = TakeUndecided();
            var partitions = await CompareAsync(undecided, metadata.Image.Cluster);
            partitions.ForEach(UpdateEligibility);
            await reporter.ReportAsync(partitions, _stopping.Token);
            var pause =
                undecided.Count == 0 ? Timeout.InfiniteTimeSpan
                : partitions.Exists(partition => partition.Facts.Nominee is not null) ? NominationInterval
                : Interval;
            await _wake.PauseAsync(pause, _stopping.Token);
        }
    }

    private PartitionRegistration? FindRegistration(TopicIdPartition id) => metadata.Image.Topics.Find(id.TopicId)?.Partition(id.Partition);

    private List<(TopicIdPartition Id, PartitionRegistration Registration)> TakeUndecided()
    {
        List<(TopicIdPartition, PartitionRegistration)> undecided = [];
        lock (_lock)
        {
            foreach (var id in _partitions.ToArray())
            {
                if (FindRegistration(id) is { } registration && IsNeeded(registration))
                {
                    undecided.Add((id, registration));
                    continue;
                }
                _partitions.Remove(id);
                // The last comparison may have finished after the election.
                assignments.Update(id, state => state.With(Ineligibility.Behind, false));
            }
        }
        return undecided;
    }

    private async Task<List<ComparedPartition>> CompareAsync(List<(TopicIdPartition Id, PartitionRegistration Registration)> undecided, ClusterImage cluster)
    {
        var remote = await logEnds.ReadAsync(undecided, cluster, _stopping.Token);
        List<ComparedPartition> partitions = [];
        foreach (var (id, before) in undecided)
        {
            // The log ends remain valid for the whole leader epoch.
            if (FindRegistration(id) is not { } registration || registration.LeaderEpoch != before.LeaderEpoch)
                continue;
            var topicPartition = new TopicPartition(id.Topic, id.Partition);
            List<ReportedLog> logs =
            [
                .. registration
                    .Replicas.Where(broker => remote.ContainsKey((broker, topicPartition)))
                    .Select(broker => new ReportedLog(broker, cluster.Broker(broker)!.Epoch, remote[(broker, topicPartition)])),
            ];
            var (replica, state) = (replicas.Find(topicPartition), assignments.StateOf(id));
            if (replica is { Log.LogDirectory.IsOffline: false })
                logs.Add(new(localId, epoch.Value, EndOf(replica.Log, registration)));
            var report = new LogReport(localId, epoch.Value, registration.LeaderEpoch, logs)
            {
                Origin = state.Origin,
                IsHealthy = state.IsHealthy,
                HasWaited = reporter.HasWaited(id, registration.LeaderEpoch),
            };
            partitions.Add(new(id, report, OfflinePartition.Of(registration, replica?.MinInSyncReplicas ?? 1, cluster, [report])));
        }
        return partitions;
    }

    private OffsetAndEpoch EndOf(UnifiedLog log, PartitionRegistration registration)
    {
        var (offset, leaderEpoch) = (log.LogEndOffset, log.LatestEpoch ?? -1);
        // The last known leader may have committed older records in an epoch in which it appended none.
        if (registration.UnverifiedLeader == localId && log.CheckpointedEpoch is { } last && last.StartOffset == offset)
            leaderEpoch = Math.Max(leaderEpoch, last.Epoch);
        return new(offset, leaderEpoch);
    }

    private void UpdateEligibility(ComparedPartition partition)
    {
        var (facts, local) = (partition.Facts, partition.Facts[localId]);
        if (local.End is null || facts.IsBehind(localId) is not { } isBehind)
            return;
        if (facts.Registration.HasNoLeaderCandidate && isBehind != local.IsLost && facts.MostComplete is { End: { } end } best)
            ReplicaDirectoriesLogMessages.MostCompleteLog(logger, partition.TopicPartition, best.BrokerId, end.Offset);
        assignments.Update(partition.Id, state => state.AfterComparison(isBehind, facts.AreAllLogsEmpty));
    }
}
