using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Snapshots;

/// <summary>Finds the online partitions of the offsets topic whose group coordinator is not loaded, by describing a nonexistent group of each.</summary>
internal sealed class CoordinatorReader(AdminClient admin, TimeSpan timeout)
{
    public const string Prefix = "barnabas-health-";

    // Long enough for the loading after a leader change.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    /// <returns>Null if the principal may not describe the groups.</returns>
    public async Task<IReadOnlyList<PartitionState>?> ReadAsync(ClusterState cluster, CancellationToken stop)
    {
        var partitions = cluster.Partitions.Where(partition => partition.Id.Topic == "__consumer_offsets").ToDictionary(partition => partition.Id.Partition);
        // Names that differ only in a consecutive last character have consecutive hash codes, so they cover all partitions.
        var groups = Enumerable
            .Range('0', partitions.Count)
            .Select(last => Prefix + (char)last)
            .ToDictionary(group => group, group => partitions[JavaHash.PartitionFor(group, partitions.Count)]);
        var online = groups.Keys.Where(group => cluster.IsOnline(groups[group])).ToList();
        var described = await admin.DescribeClassicGroupsAsync(online, timeout: timeout < MaxWait ? timeout : MaxWait, cancellationToken: stop);
        if (described.Values.Any(group => group.Error?.ErrorCode == ErrorCode.GroupAuthorizationFailed))
            return null;
        return [.. online.Where(group => described[group].Error?.ErrorCode == ErrorCode.RequestTimedOut).Select(group => groups[group])];
    }
}
