using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Computes the target offsets of an offset reset, clamped to each partition's offset range.</summary>
internal sealed class OffsetPlanner(IAdminClient admin, TimeProvider time)
{
    /// <param name="reset">The reset strategy.</param>
    /// <param name="partitions">The partitions to reset.</param>
    /// <param name="committed">The group's committed offsets.</param>
    /// <param name="stop">Cancels the operation.</param>
    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    /// <exception cref="FormatException">The reset selects no partition, or its strategy cannot be applied.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> PlanAsync(
        GroupReset reset,
        IReadOnlyList<TopicPartition> partitions,
        IReadOnlyDictionary<TopicPartition, long> committed,
        CancellationToken stop
    )
    {
        Validate(reset, partitions, committed);
        var confirmed = reset.Confirmed?.ToLookup(row => new TopicPartition(row.Topic, row.Partition), row => row.NewOffset);
        if (confirmed is not null && (reset.Confirmed!.Count != partitions.Count || !partitions.All(confirmed.Contains)))
            throw new FormatException("The partitions have changed since the preview. Preview the reset again.");
        var first = await ListAsync(partitions, OffsetSpec.Earliest, stop);
        var end = await ListAsync(partitions, OffsetSpec.Latest, stop);
        var times = reset.To is ResetTo.Time or ResetTo.Ago
            ? await ListAsync(
                partitions,
                OffsetSpec.ForTimestamp(reset.To == ResetTo.Time ? reset.Number : Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - reset.Number)),
                stop
            )
            : null;
        return partitions.ToDictionary(
            partition => partition,
            partition =>
                Math.Clamp(
                    reset.To switch
                    {
                        _ when confirmed is not null => confirmed[partition].Single(),
                        ResetTo.Earliest => first[partition],
                        ResetTo.Latest => end[partition],
                        ResetTo.Offset => reset.Number,
                        ResetTo.Shift => committed[partition] + Math.Min(reset.Number, end[partition]),
                        // Use the end offset if there is no record at or after the timestamp.
                        _ => times![partition] is >= 0 and var found ? found : end[partition],
                    },
                    first[partition],
                    end[partition]
                )
        );
    }

    private static void Validate(GroupReset reset, IReadOnlyList<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, long> committed)
    {
        if (partitions.Count == 0)
            throw new FormatException(
                reset.Topic is null ? "The group has no matching committed offsets. Enter a topic." : $"Topic {reset.Topic} has no partition {reset.Partition}."
            );
        if (reset is { To: ResetTo.Time or ResetTo.Ago, Number: < 0 })
            throw new FormatException("The timestamp or duration must not be negative.");
        if (reset.Confirmed?.Any(row => row?.Topic is null) == true)
            throw new FormatException("A confirmed offset needs a topic.");
        if (reset.To == ResetTo.Shift && partitions.Where(partition => !committed.ContainsKey(partition)).ToList() is [var missing, ..])
            throw new FormatException($"Cannot shift partition {missing.Partition} of {missing.Topic}, because it has no committed offset.");
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> ListAsync(
        IReadOnlyList<TopicPartition> partitions,
        OffsetSpec spec,
        CancellationToken stop
    ) =>
        (await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => spec), cancellationToken: stop)).ToDictionary(
            listed => listed.Key,
            listed => listed.Value.Value.Offset
        );
}
