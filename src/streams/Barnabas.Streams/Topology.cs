using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Barnabas.Streams.Nodes;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>
/// A graph of named sources, processors, state stores and sinks. Build it directly, or with the DSL through <see cref="StreamsBuilder"/>. Not thread-safe.
/// </summary>
public sealed class Topology
{
    private readonly Dictionary<string, NodeDefinition> _nodes = new(StringComparer.Ordinal);
    private readonly List<HashSet<string>> _copartitionedSources = [];
    private readonly Dictionary<string, int?> _internalTopics = new(StringComparer.Ordinal);

    internal IReadOnlyDictionary<string, NodeDefinition> Nodes => _nodes;

    internal Dictionary<string, StoreDefinition> Stores { get; } = new(StringComparer.Ordinal);

    /// <summary>The processor instances that are open, in any task of any thread.</summary>
    internal ConcurrentDictionary<object, StreamTask> ProcessorOwners { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether the host has a serializer for a type; null without a host.</summary>
    internal Func<Type, bool>? IsRegistered { get; set; }

    /// <summary>Adds a source node that reads the given topics.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="topics">The topics.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    /// <exception cref="TopologyException">The name or one of the topics is already registered.</exception>
    public Topology AddSource<TKey, TValue>(string name, IReadOnlyList<string> topics, Serde<TKey>? keys = null, Serde<TValue>? values = null) =>
        AddSource(name, topics, new Consumed<TKey, TValue> { Keys = keys, Values = values });

    /// <summary>Adds a source node that reads all current and future topics whose full name matches a pattern.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="pattern">The pattern.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    /// <exception cref="TopologyException">The name or a matching topic is already registered.</exception>
    public Topology AddSource<TKey, TValue>(string name, Regex pattern, Serde<TKey>? keys = null, Serde<TValue>? values = null) =>
        AddSource(name, pattern, new Consumed<TKey, TValue> { Keys = keys, Values = values });

    /// <summary>Adds a source node that reads the given topics with the given options.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="topics">The topics.</param>
    /// <param name="consumed">The source options, or null to use the defaults.</param>
    /// <exception cref="TopologyException">The name or one of the topics is already registered.</exception>
    public Topology AddSource<TKey, TValue>(string name, IReadOnlyList<string> topics, Consumed<TKey, TValue>? consumed)
    {
        ArgumentNullException.ThrowIfNull(topics);
        if (topics.Count == 0)
            throw new TopologyException($"Source {name} must have at least one topic.");
        if (topics.FirstOrDefault(topic => _nodes.Values.Any(node => node.Topics.Contains(topic))) is { } taken)
            throw new TopologyException($"Topic {taken} has already been registered by another source.");
        if (topics.FirstOrDefault(topic => _nodes.Values.Any(node => node.Pattern?.Matches(topic) is true)) is { } matched)
            throw new TopologyException($"Topic {matched} matches a Pattern already registered by another source.");
        return AddSource(name, consumed, topics, null);
    }

    /// <summary>Adds a source node with the given options that reads all current and future topics whose full name matches a pattern.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="pattern">The pattern.</param>
    /// <param name="consumed">The source options, or null to use the defaults.</param>
    /// <exception cref="TopologyException">The name or a matching topic is already registered.</exception>
    public Topology AddSource<TKey, TValue>(string name, Regex pattern, Consumed<TKey, TValue>? consumed)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        var topics = new TopicPattern(pattern);
        if (_nodes.Values.Any(node => node.Topics.Any(topics.Matches)))
            throw new TopologyException($"Pattern {pattern} will match a topic that has already been registered by another source.");
        return AddSource(name, consumed, [], topics);
    }

    /// <summary>Adds a processor node that receives the records of its parents.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="supplier">Creates a processor for each task.</param>
    /// <param name="parents">The names of its parents.</param>
    /// <exception cref="TopologyException">The name is already registered, or a parent does not exist.</exception>
    public Topology AddProcessor<TKeyIn, TValueIn, TKeyOut, TValueOut>(
        string name,
        Func<IProcessor<TKeyIn, TValueIn, TKeyOut, TValueOut>> supplier,
        params IReadOnlyList<string> parents
    )
    {
        ArgumentNullException.ThrowIfNull(supplier);
        return AddProcessor(name, task => task.Claim(supplier(), name), NodeEffect.None, parents);
    }

    internal Topology AddProcessor<TKeyIn, TValueIn, TKeyOut, TValueOut>(
        string name,
        Func<StreamTask, IProcessor<TKeyIn, TValueIn, TKeyOut, TValueOut>> create,
        NodeEffect effect,
        params IReadOnlyList<string> parents
    )
    {
        NodeDefinition? definition = null;
        definition = new NodeDefinition(NodeKind.Processor, name, parents, _ => new ProcessorNode<TKeyIn, TValueIn, TKeyOut, TValueOut>(
            name,
            create,
            definition!.Stores
        ))
        {
            Effect = effect,
        };
        return Add(definition);
    }

    /// <summary>Adds a sink node that writes the records of its parents to a topic.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    /// <param name="parents">The names of its parents.</param>
    /// <exception cref="TopologyException">The name is already registered, or a parent does not exist.</exception>
    public Topology AddSink<TKey, TValue>(string name, string topic, Serde<TKey>? keys, Serde<TValue>? values, params IReadOnlyList<string> parents) =>
        AddSink(name, topic, keys, values, null, parents);

    internal Topology AddSink<TKey, TValue>(
        string name,
        string topic,
        Serde<TKey>? keys,
        Serde<TValue>? values,
        RecordPartitioner<TKey, TValue>? partitioner,
        params IReadOnlyList<string> parents
    )
    {
        var (keysOrOwn, valuesOrOwn) = (keys ?? DefaultSerde<TKey>([topic]), values ?? DefaultSerde<TValue>([topic]));
        return Add(new NodeDefinition(NodeKind.Sink, name, parents, applicationId =>
            {
                var known = NameOf(topic, applicationId);
                return new SinkNode<TKey, TValue>(name, _ => known, keysOrOwn, valuesOrOwn, partitioner);
            }) { SinkTopic = topic });
    }

    /// <summary>Adds a sink node that selects the topic for each record.</summary>
    /// <param name="name">The node's name.</param>
    /// <param name="topicOf">Selects the topic from the key and value.</param>
    /// <param name="produced">The sink options, or null to use the defaults.</param>
    /// <param name="parents">The names of its parents.</param>
    /// <exception cref="TopologyException">The name is already registered, or a parent does not exist.</exception>
    public Topology AddSink<TKey, TValue>(
        string name,
        Func<TKey, TValue, string> topicOf,
        Produced<TKey, TValue>? produced,
        params IReadOnlyList<string> parents
    )
    {
        ArgumentNullException.ThrowIfNull(topicOf);
        var (keys, values) = (produced?.Keys ?? DefaultSerde<TKey>([]), produced?.Values ?? DefaultSerde<TValue>([]));
        var partitioner = produced?.RecordPartitioner ?? WindowBytes.Partitioner<TKey, TValue>(keys);
        return Add(
            new NodeDefinition(NodeKind.Sink, name, parents, _ => new SinkNode<TKey, TValue>(
                name,
                record => record.BypassesFunctions ? null : topicOf(record.Key, record.Value),
                keys,
                values,
                partitioner
            ))
        );
    }

    /// <summary>Adds a state store and connects it to processors.</summary>
    /// <param name="store">The store.</param>
    /// <param name="processors">The names of the processors that use the store.</param>
    /// <exception cref="TopologyException">The store name is already registered, or a processor does not exist.</exception>
    public Topology AddStateStore(StoreBuilder store, params IReadOnlyList<string> processors)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(processors);
        AddStore(store.Definition);
        foreach (var processor in processors)
            Connect(processor, store.Name);
        return this;
    }

    /// <summary>
    /// Adds a global store, of which every instance has a full copy. A processor populates it from a topic, including after a restart. All other processors can
    /// read it without being connected to it.
    /// </summary>
    /// <param name="store">The store. It has no changelog topic.</param>
    /// <param name="source">The name of the node that reads the topic.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="processor">The processor's name.</param>
    /// <param name="supplier">Creates the processor, which is the store's only writer and must not forward records.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    /// <exception cref="TopologyException">A name or the topic is already registered.</exception>
    public Topology AddGlobalStore<TKey, TValue, TKeyOut, TValueOut>(
        StoreBuilder store,
        string source,
        string topic,
        string processor,
        Func<IProcessor<TKey, TValue, TKeyOut, TValueOut>> supplier,
        Serde<TKey>? keys = null,
        Serde<TValue>? values = null
    ) => AddGlobalStore(store, source, topic, new Consumed<TKey, TValue> { Keys = keys, Values = values }, processor, supplier);

    internal Topology AddGlobalStore<TKey, TValue, TKeyOut, TValueOut>(
        StoreBuilder store,
        string source,
        string topic,
        Consumed<TKey, TValue>? consumed,
        string processor,
        Func<IProcessor<TKey, TValue, TKeyOut, TValueOut>> supplier
    )
    {
        ArgumentNullException.ThrowIfNull(store);
        var global = (store with { IsLogged = false, IsCached = false }).Definition;
        global.GlobalTopic = topic;
        AddSource(source, [topic], consumed);
        AddProcessor(processor, supplier, source);
        AddStore(global);
        Connect(processor, global.Name);
        return this;
    }

    /// <summary>Connects a processor to existing state stores.</summary>
    /// <param name="processor">The processor's name.</param>
    /// <param name="stores">The names of the stores.</param>
    /// <exception cref="TopologyException">The processor or a store does not exist.</exception>
    public Topology ConnectProcessorAndStateStores(string processor, params IReadOnlyList<string> stores)
    {
        ArgumentNullException.ThrowIfNull(stores);
        foreach (var store in stores)
            Connect(processor, store);
        return this;
    }

    /// <summary>Describes the topology in the same text format as Kafka Streams for Java.</summary>
    public string Describe() => TopologyText.Write(this);

    internal Topology Add(NodeDefinition node)
    {
        foreach (var parent in node.Parents)
        {
            if (!_nodes.TryGetValue(parent, out var found))
                throw new TopologyException($"Predecessor {parent} of {node.Name} is not added yet.");
            if (found.Kind == NodeKind.Sink)
                throw new TopologyException($"Sink {parent} cannot be used as a parent.");
        }
        return _nodes.TryAdd(node.Name, node) ? this : throw new TopologyException($"Processor {node.Name} is already added.");
    }

    internal void AddStore(StoreDefinition store)
    {
        // The store name is used in a topic name and a directory name.
        if (!StreamsOptions.IsLegalName(store.Name))
            throw new TopologyException($"Store name '{store.Name}' is illegal: {StreamsOptions.LegalNames}.");
        store.CheckSerdes?.Invoke();
        if (!Stores.TryAdd(store.Name, store))
            throw new TopologyException($"StateStore {store.Name} is already added.");
    }

    internal void Connect(string processor, string store)
    {
        if (!_nodes.TryGetValue(processor, out var node) || node.Kind != NodeKind.Processor)
            throw new TopologyException($"Processor {processor} is not added yet.");
        if (!Stores.ContainsKey(store))
            throw new TopologyException($"StateStore {store} is not added yet.");
        node.Use(store);
    }

    /// <summary>Whether any source subscribes by pattern.</summary>
    internal bool HasPatterns => _nodes.Values.Any(node => node.Pattern is not null);

    /// <summary>Resolves the pattern sources against the given topic names.</summary>
    /// <exception cref="TopologyException">Two patterns match the same topic.</exception>
    internal void FindTopics(IReadOnlyCollection<string> topics)
    {
        var sources = _nodes.Values.Where(node => node.Pattern is not null).ToList();
        if (topics.FirstOrDefault(topic => sources.Count(source => source.Pattern!.Matches(topic)) > 1) is { } twice)
            throw new TopologyException($"Topic {twice} is matched by more than one pattern.");
        foreach (var source in sources)
            source.Topics = [.. topics.Where(source.Pattern!.Matches).Order(StringComparer.Ordinal)];
    }

    /// <summary>Registers an internal topic. Its full name is prefixed with the application ID.</summary>
    internal void AddInternalTopic(string topic, int? partitions = null) => _internalTopics[topic] = partitions;

    /// <summary>Replaces all nodes, and removes the internal topics that are no longer read.</summary>
    /// <param name="nodes">The new nodes, in order.</param>
    /// <param name="renamed">Maps the names of co-partitioned sources to their replacements.</param>
    internal void Replace(IReadOnlyCollection<NodeDefinition> nodes, IReadOnlyDictionary<string, string> renamed)
    {
        _nodes.Clear();
        foreach (var node in nodes)
            _nodes.Add(node.Name, node);
        var read = nodes.SelectMany(node => node.Topics).ToHashSet(StringComparer.Ordinal);
        foreach (var topic in _internalTopics.Keys.Where(topic => !read.Contains(topic)).ToList())
            _internalTopics.Remove(topic);
        foreach (var meeting in _copartitionedSources)
        {
            foreach (var source in meeting.Where(renamed.ContainsKey).ToList())
            {
                meeting.Remove(source);
                meeting.Add(renamed[source]);
            }
        }
    }

    /// <summary>The partition count of an internal topic, or null to match the upstream topics.</summary>
    internal int? PartitionsOf(string topic) => _internalTopics[topic];

    internal string NameOf(string topic, string applicationId) => _internalTopics.ContainsKey(topic) ? $"{applicationId}-{topic}" : topic;

    internal bool IsInternal(string topic) => _internalTopics.ContainsKey(topic);

    /// <summary>Whether any join downstream of a node accepts records with null keys.</summary>
    internal bool AcceptsNullKeysDownstream(string name) =>
        _nodes.Values.Any(node =>
            (node.Parents.Contains(name) || node.Topics.Any(topic => IsInternal(topic) && topic == _nodes[name].SinkTopic))
            && (node.TakesNullKeys || AcceptsNullKeysDownstream(node.Name))
        );

    /// <summary>Marks the upstream sources of the given nodes as co-partitioned, as Java does.</summary>
    /// <param name="nodes">The nodes. A null entry is a node whose source Java does not track.</param>
    internal void Copartition(params IEnumerable<string?> nodes) =>
        _copartitionedSources.Add([.. nodes.OfType<string>().SelectMany(SourcesBefore).Select(source => source.Name)]);

    /// <summary>
    /// Returns the groups of co-partitioned topics to send to a streams group coordinator. The order matches Java's, because all members must send the same
    /// topology.
    /// </summary>
    internal IReadOnlyList<IReadOnlyList<string>> CopartitionedTopicGroups(string applicationId)
    {
        var groups = new List<HashSet<string>>();
        var groupOf = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (var meeting in _copartitionedSources)
        {
            var topics = JavaHashOrder.Of(meeting).SelectMany(source => _nodes[source].Topics).Select(topic => NameOf(topic, applicationId)).ToList();
            if (topics.Select(topic => groupOf.GetValueOrDefault(topic)).FirstOrDefault(known => known is not null) is not { } group)
                groups.Add(group = new(StringComparer.Ordinal));
            foreach (var topic in topics)
            {
                group.Add(topic);
                groupOf[topic] = group;
            }
        }
        var size = JavaHashOrder.SmallestTable;
        return
        [
            .. JavaHashOrder
                .Of(
                    [.. groups.Where(group => groupOf.Values.Contains(group))],
                    group => unchecked((int)group.Sum(topic => (long)JavaHashOrder.Hash(topic))),
                    ref size
                )
                .Select(group => JavaHashOrder.Of(group)),
        ];
    }

    /// <summary>Returns the groups of co-partitioned topics, with all joins that share a topic in one group.</summary>
    internal IReadOnlyList<IReadOnlyList<string>> ConnectedTopicGroups(string applicationId)
    {
        var groups = new List<SortedSet<string>>();
        foreach (var meeting in _copartitionedSources)
        {
            var topics = new SortedSet<string>(
                meeting.SelectMany(source => _nodes[source].Topics).Select(topic => NameOf(topic, applicationId)),
                StringComparer.Ordinal
            );
            foreach (var overlapping in groups.FindAll(topics.Overlaps))
            {
                topics.UnionWith(overlapping);
                groups.Remove(overlapping);
            }
            groups.Add(topics);
        }
        return groups.ConvertAll(group => group.ToList());
    }

    /// <summary>The stores that a sub-topology uses.</summary>
    internal IEnumerable<StoreDefinition> StoresOf(Subtopology part) =>
        part.Nodes.SelectMany(node => node.Stores).Distinct(StringComparer.Ordinal).Select(store => Stores[store]);

    /// <summary>The source topics that determine the partitioning of a store.</summary>
    internal IReadOnlyList<string> TopicsFor(string store) =>
        [
            .. _nodes
                .Values.Where(node => node.Stores.Contains(store))
                .SelectMany(node => SourcesBefore(node.Name))
                .SelectMany(source => source.Topics)
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>The source nodes upstream of a node.</summary>
    internal IEnumerable<NodeDefinition> SourcesBefore(string name) =>
        _nodes[name] is { Kind: NodeKind.Source } source ? [source] : _nodes[name].Parents.SelectMany(SourcesBefore).Distinct();

    /// <summary>Creates the default serde of an application's topic, unless the host's producers and handlers use another format for the type.</summary>
    internal Serde<T> RequireUnregistered<T>(Func<Serde<T>> createDefault) =>
        IsRegistered?.Invoke(typeof(T)) is true
            ? throw new TopologyException(
                $"{typeof(T).Name} has a serializer from AddSerializer, AddDeserializer or UseJson, which Streams does not use. "
                    + "Pass a serde in Consumed or Produced."
            )
            : createDefault();

    // The application reads back what it writes to a repartition topic.
    private Serde<T> DefaultSerde<T>(IReadOnlyList<string> topics) => topics.Any(IsInternal) ? Serdes.For<T>() : RequireUnregistered(Serdes.ForTopic<T>);

    private Topology AddSource<TKey, TValue>(string name, Consumed<TKey, TValue>? consumed, IReadOnlyList<string> topics, TopicPattern? pattern)
    {
        var (keys, values) = (consumed?.Keys ?? DefaultSerde<TKey>(topics), consumed?.Values ?? DefaultSerde<TValue>(topics));
        (keys, values) = (keys.CheckReading(), values.CheckReading());
        return Add(
            new NodeDefinition(NodeKind.Source, name, [], _ => new SourceNode<TKey, TValue>(name, keys, values, consumed?.TimestampExtractor))
            {
                Topics = topics,
                Pattern = pattern,
                OffsetReset = consumed?.OffsetReset,
            }
        );
    }

    /// <summary>The longest grace period of the windowed aggregations upstream of a node.</summary>
    /// <exception cref="TopologyException">There is no windowed aggregation upstream.</exception>
    internal TimeSpan GraceOf(string name)
    {
        return Find(name) ?? throw new TopologyException($"UntilWindowCloses requires a windowed aggregation upstream of {name}.");

        TimeSpan? Find(string one)
        {
            if (_nodes[one].Grace is { } grace)
                return grace;
            // The sinks that write an internal topic are upstream of its source.
            var before = _nodes[one]
                .Parents.Concat(
                    _nodes
                        .Values.Where(node => node.SinkTopic is { } topic && IsInternal(topic) && _nodes[one].Topics.Contains(topic))
                        .Select(node => node.Name)
                );
            return before.Select(Find).Max();
        }
    }

    /// <summary>The nearest windowed aggregations that reach a node without a repartition topic.</summary>
    internal IReadOnlyList<string> WindowedAggregationsOf(string name) =>
        _nodes[name].Grace is null ? [.. _nodes[name].Parents.SelectMany(WindowedAggregationsOf).Distinct()] : [name];

    /// <summary>Combines all non-global sub-topologies into one.</summary>
    internal Subtopology Whole() => new(0, [.. Subtopologies().Where(part => !part.IsGlobal).SelectMany(part => part.Nodes)]);

    /// <summary>Combines all global sub-topologies into one, or returns null if there are none.</summary>
    internal Subtopology? Globals() =>
        Subtopologies().Where(part => part.IsGlobal).SelectMany(part => part.Nodes).ToList() is { Count: > 0 } nodes
            ? new(-1, nodes) { IsGlobal = true }
            : null;

    /// <summary>Splits the topology into sub-topologies, which are connected only through topics. They are numbered as in Java.</summary>
    internal IReadOnlyList<Subtopology> Subtopologies()
    {
        var root = _nodes.Keys.ToDictionary(name => name, name => name, StringComparer.Ordinal);
        foreach (var node in _nodes.Values)
        {
            foreach (var parent in node.Parents)
                root[Find(parent)] = Find(node.Name);
        }
        foreach (var users in Stores.Keys.Select(store => _nodes.Values.Where(node => node.Stores.Contains(store)).ToList()))
        {
            foreach (var user in users.Skip(1))
                root[Find(users[0].Name)] = Find(user.Name);
        }
        // In the order in which their first nodes were added.
        return
        [
            .. _nodes.Values.GroupBy(node => Find(node.Name)).Select((nodes, id) => new Subtopology(id, [.. nodes]) { IsGlobal = nodes.Any(HasGlobalStore) }),
        ];

        bool HasGlobalStore(NodeDefinition node) => node.Stores.Any(store => Stores[store].IsGlobal);

        string Find(string name)
        {
            while (root[name] != name)
                name = root[name];
            return name;
        }
    }
}
