using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Executing;

/// <summary>Reassignment progress, estimated from replica log sizes.</summary>
/// <param name="Moving">The number of replicas still being copied.</param>
/// <param name="CopiedBytes">The bytes copied so far.</param>
/// <param name="AllBytes">The total bytes to copy.</param>
internal sealed record MoveProgress(int Moving, long CopiedBytes, long AllBytes)
{
    private const double BytesPerMegabyte = 1024 * 1024;

    public static async Task<MoveProgress> ReadAsync(
        AdminClient admin,
        IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> requested,
        CancellationToken stop
    )
    {
        var moving = await admin.ListPartitionReassignmentsAsync([.. requested.Keys], cancellationToken: stop);
        var live = await admin.LiveBrokersAsync(stop);
        var brokers = requested.Values.SelectMany(replicas => replicas).Concat(moving.Values.SelectMany(m => m.Replicas)).Intersect(live).ToList();
        var replicas = (
            from broker in await admin.DescribeLogDirsAsync(brokers, cancellationToken: stop)
            where broker.Value.Error is null
            from directory in broker.Value.Value.Values
            from replica in directory.Replicas
            select (Broker: broker.Key, Partition: replica.Key, replica.Value.IsFuture, Size: replica.Value.SizeInBytes)
        ).ToLookup(r => r.Partition);
        var (count, copied, all) = (0, 0L, 0L);
        foreach (var partition in requested.Keys)
        {
            var whole = replicas[partition].Where(r => !r.IsFuture).Select(r => r.Size).DefaultIfEmpty().Max();
            var adding = moving.TryGetValue(partition, out var reassignment) ? reassignment.AddingReplicas : [];
            var sizes = adding
                .Select(broker => replicas[partition].FirstOrDefault(r => r.Broker == broker && !r.IsFuture).Size)
                .Concat(replicas[partition].Where(r => r.IsFuture).Select(r => r.Size))
                .ToList();
            // A reassignment that only removes replicas copies nothing but still counts as in progress.
            count += Math.Max(sizes.Count, reassignment is null ? 0 : 1);
            copied += sizes.Sum(size => Math.Min(size, whole));
            all += whole * sizes.Count;
        }

        return new MoveProgress(count, copied, all);
    }

    public override string ToString() =>
        $"{CopiedBytes / BytesPerMegabyte:N0} of {AllBytes / BytesPerMegabyte:N0} MB copied, replicas in progress: {Moving:N0}";
}
