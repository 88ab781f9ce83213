using Barnabas.Client.Consumer;
using Barnabas.Streams.Nodes;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>Options for reading source topics.</summary>
public sealed record Consumed<TKey, TValue>
{
    /// <summary>The key serde, or null to use the default for the type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The value serde, or null to use the default for the type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The node name, or null to generate one.</summary>
    public string? Name { get; init; }

    /// <summary>Extracts the event time from the key, value and Kafka timestamp. Null uses the Kafka timestamp. A negative result skips the record.</summary>
    public Func<TKey, TValue, long, long>? TimestampExtractor { get; init; }

    /// <summary>Where to start if there is no committed offset, or null to use <c>auto.offset.reset</c>, which defaults to earliest.</summary>
    public OffsetReset? OffsetReset { get; init; }
}

/// <summary>Options for writing to a sink topic.</summary>
public sealed record Produced<TKey, TValue>
{
    /// <summary>The key serde, or null to use the default for the type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The value serde, or null to use the default for the type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The node name, or null to generate one.</summary>
    public string? Name { get; init; }

    /// <summary>Selects the partition from the key, the value and the partition count. Null partitions by key.</summary>
    public Func<TKey, TValue, int, int>? Partitioner { get; init; }

    internal RecordPartitioner<TKey, TValue>? RecordPartitioner =>
        Partitioner is not { } choose ? null : (record, _) => count => choose(record.Key, record.Value, count);
}

/// <summary>Options for repartitioning a stream through an internal topic.</summary>
public sealed record Repartitioned<TKey, TValue>
{
    /// <summary>The key serde, or null to use the default for the type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The value serde, or null to use the default for the type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The base name of the repartition topic, or null to generate one.</summary>
    public string? Name { get; init; }

    /// <summary>The number of partitions, or null to match the upstream topics.</summary>
    public int? PartitionCount { get; init; }

    /// <summary>Selects the partition from the key, the value and the partition count. Null partitions by key.</summary>
    public Func<TKey, TValue, int, int>? Partitioner { get; init; }

    internal RecordPartitioner<TKey, TValue>? RecordPartitioner =>
        Partitioner is not { } choose ? null : (record, _) => count => choose(record.Key, record.Value, count);
}

/// <summary>Options for grouping records by key.</summary>
public sealed record Grouped<TKey, TValue>
{
    /// <summary>The key serde, or null to use the default for the type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The value serde, or null to use the default for the type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The base name of the repartition topic, if one is needed. Null generates a name.</summary>
    public string? Name { get; init; }
}

/// <summary>Options for the state store of a table.</summary>
public sealed record Materialized<TKey, TValue>
{
    /// <summary>The store name for interactive queries, or null to generate one.</summary>
    public string? Name { get; init; }

    /// <summary>The key serde, or null to use the default for the type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The value serde, or null to use the default for the type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>Whether the store has a changelog topic from which it can be restored.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>Whether updates are cached until a commit, so that only the latest update of each key is forwarded.</summary>
    public bool IsCached { get; init; } = true;

    /// <summary>The configuration of the changelog topic, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether the store is kept in memory, regardless of <see cref="StreamsOptions.StoreEngine"/>.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>How long windows are retained, or null to retain them until they close.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>
    /// The history retention of a versioned table (KIP-889), measured from its latest record, or null for an unversioned table. Stream-table joins look up a
    /// versioned table as of each record's timestamp, and out-of-order updates do not overwrite newer results (KIP-914). Not supported for windowed or global
    /// tables.
    /// </summary>
    public TimeSpan? HistoryRetention { get; init; }

    /// <summary>Whether the table is materialized even if no operator needs its store.</summary>
    internal bool ForcesMaterialization => Name is not null || HistoryRetention is not null;

    /// <summary>Applies these options to a store definition.</summary>
    internal void ApplyTo(StoreDefinition store)
    {
        (store.IsLogged, store.TopicProperties, store.IsInMemory) = (IsLogged, TopicProperties, IsInMemory);
        store.IsCached &= IsCached;
    }
}

/// <summary>Options for a stream-stream join.</summary>
public sealed record StreamJoined<TKey, TValue, TOther>
{
    /// <summary>The key serde, or null to use the default for the type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The value serde of this stream, or null to use the default for the type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The value serde of the other stream, or null to use the default for the type.</summary>
    public Serde<TOther>? OtherValues { get; init; }

    /// <summary>The name prefix of the nodes and repartition topics, or null to generate names.</summary>
    public string? Name { get; init; }

    /// <summary>The name prefix of the stores, or null to generate names.</summary>
    public string? StoreName { get; init; }

    /// <summary>Whether the stores have changelog topics from which they can be restored.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>The configuration of the changelog topics, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();
}
