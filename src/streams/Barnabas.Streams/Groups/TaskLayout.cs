using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Streams.Groups;

/// <summary>Identifies a task by its sub-topology and partition number.</summary>
internal readonly record struct TaskId(int Part, int Partition)
{
    /// <summary>The task ID in the format of the group protocol.</summary>
    public (string Subtopology, int Partition) OnWire => (Part.ToString(CultureInfo.InvariantCulture), Partition);

    /// <summary>Parses a name such as <c>0_12</c>; null for any other text.</summary>
    public static TaskId? TryParse(string name) =>
        name.Split('_') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var part)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            ? new(part, partition)
            : null;

    public static IEnumerable<TaskId> Of(string subtopology, IEnumerable<int> partitions) =>
        partitions.Select(partition => new TaskId(int.Parse(subtopology, CultureInfo.InvariantCulture), partition));
}

/// <summary>Maps topic partitions to tasks, using the full topic names in the cluster. Thread-safe.</summary>
internal sealed class TaskLayout
{
    private readonly Topology _topology;
    private readonly HashSet<string> _repartitionTopics = new(StringComparer.Ordinal);
    private readonly List<(int Part, NodeDefinition Source)> _patterns = [];

    // Topics that match a pattern are added when they are first seen.
    private readonly ConcurrentDictionary<string, (int Part, NodeDefinition Source)> _readers = new(StringComparer.Ordinal);

    public TaskLayout(Topology topology, string applicationId)
    {
        (_topology, Parts) = (topology, topology.Subtopologies());
        foreach (var (part, node) in Parts.Where(part => !part.IsGlobal).SelectMany(part => part.Nodes.Select(node => (part.Id, node))))
        {
            if (node.Pattern is not null)
                _patterns.Add((part, node));
            foreach (var topic in node.Pattern is null ? node.Topics : [])
            {
                _readers[topology.NameOf(topic, applicationId)] = (part, node);
                if (topology.IsInternal(topic))
                    _repartitionTopics.Add(topology.NameOf(topic, applicationId));
            }
        }
        NamedTopics = [.. _readers.Keys.Order(StringComparer.Ordinal)];
        Sources =
        [
            .. _readers
                .Select(one => $"{one.Value.Part}:{one.Key}")
                .Concat(_patterns.Select(one => $"{one.Part}~{one.Source.Pattern!.Part}"))
                .Order(StringComparer.Ordinal),
        ];
        if (_patterns.Count > 0)
            Pattern = TopicPattern.Whole([.. NamedTopics.Select(Regex.Escape), .. _patterns.Select(one => one.Source.Pattern!.Part)]);
    }

    public IReadOnlyList<Subtopology> Parts { get; }

    /// <summary>The topics that tasks read by name.</summary>
    public IReadOnlyList<string> NamedTopics { get; }

    /// <summary>Each topic and pattern with the sub-topology that reads it. Topologies with equal lists have the same tasks.</summary>
    public IReadOnlyList<string> Sources { get; }

    /// <summary>A regex that matches all input topics, or null if no source uses a pattern.</summary>
    public Regex? Pattern { get; }

    /// <exception cref="TopologyException">No source reads its topic.</exception>
    public TaskId TaskOf(TopicPartition partition) => new(PartOf(partition.Topic), partition.Partition);

    /// <exception cref="TopologyException">No source reads it.</exception>
    public int PartOf(string topic) => ReaderOf(topic).Part;

    public bool Reads(string topic) => _readers.ContainsKey(topic) || _patterns.Exists(one => one.Source.Pattern!.Matches(topic));

    public bool IsRepartitionTopic(string topic) => _repartitionTopics.Contains(topic);

    /// <summary>Whether the sub-topology has stores that a standby task can replicate.</summary>
    public bool IsStateful(int part) => _topology.StoresOf(Parts[part]).Any(store => store.IsRestored);

    /// <summary>The offset reset policy for a topic without a committed offset, or null to use <c>auto.offset.reset</c>.</summary>
    public OffsetReset? OffsetResetOf(string topic) => IsRepartitionTopic(topic) ? OffsetReset.Earliest : ReaderOf(topic).Source.OffsetReset;

    private (int Part, NodeDefinition Source) ReaderOf(string topic) => _readers.TryGetValue(topic, out var known) ? known : Match(topic);

    private (int Part, NodeDefinition Source) Match(string topic) =>
        _patterns.FindIndex(one => one.Source.Pattern!.Matches(topic)) is >= 0 and var index
            ? _readers[topic] = _patterns[index]
            : throw new TopologyException($"Another member of the group reads {topic}, and this instance does not: all instances need the same topology.");
}
