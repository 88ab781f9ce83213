using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Holds the <see cref="ReplicaState"/> of each local replica, and reports its <see cref="ReplicaState.Assignment"/> to the controller whenever the metadata
/// differs from it. Stores the origins of the logs first, because an assignment overwrites the evidence for them.
/// Thread-safe. Runs one loop, from <see cref="Start"/> to <see cref="StopAsync"/>.
/// </summary>
internal sealed class AssignmentsManager(
    int brokerId,
    BrokerEpoch epoch,
    LogManager logs,
    LogOriginStore origins,
    ControllerChannel controller,
    MetadataCache metadata,
    TimeProvider time,
    ILogger logger
)
{
    private const int MaxPerRequest = 2250;
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<TopicIdPartition, Replica> _replicas = [];

    // The replicas whose state or metadata has changed since they were last compared.
    private readonly HashSet<TopicIdPartition> _changed = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake = new(time);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;

    /// <summary>Completes when the controller has accepted the assignments of all states that were set before <see cref="Start"/>.</summary>
    public Task Drained => _drained.Task.Joined();

    /// <summary>Returns a replica's state. A replica that this broker does not have has no directory.</summary>
    public ReplicaState StateOf(TopicIdPartition partition)
    {
        lock (_lock)
            return _replicas.GetValueOrDefault(partition)?.State ?? default;
    }

    /// <summary>Replaces the state of a replica that has been opened or taken offline.</summary>
    public void Reset(TopicIdPartition partition, ReplicaState state)
    {
        lock (_lock)
        {
            _replicas.TryAdd(partition, new Replica());
            _replicas[partition].State = state;
            _changed.Add(partition);
        }
        _wake.Set();
    }

    /// <summary>Changes a replica's state, and compares it with the metadata again. Does nothing if the replica has been removed.</summary>
    public void Update(TopicIdPartition partition, Func<ReplicaState, ReplicaState> change)
    {
        lock (_lock)
        {
            if (!_replicas.TryGetValue(partition, out var replica))
                return;
            _changed.Add(partition);
            replica.State = change(replica.State);
        }
        _wake.Set();
    }

    public void Remove(TopicIdPartition partition)
    {
        lock (_lock)
            _replicas.Remove(partition);
    }

    public void Start() => _running = BackgroundLoop.RunAsync("directory-assignments", RunAsync, time, logger, _stopping.Token);

    public async Task StopAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        // An exception of the previous run may have dropped changes.
        lock (_lock)
            _changed.UnionWith(_replicas.Keys);
        var backoff = InitialBackoff;
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                if (TakeChanges() is { Replicas.Count: > 0 } batch)
                {
                    await ReportAsync(batch);
                    backoff = InitialBackoff;
                    continue;
                }
                if (!_drained.Task.IsCompleted)
                    origins.CompleteMigration();
                _drained.TrySetResult();
                await _wake.PauseAsync(Timeout.InfiniteTimeSpan, _stopping.Token);
            }
            catch (KafkaException e)
            {
                // A controller failover is expected; only a longer outage is logged, once.
                if (backoff < MaxBackoff && backoff * 2 >= MaxBackoff)
                    BrokerLogMessages.AssignmentsRefused(logger, e);
                await Task.Delay(backoff, time, _stopping.Token);
                backoff = ExponentialBackoff.Next(backoff, MaxBackoff);
            }
        }
    }

    private Batch TakeChanges()
    {
        var batch = new Batch([], []);
        lock (_lock)
        {
            var image = metadata.Image;
            foreach (var id in _changed)
            {
                if (batch.Assignments.Count == MaxPerRequest)
                    break;
                _changed.Remove(id);
                var registration = image.Topics.Find(id.TopicId)?.Partition(id.Partition);
                if (
                    !image.Features.SupportsDirectoryAssignment
                    || registration?.Replicas.Contains(brokerId) != true
                    || !_replicas.TryGetValue(id, out var replica)
                )
                    continue;
                FailurePoint.Reach("replica.assignment.batch");
                batch.Replicas.Add((id, registration, replica.State));
                var assigned = registration.Directory(brokerId);
                var directory = replica.State.Assignment(assigned, IsOnline(assigned));
                // The metadata may not show the last request yet.
                if (directory != assigned || directory != (replica.Requested ?? assigned))
                    replica.Requested = batch.Assignments[id] = directory;
            }
        }
        return batch;
    }

    private bool IsOnline(Uuid directory) =>
        directory == DirectoryId.Unassigned || directory == DirectoryId.Migrating || logs.LiveDirectories.Any(live => live.Id == directory);

    private async Task ReportAsync(Batch batch)
    {
        try
        {
            origins.Store(batch.Replicas);
            if (batch.Assignments.Count > 0)
                await SendAsync(epoch.Value, batch.Assignments);
        }
        catch
        {
            lock (_lock)
                _changed.UnionWith(batch.Replicas.Select(replica => replica.Id));
            throw;
        }
    }

    private async Task SendAsync(long brokerEpoch, Dictionary<TopicIdPartition, Uuid> batch)
    {
        var request = new AssignReplicasToDirsRequest { BrokerId = brokerId, BrokerEpoch = brokerEpoch };
        foreach (var byDirectory in batch.GroupBy(entry => entry.Value))
        {
            var directory = new AssignReplicasToDirsRequest.DirectoryData { Id = byDirectory.Key };
            foreach (var byTopic in byDirectory.GroupBy(entry => entry.Key.TopicId))
            {
                directory.Topics.Add(
                    new()
                    {
                        TopicId = byTopic.Key,
                        Partitions = [.. byTopic.Select(entry => new AssignReplicasToDirsRequest.PartitionData { PartitionIndex = entry.Key.Partition })],
                    }
                );
            }
            request.Directories.Add(directory);
        }
        var response = await controller.SendAsync(request, _stopping.Token);
        // The other partition errors mean that the replica has been removed, which the metadata will show.
        var error = response
            .Directories.SelectMany(directory => directory.Topics)
            .SelectMany(topic => topic.Partitions, (_, partition) => partition.ErrorCode)
            .Where(code => code is not (ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition or ErrorCode.NotLeaderOrFollower))
            .Prepend(response.ErrorCode)
            .FirstOrDefault(code => code != ErrorCode.None);
        if (error != ErrorCode.None)
            throw new KafkaException(error);
    }

    /// <summary>The replicas that have changed, and the assignments of those whose metadata must be corrected.</summary>
    private sealed record Batch(
        List<(TopicIdPartition Id, PartitionRegistration Registration, ReplicaState State)> Replicas,
        Dictionary<TopicIdPartition, Uuid> Assignments
    );

    private sealed class Replica
    {
        public ReplicaState State { get; set; }

        /// <summary>The directory that was last sent to the controller.</summary>
        public Uuid? Requested { get; set; }
    }
}
