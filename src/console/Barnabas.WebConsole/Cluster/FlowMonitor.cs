using Barnabas.Client.Admin;
using Barnabas.Operations.Diagnostics;
using Barnabas.Protocol;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Cluster;

/// <summary>
/// Builds the data flow graph of a cluster: the busiest topics with their producers and consumers. The brokers report their busiest clients, and all other
/// traffic is unidentified. Thread-safe.
/// </summary>
internal sealed class FlowMonitor(AdminClient admin)
{
    private const int MaxTopics = 8;
    private const int MaxGroups = 12;
    private const int MaxProducers = 12;
    private const int MaxClientsPerRole = 5;
    private const int MaxParts = 24;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <exception cref="KafkaException">The cluster is unreachable.</exception>
    public async Task<Flow> DrawAsync(ClusterView view, IReadOnlyList<FlowConnector> connectors, CancellationToken stop)
    {
        var fed = connectors.Where(one => one.IsSource).SelectMany(one => one.Topics).ToHashSet(StringComparer.Ordinal);
        var busiest = view
            .Sample.Topics.Values.Where(topic => !view.Sample.IsInternal(topic.Name))
            .Select(topic =>
                (Topic: topic, Row: view.Topic(topic.Name), Read: view.ReadersOf(topic.Name).Sum(group => ReadingOf(view, group, topic.Name).ReadPerSecond))
            )
            .OrderByDescending(one => one.Row.WrittenPerSecond + one.Read)
            .ThenByDescending(one => one.Row.Groups)
            .ThenByDescending(one => one.Row.Records)
            .ThenBy(one => one.Row.Name, StringComparer.Ordinal)
            .ToList();
        // Show idle topics without consumers only if there are no others.
        if (busiest.Exists(IsUsed))
            busiest.RemoveAll(one => !IsUsed(one));
        busiest = busiest[..Math.Min(MaxTopics, busiest.Count)];
        // A broker that cannot be read leaves its traffic unidentified, and the overview names it.
        var brokers = view.Sample.Cluster.Nodes.Where(node => !view.Sample.Cluster.FencedNodes.Contains(node.Id)).ToLookup(node => view.Sample.IsLive(node.Id));
        BrokerEvidence?[] evidence =
        [
            .. await new EvidenceClient(admin, RequestTimeout, _ => { }).ReadAsync(brokers[true], busiest.ConvertAll(one => one.Topic.Name), stop),
            .. brokers[false].Select(_ => (BrokerEvidence?)null),
        ];
        var traffic = EvidenceClient.TrafficOf(evidence, busiest.Select(one => (one.Topic.Name, one.Row.WrittenPerSecond)));
        var (places, streams) = (new List<FlowPlace>(), new List<FlowStream>());
        foreach (var (topic, row, _) in busiest)
        {
            places.Add(
                new FlowPlace(
                    $"topic:{topic.Name}",
                    FlowKind.Topic,
                    topic.Name,
                    row.WrittenPerSecond,
                    null,
                    [.. topic.Partitions.Take(MaxParts).Select(partition => view.WrittenPerSecond(topic.Name, partition.Partition))]
                )
            );
        }
        var shown = busiest.Select(one => one.Topic.Name).ToHashSet(StringComparer.Ordinal);
        var written = traffic.FindAll(one => one.IsProducer);
        foreach (var connector in connectors.Where(one => one.IsSource && one.Topics.Any(shown.Contains)))
            AddSource(connector, shown, written, places, streams);
        AddProducers(written, places, streams);
        var groups = shown
            .SelectMany(view.ReadersOf)
            .Distinct(StringComparer.Ordinal)
            .Select(view.Group)
            .OrderByDescending(group => group.ReadPerSecond)
            .ThenByDescending(group => group.Lag)
            .ThenBy(group => group.Id, StringComparer.Ordinal)
            .Take(MaxGroups)
            .ToList();
        var members = await MembersAsync(groups, stop);
        foreach (var group in groups)
        {
            var sink = connectors.FirstOrDefault(one => !one.IsSource && one.Group == group.Id);
            var id = $"group:{group.Id}";
            places.Add(
                new FlowPlace(
                    id,
                    sink is null ? FlowKind.Group : FlowKind.Sink,
                    sink?.Name ?? group.Id,
                    group.ReadPerSecond,
                    group.Lag,
                    members.GetValueOrDefault(group.Id, [])
                )
                {
                    IsPartial = group.IsPartial,
                }
            );
            streams.AddRange(
                view.ReadingsOf(group.Id)
                    .Where(one => shown.Contains(one.Topic))
                    .Select(one => new FlowStream($"topic:{one.Topic}", id, Math.Round(one.Reading.ReadPerSecond, 1)))
            );
            if (sink?.System is not { } target)
                continue;
            places.Add(new FlowPlace($"target:{sink.Name}", FlowKind.Target, target, group.ReadPerSecond, null, []));
            streams.Add(new FlowStream(id, $"target:{sink.Name}", group.ReadPerSecond));
        }
        var clients = traffic.GroupBy(one => one.IsProducer).SelectMany(role => role.Take(MaxClientsPerRole));
        return new Flow(places, streams, [.. clients.Select(ToClient)], EvidenceClient.IsTrafficComplete(evidence));

        bool IsUsed((TopicDescription Topic, TopicRow Row, double Read) one) =>
            one.Row.WrittenPerSecond > 0 || one.Row.Groups > 0 || fed.Contains(one.Row.Name);
    }

    /// <summary>Adds a source connector, and takes the traffic of its tasks out of <paramref name="written"/>.</summary>
    private static void AddSource(FlowConnector connector, HashSet<string> shown, List<ClientTraffic> written, List<FlowPlace> places, List<FlowStream> streams)
    {
        var (id, prefix) = ($"source:{connector.Name}", $"connector-producer-{connector.Name}-");
        var own = written.FindAll(one =>
            one.Client?.ClientId is { } client && client.StartsWith(prefix, StringComparison.Ordinal) && client[prefix.Length..].All(char.IsAsciiDigit)
        );
        written.RemoveAll(own.Contains);
        var sum = Total(own);
        var isUnknown = own.Count == 0 && written.Exists(one => connector.Topics.Contains(one.Topic));
        places.Add(new FlowPlace(id, FlowKind.Source, connector.Name, sum, null, []) { IsPartial = isUnknown });
        streams.AddRange(
            connector.Topics.Where(shown.Contains).Select(topic => new FlowStream(id, $"topic:{topic}", Total(own.Where(one => one.Topic == topic))))
        );
        if (connector.System is not { } origin)
            return;
        places.Add(new FlowPlace($"origin:{connector.Name}", FlowKind.Origin, origin, sum, null, []) { IsPartial = isUnknown });
        streams.Add(new FlowStream($"origin:{connector.Name}", id, sum));
    }

    private static void AddProducers(List<ClientTraffic> written, List<FlowPlace> places, List<FlowStream> streams)
    {
        var named = written.GroupBy(one => one.Client).OrderByDescending(Total).Take(MaxProducers).Select(same => same.Key).ToHashSet();
        foreach (var producer in written.GroupBy(one => named.Contains(one.Client) ? one.Client : null).OrderByDescending(Total))
        {
            var id = $"producer:{producer.Key}";
            places.Add(
                producer.Key is var (clientId, _, address)
                    ? new FlowPlace(id, FlowKind.Producer, clientId, Total(producer), null, []) { Detail = address }
                    : new FlowPlace(id, FlowKind.Unidentified, "", Total(producer), null, [])
            );
            streams.AddRange(producer.GroupBy(one => one.Topic).Select(topic => new FlowStream(id, $"topic:{topic.Key}", Total(topic))));
        }
    }

    private static double Total(IEnumerable<ClientTraffic> written) => Math.Round(written.Sum(one => one.RecordsPerSecond), 1);

    private static FlowClient ToClient(ClientTraffic one) =>
        new(
            one.Topic,
            one.IsProducer,
            one.Client?.ClientId,
            one.Client?.Principal,
            one.Client?.Address,
            Math.Round(one.IsProducer ? one.RecordsPerSecond : one.BytesPerSecond, 1)
        );

    private static GroupTopicProgress ReadingOf(ClusterView view, string group, string topic) =>
        view.ReadingsOf(group).FirstOrDefault(one => one.Topic == topic).Reading;

    private async Task<IReadOnlyDictionary<string, IReadOnlyList<double>>> MembersAsync(IReadOnlyList<GroupRow> groups, CancellationToken stop)
    {
        var members = new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal);
        foreach (var kind in groups.GroupBy(group => group.Type))
        {
            string[] ids = [.. kind.Select(group => group.Id)];
            if (kind.Key == "streams")
            {
                foreach (var (id, group) in await admin.DescribeStreamsGroupsAsync(ids, cancellationToken: stop))
                    if (group.IsSuccess)
                        members[id] = [.. group.Value.Members.Select(member => (double)member.Assignment.Active.Sum(task => task.Partitions.Count))];
                continue;
            }
            foreach (
                var (id, group) in kind.Key == "share"
                    ? await admin.DescribeShareGroupsAsync(ids, cancellationToken: stop)
                    : await admin.DescribeConsumerGroupsAsync(ids, cancellationToken: stop)
            )
                if (group.IsSuccess)
                    members[id] = [.. group.Value.Members.Select(member => (double)member.Assignment.Count)];
        }
        return members;
    }
}
