namespace Barnabas.Streams.State;

/// <summary>
/// The objects that record caches reuse. Objects that live for about one commit interval cost the garbage collector most. A pool per store would hold the
/// peak of every store at once, so all stores share one. Thread-safe.
/// </summary>
internal sealed class ChangePool
{
    private const int BatchSize = 64;

    // A table has up to twice the capacity that it needs, and the caches of a thread are not equally full.
    private const int MaxTableSlotsPerChange = 4;

    private readonly Lock _gate = new();
    private readonly Stack<CachedChange> _changes = new();
    private readonly Stack<HashSet<CachedChange>> _tables = new();
    private long _createdChanges;
    private long _tableSlots;

    /// <summary>Moves a few unused changes to <paramref name="spare"/>, creating them if the pool is empty.</summary>
    public void Rent(Stack<CachedChange> spare)
    {
        lock (_gate)
        {
            while (spare.Count < BatchSize && _changes.TryPop(out var change))
                spare.Push(change);
            for (; spare.Count < BatchSize; _createdChanges++)
                spare.Push(new());
        }
    }

    /// <summary>An empty table; null if the pool has none.</summary>
    public HashSet<CachedChange>? RentTable()
    {
        lock (_gate)
        {
            if (_tables.TryPop(out var table))
                _tableSlots -= table.Capacity;
            return table;
        }
    }

    /// <summary>
    /// Takes back a table and its changes. A commit returns the tables of all caches at once. One that is dropped has to grow again, and its arrays stay on
    /// the large object heap until a full collection, so the limit is on their total capacity and not on their number.
    /// </summary>
    public void Return(HashSet<CachedChange> table)
    {
        lock (_gate)
        {
            foreach (var change in table)
            {
                (change.Origin, change.Headers) = (null, []);
                _changes.Push(change);
            }
            table.Clear();
            if (_tableSlots + table.Capacity > MaxTableSlotsPerChange * _createdChanges)
                return;
            _tableSlots += table.Capacity;
            _tables.Push(table);
        }
    }
}
