using Barnabas.Broker.Cache;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Compares the logs of all replicas of an offline partition when the metadata does not show which replica can safely lead. If all replicas are empty, a
/// replica that was withheld from elections becomes electable again. If the partition has no leader candidate, every replica except the most complete one
/// reports itself as lost, so that the controller elects the most complete replica. Both decisions need a response from every replica. If the partition has a
/// last known leader, that broker nominates the new leader instead. Thread-safe; runs as one background loop.
/// </summary>
internal sealed class ReplicaLogComparison(
    int localId,
    BrokerEpoch epoch,
    LogManager logs,
    AssignmentsManager assignments,
    ReplicaLogEnds logEnds,
    LeaderNominator nominator,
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

    public bool IsNeeded(TopicIdPartition id, PartitionRegistration registration) =>
        !registration.HasLeader
        && registration.Replicas.Length > 1
        && registration.Replicas.Contains(localId)
        && (registration.HasNoLeaderCandidate || assignments.StateOf(id).Has(Ineligibility.Emptied));

    /// <summary>Compares the logs of a partition periodically, for as long as <see cref="IsNeeded"/> is true or this broker must nominate its leader.</summary>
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
            if (TakeUndecided() is { Count: > 0 } undecided)
            {
                var needsNomination = undecided.ToLookup(partition => !IsNeeded(partition.Id, partition.Registration));
                await nominator.NominateAsync([.. needsNomination[true]], epoch.Value, _stopping.Token);
                await CompareAsync([.. needsNomination[false]]);
                await Task.Delay(needsNomination.Contains(true) ? NominationInterval : Interval, time, _stopping.Token);
            }
            else
            {
                await _wake.PauseAsync(Timeout.InfiniteTimeSpan, _stopping.Token);
            }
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
                if (FindRegistration(id) is { } registration && (IsNeeded(id, registration) || registration.UnverifiedLeader == localId))
                    undecided.Add((id, registration));
                else
                    _partitions.Remove(id);
            }
        }
        return undecided;
    }

    private async Task CompareAsync(List<(TopicIdPartition Id, PartitionRegistration Registration)> undecided)
    {
        var cluster = metadata.Image.Cluster;
        undecided.RemoveAll(partition => partition.Registration.Replicas.Any(broker => cluster.AliveBroker(broker) is null));
        var ends = await logEnds.ReadAsync(undecided, cluster, _stopping.Token);
        foreach (var (id, registration) in undecided)
        {
            var topicPartition = new TopicPartition(id.Topic, id.Partition);
            if (logs.GetLog(topicPartition) is not { } log || FindRegistration(id)?.PartitionEpoch != registration.PartitionEpoch)
                continue;
            ends[(localId, topicPartition)] = new OffsetAndEpoch(log.LogEndOffset, log.LatestEpoch ?? -1);
            if (!registration.Replicas.All(broker => ends.ContainsKey((broker, topicPartition))))
                continue;
            Decide(id, registration, [.. registration.Replicas.Select(broker => ends[(broker, topicPartition)])]);
        }
    }

    private void Decide(TopicIdPartition id, PartitionRegistration registration, List<OffsetAndEpoch> ends)
    {
        var best = ReplicaLogEnds.FindMostComplete(ends, registration.LeaderEpoch);
        var mayLead = registration.HasNoLeaderCandidate ? registration.Replicas[best] == localId : ends.TrueForAll(end => end.Offset == 0);
        if (registration.HasNoLeaderCandidate && mayLead == (registration.Directory(localId) == DirectoryId.Lost))
            ReplicaDirectoriesLogMessages.MostCompleteLog(logger, new TopicPartition(id.Topic, id.Partition), registration.Replicas[best], ends[best].Offset);
        assignments.Update(id, state => mayLead ? state.With(Ineligibility.Behind | Ineligibility.Emptied, false) : state.With(Ineligibility.Behind, true));
    }
}
