using System.Text;

namespace Barnabas.Streams;

/// <summary>
/// Formats a topology description exactly as Java does, because users compare these texts and tools parse them. Nodes are sorted by the size of their
/// downstream graph, and Java's hash table order is reproduced where it affects the result.
/// </summary>
internal static class TopologyText
{
    public static string Write(Topology topology)
    {
        var text = new StringBuilder("Topologies:\n ");
        foreach (var part in topology.Subtopologies())
            Write(text, part);
        return text.ToString();
    }

    private static void Write(StringBuilder text, Subtopology part)
    {
        var nodes = JavaHashOrder
            .Of(JavaHashOrder.Of(part.Nodes.Select(node => node.Name)))
            .Select(name => new Entry(part.Nodes.First(node => node.Name == name)))
            .ToList();
        var byName = nodes.ToDictionary(node => node.Definition.Name, StringComparer.Ordinal);
        foreach (var node in nodes)
        {
            foreach (var parent in node.Definition.Parents.Select(name => byName[name]))
            {
                node.Parents.Add(parent);
                parent.Children.Add(node);
                parent.Grow(node.Size);
            }
        }
        text.Append($"  Sub-topology: {part.Id}{(part.IsGlobal ? " for global store (will not generate tasks)" : "")}\n");
        foreach (
            var node in nodes
                .Where(node => node.Definition.Kind == NodeKind.Source)
                .Concat(nodes.Where(node => node.Definition.Kind != NodeKind.Source))
                .Order()
        )
            text.Append($"    {node}\n");
        if (!part.IsGlobal)
            text.Append('\n');
    }

    private sealed class Entry(NodeDefinition definition) : IComparable<Entry>
    {
        public NodeDefinition Definition => definition;

        public SortedSet<Entry> Parents { get; } = [];

        public SortedSet<Entry> Children { get; } = [];

        public int Size { get; private set; } = 1;

        public void Grow(int by)
        {
            Size += by;
            foreach (var parent in Parents)
                parent.Grow(by);
        }

        public int CompareTo(Entry? other) =>
            ReferenceEquals(this, other) ? 0
            : Size != other!.Size ? other.Size - Size
            : string.CompareOrdinal(Definition.Name, other.Definition.Name);

        public override string ToString() =>
            definition.Kind switch
            {
                NodeKind.Source => $"Source: {definition.Name} (topics: {definition.Pattern?.Text ?? $"[{string.Join(", ", definition.Topics)}]"})\n"
                    + $"      --> {Names(Children)}",
                NodeKind.Sink => $"Sink: {definition.Name} ({(definition.SinkTopic is { } topic ? $"topic: {topic}" : "extractor class: the program's own")})\n"
                    + $"      <-- {Names(Parents)}",
                _ =>
                    $"Processor: {definition.Name} (stores: [{string.Join(", ", definition.Stores)}])\n      --> {Names(Children)}\n      <-- {Names(Parents)}",
            };

        private static string Names(IEnumerable<Entry> nodes) =>
            string.Join(", ", nodes.Select(node => node.Definition.Name)) is { Length: > 0 } names ? names : "none";
    }
}

/// <summary>Reproduces the iteration order of Java's hash tables.</summary>
internal static class JavaHashOrder
{
    public const int SmallestTable = 16;

    /// <param name="names">The strings, in insertion order.</param>
    public static IReadOnlyList<string> Of(IEnumerable<string> names)
    {
        var size = SmallestTable;
        return Of([.. names], Hash, ref size);
    }

    /// <param name="keys">The keys, in insertion order.</param>
    /// <param name="hash">Computes the Java hash code of a key.</param>
    /// <param name="size">The table capacity, which does not shrink when the table is cleared.</param>
    public static IReadOnlyList<T> Of<T>(IReadOnlyCollection<T> keys, Func<T, int> hash, ref int size)
    {
        // It doubles when it is more than three quarters full.
        while (keys.Count > size * 3 / 4)
            size *= 2;
        var mask = size - 1;
        return [.. keys.OrderBy(key => Spread(hash(key)) & mask)];
    }

    /// <summary>Computes Java's <c>String.hashCode</c>.</summary>
    public static int Hash(string text) => text.Aggregate(0, (hash, letter) => unchecked(hash * 31 + letter));

    private static int Spread(int hash) => hash ^ (hash >>> 16);
}
