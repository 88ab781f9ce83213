namespace Barnabas.Streams.State;

/// <summary>
/// A pool of the objects that record caches reuse. Without pooling they would live for about one commit interval, the most expensive lifetime for the garbage
/// collector. All stores share one pool, because separate pools would each retain their store's peak usage. Thread-safe.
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

    /// <summary>Takes an empty hash table from the pool, or returns null if the pool has none.</summary>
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
    /// Returns a hash table and its changes to the pool. The pool limits the total capacity of its tables, not their number, because a commit returns the
    /// tables of all caches at once. Dropping a table is costly: its replacement has to grow again, and its arrays stay on the large object heap until a full
    /// collection.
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
