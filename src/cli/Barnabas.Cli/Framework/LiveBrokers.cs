using Barnabas.Client.Admin;

namespace Barnabas.Cli.Framework;

/// <summary>Lists live brokers, so that tools do not block on requests to offline ones.</summary>
internal static class LiveBrokers
{
    public static async Task<HashSet<int>> LiveBrokersAsync(this AdminClient admin, CancellationToken stop) =>
        [.. (await admin.DescribeClusterAsync(cancellationToken: stop)).Nodes.Select(node => node.Id)];
}
