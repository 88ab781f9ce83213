using Barnabas.Client.Admin;
using Barnabas.Operations.Health;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;

namespace Barnabas.Operations.Executing;

/// <summary>The steps of one node's restart that involve its cluster. A wait throws <see cref="TimeoutException"/> after <paramref name="maxWait"/>.</summary>
internal sealed class RollingRestart(AdminClient admin, int nodeId, TimeProvider time, TimeSpan maxWait, CancellationToken stop)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <param name="isOnlyVoter">Whether the node is the only voter. It then needs no ACL, because its restart interrupts the cluster anyway.</param>
    /// <exception cref="UnauthorizedAccessException">The principal cannot see the whole cluster, so hidden topics would appear to be in sync.</exception>
    public Task WaitUntilSafeToStopAsync(bool isOnlyVoter) => WaitAsync("The node was not restarted", async () =>
        {
            try
            {
                var cluster = await new SnapshotReader(admin, time, RequestTimeout).ReadAsync(stop);
                if (!cluster.Gaps.Any(gap => gap.StartsWith(TopicReader.MissingAcls, StringComparison.Ordinal)))
                    return NodeSafety.FindRestartObstacle(cluster, nodeId);
            }
            catch (KafkaException error) when (error.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
            {
                // Handled below, like hidden topics.
            }
            return isOnlyVoter
                ? NodeSafety.FindLag(await ReadPartitionsAsync(), nodeId)
                : throw new UnauthorizedAccessException(
                    "Cannot check that a restart is safe. The command config's principal needs Describe and DescribeConfigs on the cluster and on all topics."
                );
        });

    public Task WaitUntilCaughtUpAsync() => WaitAsync("The replicas have not caught up", async () => NodeSafety.FindLag(await ReadPartitionsAsync()));

    public async Task<int> CountOfflineAsync() => (await ReadPartitionsAsync()).Count(partition => partition.Leader is null);

    /// <summary>Returns the cluster's dynamic default of <c>min.insync.replicas</c>, or null.</summary>
    public async Task<string?> ReadMinIsrAsync()
    {
        var all = new ConfigResource(ConfigResourceType.Broker, "");
        var settings = await admin.DescribeConfigsAsync([all], timeout: RequestTimeout, cancellationToken: stop);
        return settings[all].Value.FirstOrDefault(entry => entry.Name == "min.insync.replicas")?.Value;
    }

    /// <summary>Replaces the node's entry in a dynamic quorum, which identifies a voter by its directory ID.</summary>
    /// <returns>False if nothing had to change.</returns>
    public async Task<bool> RejoinAsync(Func<Task<(Uuid DirectoryId, List<QuorumEndpoint> Endpoints)>> readVoter)
    {
        var features = await admin.DescribeFeaturesAsync(null, null, stop);
        if (features.Finalized.GetValueOrDefault("kraft.version").Highest == 0)
            return false;
        var (directoryId, endpoints) = await readVoter();
        var voter = (await admin.DescribeMetadataQuorumAsync(null, stop)).Voters.FirstOrDefault(voter => voter.ReplicaId == nodeId);
        if (voter?.DirectoryId == directoryId || voter?.DirectoryId == default(Uuid))
            return false;
        if (voter is not null)
            await admin.RemoveRaftVoterAsync(nodeId, voter.DirectoryId, cancellationToken: stop);
        await WaitAsync("The node has not become a voter", async () =>
        {
            await admin.AddRaftVoterAsync(nodeId, directoryId, endpoints, cancellationToken: stop);
            return null;
        });
        return true;
    }

    // Needs only Describe on the topics. Without Describe on the cluster, a replica that a reassignment adds counts as lagging.
    private async Task<List<PartitionState>> ReadPartitionsAsync()
    {
        var names = (await admin.ListTopicsAsync(includeInternal: true, RequestTimeout, stop)).Select(topic => topic.Name).ToList();
        var topics = (await admin.DescribeTopicsAsync(names, timeout: RequestTimeout, cancellationToken: stop))
            .Values.Where(topic => topic.Error?.ErrorCode != ErrorCode.UnknownTopicOrPartition)
            .Select(topic => topic.Value);
        List<PartitionState> partitions = [.. topics.SelectMany(topic => topic.Partitions.Select(partition => TopicReader.ToState(topic, partition, 1, [])))];
        try
        {
            var moves = await admin.ListPartitionReassignmentsAsync(null, RequestTimeout, stop);
            return partitions.ConvertAll(partition =>
                moves.TryGetValue(partition.Id, out var move) ? partition with { Adding = move.AddingReplicas } : partition
            );
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
        {
            return partitions;
        }
    }

    private async Task WaitAsync(string failure, Func<Task<string?>> findObstacle)
    {
        for (var started = time.GetTimestamp(); ; await Task.Delay(TimeSpan.FromSeconds(1), time, stop))
        {
            string? obstacle;
            try
            {
                obstacle = await findObstacle();
            }
            catch (KafkaException error)
            {
                obstacle = error.Message;
            }
            if (obstacle is null)
                return;
            if (time.GetElapsedTime(started) >= maxWait)
                throw new TimeoutException($"{failure} in {maxWait.TotalSeconds:0} seconds: {obstacle} Run barnabas cluster health for details.");
        }
    }
}
