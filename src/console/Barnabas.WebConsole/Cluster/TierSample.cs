using Barnabas.Client.Admin;
using Barnabas.Operations.Snapshots;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The state of a tiered partition in one poll.</summary>
/// <param name="Status">The leader's report; null for Apache Kafka.</param>
/// <param name="LocalStartOffset">The first offset on the leader's disk, or null if unknown.</param>
/// <param name="LocalOnlyRecords">The records that are not in remote storage; null if there is a status.</param>
internal sealed record TierSample(TierStatus? Status, long? LocalStartOffset, long? LocalOnlyRecords)
{
    /// <summary>Finds the tiered partitions. On Apache Kafka, they are those with a remote segment, so no configuration has to be read.</summary>
    public static async Task<Dictionary<TopicPartition, TierSample>> ReadAsync(TierReader reader, ClusterSample sample, CancellationToken stop)
    {
        var statuses = new Dictionary<TopicPartition, TierStatus>();
        var unreported = new List<TopicPartition>();
        var reporting = sample.Disks.Where(broker => broker.Value.Values.Any(disk => disk.Replicas.Values.Any(replica => replica.Tiers is not null)));
        var reporters = reporting.Select(broker => broker.Key).ToHashSet();
        var hasMetadataTopic = sample.Topics.ContainsKey(TierReader.MetadataTopic);
        if (reporters.Count == 0 && !hasMetadataTopic)
            return [];
        foreach (var topic in sample.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var id = new TopicPartition(topic.Name, partition.Partition);
                if (partition.Leader?.Id is not { } leader || !sample.NextOffsets.ContainsKey(id))
                    continue;
                if (TierReader.FindStatus(sample.Disks.GetValueOrDefault(leader), id) is { } status)
                    statuses[id] = status;
                else if (hasMetadataTopic && !reporters.Contains(leader) && !sample.IsInternal(topic.Name))
                    unreported.Add(id);
            }
        }

        var uploaded = (await reader.ListAsync(unreported, OffsetSpec.LatestTiered, stop)).Where(entry => entry.Value >= 0).ToDictionary();
        List<TopicPartition> tiered = [.. statuses.Keys, .. uploaded.Keys];
        var starts = await reader.ListAsync(tiered, OffsetSpec.EarliestLocal, stop);
        return tiered.ToDictionary(
            id => id,
            id => new TierSample(
                statuses.GetValueOrDefault(id),
                starts.TryGetValue(id, out var start) ? start : null,
                uploaded.TryGetValue(id, out var last) ? TierReader.CountLocalOnly(start, last, sample.NextOffsets[id]) : null
            )
        );
    }

    /// <summary>Adds up the partitions of a topic. Returns null if none of them is tiered.</summary>
    public static TierRow? Total(IEnumerable<TierSample?> partitions)
    {
        var rows = partitions.Select(partition => partition?.ToRow()).ToList();
        if (rows.TrueForAll(row => row is null))
            return null;
        return new(Sum(row => row.RemoteBytes), Sum(row => row.LagBytes), Sum(row => row.LocalOnlyRecords))
        {
            IsPartial = rows.Exists(row => row is null or { RemoteBytes: null }),
        };

        long? Sum(Func<TierRow, long?> value) => rows.OfType<TierRow>().Select(value).OfType<long>().ToList() is { Count: > 0 } known ? known.Sum() : null;
    }

    public TierRow ToRow() => Status is { HasSizes: true } ? new(Status.RemoteBytes, Status.LagBytes, null) : new(null, null, LocalOnlyRecords);
}
