using Barnabas.Broker.Cluster;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Reports to the controller which log directory holds each replica of this broker (KIP-858). The latest assignment of a replica wins.
/// Thread-safe. Runs one loop, from <see cref="Start"/> to <see cref="StopAsync"/>.
/// </summary>
internal sealed class AssignmentsManager(int brokerId, BrokerEpoch epoch, ControllerChannel controller, TimeProvider time, ILogger logger)
{
    private const int MaxPerRequest = 2250;
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<TopicIdPartition, Assignment> _pending = [];

    // Replicas that must stay lost, each with the assignment of a move that waits for the release.
    private readonly Dictionary<TopicIdPartition, Assignment?> _withheld = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _wake = new(time);
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;

    /// <summary>Completes when the controller has responded to all assignments that were queued before <see cref="Start"/>.</summary>
    public Task Drained => _drained.Task.Joined();

    /// <summary>The replicas that are reported as lost until <see cref="Release"/>.</summary>
    public IReadOnlyList<TopicIdPartition> Withheld
    {
        get
        {
            lock (_lock)
                return [.. _withheld.Keys];
        }
    }

    /// <summary>Queues an assignment.</summary>
    /// <param name="partition">The replica.</param>
    /// <param name="directory">The id of the directory that holds it.</param>
    /// <param name="accepted">Called when the controller has accepted the assignment.</param>
    public void Assign(TopicIdPartition partition, Uuid directory, Action? accepted = null)
    {
        lock (_lock)
        {
            if (_withheld.ContainsKey(partition))
                _withheld[partition] = accepted is null ? null : new Assignment(directory, accepted);
            else
                _pending[partition] = new Assignment(directory, accepted);
        }
        _wake.Set();
    }

    /// <summary>
    /// Queues a directory assignment for a replica. Does nothing if the same assignment is already pending, or if a move of the replica is waiting for the
    /// controller to accept its destination directory.
    /// </summary>
    public void Correct(TopicIdPartition partition, Uuid directory)
    {
        lock (_lock)
        {
            if (_withheld.ContainsKey(partition))
                return;
            if (_pending.TryGetValue(partition, out var pending) && (pending.Accepted is not null || pending.Directory == directory))
                return;
            _pending[partition] = new Assignment(directory, null);
        }
        _wake.Set();
    }

    /// <summary>Reports a replica as lost, so that it cannot be elected, and suppresses its other assignments until <see cref="Release"/>.</summary>
    public void Withhold(TopicIdPartition partition)
    {
        lock (_lock)
        {
            _withheld[partition] = null;
            _pending[partition] = new Assignment(DirectoryId.Lost, null);
        }
        _wake.Set();
    }

    public bool IsWithheld(TopicIdPartition partition)
    {
        lock (_lock)
            return _withheld.ContainsKey(partition);
    }

    public void Release(TopicIdPartition partition)
    {
        lock (_lock)
        {
            if (!_withheld.Remove(partition, out var move) || move is null)
                return;
            _pending[partition] = move;
        }
        _wake.Set();
    }

    public void Start() => _running = BackgroundLoop.RunAsync("directory-assignments", RunAsync, time, logger, _stopping.Token);

    public async Task StopAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        var backoff = InitialBackoff;
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                if (Take() is { Count: > 0 } batch)
                {
                    await SendAsync(epoch.Value, batch);
                    backoff = InitialBackoff;
                    continue;
                }
                _drained.TrySetResult();
                await _wake.PauseAsync(Timeout.InfiniteTimeSpan, _stopping.Token);
            }
            catch (KafkaException e) when (e.ErrorCode == ErrorCode.UnsupportedVersion)
            {
                // The metadata.version does not store directories.
                lock (_lock)
                    _pending.Clear();
            }
            catch (KafkaException e)
            {
                // A controller failover is expected; only a longer outage is logged, once.
                if (backoff < MaxBackoff && backoff * 2 >= MaxBackoff)
                    BrokerLogMessages.AssignmentsRefused(logger, e);
                await Task.Delay(backoff, time, _stopping.Token);
                backoff = backoff * 2 < MaxBackoff ? backoff * 2 : MaxBackoff;
            }
        }
    }

    private List<KeyValuePair<TopicIdPartition, Assignment>> Take()
    {
        lock (_lock)
            return [.. _pending.Take(MaxPerRequest)];
    }

    private async Task SendAsync(long brokerEpoch, List<KeyValuePair<TopicIdPartition, Assignment>> batch)
    {
        var request = new AssignReplicasToDirsRequest { BrokerId = brokerId, BrokerEpoch = brokerEpoch };
        foreach (var byDirectory in batch.GroupBy(entry => entry.Value.Directory))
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
        if (response.ErrorCode != ErrorCode.None)
            throw new KafkaException(response.ErrorCode);
        var errors = response
            .Directories.SelectMany(directory => directory.Topics)
            .SelectMany(topic => topic.Partitions.Select(partition => ((topic.TopicId, partition.PartitionIndex), partition.ErrorCode)))
            .ToDictionary();
        foreach (var (partition, assignment) in batch)
            Finish(partition, assignment, errors.GetValueOrDefault((partition.TopicId, partition.Partition), ErrorCode.UnknownServerError));
    }

    private void Finish(TopicIdPartition partition, Assignment assignment, ErrorCode error)
    {
        lock (_lock)
        {
            // A newer assignment stays queued.
            if (_pending.TryGetValue(partition, out var latest) && ReferenceEquals(latest, assignment))
                _pending.Remove(partition);
        }
        if (error == ErrorCode.None)
            assignment.Accepted?.Invoke();
        else
            BrokerLogMessages.AssignmentRefused(logger, partition, assignment.Directory, error);
    }

    private sealed record Assignment(Uuid Directory, Action? Accepted);
}
