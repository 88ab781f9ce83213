using Barnabas.Client.Consumer;
using Barnabas.Streams.Nodes;
using Barnabas.Streams.State;

namespace Barnabas.Streams;

/// <summary>How topics are read.</summary>
public sealed record Consumed<TKey, TValue>
{
    /// <summary>The bytes of keys; null to take those of their type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The bytes of values; null to take those of their type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The name of the node; null for one that is made up.</summary>
    public string? Name { get; init; }

    /// <summary>When a record is from, by key, value and the time that it has in Kafka; null for that time. A negative answer skips the record.</summary>
    public Func<TKey, TValue, long, long>? TimestampExtractor { get; init; }

    /// <summary>Where to start without a committed offset; null to go by <c>auto.offset.reset</c>, which is earliest unless it is set.</summary>
    public OffsetReset? OffsetReset { get; init; }
}

/// <summary>How a topic is written.</summary>
public sealed record Produced<TKey, TValue>
{
    /// <summary>The bytes of keys; null to take those of their type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The bytes of values; null to take those of their type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The name of the node; null for one that is made up.</summary>
    public string? Name { get; init; }

    /// <summary>Chooses the partition: by key, value and how many partitions there are; null to find it by the key.</summary>
    public Func<TKey, TValue, int, int>? Partitioner { get; init; }

    internal RecordPartitioner<TKey, TValue>? RecordPartitioner => Partitioner is not { } choose ? null : (record, _) => count =>
        choose(record.Key, record.Value, count);
}

/// <summary>How records go through a topic of the application's own.</summary>
public sealed record Repartitioned<TKey, TValue>
{
    /// <summary>The bytes of keys; null to take those of their type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The bytes of values; null to take those of their type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>What the topic is called; null for a name that is made up.</summary>
    public string? Name { get; init; }

    /// <summary>How many partitions it has; null for as many as the topics that the records are from.</summary>
    public int? PartitionCount { get; init; }

    /// <summary>Chooses the partition: by key, value and how many partitions there are; null to find it by the key.</summary>
    public Func<TKey, TValue, int, int>? Partitioner { get; init; }

    internal RecordPartitioner<TKey, TValue>? RecordPartitioner => Partitioner is not { } choose ? null : (record, _) => count =>
        choose(record.Key, record.Value, count);
}

/// <summary>How records are brought together by their keys.</summary>
public sealed record Grouped<TKey, TValue>
{
    /// <summary>The bytes of keys; null to take those of their type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The bytes of values; null to take those of their type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>What the topic between is called, where one is needed; null for a name that is made up.</summary>
    public string? Name { get; init; }
}

/// <summary>Where a table is kept.</summary>
public sealed record Materialized<TKey, TValue>
{
    /// <summary>The name of the store, by which it can be asked; null for one that is made up.</summary>
    public string? Name { get; init; }

    /// <summary>The bytes of keys; null to take those of their type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The bytes of values; null to take those of their type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>Whether its changes are kept in a topic, from which another task restores it.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>Whether changes wait for a commit: of several of a row, the last one goes on.</summary>
    public bool IsCached { get; init; } = true;

    /// <summary>Kafka's properties of the topic with its changes, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether it stays in memory, whatever the application's <see cref="StreamsOptions.StoreEngine"/> is.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>How long windows are kept; null for as long as they take records.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>
    /// How far back the table knows its rows as they were (KIP-889), counted from its newest record; null to know them as they are. Then a stream is joined
    /// with the rows of its records' times, and records that come late change no results that have newer ones in them (KIP-914). Not for windows and global
    /// tables.
    /// </summary>
    public TimeSpan? HistoryRetention { get; init; }

    /// <summary>Whether the rows are kept where nobody needs them but those who ask.</summary>
    internal bool IsKept => Name is not null || HistoryRetention is not null;

    /// <summary>Has a store be kept as this says.</summary>
    internal void Settle(StoreDefinition store)
    {
        (store.IsLogged, store.TopicProperties, store.IsInMemory) = (IsLogged, TopicProperties, IsInMemory);
        store.IsCached &= IsCached;
    }
}

/// <summary>How two streams are joined.</summary>
public sealed record StreamJoined<TKey, TValue, TOther>
{
    /// <summary>The bytes of keys; null to take those of their type.</summary>
    public Serde<TKey>? Keys { get; init; }

    /// <summary>The bytes of this stream's values; null to take those of their type.</summary>
    public Serde<TValue>? Values { get; init; }

    /// <summary>The bytes of the other stream's values; null to take those of their type.</summary>
    public Serde<TOther>? OtherValues { get; init; }

    /// <summary>What the names of nodes and of topics between begin with; null for names that are made up.</summary>
    public string? Name { get; init; }

    /// <summary>What the names of the stores begin with; null for names that are made up.</summary>
    public string? StoreName { get; init; }

    /// <summary>Whether the changes of the stores are kept in topics, from which another task restores them.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>Kafka's properties of the topics with the changes, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();
}
