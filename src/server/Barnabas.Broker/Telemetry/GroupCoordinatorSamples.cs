using Barnabas.Coordination.Groups;
using static Barnabas.Broker.Telemetry.MetricSample;

namespace Barnabas.Broker.Telemetry;

/// <summary>Computes Kafka's group-coordinator-metrics and GroupMetadataManager metrics.</summary>
internal static class GroupCoordinatorSamples
{
    private const string Prefix = "kafka_server_group_coordinator_metrics_";
    private const string ManagerPrefix = "kafka_coordinator_group_groupmetadatamanager_";

    private static readonly (GroupType Type, string[] States)[] StatesByType =
    [
        (GroupType.Classic, ["Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"]),
        (GroupType.Consumer, ["Empty", "Assigning", "Reconciling", "Stable"]),
        (GroupType.Share, ["Empty", "Stable"]),
        (GroupType.Streams, ["Empty", "NotReady", "Assigning", "Reconciling", "Stable"]),
    ];

    public static MetricSample[] OfEvents(GroupCounters counters) =>
        [
            Counter(Prefix + "offset_commit_count", "Offset commits, one per partition.", counters.OffsetCommits),
            Counter(Prefix + "offset_expiration_count", "Expired offsets.", counters.OffsetExpirations),
            Counter(Prefix + "group_completed_rebalance_count", "Completed rebalances of classic groups.", counters.RebalancesOf(GroupType.Classic)),
            Counter(Prefix + "consumer_group_rebalance_count", "New epochs of consumer groups.", counters.RebalancesOf(GroupType.Consumer)),
            Counter(Prefix + "share_group_rebalance_count", "New epochs of share groups.", counters.RebalancesOf(GroupType.Share)),
            Counter(Prefix + "streams_group_rebalance_count", "New epochs of streams groups.", counters.RebalancesOf(GroupType.Streams)),
        ];

    public static IEnumerable<MetricSample> OfGroups(IReadOnlyList<GroupSummary> groups)
    {
        yield return Gauge(ManagerPrefix + "numoffsets", "Stored offsets of all groups.", groups.Sum(group => (long)group.OffsetCount));
        yield return Gauge(ManagerPrefix + "numgroups", "Classic groups.", groups.Count(group => group.Type == GroupType.Classic));
        foreach (var (type, states) in StatesByType)
        {
            var protocol = GroupTypes.NameOf(type);
            var counts = groups.Where(group => group.Type == type).CountBy(group => group.State).ToDictionary();
            yield return Gauge(Prefix + "group_count", "Groups that this broker coordinates.", counts.Values.Sum(), ("protocol", protocol));
            foreach (var state in states)
            {
                var count = counts.GetValueOrDefault(state);
                yield return type == GroupType.Classic
                    ? Gauge($"{ManagerPrefix}numgroups{state.ToLowerInvariant()}", $"Classic groups in the state {state}.", count)
                    : Gauge($"{Prefix}{protocol}_group_count", $"Groups of the {protocol} protocol, by state.", count, ("state", state));
            }
        }
    }
}
