using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Stores;

/// <summary>
/// Adds replicas to a topic that a service has just created on too few brokers. A service often starts with the first broker of a new cluster, and dedicated
/// controllers do not know how many will follow. Runs one loop, which ends when the topic has its replicas or the cluster is no longer new.
/// </summary>
internal sealed class ReplicaGrowth : IAsyncDisposable
{
    private const string MinIsr = "min.insync.replicas";

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private readonly AdminClient _admin;
    private readonly NewTopic _topic;
    private readonly Task _running;

    /// <param name="admin">The service's client, which must outlive this object.</param>
    /// <param name="topic">The topic as the service wanted to create it.</param>
    /// <param name="logger">The logger.</param>
    public ReplicaGrowth(AdminClient admin, NewTopic topic, ILogger logger)
    {
        (_admin, _topic) = (admin, topic);
        _running = RunAsync(admin.Cluster.Time, logger, _stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelLaterAsync();
        await _running.Ended();
        if (_running.IsFaulted)
            await _running;
    }

    private async Task RunAsync(TimeProvider time, ILogger logger, CancellationToken stopping)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < Period; )
        {
            await Task.Delay(Interval, time, stopping);
            try
            {
                if (!await TryAddReplicasAsync(stopping))
                    continue;
                await CopyMinIsrAsync(stopping);
                StoreTopicLogMessages.ReplicasAdded(logger, _topic.Name, _topic.ReplicationFactor);
                return;
            }
            catch (KafkaException error)
            {
                StoreTopicLogMessages.ReplicasNotAdded(logger, error.IsRetriable ? LogLevel.Debug : LogLevel.Warning, _topic.Name, error.Message);
                if (!error.IsRetriable)
                    return;
            }
        }
    }

    /// <returns>Whether every partition has all its replicas in sync.</returns>
    private async Task<bool> TryAddReplicasAsync(CancellationToken stopping)
    {
        var racks = (await _admin.DescribeClusterAsync(cancellationToken: stopping)).Nodes.ToDictionary(node => node.Id, node => node.Rack);
        var partitions = (await _admin.DescribeTopicsAsync([_topic.Name], cancellationToken: stopping))[_topic.Name].Value.Partitions;
        var factor = Math.Min(racks.Count, _topic.ReplicationFactor);
        var extended = partitions.Where(one => one.Replicas.Count < factor).ToDictionary(one => new TopicPartition(_topic.Name, one.Partition), Extend);
        if (extended.Count > 0)
            (await _admin.AlterPartitionReassignmentsAsync(extended, cancellationToken: stopping)).ThrowIfAnyFailed();
        return partitions.All(one => one.InSyncReplicas.Count >= _topic.ReplicationFactor);

        IReadOnlyList<int>? Extend(PartitionDescription one) =>
            ReplicaLists.Extend(one.Partition, one.Replicas.Select(node => node.Id), factor, racks.Keys.Order(), racks.GetValueOrDefault);
    }

    // The topic gets the value that the controller would store on a new one, so an operator's setting still takes precedence.
    private async Task CopyMinIsrAsync(CancellationToken stopping)
    {
        var probe = _topic with { Name = _topic.Name + "-probe" };
        var created = (await _admin.CreateTopicsAsync([probe], validateOnly: true, cancellationToken: stopping))[probe.Name].Value;
        if (created.Configs?.FirstOrDefault(config => config is { Name: MinIsr, Source: ConfigEntrySource.DynamicTopicConfig }) is not { } minIsr)
            return;
        var change = new Dictionary<ConfigResource, IReadOnlyList<AlterConfig>>
        {
            [new(ConfigResourceType.Topic, _topic.Name)] = [new(MinIsr, AlterConfigOperation.Set, minIsr.Value)],
        };
        (await _admin.IncrementalAlterConfigsAsync(change, cancellationToken: stopping)).ThrowIfAnyFailed();
    }
}
