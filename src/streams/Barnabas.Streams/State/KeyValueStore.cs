using System.Buffers;
using Barnabas.Client.Serialization;
using Barnabas.Streams.Processing;
using Barnabas.Streams.Running;

namespace Barnabas.Streams.State;

/// <summary>
/// A typed key-value view of a byte store. Table updates are cached until the task commits, so the changelog and downstream nodes receive only the latest
/// update of each key, as in Java. Not thread-safe.
/// </summary>
internal sealed class KeyValueStore<TKey, TValue>(ByteStore bytes, Serde<TKey> keys, Serde<TValue> values, string changelog, StreamTask task)
    : IKeyValueStore<TKey, TValue>,
        IKeyValueStore<TKey, ValueAndTimestamp<TValue>>,
        IRowStore<TKey, TValue>,
        ICachedStore,
        IViewedStore
{
    private const int PageSize = 1_000;

    private readonly ArrayBufferWriter<byte> _keyBuffer = new();
    private readonly ArrayBufferWriter<byte> _valueBuffer = new();
    private readonly ChangeCache _cache = new(bytes.ChangePool);

    public bool IsCaching { get; init; } = true;

    /// <summary>Derives a row's timestamp from its key. Null if timestamps are stored with the values.</summary>
    public Func<TKey, long>? TimeOf { get; init; }

    /// <summary>Returns whether a window has been emitted. Null unless the table emits on window close.</summary>
    public Func<TKey, bool>? IsEmitted { get; set; }

    public bool SendsOldValues { get; set; }

    public Action<Record<TKey, Change<TValue>>>? ChangeListener { get; set; }

    /// <summary>The view that is exposed to processors, or null to expose the store itself.</summary>
    public object? View { get; set; }

    public long ApproximateCount => bytes.Count + _cache.Count;

    public long HeldBytes => _cache.Bytes;

    public bool TryGet(TKey key, out TValue value)
    {
        var found = Find(key);
        value = found.Value.Value;
        return found.HasValue;
    }

    bool IReadOnlyKeyValueStore<TKey, ValueAndTimestamp<TValue>>.TryGet(TKey key, out ValueAndTimestamp<TValue> value)
    {
        var found = Find(key);
        value = found.Value;
        return found.HasValue;
    }

    public Maybe<ValueAndTimestamp<TValue>> Find(TKey key, long? asOf = null)
    {
        var isForJoin = task.Joins.SeesForwardedRows;
        if (isForJoin && task.Joins.HidesOpenWindows && IsEmitted?.Invoke(key) is false)
            return default;
        var name = SerializeKey(key).Span;
        // A store that emits on window close forwards nothing from its cache.
        if (_cache.Find(name) is { } change && (!isForJoin || IsEmitted is not null))
            return change.Value is { HasValue: true } value ? new(new(ValueOf(value.Span), change.Timestamp), true) : default;
        var entry = isForJoin ? FindForJoin(name) : bytes.Find(name);
        return entry is null ? default : new(new(ValueOf(entry.Value), TimeOf?.Invoke(key) ?? entry.Timestamp), true);
    }

    public byte[] NameOf(TKey key) => SerializeKey(key).Span.ToArray();

    /// <summary>Whether a window is past the store's retention, so that any value that it had is gone.</summary>
    public bool HasExpired(TKey key)
    {
        var name = SerializeKey(key).Span;
        return bytes.HasExpired(name) && _cache.Find(name) is null;
    }

    /// <summary>Returns a window that a processor is about to write, and reports the current record as dropped if the window has expired.</summary>
    public TKey ForWrite(TKey window)
    {
        task.CheckStoreWrite();
        if (HasExpired(window))
            task.Drop(DropReason.Late, changelog);
        return window;
    }

    /// <summary>The serialized value of a row, valid until the store changes.</summary>
    public BorrowedBytes FindBytes(TKey key)
    {
        var name = SerializeKey(key).Span;
        return _cache.Find(name) is { } change ? change.Value : bytes.Find(name)?.Value;
    }

    public void Put(TKey key, TValue value) => Put(new Record<TKey, TValue>(key, value, task.RecordTime), task.RecordTime);

    void IKeyValueStore<TKey, ValueAndTimestamp<TValue>>.Put(TKey key, ValueAndTimestamp<TValue> value) =>
        Put(new Record<TKey, TValue>(key, value.Value, value.Timestamp), task.RecordTime);

    public bool Delete(TKey key)
    {
        task.CheckStoreWrite();
        var existed = Find(key).HasValue;
        Put(new Record<TKey, TValue>(key, default!, task.RecordTime).WithoutValue<TValue>(), task.RecordTime);
        return existed;
    }

    public void Change(in Record<TKey, TValue> row, long received, Maybe<TValue> before)
    {
        Put(row, received);
        if (!IsCaching)
            ChangeListener?.Invoke(row.WithValue(new Change<TValue>(new(row.Value, row.HasValue), SendsOldValues ? before : default)));
    }

    public void Flush() => _cache.Drain(Flush);

    public IEnumerable<KeyValuePair<TKey, TValue>> All() => WithoutTimes(Rows(default));

    public IEnumerable<KeyValuePair<TKey, TValue>> Range(TKey from, TKey to) => WithoutTimes(Rows(KeysBetween(from, to)));

    public IEnumerable<KeyValuePair<TKey, TValue>> PrefixScan<TPrefix>(TPrefix prefix, Serde<TPrefix>? prefixes = null) =>
        WithoutTimes(Rows(KeysWith(prefix, prefixes)));

    IEnumerable<KeyValuePair<TKey, ValueAndTimestamp<TValue>>> IReadOnlyKeyValueStore<TKey, ValueAndTimestamp<TValue>>.All() => WithTimes(Rows(default));

    IEnumerable<KeyValuePair<TKey, ValueAndTimestamp<TValue>>> IReadOnlyKeyValueStore<TKey, ValueAndTimestamp<TValue>>.Range(TKey from, TKey to) =>
        WithTimes(Rows(KeysBetween(from, to)));

    IEnumerable<KeyValuePair<TKey, ValueAndTimestamp<TValue>>> IReadOnlyKeyValueStore<TKey, ValueAndTimestamp<TValue>>.PrefixScan<TPrefix>(
        TPrefix prefix,
        Serde<TPrefix>? prefixes
    ) => WithTimes(Rows(KeysWith(prefix, prefixes)));

    public object Shared(StoreTasks tasks) => View is IViewedStore view ? view.Shared(tasks) : new SharedStore<TKey, TValue>(tasks);

    /// <summary>Creates a serialized key range. A null bound is open.</summary>
    public KeyRange KeysBetween(TKey from, TKey to) => new(from is null ? null : SerializeKey(from).ToArray(), to is null ? null : SerializeKey(to).ToArray());

    public KeyRange KeysWith<TPrefix>(TPrefix prefix, Serde<TPrefix>? prefixes)
    {
        var first = (prefixes ?? Serdes.For<TPrefix>()).BytesOf(prefix, _keyBuffer, new SerializationContext(changelog, IsKey: true))
            ?? throw new ArgumentNullException(nameof(prefix));
        return new(first, first.AsSpan().ContainsAnyExcept(byte.MaxValue) ? ByteOrder.EndOf(first) : null, IsPrefix: true);
    }

    /// <summary>
    /// Reads rows in pages, between which the task may continue processing. Updates ahead of the reader are visible, but new keys may be missed.
    /// </summary>
    public IEnumerable<IReadOnlyList<KeyValuePair<TKey, TValue>>> Pages(KeyRange range)
    {
        var (entries, unsortedKeys, from) = (bytes.Entries, bytes.Entries.UnsortedKeys, range.From);
        var isSorted = unsortedKeys is null;
        // Sort unsorted keys incrementally, page by page. Sorting them all at once would block the task.
        var names = _cache.All.Where(change => range.Has(change.KeySpan)).Select(change => change.KeySpan.ToArray());
        if (unsortedKeys is not null)
            names = names.Concat(unsortedKeys.Where(name => range.Has(name)));
        var unsorted = new PriorityQueue<byte[], byte[]>(names.Select(name => (name, name)), ByteOrder.Instance);
        for (var count = PageSize; count == PageSize; )
        {
            var sorted = new Queue<Entry>(isSorted ? entries.Range(from, range.To, PageSize) : []);
            var (page, last) = (new List<KeyValuePair<TKey, TValue>>(), from);
            for (count = 0; count < PageSize && sorted.Count + unsorted.Count > 0; count++)
            {
                var isNext = sorted.Count > 0 && (unsorted.Count == 0 || ByteOrder.Instance.Compare(sorted.Peek().Key, unsorted.Peek()) <= 0);
                var entry = isNext ? sorted.Dequeue() : entries.Find(unsorted.Peek());
                last = isNext ? entry!.Key : unsorted.Peek();
                while (unsorted.Count > 0 && ByteOrder.Instance.Equals(unsorted.Peek(), last))
                    unsorted.Dequeue();
                var value =
                    _cache.Find(last) is { } change ? change.Value
                    : bytes.IsHidden(last) ? null
                    : entry?.Value;
                if (value.HasValue && range.Has(last))
                    page.Add(new(KeyOf(last), ValueOf(value.Span)));
            }
            yield return page;
            // The first key that can follow the last one.
            from = [.. last ?? [], 0];
        }
    }

    /// <summary>Returns the windows of one record key in an inclusive range of windowed keys.</summary>
    public IReadOnlyList<(TKey Key, ValueAndTimestamp<TValue> Value)> Windows(TKey from, TKey to)
    {
        var (first, last) = (SerializeKey(from).ToArray()!, SerializeKey(to).ToArray()!);
        var cached = _cache.Values(first, last).Where(change => change.KeySpan.Length == first.Length).Select(CopyOf);
        return [.. Merge(bytes.Windows(first, last).Where(entry => _cache.Find(entry.Key) is null), cached, ByteOrder.Instance.Compare)];
    }

    /// <summary>The windows of all keys between two inclusive times, oldest first. They are read lazily, and the caller may change the store.</summary>
    public IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> Between(long from, long to)
    {
        var retention = bytes.Retention!;
        var cached = _cache.All.Where(change => retention.TimeOf(change.KeySpan) is var time && time >= from && time <= to).Select(CopyOf).ToList();
        cached.Sort((one, other) => retention.CompareByTime(one.Key, other.Key));
        return Merge(bytes.Between(from, to), cached, retention.CompareByTime);
    }

    private static IEnumerable<KeyValuePair<TKey, TValue>> WithoutTimes(IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> rows) =>
        rows.Select(row => KeyValuePair.Create(row.Key, row.Value.Value));

    private static IEnumerable<KeyValuePair<TKey, ValueAndTimestamp<TValue>>> WithTimes(IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> rows) =>
        rows.Select(row => KeyValuePair.Create(row.Key, row.Value));

    private static (byte[] Key, Entry? Entry) CopyOf(CachedChange change)
    {
        var key = change.KeySpan.ToArray();
        return (key, change.Value.HasValue ? new(key, change.Value.ToArray()!, change.Timestamp) : null);
    }

    // A range on disk may not fit into memory: if it is long, each enumeration reads a snapshot.
    private IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> Rows(KeyRange range)
    {
        var first = bytes.Entries.Range(range.From, range.To, bytes.Entries.IsOnDisk ? PageSize : int.MaxValue);
        return bytes.Entries.IsOnDisk && first.Count == PageSize ? FromSnapshot() : With(first).ToList();

        IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> FromSnapshot()
        {
            foreach (var row in With(bytes.Entries.Snapshot(range.From, range.To)))
                yield return row;
        }

        IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> With(IEnumerable<Entry> stored) =>
            Merge(
                stored.Where(entry => range.Has(entry.Key) && !bytes.IsHidden(entry.Key)),
                _cache.Range(range.From, range.To).Where(change => range.Has(change.KeySpan)).Select(CopyOf).ToList(),
                ByteOrder.Instance.Compare
            );
    }

    // Merges two sorted sequences. A cached change replaces the stored entry of its key, and one without an entry is a deletion.
    private IEnumerable<(TKey Key, ValueAndTimestamp<TValue> Value)> Merge(
        IEnumerable<Entry> stored,
        IEnumerable<(byte[] Key, Entry? Entry)> cached,
        Comparison<byte[]> compare
    )
    {
        using var entries = stored.GetEnumerator();
        var hasEntry = entries.MoveNext();
        foreach (var (key, changed) in cached)
        {
            for (; hasEntry && compare(entries.Current.Key, key) is <= 0 and var order; hasEntry = entries.MoveNext())
                if (order < 0)
                    yield return RowOf(entries.Current);
            if (changed is not null)
                yield return RowOf(changed);
        }
        for (; hasEntry; hasEntry = entries.MoveNext())
            yield return RowOf(entries.Current);
    }

    private (TKey Key, ValueAndTimestamp<TValue> Value) RowOf(Entry entry)
    {
        var key = KeyOf(entry.Key);
        return (key, new(ValueOf(entry.Value), TimeOf?.Invoke(key) ?? entry.Timestamp));
    }

    private Entry? FindForJoin(ReadOnlySpan<byte> name)
    {
        if (bytes.Entries is not SegmentedEntries { IsHeldForJoin: true } windows)
            return bytes.Find(name);
        task.Joins.HasMissedWindow |= windows.IsRemoved(name);
        return windows.FindHeld(name);
    }

    // Java's library loses the old value of an expired session that a late record merges, and therefore never deletes that session downstream.
    private Entry? FindOld(ReadOnlySpan<byte> name) => task.CorrectsJavaFaults ? bytes.Find(name) : bytes.FindFresh(name);

    private void Put(in Record<TKey, TValue> row, long received)
    {
        task.CheckStoreWrite();
        var name = SerializeKey(row.Key);
        var value = row.HasValue ? values.Lend(row.Value, _valueBuffer, new SerializationContext(changelog, IsKey: false)) : default;
        if (!IsCaching)
        {
            Write(name, value, row.Timestamp, received);
            return;
        }
        var change = _cache.Put(name.Span, value);
        (change.Timestamp, change.Received, change.Origin, change.Headers) = (row.Timestamp, received, task.Origin, row.Headers);
    }

    private void Write(BorrowedBytes name, BorrowedBytes value, long timestamp, long received) =>
        bytes.Put(name, value, value.HasValue && TimeOf is null ? timestamp : received);

    // Write all changes before forwarding any, because a downstream node may read or modify other rows.
    private void Flush(ReadOnlySpan<CachedChange> changes)
    {
        var olds = new Queue<byte[]?>();
        foreach (var change in changes)
        {
            var old = NeedsOld(change) ? FindOld(change.KeySpan)?.Value.ToArray() : null;
            if (NeedsOld(change))
                olds.Enqueue(old);
            // Do not log or forward the deletion of a row that did not exist or had expired.
            if (ChangeListener is not null && !change.Value.HasValue && old is null)
                bytes.RemoveIfExpired(change.KeySpan);
            else
                Write(change.Key, change.Value, change.Timestamp, change.Received);
        }
        if (ChangeListener is not { } left)
            return;
        foreach (var change in changes)
        {
            var (now, old) = (change.Value, NeedsOld(change) ? olds.Dequeue() : null);
            if (!now.HasValue && old is null)
                continue;
            using var _ = task.EnterOrigin(change.Origin);
            var time = now.HasValue || TimeOf is not null ? change.Timestamp : change.Received;
            left(new(KeyOf(change.KeySpan), new(MaybeValueOf(now), SendsOldValues ? MaybeValueOf(old) : default), time, change.Headers));
        }

        bool NeedsOld(CachedChange change) => SendsOldValues || !change.Value.HasValue;
    }

    private TKey KeyOf(ReadOnlySpan<byte> name) => keys.Deserializer.Deserialize(name, isNull: false, new SerializationContext(changelog, IsKey: true));

    private TValue ValueOf(ReadOnlySpan<byte> data) => values.Deserializer.Deserialize(data, isNull: false, new SerializationContext(changelog, IsKey: false));

    private Maybe<TValue> MaybeValueOf(BorrowedBytes data) => data.HasValue ? Maybe.Of(ValueOf(data.Span)) : default;

    // The result is valid until the next key is serialized.
    private BorrowedBytes SerializeKey(TKey key) =>
        keys.Lend(key, _keyBuffer, new SerializationContext(changelog, IsKey: true)) is { HasValue: true } name
            ? name
            : throw new ArgumentNullException(nameof(key));
}

/// <summary>A range of serialized keys.</summary>
/// <param name="From">The inclusive lower bound, or null for none.</param>
/// <param name="To">The inclusive upper bound, or null for none.</param>
/// <param name="IsPrefix">Whether the range contains only keys that have the lower bound as a prefix.</param>
internal readonly record struct KeyRange(byte[]? From, byte[]? To, bool IsPrefix = false)
{
    public bool Has(ReadOnlySpan<byte> key) =>
        IsPrefix ? key.StartsWith(From) : key.SequenceCompareTo(From) >= 0 && (To is null || key.SequenceCompareTo(To) <= 0);
}

/// <summary>A store that can be exposed to processors through another interface.</summary>
internal interface IViewedStore
{
    /// <summary>The view that is exposed to processors, or null to expose the store itself.</summary>
    object? View { get; }

    /// <summary>Creates a thread-safe, read-only view of the store across the given tasks.</summary>
    object Shared(StoreTasks tasks);
}

/// <summary>A store that caches changes until its task commits.</summary>
internal interface ICachedStore
{
    /// <summary>The approximate size of the cached changes, in bytes.</summary>
    long HeldBytes { get; }

    void Flush();
}
