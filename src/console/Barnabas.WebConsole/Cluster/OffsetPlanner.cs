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
    public async Task<IReadOnlyDictionary<TopicPartition, long>> PlanAsync(
        GroupReset reset,
        IReadOnlyList<TopicPartition> partitions,
        IReadOnlyDictionary<TopicPartition, long> committed,
        CancellationToken stop
    )
    {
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
                        ResetTo.Earliest => first[partition],
                        ResetTo.Latest => end[partition],
                        ResetTo.Offset => reset.Number,
                        ResetTo.Shift => committed.GetValueOrDefault(partition, first[partition]) + reset.Number,
                        // Use the end offset if there is no record at or after the timestamp.
                        _ => times![partition] is >= 0 and var found ? found : end[partition],
                    },
                    first[partition],
                    end[partition]
                )
        );
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> ListAsync(
        IReadOnlyList<TopicPartition> partitions,
        OffsetSpec spec,
        CancellationToken stop
    ) =>
        partitions.Count == 0
            ? new Dictionary<TopicPartition, long>()
            : (await admin.ListOffsetsAsync(partitions.ToDictionary(partition => partition, _ => spec), cancellationToken: stop)).ToDictionary(
                listed => listed.Key,
                listed => listed.Value.Value.Offset
            );
}
