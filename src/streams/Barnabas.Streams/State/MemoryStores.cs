using System.Collections.Concurrent;

namespace Barnabas.Streams.State;

/// <summary>
/// The in-memory store engine. A cleanly closed store is retained briefly for reuse by any thread of the instance, so that a task can switch between standby
/// and active without a full restore. Thread-safe.
/// </summary>
internal sealed class MemoryStores(TimeProvider time) : StoreEngine
{
    // The coordinator revokes a task first and reassigns it in a later heartbeat.
    private static readonly TimeSpan RetentionAfterClose = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Task, string Store), MemoryEntries> _left = new();

    internal override IEngineEntries Open(StoreSpec store) =>
        _left.TryRemove((store.Task, store.Name), out var entries) ? entries : new MemoryEntries(left => _ = KeepAsync((store.Task, store.Name), left));

    internal override void Delete(string applicationId) => _left.Clear();

    private async Task KeepAsync((string Task, string Store) place, MemoryEntries entries)
    {
        _left[place] = entries;
        await Task.Delay(RetentionAfterClose, time);
        _left.TryRemove(KeyValuePair.Create(place, entries));
    }
}

/// <summary>In-memory store entries. Most stores only serve key lookups, so the sorted index is built on the first range query.</summary>
/// <param name="leave">Receives the entries if they are closed with a checkpoint. Null discards them.</param>
internal sealed class MemoryEntries(Action<MemoryEntries>? leave = null) : IEngineEntries
{
    private static readonly Comparer<Entry> Order = Comparer<Entry>.Create((one, other) => ByteOrder.Instance.Compare(one.Key, other.Key));

    private readonly Dictionary<byte[], Entry>.AlternateLookup<ReadOnlySpan<byte>> _entries = new Dictionary<byte[], Entry>(
        ByteOrder.Instance
    ).GetAlternateLookup<ReadOnlySpan<byte>>();

    private SortedSet<Entry>? _sorted;
    private bool _isKept;

    public long Count => _entries.Dictionary.Count;

    public StoreSize Size => new(Count, 0, 0);

    public Checkpoint? Checkpoint { get; private set; }

    public bool IsOnDisk => false;

    public IEnumerable<byte[]>? UnsortedKeys => _sorted is null ? _entries.Dictionary.Keys : null;

    private SortedSet<Entry> Sorted => _sorted ??= new SortedSet<Entry>(_entries.Dictionary.Values, Order);

    public Entry? Find(ReadOnlySpan<byte> key) => _entries.TryGetValue(key, out var entry) ? entry : null;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timestamp)
    {
        if (_entries.TryGetValue(key, out var entry))
        {
            entry.Overwrite(value, timestamp);
            return;
        }
        entry = new Entry(key.ToArray(), value.ToArray(), timestamp);
        _entries.Dictionary.Add(entry.Key, entry);
        _sorted?.Add(entry);
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        if (_entries.Remove(key, out _, out var entry))
            _sorted?.Remove(entry);
    }

    public void RemoveRange(byte[] from, byte[] end)
    {
        var keys = UnsortedKeys ?? Range(from, end, int.MaxValue).Select(entry => entry.Key);
        foreach (var key in keys.Where(key => ByteOrder.Instance.Compare(key, from) >= 0 && ByteOrder.Instance.Compare(key, end) < 0).ToList())
            Remove(key);
    }

    public void Rewrite(Action<IEngineEntries> fill)
    {
        using var target = new MemoryEntries();
        fill(target);
        _entries.Dictionary.Clear();
        _sorted = null;
        foreach (var (key, entry) in target._entries.Dictionary)
            _entries.Dictionary.Add(key, entry);
    }

    public IReadOnlyList<Entry> Range(byte[]? from, byte[]? to, int limit)
    {
        if (Count == 0)
            return [];
        var (lowest, highest) = (new Entry(from ?? [], [], 0), to is null ? Sorted.Max! : new Entry(to, [], 0));
        return Order.Compare(lowest, highest) > 0 ? [] : [.. Sorted.GetViewBetween(lowest, highest).Take(limit)];
    }

    public void Clear()
    {
        _entries.Dictionary.Clear();
        (_sorted, Checkpoint) = (null, null);
    }

    public void SaveCheckpoint(Checkpoint? checkpoint) => (_isKept, Checkpoint) = (checkpoint is not null, checkpoint);

    public void PrepareCommit()
    {
        // Memory has nothing to persist and cannot fail.
    }

    public void Dispose()
    {
        if (_isKept && leave is not null)
        {
            _isKept = false;
            leave(this);
        }
        else
            Clear();
    }
}
