using System.Globalization;
using Barnabas.Client.Admin;

namespace Barnabas.Operations;

/// <summary>Lists live brokers, so that tools do not block on requests to offline ones.</summary>
internal static class LiveBrokers
{
    public static async Task<HashSet<int>> LiveBrokersAsync(this AdminClient admin, CancellationToken stop) =>
        [.. (await admin.DescribeClusterAsync(cancellationToken: stop)).Nodes.Select(node => node.Id)];

    /// <summary>
    /// Alters broker configs, skipping offline brokers so that replicas can still be moved off them. An offline broker cannot accept the change and has no
    /// traffic to throttle.
    /// </summary>
    public static async Task AlterLiveBrokersAsync(this AdminClient admin, IEnumerable<int> ids, IReadOnlyList<AlterConfig> changes, CancellationToken stop)
    {
        var brokers = ids.Intersect(await admin.LiveBrokersAsync(stop))
            .Select(broker => new ConfigResource(ConfigResourceType.Broker, broker.ToString(CultureInfo.InvariantCulture)));
        foreach (var (broker, outcome) in await admin.IncrementalAlterConfigsAsync(brokers.ToDictionary(r => r, _ => changes), cancellationToken: stop))
        {
            if (!outcome.IsSuccess && !(await admin.LiveBrokersAsync(stop)).Contains(int.Parse(broker.Name, CultureInfo.InvariantCulture)))
                continue;
            _ = outcome.Value;
        }
    }
}
