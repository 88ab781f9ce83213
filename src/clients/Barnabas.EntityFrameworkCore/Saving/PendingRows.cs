using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.EntityFrameworkCore.Saving;

/// <summary>A summary of the rows that wait for their first save.</summary>
internal sealed record UnsavedRows(OutboxMessage First, int Count);

/// <summary>
/// The outbox rows that one context has not yet stored. They are tracked, kept and cleared like other entities, and this class never discards one. It rejects
/// a save that would store a row without its changes, and a commit that would store the changes without their row. Each lease of a pooled context has its own
/// instance. Not thread-safe.
/// </summary>
internal sealed class PendingRows
{
    private const string Remedy = "Call ChangeTracker.Clear() or use a new context, create or load the entities again, and add the records that still apply.";

    private static readonly ConditionalWeakTable<DbContext, PendingRows> ByContext = [];

    // The saves that have called the current code, outermost first. EF Core raises no event if a SavingChanges interceptor throws. A synchronous save stays in
    // its caller's list after it has ended.
    private static readonly AsyncLocal<Save[]?> CallingSaves = new();

    private readonly DbContext _context;
    private readonly int _lease;
    private readonly List<RowGroup> _groups = [];

    // Unlike the context's own members, these can be read while it is being disposed.
    private readonly IDbContextTransactionManager _transactions;
    private readonly IUpdateAdapter _tracker;

    private Action<Loss>? _report;
    private Save? _save;
    private RetriedSaves? _retried;
    private bool _isSending;
    private OutboxMessage? _addedWhileSending;
    private Guid _lastCommitted;
    private volatile UnsavedRows? _unsaved;
    private Task _lastTurn = Task.CompletedTask;

    // A row that was added before the transaction that has stored it, so a repetition of that transaction would lack it. It stays tracked, to reveal a Clear().
    private (OutboxMessage Row, Attempt AddedIn, Attempt StoredIn)? _outerRow;

    private PendingRows(DbContext context)
    {
        (_context, _lease) = (context, context.ContextId.Lease);
        (_transactions, _tracker) = (context.GetService<IDbContextTransactionManager>(), context.GetService<IUpdateAdapterFactory>().Create());
        if (context.GetInfrastructure().GetService<ContextEnd>() is { } end)
            (end.Rows, IsObserved) = (this, true);
        context.SavingChanges += (_, _) => BeginSave();
        context.SavedChanges += (_, saved) => OnSaved(saved);
        context.SaveChangesFailed += (_, _) => OnSaveFailed();
    }

    /// <summary>The context whose save has called the current code, if any.</summary>
    public static DbContext? SavingContext => CallingSaves.Value?.LastOrDefault(static save => save.IsOpen)?.Owner._context;

    /// <summary>Whether the context reports its transactions and its end.</summary>
    public bool IsObserved { get; }

    /// <summary>The rows that no save has included yet, even if the application has detached them; null if there are none. Thread-safe.</summary>
    public UnsavedRows? Unsaved => _unsaved;

    private string Name => _context.GetType().Name;

    private bool HasTransaction => _transactions.CurrentTransaction is not null || Transaction.Current is not null;

    /// <summary>Returns null if the context has never had a row or a save.</summary>
    public static PendingRows? Find(DbContext? context) =>
        context is not null && ByContext.TryGetValue(context, out var rows) && rows._lease == context.ContextId.Lease ? rows : null;

    public static PendingRows Of(DbContext context)
    {
        if (Find(context) is not { } rows)
            ByContext.AddOrUpdate(context, rows = new(context));
        return rows;
    }

    /// <summary>Precedes the application's interceptors, which may add the context's first rows.</summary>
    public static void OnSaving(DbContext context, bool isAsync)
    {
        if (Find(context) is not { } rows)
            (rows = Of(context)).BeginSave();
        rows._save?.IsAsync = isAsync;
    }

    /// <summary>From here to its end, a save manages its own transaction, savepoint and retries, and reports its result.</summary>
    /// <exception cref="UnsavedRowsException">The save is in a retry that cannot repeat the failed attempt.</exception>
    public void OnSending(IEnumerable<IUpdateEntry> entries)
    {
        (_isSending, _addedWhileSending, _retried) = (true, null, _retried is { Attempt.IsCommitted: false } ? _retried : null);
        if (HasTransaction && !(_retried ??= new(_transactions)).TryAdd(entries, _tracker.Entries))
            throw new UnsavedRowsException(
                $"{Name} was not saved. It still tracks entities whose save was rolled back before this retry, so their changes may not match its outbox "
                    + $"records. {Remedy}"
            );
    }

    /// <summary>Only the first notification of a failure counts, because the application's handlers can reload entities.</summary>
    public void OnSaveFailed()
    {
        if (_isSending || _save is not null)
            EndSave(_groups.Count > 0 ? new(_context) : null, new(_transactions), isStored: false);
    }

    public void OnTransactionStarted() => BeginAttempt(static group => group.OnTransactionStarted());

    public void OnRolledBackToSavepoint() => Mark(static group => group.IsUndone = true);

    public void OnRetrying() => BeginAttempt(static group => group.IsAbandoned |= group.AddedIn.HasStrategy);

    /// <exception cref="InvalidOperationException">A row is unsaved, so it could describe writes on either side of the savepoint.</exception>
    public void OnCreatingSavepoint()
    {
        if (_isSending)
            return;
        Refresh();
        if (_groups.Find(static group => !group.IsStored) is { Rows: [var row, ..] })
            throw new InvalidOperationException(
                $"{Name} has an unsaved outbox record for {row.Topic}, which a rollback to this savepoint could separate from its changes. "
                    + "Call SaveChanges before the savepoint, or AddAsync after it."
            );
    }

    /// <summary>Whether the committing transaction lacks rows, and a save would store nothing but outbox rows.</summary>
    public bool NeedsSave(Guid transactionId) =>
        MissingFrom(transactionId).Count > 0
        && _context.ChangeTracker.Entries().All(static entry => entry.State == EntityState.Unchanged || entry.Entity is OutboxMessage);

    /// <exception cref="UnsavedRowsException">The transaction lacks a row.</exception>
    public void RequireSaved(Guid transactionId)
    {
        if (MissingFrom(transactionId) is { Count: > 0 } rows)
            throw new UnsavedRowsException("The transaction was not committed. " + Loss.Of(rows).Describe(Name));
        if (!_isSending)
            RequireOuterRow();
    }

    public void OnCommitted(Guid transactionId)
    {
        _lastCommitted = transactionId;
        _outerRow?.StoredIn.OnCommitted(transactionId);
        _retried?.Attempt.OnCommitted(transactionId);
        _groups.ForEach(group => group.AddedIn.OnCommitted(transactionId));
        Mark(static group => group.NeedsTransaction = false);
    }

    /// <summary>Reports the rows that no save has included. The exception of a failed save has reported the others.</summary>
    public void End()
    {
        if (_unsaved is not null && _save is not { IsAsync: true })
        {
            var changed = _tracker.Entries.Where(static entry => entry.EntityState != EntityState.Unchanged).ToList();
            var tracked = changed.Select(static entry => entry.ToEntityEntry().Entity).OfType<OutboxMessage>().ToHashSet();
            // A rollback is reported too, because the commit of a shared transaction through another context looks like one.
            foreach (var group in _groups.Where(static group => group.SavedWith is null))
            {
                if (group.Rows.FindAll(tracked.Contains) is { Count: > 0 } rows)
                    _report!(Loss.Of(rows) with { IsRolledBack = group.HasFailedAttempt, HasUnsavedEntities = changed.Count > tracked.Count });
            }
        }
        _groups.Clear();
        (_save, _unsaved, _retried) = (null, null, null);
    }

    /// <summary>Queues a caller, and returns the task of its predecessor. Thread-safe.</summary>
    public Task TakeTurn(Task turn) => Interlocked.Exchange(ref _lastTurn, turn);

    /// <exception cref="InvalidOperationException">The context has rows of a failed save or attempt.</exception>
    public void Add(OutboxMessage row, Action<Loss> report)
    {
        Refresh();
        if (_groups.Find(static group => group.IsStale) is { Rows: [var stale, ..] })
            throw new InvalidOperationException(
                $"{Name} still has an outbox record for {stale.Topic} from a save or transaction that did not complete, and would send both records. "
                    + $"{Remedy} To repeat only the save, do not call AddAsync again."
            );
        if (_outerRow is { AddedIn.IsCurrent: true, StoredIn.IsRolledBack: true })
            ReleaseOuterRow();
        _save?.Changes ??= new(_context);
        // This also detects the changes, which is impossible at the end of the context.
        var preceding = _groups.Count == 0 && _save is null ? new PrecedingChanges(_context) : null;
        _context.Add(row);
        (_report, _addedWhileSending) = (report, _isSending ? row : null);
        _unsaved = new(_unsaved?.First ?? row, (_unsaved?.Count ?? 0) + 1);
        if (_groups is not [.., { AddedIn.IsCurrent: true }])
            _groups.Add(new(new(_transactions)) { AddedAfter = preceding });
        _groups[^1].Rows.Add(row);
        // A committed transaction is still current while its TransactionCommitted interceptors run.
        _groups[^1].AddedIn.OnCommitted(_lastCommitted);
    }

    private void BeginAttempt(Action<RowGroup> mark)
    {
        _retried?.OnAttemptEnded();
        Mark(mark);
    }

    private void Mark(Action<RowGroup> mark)
    {
        if (!_isSending)
            _groups.ForEach(mark);
    }

    private List<OutboxMessage> MissingFrom(Guid transactionId)
    {
        if (_isSending)
            return [];
        Refresh();
        return [.. _groups.Where(group => group.IsMissingFrom(transactionId)).SelectMany(static group => group.Rows)];
    }

    private void BeginSave()
    {
        // An open synchronous save may be the caller of this one, or an interceptor may have failed it. It counts as failed, which only adds checks.
        if (_save is { IsAsync: false, Changes: { } changes } open && !_isSending)
            EndSave(changes, open.Attempt, isStored: false);
        Refresh();
        if (HasTransaction)
            RequireOuterRow();
        var next = new Lazy<EntityChanges>(() => new(_context));
        if (_groups.Find(group => !group.MayBeSavedWith(next, HasTransaction)) is { Rows: [var stale, ..] })
            throw new UnsavedRowsException(
                $"{Name} was not saved. It still has an outbox record for {stale.Topic} from a save or transaction that did not complete, and this save does "
                    + $"not repeat those changes, so the record may be untrue. {Remedy}"
            );
        var saved = _groups.Count > 0 ? next.Value : null;
        if (_groups is [{ SavedWith: null, Rows: [var first, ..] } group, ..] && group.AddedAfter?.FindDiscarded() is { } entity)
            throw new UnsavedRowsException(
                $"{Name} was not saved. A change of {entity} was discarded after an outbox record for {first.Topic} was added, so the record may be "
                    + $"untrue. {Remedy}"
            );
        _save = new(this) { Changes = saved };
        CallingSaves.Value = [.. (CallingSaves.Value ?? []).Where(static save => save.IsOpen), _save];
    }

    private void RequireOuterRow()
    {
        if (_outerRow is { StoredIn.IsRolledBack: true, Row: var row })
            throw new UnsavedRowsException(
                $"An outbox record of {Name} for {row.Topic} was added before a transaction and rolled back with it, so this transaction would lack it. Call "
                    + "AddAsync inside the transaction, or save with acceptAllChangesOnSuccess: false. To discard it, call ChangeTracker.Clear()."
            );
    }

    private void OnSaved(SavedChangesEventArgs saved)
    {
        // The rows are still pending until the application calls AcceptAllChanges.
        if (!saved.AcceptAllChangesOnSuccess)
        {
            // That call would also accept the row of a SavedChanges interceptor, which this save has not stored.
            if (_addedWhileSending is { } late)
                _report!(Loss.Of([late]));
            EndSave(_groups.Count > 0 ? new(_context) : null, new(_transactions), isStored: true);
            return;
        }
        Refresh();
        _retried?.OnAccepted();
        (_save, _isSending) = (null, false);
        // A SavedChanges interceptor may have added rows.
        _unsaved = _groups.Count > 0 ? new(_groups[0].Rows[0], _groups.Sum(static group => group.Rows.Count)) : null;
    }

    /// <summary>Forgets the rows that were accepted or discarded. Afterwards, each group has rows.</summary>
    private void Refresh()
    {
        if (_save is not null && !_isSending && CallingSaves.Value?.Contains(_save) != true)
            EndSave(_save.Changes, _save.Attempt, isStored: false);
        if (_outerRow is var (outer, _, storedIn) && (storedIn.IsCommitted || _context.Entry(outer).State == EntityState.Detached))
            ReleaseOuterRow();
        // A group is accepted or cleared as a whole, so this takes constant time for each added row.
        foreach (var group in _groups.Where(group => _context.Entry(group.Rows[0]).State != EntityState.Added))
        {
            if (_isSending && HasTransaction && !group.AddedIn.HasTransaction)
                _outerRow ??= (group.Rows[0], group.AddedIn, new(_transactions));
            group.Rows.RemoveAll(IsSettled);
        }
        _groups.RemoveAll(static group => group.Rows.Count == 0);
    }

    // An accepted row is detached, because SQLite reuses its ID after a rollback.
    private bool IsSettled(OutboxMessage row)
    {
        var entry = _context.Entry(row);
        if (entry.State == EntityState.Unchanged && row != _outerRow?.Row)
            entry.State = EntityState.Detached;
        return entry.State != EntityState.Added;
    }

    private void ReleaseOuterRow()
    {
        _context.Entry(_outerRow!.Value.Row).State = EntityState.Detached;
        _outerRow = null;
    }

    private void EndSave(EntityChanges? changes, Attempt attempt, bool isStored)
    {
        (_save, _unsaved, _isSending) = (null, null, false);
        foreach (var group in _groups)
        {
            (group.SavedWith, group.SavedIn, group.IsStored) = (changes, attempt, isStored);
            // An ambient transaction does not report its start.
            group.NeedsTransaction |= attempt.HasTransaction;
        }
    }

    private sealed class Save(PendingRows owner)
    {
        public PendingRows Owner => owner;

        public Attempt Attempt { get; } = new(owner._transactions);

        public bool IsOpen => owner._save == this;

        public bool IsAsync { get; set; }

        /// <summary>The changes at the start of the save, or when its first row was added; null if it has no rows.</summary>
        public EntityChanges? Changes { get; set; }
    }
}
