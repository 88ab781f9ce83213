using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Polls the brokers. A broker or partition that is unavailable leaves a gap in the sample and does not fail it. Thread-safe.</summary>
internal sealed class ClusterSampler(AdminClient admin, TimeProvider time)
{
    private const string OffsetsTopic = "__consumer_offsets";

    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(2);

    /// <param name="previous">The previous sample, whose groups are used if they cannot be listed.</param>
    /// <param name="stop">Cancels the poll.</param>
    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    public async Task<ClusterSample> TakeAsync(ClusterSample? previous, CancellationToken stop)
    {
        var (cluster, _) = await SnapshotReader.DescribeClusterAsync(admin, includeAuthorizedOperations: true, null, stop);
        var brokers = cluster.Nodes.Select(node => node.Id).Except(cluster.FencedNodes).ToList();
        // Measure latency first, so that the probes do not queue behind large requests.
        var latencies = (await Task.WhenAll(brokers.Select(id => MeasureLatencyAsync(id, stop)))).ToDictionary();
        TimeSpan? timeout = latencies.ContainsValue(null) ? NodeTimeout : null;
        // The client must not keep sending requests to a hung broker after it is fenced.
        if (timeout is not null)
            admin.Cluster.Metadata.RequestUpdate();
        var names = (await admin.ListTopicsAsync(includeInternal: true, cancellationToken: stop)).Select(topic => topic.Name).ToList();
        var described = await admin.DescribeTopicsAsync(names, cancellationToken: stop);
        if (described.Values.FirstOrDefault(topic => topic.Error?.ErrorCode == ErrorCode.RequestTimedOut) is { Error: { } timedOut })
            throw timedOut;
        var topics = Found(described);
        var led = (
            from topic in topics.Values
            from partition in topic.Partitions
            where partition.Leader is not null
            select new TopicPartition(topic.Name, partition.Partition)
        ).ToList();
        var degraded = topics
            .Values.Where(topic =>
                topic.Partitions.Any(partition =>
                    partition.InSyncReplicas.Count(node => latencies.GetValueOrDefault(node.Id) is not null) < partition.Replicas.Count
                )
            )
            .Select(topic => topic.Name)
            .ToList();
        var lacksCoordinator = topics.TryGetValue(OffsetsTopic, out var offsets) && offsets.Partitions.Any(partition => partition.Leader is null);
        var first = ListOffsetsAsync(led, OffsetSpec.Earliest, timeout, stop);
        var next = ListOffsetsAsync(led, OffsetSpec.Latest, timeout, stop);
        var disks = admin.ReadLogDirsAsync(brokers, includeTiers: true, timeout, stop);
        var minIsr = ReadMinIsrAsync(degraded, timeout, stop);
        var listed = await ListGroupsAsync(timeout, stop);
        var groups = (listed ?? previous?.Groups.Values ?? []).ToDictionary(group => group.GroupId, StringComparer.Ordinal);
        var (committed, denied) = await ReadCommittedAsync(groups.Values, lacksCoordinator ? NodeTimeout : timeout, stop);
        if (listed is null)
            denied.ForEach(group => groups.Remove(group));
        var sample = new ClusterSample
        {
            Cluster = cluster,
            Latencies = latencies,
            Topics = topics,
            FirstOffsets = await first,
            NextOffsets = await next,
            Disks = Found(await disks),
            MinIsr = await minIsr,
            Groups = groups,
            Committed = committed,
        };
        var gaps = DataGaps.None;
        if (Math.Min(sample.FirstOffsets.Count, sample.NextOffsets.Count) < topics.Values.Sum(topic => topic.Partitions.Count))
            gaps |= DataGaps.Offsets;
        if (listed is null || lacksCoordinator || groups.Keys.Except(denied).Any(group => !committed.ContainsKey(group)))
            gaps |= DataGaps.Groups;
        if (sample.Disks.Count < brokers.Count || sample.MinIsr.Count < degraded.Count)
            gaps |= DataGaps.Health;
        return sample with { Gaps = gaps, Tiers = await TierSample.ReadAsync(new TierReader(admin, timeout), sample, stop) };
    }

    private static Dictionary<TKey, TValue> Found<TKey, TValue>(IReadOnlyDictionary<TKey, Outcome<TValue>> outcomes)
        where TKey : notnull => outcomes.Where(outcome => outcome.Value.IsSuccess).ToDictionary(outcome => outcome.Key, outcome => outcome.Value.Value);

    private async Task<(int Node, TimeSpan? Latency)> MeasureLatencyAsync(int node, CancellationToken stop)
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

    private async Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        List<TopicPartition> partitions,
        OffsetSpec spec,
        TimeSpan? timeout,
        CancellationToken stop
    )
    {
        var offsets = await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => spec), timeout: timeout, cancellationToken: stop);
        return Found(offsets).ToDictionary(found => found.Key, found => found.Value.Offset);
    }

    private async Task<Dictionary<string, int>> ReadMinIsrAsync(List<string> topics, TimeSpan? timeout, CancellationToken stop)
    {
        var values = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var chunk in topics.Select(name => new ConfigResource(ConfigResourceType.Topic, name)).Chunk(TopicReader.TopicsPerRequest))
        {
            foreach (var (topic, entries) in Found(await admin.DescribeConfigsAsync(chunk, timeout: timeout, cancellationToken: stop)))
            {
                if (int.TryParse(entries.FirstOrDefault(entry => entry.Name == "min.insync.replicas")?.Value, CultureInfo.InvariantCulture, out var value))
                    values[topic.Name] = value;
            }
        }
        return values;
    }

    // Listing needs every unfenced broker. Returns null if one is unavailable.
    private async Task<IEnumerable<GroupListing>?> ListGroupsAsync(TimeSpan? timeout, CancellationToken stop)
    {
        try
        {
            return await admin.ListGroupsAsync([], [], timeout, stop);
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    private async Task<(Dictionary<string, IReadOnlyDictionary<TopicPartition, long>> Offsets, List<string> Denied)> ReadCommittedAsync(
        IEnumerable<GroupListing> groups,
        TimeSpan? timeout,
        CancellationToken stop
    )
    {
        var isShared = groups.ToLookup(group => group.Type == "share", group => group.GroupId);
        var committed = new Dictionary<string, IReadOnlyDictionary<TopicPartition, long>>(StringComparer.Ordinal);
        var denied = new List<string>();
        if (isShared[false].Any())
            Add(await admin.ListGroupOffsetsAsync(AllPartitions(isShared[false]), timeout: timeout, cancellationToken: stop), offset => offset?.Offset);
        if (isShared[true].Any())
            Add(await admin.ListShareGroupOffsetsAsync(AllPartitions(isShared[true]), timeout, stop), offset => offset.StartOffset);
        return (committed, denied);

        static Dictionary<string, IReadOnlyCollection<TopicPartition>?> AllPartitions(IEnumerable<string> ids) =>
            ids.ToDictionary(id => id, _ => (IReadOnlyCollection<TopicPartition>?)null);

        void Add<T>(IReadOnlyDictionary<string, Outcome<IReadOnlyDictionary<TopicPartition, T>>> outcomes, Func<T, long?> offsetOf)
        {
            denied.AddRange(outcomes.Where(group => group.Value.Error?.ErrorCode == ErrorCode.GroupAuthorizationFailed).Select(group => group.Key));
            foreach (var (group, offsets) in Found(outcomes))
                committed[group] = offsets.Where(one => offsetOf(one.Value) is not null).ToDictionary(one => one.Key, one => offsetOf(one.Value)!.Value);
        }
    }
}
