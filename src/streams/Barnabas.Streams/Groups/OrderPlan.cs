namespace Barnabas.Streams.Groups;

/// <summary>
/// The sub-topologies whose tasks must advance through time together. A repartition topic mixes the output of several tasks, so one task that runs ahead in a
/// backlog would close the windows behind that topic for the records of all others. Immutable.
/// </summary>
internal sealed class OrderPlan
{
    private readonly HashSet<int> _ordered = [];
    private readonly HashSet<string> _awaitedTopics = new(StringComparer.Ordinal);
    private readonly HashSet<string> _uncachedStores = new(StringComparer.Ordinal);
    private readonly ILookup<int, int> _writers;

    public OrderPlan(Topology topology, IReadOnlyList<Subtopology> parts, StreamsOptions options)
    {
        List<(int Writer, string Topic, int Reader)> all =
        [
            .. from writer in parts
            from topic in writer.Nodes.Select(node => node.SinkTopic).OfType<string>()
            where options.MaxTaskIdle is not null && topology.IsInternal(topic)
            from reader in parts
            where reader.Nodes.Any(node => node.Topics.Contains(topic))
            select (writer.Id, topology.NameOf(topic, options.ApplicationId), reader.Id),
        ];
        // In a cycle, such as that of a foreign-key join, each record would wait for a round trip of the previous one.
        var links = all.FindAll(link => !Reaches(link.Reader, link.Writer, []));
        var awaited = links.FindAll(link => FeedsExpiringStore(link.Reader) || HasExpiringStore(link.Reader) && HasSeveralInputs(link.Reader));
        _ordered.UnionWith(parts.Select(part => part.Id).Where(FeedsExpiringStore).Concat(awaited.Select(link => link.Reader)));
        _awaitedTopics.UnionWith(awaited.Select(link => link.Topic));
        _writers = awaited.ToLookup(link => link.Reader, link => link.Writer);
        var orderedTopics = links.Where(link => HasExpiringStore(link.Reader) || FeedsExpiringStore(link.Reader)).Select(link => link.Topic).ToList();
        var upstream = parts
            .SelectMany(part => part.Nodes)
            .Where(node => node.SinkTopic is { } topic && orderedTopics.Contains(topology.NameOf(topic, options.ApplicationId)))
            .Select(node => node.Name)
            .ToList();
        for (var index = 0; index < upstream.Count; index++)
            upstream.AddRange([.. topology.Nodes[upstream[index]].Parents.Except(upstream)]);
        _uncachedStores.UnionWith(upstream.SelectMany(node => topology.Nodes[node].Stores));

        bool Reaches(int start, int end, HashSet<int> seen) =>
            start == end || seen.Add(start) && all.Exists(link => link.Writer == start && Reaches(link.Reader, end, seen));

        bool FeedsExpiringStore(int part) => links.Exists(link => link.Writer == part && (HasExpiringStore(link.Reader) || FeedsExpiringStore(link.Reader)));

        bool HasExpiringStore(int part) => topology.StoresOf(parts[part]).Any(store => store.Retention is not null || store.HistoryRetention is not null);

        bool HasSeveralInputs(int part) => parts[part].Nodes.Count(node => node.Kind == NodeKind.Source) > 1;
    }

    public bool IsEmpty => _ordered.Count == 0;

    /// <summary>The stores upstream of an ordered topic. Their caches would release the records task by task, instead of in time order.</summary>
    public IReadOnlySet<string> UncachedStores => _uncachedStores;

    /// <summary>Whether a thread merges the input of its tasks of this sub-topology by timestamp.</summary>
    public bool IsOrdered(int part) => _ordered.Contains(part);

    /// <summary>Whether the reader of a repartition topic must not run ahead of the records that are still on their way to it.</summary>
    public bool IsAwaited(string topic) => _awaitedTopics.Contains(topic);

    /// <summary>The sub-topologies that write the awaited topics of a sub-topology.</summary>
    public IEnumerable<int> WritersOf(int part) => _writers[part];
}
