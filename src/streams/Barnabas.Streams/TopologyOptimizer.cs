namespace Barnabas.Streams;

/// <summary>
/// Reduces the number of topics and stores in a topology. It follows Java's algorithm exactly, including its quirks for merged streams, because the topic names
/// depend on it.
/// </summary>
/// <param name="topology">The complete topology.</param>
internal sealed class TopologyOptimizer(Topology topology)
{
    // A placeholder for the source node of a shared repartition topic until that node is created.
    private const string PlaceholderSource = "\0";

    private readonly List<NodeDefinition> _nodes = [.. topology.Nodes.Values];

    /// <summary>Merges the repartition topics downstream of each key-changing node into one.</summary>
    /// <exception cref="TopologyException">The topics cannot be merged. Java rejects the same topologies.</exception>
    public void MergeRepartitions()
    {
        var changers = new OrderedDictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var node in _nodes)
        {
            if (node.Effect == NodeEffect.NewKeys)
                changers[node.Name] = [];
            else if (node.Repartition is not null && ChangerBefore(node) is { } changer)
                changers[changer].Add(node.Name);
        }
        MoveRepartitionsAfterMerges(changers);
        foreach (var (changer, repartitions) in changers)
            if (repartitions.Count > 0)
                Merge(changer, repartitions);
    }

    /// <summary>Rewrites stream self-joins to use a single store.</summary>
    public void RewriteSelfJoins()
    {
        foreach (
            var (merge, join) in _nodes
                .Where(node => node.SelfJoin is not null && node.Origins.Distinct().Count() == 1)
                .Select(node => (node, node.SelfJoin!))
                .ToList()
        )
        {
            _nodes[_nodes.IndexOf(merge)] = join.Node;
            join.Node.Use(join.Store);
            _nodes.RemoveAll(node => join.Nodes.Contains(node.Name));
            foreach (var store in join.Stores)
                topology.Stores.Remove(store);
        }
        topology.Replace(_nodes, new Dictionary<string, string>());
    }

    // Finds the upstream key-changing node, unless a value-changing node follows it.
    private string? ChangerBefore(NodeDefinition repartition)
    {
        var changer = Find(repartition, node => node.Effect == NodeEffect.NewKeys);
        return Find(repartition, node => node.Effect is NodeEffect.NewKeys or NodeEffect.NewValues) == changer ? changer?.Name : null;
    }

    // If streams merge before being repartitioned, one topic after the merge is enough.
    private void MoveRepartitionsAfterMerges(OrderedDictionary<string, List<string>> changers)
    {
        var merges = _nodes
            .Where(node => node.Effect == NodeEffect.Merges)
            .Select(merge =>
                (
                    merge.Name,
                    Changers: changers
                        .Where(one =>
                            one.Value.TrueForAll(repartition => ChildOf(merge.Name, repartition) is not null) && ChildOf(one.Key, merge.Name) is not null
                        )
                        .Select(one => one.Key)
                        .ToList()
                )
            )
            .ToList();
        foreach (var (merge, before) in merges)
            changers[merge] = [.. before.SelectMany(changer => changers[changer]).Distinct()];
        foreach (var changer in merges.SelectMany(merge => merge.Changers))
            changers.Remove(changer);
    }

    private void Merge(string changer, List<string> repartitions)
    {
        var all = repartitions.ConvertAll(name => Named(name).Repartition!);
        foreach (var (name, repartition) in repartitions.Zip(all))
        {
            var child = ChildOf(changer, name)
                ?? throw new TopologyException(
                    $"Cannot merge the repartition topics downstream of {changer}. Disable merge.repartition.topics; Java has the same limitation."
                );
            Move(child, changer, PlaceholderSource);
            var parent = Named(name).Parents[0];
            foreach (var node in _nodes.Where(node => node.Origins.Contains(repartition.Source) || node.Parents.Contains(repartition.Source)).ToList())
                Move(node, repartition.Source, parent);
            _nodes.RemoveAll(node => node.Name == name || node.SinkTopic == repartition.Topic || node.Topics.Contains(repartition.Topic));
        }
        // The shared topic replaces the first one, and its nodes are inserted before all downstream nodes.
        var behind = _nodes
            .Where(node => node.Parents.Contains(PlaceholderSource) || node.Origins.Contains(PlaceholderSource))
            .Select(node => node.Name)
            .ToList();
        topology.Replace(_nodes, new Dictionary<string, string>());
        all[0]
            .CreateFor(
                all[0].Topic,
                changer,
                all.Select(one => one.Keys).FirstOrDefault(keys => keys is not null),
                all.Select(one => one.Values).FirstOrDefault(values => values is not null)
            );
        var made = topology.Nodes.Values.Skip(_nodes.Count).ToList();
        _nodes.InsertRange(_nodes.FindIndex(node => node.Name == changer) + 1, made);
        foreach (var name in behind)
            Move(Named(name), PlaceholderSource, made[^1].Name);
        topology.Replace(_nodes, all.Select(one => one.Source).Distinct().ToDictionary(source => source, _ => made[^1].Name, StringComparer.Ordinal));
    }

    // Changes the parent of a node.
    private void Move(NodeDefinition node, string from, string to)
    {
        _nodes[_nodes.IndexOf(node)] = node with { Parents = Changed(node.Parents), Origins = Changed(node.Origins) };

        IReadOnlyList<string> Changed(IReadOnlyList<string> names) => names.Contains(from) ? [.. names.Where(name => name != from && name != to), to] : names;
    }

    private NodeDefinition Named(string name) => _nodes.Find(node => node.Name == name)!;

    // Finds the child of the parent that is on the path to the descendant.
    private NodeDefinition? ChildOf(string parent, string descendant) => Find(Named(descendant), node => node.Origins.Contains(parent));

    // Searches upstream as Java does: if a node has several parents, the result for the last one wins.
    private NodeDefinition? Find(NodeDefinition start, Func<NodeDefinition, bool> isIt)
    {
        if (isIt(start))
            return start;
        NodeDefinition? found = null;
        foreach (var origin in OriginsOf(start))
        {
            if (isIt(origin))
                return origin;
            found = Find(origin, isIt);
        }
        return found;
    }

    // The sinks that write an internal topic are upstream of its source.
    private IEnumerable<NodeDefinition> OriginsOf(NodeDefinition node) =>
        node.Topics.Count > 0
            ? _nodes.Where(sink => sink.SinkTopic is { } topic && topology.IsInternal(topic) && node.Topics.Contains(topic))
            : node.Origins.Distinct().Where(name => name != PlaceholderSource).Select(Named);
}
