using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The result of one poll of a cluster. It omits resources that the user is not authorized to describe.</summary>
internal sealed record ClusterSample
{
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(2);

    public required ClusterDescription Cluster { get; init; }

    /// <summary>The metadata quorum, or null if it cannot be described.</summary>
    public QuorumDescription? Quorum { get; init; }

    /// <summary>The response time of each broker, or null for a broker that did not respond.</summary>
    public IReadOnlyDictionary<int, TimeSpan?> Latencies { get; init; } = new Dictionary<int, TimeSpan?>();

    public required IReadOnlyDictionary<string, TopicDescription> Topics { get; init; }

    public required IReadOnlyDictionary<TopicPartition, long> FirstOffsets { get; init; }

    public required IReadOnlyDictionary<TopicPartition, long> NextOffsets { get; init; }

    /// <summary>The log directories of the brokers that reported them.</summary>
    public required IReadOnlyDictionary<int, IReadOnlyList<LogDirectory>> Disks { get; init; }

    public required IReadOnlyDictionary<string, GroupListing> Groups { get; init; }

    /// <summary>The committed offsets of each group.</summary>
    public required IReadOnlyDictionary<string, IReadOnlyDictionary<TopicPartition, long>> Committed { get; init; }

    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    public static async Task<ClusterSample> TakeAsync(IAdminClient admin, TimeProvider time, CancellationToken stop)
    {
        var cluster = await admin.DescribeClusterAsync(includeAuthorizedOperations: true, cancellationToken: stop);
        // Measure latency first, so that the probes do not queue behind large requests.
        var probes = await Task.WhenAll(cluster.Nodes.Select(node => MeasureLatencyAsync(admin, node.Id, time, stop)));
        var quorum = QuorumAsync(admin, stop);
        var names = (await admin.ListTopicsAsync(includeInternal: true, cancellationToken: stop)).Select(topic => topic.Name).ToList();
        var topics = Found(await admin.DescribeTopicsAsync(names, cancellationToken: stop));
        var led = (
            from topic in topics.Values
            from partition in topic.Partitions
            where partition.Leader is not null
            select new TopicPartition(topic.Name, partition.Partition)
        ).ToList();
        var first = admin.ListOffsetsAsync(led.ToDictionary(partition => partition, _ => OffsetSpec.Earliest), cancellationToken: stop);
        var next = admin.ListOffsetsAsync(led.ToDictionary(partition => partition, _ => OffsetSpec.Latest), cancellationToken: stop);
        var disks = admin.DescribeLogDirsAsync([.. cluster.Nodes.Select(node => node.Id)], cancellationToken: stop);
        var groups = await admin.ListGroupsAsync([], [], cancellationToken: stop);
        return new ClusterSample
        {
            Cluster = cluster,
            Quorum = await quorum,
            Latencies = probes.ToDictionary(probe => probe.Node, probe => probe.Took),
            Topics = topics,
            FirstOffsets = Found(await first).ToDictionary(found => found.Key, found => found.Value.Offset),
            NextOffsets = Found(await next).ToDictionary(found => found.Key, found => found.Value.Offset),
            Disks = Found(await disks).ToDictionary(found => found.Key, found => (IReadOnlyList<LogDirectory>)[.. found.Value.Values]),
            Groups = groups.ToDictionary(group => group.GroupId, StringComparer.Ordinal),
            Committed = await CommittedAsync(admin, groups, stop),
        };
    }

    /// <summary>The size of a partition on its leader, or null if it is not reported.</summary>
    public long? SizeOf(string topic, PartitionDescription partition) =>
        partition.Leader is { } leader && Disks.TryGetValue(leader.Id, out var disks)
            ? disks.Sum(disk => disk.Replicas.GetValueOrDefault(new TopicPartition(topic, partition.Partition))?.SizeInBytes ?? 0)
            : null;

    // Measures the round-trip time of a minimal request.
    private static async Task<(int Node, TimeSpan? Took)> MeasureLatencyAsync(IAdminClient admin, int node, TimeProvider time, CancellationToken stop)
    {
        var began = time.GetTimestamp();
        try
        {
            await admin.DescribeFeaturesAsync(node, NodeTimeout, stop);
            return (node, time.GetElapsedTime(began));
        }
        catch (KafkaException)
        {
            return (node, null);
        }
    }

    // ZooKeeper clusters have no metadata quorum, and the user may not be authorized to describe it.
    private static async Task<QuorumDescription?> QuorumAsync(IAdminClient admin, CancellationToken stop)
    {
        try
        {
            return await admin.DescribeMetadataQuorumAsync(NodeTimeout, stop);
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    private static async Task<IReadOnlyDictionary<string, IReadOnlyDictionary<TopicPartition, long>>> CommittedAsync(
        IAdminClient admin,
        IReadOnlyList<GroupListing> groups,
        CancellationToken stop
    )
    {
        var isShared = groups.ToLookup(group => group.Type == "share", group => group.GroupId);
        var committed = new Dictionary<string, IReadOnlyDictionary<TopicPartition, long>>(StringComparer.Ordinal);
        if (isShared[false].Any())
        {
            foreach (
                var (group, offsets) in Found(
                    await admin.ListGroupOffsetsAsync(
                        isShared[false].ToDictionary(id => id, _ => (IReadOnlyCollection<TopicPartition>?)null),
                        cancellationToken: stop
                    )
                )
            )
                committed[group] = offsets.Where(offset => offset.Value is not null).ToDictionary(offset => offset.Key, offset => offset.Value!.Offset);
        }
        if (isShared[true].Any())
        {
            foreach (
                var (group, offsets) in Found(
                    await admin.ListShareGroupOffsetsAsync(
                        isShared[true].ToDictionary(id => id, _ => (IReadOnlyCollection<TopicPartition>?)null),
                        cancellationToken: stop
                    )
                )
            )
                committed[group] = offsets.ToDictionary(offset => offset.Key, offset => offset.Value.StartOffset);
        }
        return committed;
    }

    private static Dictionary<TKey, TValue> Found<TKey, TValue>(IReadOnlyDictionary<TKey, Outcome<TValue>> outcomes)
        where TKey : notnull => outcomes.Where(outcome => outcome.Value.IsSuccess).ToDictionary(outcome => outcome.Key, outcome => outcome.Value.Value);
}
