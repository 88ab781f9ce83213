using Barnabas.Streams.Running;

namespace Barnabas.Streams.State;

/// <summary>The definition from which each task opens a state store.</summary>
internal abstract class StoreDefinition(string name)
{
    public string Name => name;

    /// <summary>Whether the store has a changelog topic.</summary>
    public bool IsLogged
    {
        get => field && SourceTopic is null;
        set;
    } = true;

    /// <summary>Whether changes may be cached until a commit.</summary>
    public bool IsCached { get; set; } = true;

    /// <summary>Whether a table-table join looks up rows in the store.</summary>
    public bool IsJoined { get; set; }

    /// <summary>The source topic that also serves as the changelog, or null if the store uses a dedicated changelog.</summary>
    public string? SourceTopic { get; set; }

    /// <summary>Whether the store is restored from a topic when its task starts.</summary>
    public bool IsRestored => IsLogged || SourceTopic is not null;

    /// <summary>Whether the store is global: populated from all partitions of a topic and visible to every task.</summary>
    public bool IsGlobal => GlobalTopic is not null;

    /// <summary>The topic that a global store is filled from. Its serdes are given this name, as in Java (KAFKA-10179).</summary>
    public string? GlobalTopic { get; set; }

    /// <summary>
    /// Whether this is a global store that copies its topic unchanged. Such a store can resume from a checkpoint, unlike a global store with a custom
    /// processor.
    /// </summary>
    public bool IsGlobalTable { get; init; }

    /// <summary>Additional configuration for the changelog topic.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; set; } = new Dictionary<string, string>();

    /// <summary>The retention of entries, or null to keep them indefinitely.</summary>
    public Retention? Retention { get; init; }

    /// <summary>The history retention, or null if the store is not versioned.</summary>
    /// <exception cref="ArgumentOutOfRangeException">It is negative.</exception>
    public TimeSpan? HistoryRetention
    {
        get;
        init
        {
            if (value is { } history)
                ArgumentOutOfRangeException.ThrowIfLessThan(history, TimeSpan.Zero, nameof(HistoryRetention));
            field = value;
        }
    }

    /// <summary>Whether the store stays in memory even if the engine is persistent.</summary>
    public bool IsInMemory { get; set; }

    /// <summary>
    /// Whether the store's files can be reused after a crash, when they may be ahead of the checkpoint and the same input is processed again. This is unsafe
    /// for a table that is restored from its input topic (it would have wrong old values), a versioned store (it would reject the older records), and a buffer
    /// (it may have removed records whose results were never delivered).
    /// </summary>
    public virtual bool ToleratesReplay => (IsLogged || IsGlobalTable) && HistoryRetention is null;

    /// <summary>
    /// A callback that throws if a default serde would lose data. It is called when the store is added to a topology. Null if the serdes have already been
    /// checked.
    /// </summary>
    public Action? CheckSerdes { get; init; }

    /// <summary>Whether the given engine may hold this store's entries.</summary>
    public bool MayBeIn(StoreEngine engine) => !IsInMemory || engine is MemoryStores;

    /// <summary>The topic that the store is restored from.</summary>
    public string ChangelogOf(string applicationId) => SourceTopic ?? $"{applicationId}-{name}-changelog";

    /// <summary>The cleanup.policy of the changelog topic.</summary>
    public virtual string CleanupPolicy => Retention is null ? "compact" : "compact,delete";

    /// <summary>Returns a copy of the definition with a builder's options applied.</summary>
    public StoreDefinition With(StoreBuilder builder)
    {
        var copy = (StoreDefinition)MemberwiseClone();
        (copy.IsLogged, copy.IsCached, copy.TopicProperties) = (builder.IsLogged, builder.IsCached, builder.TopicProperties);
        copy.IsInMemory = builder.IsInMemory;
        return copy;
    }

    /// <summary>Creates the typed store that processors use.</summary>
    public abstract object Open(ByteStore bytes, LogChange? log, string changelog, StreamTask task);
}

/// <summary>A store of keys and values.</summary>
internal sealed class StoreDefinition<TKey, TValue>(string name, Serde<TKey> keys, Serde<TValue> values) : StoreDefinition(name)
{
    /// <summary>Derives a row's timestamp from its key. Null if timestamps are stored with the values.</summary>
    public Func<TKey, long>? TimeOf { get; init; }

    /// <summary>Creates the view that is exposed to processors. Null exposes the store itself.</summary>
    public Func<KeyValueStore<TKey, TValue>, object>? View { get; init; }

    public override object Open(ByteStore bytes, LogChange? log, string changelog, StreamTask task)
    {
        if (HistoryRetention is { } history)
            return new VersionedKeyValueStore<TKey, TValue>(new(bytes.Entries, (long)history.TotalMilliseconds), keys, values, log, changelog, task);
        var isCaching = IsCached && task.MayCache(Name);
        bytes.HidesExpired = !isCaching;
        var store = new KeyValueStore<TKey, TValue>(bytes, keys, values, changelog, task) { IsCaching = isCaching, TimeOf = TimeOf };
        store.View = View?.Invoke(store);
        return store;
    }

    public KeyValueStore<TKey, TValue> In(StreamTask task) => (KeyValueStore<TKey, TValue>)task.Store(Name);

    /// <summary>Gets a task's instance of the store as table rows, whether or not it is versioned.</summary>
    public IRowStore<TKey, TValue> RowsIn(StreamTask task) => (IRowStore<TKey, TValue>)task.Store(Name);
}

/// <summary>Defines a window store of a stream-stream join.</summary>
internal sealed class RecordStoreDefinition<TKey, TValue>(string name, Serde<TKey> keys, Serde<TValue> values) : StoreDefinition(name)
{
    public override string CleanupPolicy => "delete";

    public override object Open(ByteStore bytes, LogChange? log, string changelog, StreamTask task) =>
        new RecordStore<TKey, TValue>(bytes, keys, values, changelog);
}

/// <summary>Defines the store of unmatched records of a stream-stream join.</summary>
internal sealed class UnmatchedRecordStoreDefinition(string name) : StoreDefinition(name)
{
    public override bool ToleratesReplay => false;

    public override object Open(ByteStore bytes, LogChange? log, string changelog, StreamTask task) => new UnmatchedRecordStore(bytes, changelog);
}

/// <summary>Defines a suppression buffer.</summary>
internal sealed class ChangeBufferDefinition<TKey, TValue>(string name, Serde<TKey> keys, Serde<TValue> values) : StoreDefinition(name)
{
    public override bool ToleratesReplay => false;

    public override object Open(ByteStore bytes, LogChange? log, string changelog, StreamTask task) =>
        new ChangeBuffer<TKey, TValue>(bytes.Entries, keys, values, log, changelog);
}

/// <summary>Factory methods for the state stores of custom processors.</summary>
public static class Stores
{
    /// <summary>Defines a key-value store that is backed by a changelog topic.</summary>
    /// <param name="name">The store name.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    public static StoreBuilder KeyValue<TKey, TValue>(string name, Serde<TKey>? keys = null, Serde<TValue>? values = null) =>
        new(new StoreDefinition<TKey, TValue>(name, keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>()));

    /// <summary>A store of values by key and window: an <see cref="IWindowStore{TKey, TValue}"/>.</summary>
    /// <param name="name">The store name.</param>
    /// <param name="retention">How long windows are retained, relative to the latest window.</param>
    /// <param name="windowSize">The window size.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    /// <exception cref="ArgumentOutOfRangeException">The retention is shorter than the window size.</exception>
    public static StoreBuilder Window<TKey, TValue>(
        string name,
        TimeSpan retention,
        TimeSpan windowSize,
        Serde<TKey>? keys = null,
        Serde<TValue>? values = null
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retention, windowSize);
        var size = (long)windowSize.TotalMilliseconds;
        return new(
            new StoreDefinition<Windowed<TKey>, TValue>(
                name,
                WindowBytes.Serde(keys ?? Serdes.For<TKey>(), WindowFormat.StoredTime, size),
                values ?? Serdes.For<TValue>()
            )
            {
                Retention = WindowBytes.Retention(WindowFormat.StoredTime, retention),
                View = rows => new WindowStore<TKey, TValue>(rows, size),
            }
        );
    }

    /// <summary>A store of values by key and session: an <see cref="ISessionStore{TKey, TValue}"/>.</summary>
    /// <param name="name">The store name.</param>
    /// <param name="retention">How long sessions are retained after they end, relative to the latest session.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    public static StoreBuilder Session<TKey, TValue>(string name, TimeSpan retention, Serde<TKey>? keys = null, Serde<TValue>? values = null) =>
        new(
            new StoreDefinition<Windowed<TKey>, TValue>(
                name,
                WindowBytes.Serde(keys ?? Serdes.For<TKey>(), WindowFormat.Session),
                values ?? Serdes.For<TValue>()
            )
            {
                Retention = WindowBytes.Retention(WindowFormat.Session, retention),
                TimeOf = session => session.Window.End,
                View = rows => new SessionStore<TKey, TValue>(rows),
            }
        );

    /// <summary>Defines a versioned store: an <see cref="IVersionedKeyValueStore{TKey, TValue}"/> (KIP-889).</summary>
    /// <param name="name">The store name.</param>
    /// <param name="historyRetention">How long old versions are retained, relative to the store's latest timestamp. Older writes are ignored.</param>
    /// <param name="keys">The key serde, or null to use the default for the type.</param>
    /// <param name="values">The value serde, or null to use the default for the type.</param>
    /// <exception cref="ArgumentOutOfRangeException">The retention is negative.</exception>
    public static StoreBuilder Versioned<TKey, TValue>(string name, TimeSpan historyRetention, Serde<TKey>? keys = null, Serde<TValue>? values = null) =>
        new(new StoreDefinition<TKey, TValue>(name, keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>()) { HistoryRetention = historyRetention });
}

/// <summary>An immutable description of a store to add to a topology. Use a <c>with</c> expression to change its options.</summary>
public sealed record StoreBuilder
{
    private readonly StoreDefinition _definition;

    internal StoreBuilder(StoreDefinition definition) => _definition = definition;

    /// <summary>The store name.</summary>
    public string Name => _definition.Name;

    /// <summary>Whether the store has a changelog topic from which it can be restored.</summary>
    public bool IsLogged { get; init; } = true;

    /// <summary>Whether updates are cached until a commit, so that only the latest update of each key is written to the changelog.</summary>
    public bool IsCached { get; init; }

    /// <summary>The configuration of the changelog topic, such as <c>min.insync.replicas</c>.</summary>
    public IReadOnlyDictionary<string, string> TopicProperties { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether the store is kept in memory, regardless of <see cref="StreamsOptions.StoreEngine"/>.</summary>
    public bool IsInMemory { get; init; }

    internal StoreDefinition Definition => _definition.With(this);
}
