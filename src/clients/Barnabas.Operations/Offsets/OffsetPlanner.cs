using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Offsets;

/// <summary>
/// Computes the target offsets of a reset, for the group tools and the web console. The methods throw <see cref="KafkaException"/> if a partition is offline,
/// or if the cluster rejects a request.
/// </summary>
internal sealed class OffsetPlanner(AdminClient admin, TimeSpan? timeout, CancellationToken stop)
{
    /// <summary>
    /// Returns every partition of the topics that the partitions belong to. A group often has no committed offset in some of them, and would skip their
    /// records if a reset left them out.
    /// </summary>
    public async Task<List<TopicPartition>> ExpandToTopicsAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        if (partitions.Count == 0)
            return [];
        var described = await admin.DescribeTopicsAsync([.. partitions.Select(one => one.Topic).Distinct()], timeout: timeout, cancellationToken: stop);
        return [.. described.SelectMany(topic => topic.Value.Value.Partitions.Select(one => new TopicPartition(topic.Key, one.Partition)))];
    }

    /// <summary>Targets the start, the end or a timestamp. A partition without a record at or after the timestamp gets its end.</summary>
    public async Task<OffsetPlan> SeekAsync(IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec)
    {
        var offsets = await ListAsync(partitions, spec);
        List<TopicPartition> missing = [.. offsets.Where(pair => pair.Value < 0).Select(pair => pair.Key)];
        foreach (var (partition, end) in await ListAsync(missing, OffsetSpec.Latest))
            offsets[partition] = end;
        return new(offsets, [.. missing.Select(partition => (partition, (long?)null))]);
    }

    /// <summary>Targets the committed offsets, and the end of a partition that has none.</summary>
    public async Task<OffsetPlan> KeepAsync(IReadOnlyCollection<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, long> committed)
    {
        var ends = await ListAsync([.. partitions.Where(partition => !committed.ContainsKey(partition))], OffsetSpec.Latest);
        return new(partitions.ToDictionary(partition => partition, partition => committed.TryGetValue(partition, out var kept) ? kept : ends[partition]), []);
    }

    /// <summary>Adds a number to the committed offsets.</summary>
    /// <exception cref="FormatException">A partition has no committed offset.</exception>
    public Task<OffsetPlan> ShiftAsync(IReadOnlyCollection<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, long> committed, long shift) =>
        ClampAsync(
            partitions.ToDictionary(
                partition => partition,
                partition =>
                    committed.TryGetValue(partition, out var offset)
                        ? long.CreateSaturating((Int128)offset + shift)
                        : throw new FormatException($"Cannot shift offset for partition {partition} since there is no current committed offset")
            )
        );

    /// <summary>Targets the given offsets. An offset outside the log moves to its start or end.</summary>
    public async Task<OffsetPlan> ClampAsync(Dictionary<TopicPartition, long> requested)
    {
        var (first, end) = (await ListAsync(requested.Keys, OffsetSpec.Earliest), await ListAsync(requested.Keys, OffsetSpec.Latest));
        var offsets = requested.ToDictionary(pair => pair.Key, pair => Math.Min(Math.Max(pair.Value, first[pair.Key]), end[pair.Key]));
        return new(offsets, [.. requested.Where(pair => pair.Value != offsets[pair.Key]).Select(pair => (pair.Key, (long?)pair.Value))]);
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec) =>
        (await admin.ListOnlineOffsetsAsync(partitions, spec, timeout: timeout, cancellationToken: stop)).ToDictionary(
            pair => pair.Key,
            pair => pair.Value.Value.Offset
        );
}

/// <summary>The result of planning a reset.</summary>
/// <param name="Offsets">The target offsets.</param>
/// <param name="Adjusted">The partitions whose target is outside the log, with the requested offset, or with null if no record has the timestamp.</param>
internal sealed record OffsetPlan(Dictionary<TopicPartition, long> Offsets, IReadOnlyList<(TopicPartition Partition, long? Requested)> Adjusted);
