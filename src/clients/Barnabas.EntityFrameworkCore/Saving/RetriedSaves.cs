using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace Barnabas.EntityFrameworkCore.Saving;

/// <summary>
/// The saves in a context's transactions since its last commit. A context keeps the entities of a rolled-back save as unchanged, so a retry with them could
/// store a record without its change, or a change without the domain events that the first attempt took. Not thread-safe.
/// </summary>
internal sealed class RetriedSaves(IDbContextTransactionManager transactions)
{
    private readonly List<IUpdateEntry> _written = [];
    private readonly List<IUpdateEntry> _accepted = [];
    private readonly HashSet<IUpdateEntry> _undone = [];
    private readonly Dictionary<long, Attempt> _firstAttemptOfKey = [];
    private bool _isRetry;

    public Attempt Attempt { get; private set; } = new(transactions);

    public void OnAccepted()
    {
        _accepted.AddRange(_written);
        _written.Clear();
    }

    /// <summary>Finds the entities that the application has accepted itself.</summary>
    public void OnAttemptEnded() => _undone.UnionWith(_written.Where(static entry => entry.EntityState == EntityState.Unchanged));

    /// <summary>
    /// Adds a save. Returns false if it is in a retry with records, and an entity of a failed attempt is still tracked. A transaction is a retry if it is in
    /// the same execution strategy as the one before, repeats a record's key, or follows one that had no key to compare. After <c>Clear()</c>, the same
    /// entity has a new entry.
    /// </summary>
    public bool TryAdd(IEnumerable<IUpdateEntry> entries, IEnumerable<IUpdateEntry> tracked)
    {
        if (Attempt.IsRolledBack)
        {
            _undone.UnionWith(_accepted);
            _accepted.Clear();
            (_isRetry, Attempt) = (Attempt.IsStrategyRunning || !_firstAttemptOfKey.ContainsValue(Attempt), new(transactions));
        }
        foreach (var entry in entries)
        {
            if (entry.ToEntityEntry().Entity is not OutboxMessage row)
                _written.Add(entry);
            else if (!_firstAttemptOfKey.TryAdd(row.KeyHash, Attempt))
                _isRetry |= _firstAttemptOfKey[row.KeyHash] != Attempt;
        }
        return !_isRetry || _firstAttemptOfKey.Count == 0 || !tracked.Any(_undone.Contains);
    }
}
