using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Snapshots;

/// <summary>Reads the state of tiered partitions (KIP-405). Only Barnabas reports a <see cref="TierStatus"/>; Apache Kafka reports offsets.</summary>
internal sealed class TierReader(AdminClient admin, TimeSpan? timeout)
{
    /// <summary>The topic with the list of remote segments. Brokers do not mark it as internal.</summary>
    public const string MetadataTopic = "__remote_log_metadata";

    /// <summary>Returns the status in the log directories of a partition's leader, or null if there is none.</summary>
    public static TierStatus? FindStatus(IReadOnlyDictionary<string, LogDirectory>? directories, TopicPartition partition) =>
        directories?.Values.Select(directory => directory.Replicas.GetValueOrDefault(partition)?.Tiers).FirstOrDefault(status => status is not null);

    /// <summary>Returns the snapshot with <see cref="PartitionState.LocalOnlyRecords"/> for the tiered partitions without a status.</summary>
    public async Task<ClusterState> AddOffsetsAsync(ClusterState cluster, CancellationToken stop)
    {
        var unreported = cluster.Partitions.Where(partition => partition is { IsTiered: true, Tiers: null } && cluster.IsOnline(partition));
        var counts = await CountLocalOnlyAsync([.. unreported.Select(partition => partition.Id)], stop);
        return cluster with
        {
            Partitions = [.. cluster.Partitions.Select(one => counts.TryGetValue(one.Id, out var count) ? one with { LocalOnlyRecords = count } : one)],
        };
    }

    /// <summary>Returns the offsets of the partitions whose leader responds and supports the specification. An offset is -1 if there is none.</summary>
    public async Task<Dictionary<TopicPartition, long>> ListAsync(IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec, CancellationToken stop)
    {
        if (partitions.Count == 0)
            return [];
        var offsets = await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => spec), timeout: timeout, cancellationToken: stop);
        return offsets.Where(entry => entry.Value.IsSuccess).ToDictionary(entry => entry.Key, entry => entry.Value.Value.Offset);
    }

    private async Task<Dictionary<TopicPartition, long>> CountLocalOnlyAsync(List<TopicPartition> partitions, CancellationToken stop)
    {
        var tiered = await ListAsync(partitions, OffsetSpec.LatestTiered, stop);
        var starts = await ListAsync(tiered.Keys, OffsetSpec.EarliestLocal, stop);
        var ends = await ListAsync(starts.Keys, OffsetSpec.Latest, stop);
        return ends.ToDictionary(end => end.Key, end => CountLocalOnly(starts[end.Key], tiered[end.Key], end.Value));
    }

    /// <summary>Counts the records that are not in remote storage. They include the active segment, so they are an upper bound of the lag.</summary>
    public static long CountLocalOnly(long localStartOffset, long latestTieredOffset, long endOffset) =>
        Math.Max(0, endOffset - Math.Max(localStartOffset, latestTieredOffset + 1));
}
