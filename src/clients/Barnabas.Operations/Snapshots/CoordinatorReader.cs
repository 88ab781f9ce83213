using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Operations.Snapshots;

/// <summary>Finds the online partitions of the coordinators' topics whose coordinator does not serve, by reading nonexistent state from each.</summary>
internal sealed class CoordinatorReader(AdminClient admin, TimeSpan timeout)
{
    public const string Prefix = "barnabas-health-";

    // Long enough for the loading after a leader change.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private TimeSpan Wait => timeout < MaxWait ? timeout : MaxWait;

    /// <returns>Null if the principal may not describe the groups, and no other coordinator was found to be unavailable.</returns>
    public async Task<IReadOnlyList<PartitionState>?> ReadAsync(ClusterState cluster, CancellationToken stop)
    {
        var probing = Task.WhenAll(
            ProbeAsync(cluster, "__transaction_state", CoordinatorKind.Transaction, stop),
            ProbeAsync(cluster, "__share_group_state", CoordinatorKind.Share, stop)
        );
        var groups = IdsOfOnlinePartitions(cluster, "__consumer_offsets", CoordinatorKind.Group);
        var described = await admin.DescribeClassicGroupsAsync(groups.Keys, timeout: Wait, cancellationToken: stop);
        List<PartitionState> unavailable = [.. Unavailable(groups, described), .. (await probing).SelectMany(partitions => partitions)];
        return unavailable.Count == 0 && described.Values.Any(group => group.Error?.ErrorCode == ErrorCode.GroupAuthorizationFailed) ? null : unavailable;
    }

    private async Task<IEnumerable<PartitionState>> ProbeAsync(ClusterState cluster, string topic, CoordinatorKind kind, CancellationToken stop)
    {
        var ids = IdsOfOnlinePartitions(cluster, topic, kind);
        return Unavailable(ids, await admin.ProbeCoordinatorsAsync(kind, ids.Keys, Wait, stop));
    }

    private static IEnumerable<PartitionState> Unavailable<T>(Dictionary<string, PartitionState> ids, IReadOnlyDictionary<string, Outcome<T>> outcomes) =>
        ids.Where(id => outcomes[id.Key].Error?.ErrorCode == ErrorCode.RequestTimedOut).Select(id => id.Value);

    /// <summary>Finds one ID for each online partition of a coordinator's topic.</summary>
    private static Dictionary<string, PartitionState> IdsOfOnlinePartitions(ClusterState cluster, string topic, CoordinatorKind kind)
    {
        var partitions = cluster.Partitions.Where(partition => partition.Id.Topic == topic).ToList();
        var missing = partitions.Where(cluster.IsOnline).ToDictionary(partition => partition.Id.Partition);
        var ids = new Dictionary<string, PartitionState>();
        // A hundred candidates per partition make it very unlikely that one is missed.
        for (var number = 0; missing.Count > 0 && number < partitions.Count * 100; number++)
        {
            var id = $"{Prefix}{number}";
            if (missing.Remove(JavaHash.PartitionFor(CoordinatorProbe.KeyOf(kind, id), partitions.Count), out var partition))
                ids.Add(id, partition);
        }
        return ids;
    }
}
