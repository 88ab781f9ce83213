using Barnabas.Protocol.Threading;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>
/// Deletes one acknowledged batch while the relay reads and sends the next. A batch is kept until its statement succeeds, so a database that rejects the
/// statement does not cause a stream of duplicates. Not thread-safe.
/// </summary>
internal sealed class AcknowledgedRows<TContext>(OutboxTable<TContext> table)
    where TContext : DbContext
{
    private readonly Queue<RowSet> _undeleted = [];
    private Task? _deleting;

    /// <summary>The rows that the next batch must leave out; null if no deletion is unfinished.</summary>
    public RowSet? Deleting => _deleting is { IsCompletedSuccessfully: false } ? _undeleted.Peek() : null;

    /// <summary>Waits for the deletion of the previous batch, and starts that of these rows. After an exception, call <see cref="FlushAsync"/> first.</summary>
    public async Task AddAsync(List<OutboxMessage> rows, CancellationToken cancellationToken)
    {
        if (rows.Count > 0)
            _undeleted.Enqueue(RowSet.Of(rows));
        await AdvanceAsync(cancellationToken);
    }

    /// <summary>Deletes all acknowledged rows.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        while (_undeleted.Count > 0)
            await AdvanceAsync(cancellationToken);
    }

    /// <summary>Waits until no statement is running, and does not throw. <see cref="FlushAsync"/> repeats the last statement.</summary>
    public async Task SettleAsync()
    {
        if (Interlocked.Exchange(ref _deleting, null) is { } deleting)
            await deleting.Ended();
    }

    private async Task AdvanceAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _deleting, null) is { } deleting)
        {
            await deleting;
            _undeleted.Dequeue();
        }
        if (_undeleted.TryPeek(out var next))
            _deleting = table.DeleteAsync(next, cancellationToken);
    }
}
