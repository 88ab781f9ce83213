using System.Globalization;
using Barnabas.Operations.Snapshots;

namespace Barnabas.Operations.Planning;

/// <summary>
/// The configuration changes that throttle exactly the given moves, and leave the throttles of other tools intact. Performs no I/O.
/// <para>
/// Ownership is stored in the cluster, so that any later run can clean up after a killed one. A throttled replica list has the form
/// <c>FOREIGN...,M:M,M:BROKER...,OWN...</c>, in which M is a partition number that cannot exist. Each <c>M:BROKER</c> names a broker whose rate is ours.
/// </para>
/// </summary>
/// <param name="Topics">The new lists of the topics that change.</param>
/// <param name="SetRates">The brokers that get the rate.</param>
/// <param name="ClearRates">The brokers whose rate is deleted.</param>
/// <param name="ForeignRates">The brokers that take part in a move but keep a rate that another tool set.</param>
internal sealed record ThrottlePlan(
    IReadOnlyDictionary<string, TopicThrottle> Topics,
    IReadOnlyList<int> SetRates,
    IReadOnlyList<int> ClearRates,
    IReadOnlyList<int> ForeignRates
)
{
    private const string MarkerPrefix = "2147483647:";
    private const string Separator = MarkerPrefix + "2147483647";

    /// <summary>Whether the partition's throttle was set by one of these plans.</summary>
    public static bool Owns(ClusterState cluster, PartitionState partition) =>
        cluster.Throttles.TryGetValue(partition.Id.Topic, out var throttle)
        && OwnEntries(throttle).Intersect(partition.Replicas.Select(id => Entry(partition, id))).Any();

    /// <summary>Plans the changes.</summary>
    /// <param name="cluster">The current state.</param>
    /// <param name="moves">The moves to throttle, planned or in progress. If empty, the plan removes our throttles.</param>
    /// <param name="knownRates">The brokers whose rate this run has set. Their markers are lost if a topic is deleted.</param>
    public static ThrottlePlan Create(ClusterState cluster, IEnumerable<PartitionMove> moves, IEnumerable<int> knownRates)
    {
        var marked =
            from entry in cluster.Throttles.Values.SelectMany(OwnEntries).Distinct()
            join id in cluster.Brokers.Keys on entry equals Marker(id)
            select id;
        var owned = marked.Union(knownRates).Order().ToList();
        var copying = moves.Where(move => Destinations(move).Any()).ToLookup(move => move.Partition.Id.Topic);
        var involved = copying
            .SelectMany(topic => topic)
            .SelectMany(move => Sources(move).Concat(move.Replicas))
            .Distinct()
            .Where(cluster.IsLive)
            .Order()
            .ToList();
        var foreign = involved.FindAll(id => cluster.Brokers[id].HasThrottleRate && !owned.Contains(id));
        var set = involved.Except(foreign).ToList();

        // A rate stays, with its marker, while its broker is down or another tool's throttled reassignment depends on it.
        var shared = cluster
            .Partitions.Where(partition => partition.IsReassigning && cluster.Throttles.ContainsKey(partition.Id.Topic) && !Owns(cluster, partition))
            .SelectMany(partition => partition.Replicas)
            .ToHashSet();
        var deferred = owned.FindAll(id => cluster.Brokers.ContainsKey(id) && (!cluster.IsLive(id) || shared.Contains(id)));

        var topics = new Dictionary<string, TopicThrottle>();
        foreach (var topic in cluster.Throttles.Where(pair => OwnEntries(pair.Value).Any()).Select(pair => pair.Key).Union(copying.Select(group => group.Key)))
        {
            var current = cluster.Throttles.GetValueOrDefault(topic, TopicThrottle.None);
            var markers = (copying.Contains(topic) ? set.Union(deferred) : deferred).Select(Marker).ToList();
            var next = new TopicThrottle(
                Merge(current.Leaders, [.. markers, .. copying[topic].SelectMany(Sources, (move, id) => Entry(move.Partition, id))]),
                Merge(current.Followers, [.. markers, .. copying[topic].SelectMany(Destinations, (move, id) => Entry(move.Partition, id))])
            );
            if (next != current)
                topics[topic] = next;
        }
        return new(topics, set, [.. owned.Except(set).Except(deferred)], foreign);
    }

    private static IEnumerable<int> Sources(PartitionMove move) => move.Partition.Replicas.Except(move.Partition.Adding);

    private static IEnumerable<int> Destinations(PartitionMove move) => move.Replicas.Except(Sources(move));

    private static string Entry(PartitionState partition, int brokerId) => string.Create(CultureInfo.InvariantCulture, $"{partition.Id.Partition}:{brokerId}");

    private static string Marker(int brokerId) => MarkerPrefix + brokerId.ToString(CultureInfo.InvariantCulture);

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static IEnumerable<string> OwnEntries(TopicThrottle throttle) =>
        new[] { throttle.Leaders, throttle.Followers }.SelectMany(list => Split(list).SkipWhile(entry => entry != Separator));

    private static string Merge(string list, List<string> own)
    {
        var foreign = Split(list).TakeWhile(entry => entry != Separator).ToList();
        return string.Join(',', own.Count == 0 || foreign is ["*"] ? foreign : foreign.Append(Separator).Union(own));
    }
}
