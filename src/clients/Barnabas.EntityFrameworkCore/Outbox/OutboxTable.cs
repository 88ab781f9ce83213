using Barnabas.EntityFrameworkCore.Model;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>The first rows of the outbox that are not blocked, in order.</summary>
/// <param name="Rows">The rows.</param>
/// <param name="LastId">The highest ID that the batch covers; <see cref="long.MaxValue"/> if no row was left out for lack of space.</param>
internal sealed record OutboxBatch(List<OutboxMessage> Rows, long LastId);

/// <summary>
/// Identifies rows without holding their bytes. The ID range uses the primary key. IDs alone could match unsent rows, because a table that has been emptied or
/// re-created may reuse them.
/// </summary>
internal sealed record RowSet(long FirstId, long LastId, Guid[] MessageIds)
{
    /// <param name="rows">At least one row, in order.</param>
    public static RowSet Of(List<OutboxMessage> rows) => new(rows[0].Id, rows[^1].Id, [.. rows.Select(static row => row.MessageId)]);
}

/// <summary>The relay's queries. It keeps no cursor, because IDs become visible out of order: each batch starts at the lowest ID.</summary>
internal sealed class OutboxTable<TContext>(OutboxOptions options, IServiceProvider services)
    where TContext : DbContext
{
    public Task<bool> HasRowsAsync(CancellationToken cancellationToken) => RunAsync(rows => rows.AnyAsync(cancellationToken));

    public Task<long> CountAsync(CancellationToken cancellationToken) => RunAsync(rows => rows.LongCountAsync(cancellationToken));

    public Task<OutboxBatch> ReadAsync(string[] blockedTopics, long[] blockedKeys, RowSet? acknowledged, CancellationToken cancellationToken) =>
        RunAsync(async table =>
        {
            var query = table;
            if (acknowledged is not null)
                query = query.Where(row => row.Id > acknowledged.LastId || !acknowledged.MessageIds.Contains(row.MessageId));
            if (blockedTopics.Length > 0)
                query = query.Where(row => !blockedTopics.Contains(row.Topic));
            if (blockedKeys.Length > 0)
                query = query.Where(row => !blockedKeys.Contains(row.KeyHash));

            // Providers and retrying strategies may buffer a whole result, so only small rows come with their bytes.
            var smallBytes = options.MaxBatchBytes / options.MaxBatchSize;
            var found = await query
                .OrderBy(static row => row.Id)
                .Take(options.MaxBatchSize)
                .Select(row => new OutboxMessage
                {
                    Id = row.Id,
                    MessageId = row.MessageId,
                    Topic = row.Topic,
                    Partition = row.Partition,
                    Timestamp = row.Timestamp,
                    KeyHash = row.KeyHash,
                    Size = row.Size,
                    Key = row.Size <= smallBytes ? row.Key : null,
                    Value = row.Size <= smallBytes ? row.Value : null,
                    Headers = row.Size <= smallBytes ? row.Headers : null!,
                })
                .ToListAsync(cancellationToken);

            var bytes = 0L;
            var rows = found.TakeWhile((row, index) => (bytes += row.Size) <= options.MaxBatchBytes || index == 0).ToList();
            var lastId = rows.Count == found.Count && found.Count < options.MaxBatchSize ? long.MaxValue : rows[^1].Id;
            if (rows.FindAll(row => row.Size > smallBytes) is { Count: > 0 } large)
            {
                var loaded = await Matching(table, RowSet.Of(large)).ToDictionaryAsync(static row => (row.Id, row.MessageId), cancellationToken);
                // A row that has disappeared was sent by another relay, or deleted by an operator.
                rows = [.. rows.Select(row => row.Size > smallBytes ? loaded.GetValueOrDefault((row.Id, row.MessageId)) : row).OfType<OutboxMessage>()];
            }
            return new OutboxBatch(rows, lastId);
        });

    public Task DeleteAsync(RowSet rows, CancellationToken cancellationToken) => RunAsync(table => Matching(table, rows).ExecuteDeleteAsync(cancellationToken));

    private static IQueryable<OutboxMessage> Matching(IQueryable<OutboxMessage> table, RowSet rows) =>
        table.Where(row => row.Id >= rows.FirstId && row.Id <= rows.LastId && rows.MessageIds.Contains(row.MessageId));

    private Task<T> RunAsync<T>(Func<IQueryable<OutboxMessage>, Task<T>> query) =>
        ContextScope.RunAsync<TContext, T>(services, context => query(context.Set<OutboxMessage>().AsNoTracking().IgnoreQueryFilters()));
}
