using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Compares the logs of the available replicas of each offline partition. A replica that is behind another one reports itself as lost, so that every
/// controller elects the most complete log, also in an unclean election. If all replicas are empty, one that was withheld from elections becomes electable
/// again. Thread-safe; runs as one background loop.
/// </summary>
internal sealed class ReplicaLogComparison(
    int localId,
    BrokerEpoch epoch,
    ReplicaManager replicas,
    AssignmentsManager assignments,
    ReplicaLogEnds logEnds,
    LeaderNominator nominator,
    EligibleReplicaCheckpoint eligible,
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
    private bool _hasStored;

    public bool IsNeeded(PartitionRegistration registration) =>
        !registration.HasLeader && registration.Replicas.Length > 1 && registration.Replicas.Contains(localId);

    /// <summary>Compares the logs of a partition periodically, for as long as <see cref="IsNeeded"/> is true.</summary>
    public void Add(TopicIdPartition id)
    {
        lock (_lock)
            _partitions.Add(id);
        _wake.Set();
    }

    /// <summary>Writes the checkpoint at startup. Call it before the first directory assignments are sent, and before <see cref="Start"/>.</summary>
    public void Checkpoint() => Checkpoint(TakeUndecided());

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
            Checkpoint(undecided);
            if (undecided.Count > 0)
            {
                var cluster = metadata.Image.Cluster;
                var partitions = await ReadLogEndsAsync(undecided, cluster);
                partitions.ForEach(Decide);
                var withNominee = partitions.FindAll(partition => partition.Nominee is not null);
                await nominator.NominateAsync(withNominee, cluster, epoch.Value, _stopping.Token);
                await Task.Delay(withNominee.Count > 0 ? NominationInterval : Interval, time, _stopping.Token);
            }
            else
            {
                await _wake.PauseAsync(Timeout.InfiniteTimeSpan, _stopping.Token);
            }
        }
    }

    // Precedes each decision, because the metadata forgets the directory of a replica that reports itself as lost.
    private void Checkpoint(List<(TopicIdPartition Id, PartitionRegistration Registration)> undecided)
    {
        _hasStored |= undecided.Count > 0;
        if (_hasStored)
            eligible.Store(undecided.Select(partition => ViewOf(partition.Id, partition.Registration, [])).OfType<OfflinePartition>());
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

    private async Task<List<OfflinePartition>> ReadLogEndsAsync(List<(TopicIdPartition Id, PartitionRegistration Registration)> undecided, ClusterImage cluster)
    {
        var remote = await logEnds.ReadAsync(undecided, cluster, _stopping.Token);
        List<OfflinePartition> partitions = [];
        foreach (var (id, registration) in undecided)
        {
            var topicPartition = new TopicPartition(id.Topic, id.Partition);
            var ends = registration
                .Replicas.Where(broker => remote.ContainsKey((broker, topicPartition)))
                .ToDictionary(broker => broker, broker => remote[(broker, topicPartition)]);
            if (FindRegistration(id)?.PartitionEpoch == registration.PartitionEpoch && ViewOf(id, registration, ends) is { } partition)
                partitions.Add(partition);
        }
        return partitions;
    }

    /// <summary>Adds the local log to the ends of the remote ones. Returns null if the local log is not open.</summary>
    private OfflinePartition? ViewOf(TopicIdPartition id, PartitionRegistration registration, Dictionary<int, OffsetAndEpoch> ends)
    {
        if (replicas.Find(new TopicPartition(id.Topic, id.Partition)) is not { Log: var log } replica)
            return null;
        var (offset, leaderEpoch) = (log.LogEndOffset, log.LatestEpoch ?? -1);
        // The last known leader may have committed older records in an epoch in which it appended none.
        if (registration.UnverifiedLeader == localId && log.CheckpointedEpoch is { } last && last.StartOffset == offset)
            leaderEpoch = Math.Max(leaderEpoch, last.Epoch);
        ends[localId] = new(offset, leaderEpoch);
        return new(id, registration, localId, ends, replica.MinInSyncReplicas, assignments.StateOf(id));
    }

    private void Decide(OfflinePartition partition)
    {
        if (partition.IsBehind is not { } isBehind)
            return;
        var (registration, best) = (partition.Registration, partition.MostComplete);
        if (registration.HasNoLeaderCandidate && isBehind != (registration.Directory(localId) == DirectoryId.Lost))
            ReplicaDirectoriesLogMessages.MostCompleteLog(logger, partition.TopicPartition, best, partition.Ends[best].Offset);
        var endsWithholding = !isBehind && partition.IsComplete && partition.Ends[best].Offset == 0;
        assignments.Update(partition.Id, state =>
            endsWithholding ? state.With(Ineligibility.Behind | Ineligibility.Emptied, false) : state.With(Ineligibility.Behind, isBehind)
        );
    }
}
