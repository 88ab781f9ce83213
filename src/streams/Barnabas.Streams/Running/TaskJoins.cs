using Barnabas.Streams.Nodes;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Running;

/// <summary>Coordinates the lookups, the deferred results and the held windows of one task's table joins. Not thread-safe.</summary>
internal sealed class TaskJoins(StreamTask task)
{
    // Upstream joins come first.
    private readonly List<IDeferredJoin> _deferred = [];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);

    /// <summary>Whether the current lookup returns the row that a table last forwarded, even if its window has expired.</summary>
    public bool SeesForwardedRows { get; private set; }

    /// <summary>Whether the current lookup ignores the open windows of a table that emits on window close.</summary>
    public bool HidesOpenWindows { get; private set; }

    /// <summary>Whether the last lookup needed a window that its store has already deleted.</summary>
    public bool HasMissedWindow { get; set; }

    /// <summary>
    /// Looks up the row that a table last forwarded. A cached change reaches the join later or never, so a join result based on it might never be retracted.
    /// </summary>
    public Maybe<ValueAndTimestamp<TValue>> FindForwarded<TKey, TValue>(RowLookup<TKey, TValue> lookup, TKey key, bool hidesOpenWindows = false)
    {
        if (SeesForwardedRows)
            return lookup(key);
        (SeesForwardedRows, HidesOpenWindows, HasMissedWindow) = (task.CorrectsJavaFaults, hidesOpenWindows, false);
        try
        {
            return lookup(key);
        }
        finally
        {
            SeesForwardedRows = false;
        }
    }

    /// <summary>Adds a join, unless the task is resuming and already has it.</summary>
    public void Add(string name, Func<IDeferredJoin> create)
    {
        if (_names.Add(name))
            _deferred.Add(create());
    }

    /// <summary>Emits the results of all deferred joins. Call it only when no change is being forwarded.</summary>
    public void EmitAll()
    {
        foreach (var join in _deferred)
            join.Emit();
    }

    /// <summary>Emits the results of the first join that has changes. They may enter a cache that a later join waits for.</summary>
    /// <returns>False if no join has changes.</returns>
    public bool EmitNext()
    {
        var next = _deferred.Find(static join => join.HasChanges);
        next?.Emit();
        return next is not null;
    }

    /// <summary>The store time of the oldest window that a table of the task can still update or emit.</summary>
    public long FindOldestNeededWindow()
    {
        if (!task.IsRunning || _deferred.Exists(static join => join.HasChanges))
            return 0;
        var (oldest, oldestBuffered, longestRetention) = (long.MaxValue, long.MaxValue, 0L);
        foreach (var store in task.Stores)
        {
            if (store is { Typed: ICachedStore, Windows: { } windows, Definition.Retention.Milliseconds: var retention })
                (oldest, longestRetention) = (Math.Min(oldest, Math.Max(0, windows.Newest) - retention), Math.Max(longestRetention, retention));
            // The cache of a derived table can hold a change of any window.
            else if (store.Typed is ICachedStore { HeldBytes: > 0 })
                return 0;
            else if (store.Typed is ISuppressionBuffer buffer)
                oldestBuffered = Math.Min(oldestBuffered, buffer.OldestTime);
        }
        return Math.Max(0, oldestBuffered == long.MaxValue ? oldest : Math.Min(oldest, oldestBuffered - longestRetention));
    }
}
