using Barnabas.Client.Consumer;
using Barnabas.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace Barnabas.EntityFrameworkCore.Inbox;

/// <summary>The options of one context's inbox, as a service.</summary>
internal sealed record InboxSettings<TContext>(InboxOptions Options);

/// <summary>The clock and logger that all inboxes share.</summary>
internal sealed class InboxEnvironment(IServiceProvider services)
{
    public TimeProvider Time { get; } = ClusterSettings.EnvironmentOf(services).Time;

    public ILogger Logger { get; } = ClusterSettings.EnvironmentOf(services).LoggerFactory.CreateLogger(LogMessages.Category);
}

/// <summary>
/// Runs one handler call in a transaction that also stores the identities of its records. The rows are inserted before the handler runs, so a concurrent
/// duplicate waits for this transaction at the primary key, and a failure of that insert cannot come from the application's own changes.
/// </summary>
internal sealed class InboxMiddleware<TContext>(TContext database, InboxSettings<TContext> settings, InboxEnvironment environment) : IHandlerMiddleware
    where TContext : DbContext
{
    private bool _isRunning;

    public async Task InvokeAsync(HandlerContext context, Func<Task> next)
    {
        // Several AddInbox calls can match one handler.
        if (_isRunning)
        {
            await next();
            return;
        }
        var (all, token) = (context.Records, context.CancellationToken);
        var records = all.Select(record => (Id: MessageIdentity.Of(context.GroupId, record), Record: record)).DistinctBy(static one => one.Id).ToList();
        var isRetry = false;
        _isRunning = true;
        try
        {
            // If a commit succeeded but reported an error, the strategy's next attempt finds the rows and skips the handler.
            await database
                .Database.CreateExecutionStrategy()
                .ExecuteAsync(
                    async _ =>
                    {
                        if (isRetry)
                            database.ChangeTracker.Clear();
                        // Inner middleware may have replaced the token in the previous attempt.
                        (isRetry, context.CancellationToken) = (true, token);
                        while (!await TryHandleAsync(context, records, all.Count, next))
                            token.ThrowIfCancellationRequested();
                    },
                    token
                );
        }
        finally
        {
            (_isRunning, context.Records) = (false, all);
        }
    }

    /// <returns>False if a concurrent transaction has stored one of the records. The handler was not called.</returns>
    private async Task<bool> TryHandleAsync(HandlerContext context, List<(Guid Id, ConsumeResult<byte[]?, byte[]?> Record)> records, int total, Func<Task> next)
    {
        var token = context.CancellationToken;
        var handled = await FindAsync([.. records.Select(static one => one.Id)], token);
        var fresh = records.FindAll(one => !handled.Contains(one.Id));
        if (fresh.Count < total)
            LogMessages.DuplicatesSkipped(environment.Logger, total - fresh.Count, records[0].Record.Topic, context.GroupId);
        if (fresh.Count == 0)
            return true;

        var group = context.GroupId[..Math.Min(context.GroupId.Length, BarnabasModelBuilderExtensions.MaxNameLength)];
        var expiresAt = environment.Time.GetUtcNow().ToUnixTimeMilliseconds() + (long)settings.Options.Retention.TotalMilliseconds;
        var rows = fresh.ConvertAll(one => new InboxMessage
        {
            Id = one.Id,
            GroupId = group,
            ExpiresAt = expiresAt,
        });
        await using var transaction = await database.Database.BeginTransactionAsync(settings.Options.IsolationLevel, token);
        try
        {
            database.AddRange(rows);
            await SaveAsync(token);
        }
        catch (Exception error) when (error is DbUpdateException or InvalidOperationException { InnerException: DbUpdateException })
        {
            // Error codes differ between providers, so the table decides whether the cause was a duplicate.
            await transaction.DisposeAsync();
            if ((await FindAsync([.. rows.Select(static row => row.Id)], token)).Count == 0)
                throw;
            return false;
        }
        finally
        {
            foreach (var row in rows)
                database.Entry(row).State = EntityState.Detached;
        }

        context.Records = [.. fresh.Select(static one => one.Record)];
        await next();
        // If the handler has caught a statement's error, PostgreSQL turns the commit into a rollback without reporting it. Any further statement fails.
        if (await SaveAsync(token) == 0)
            await FindAsync([rows[0].Id], token);
        await transaction.CommitAsync(token);
        return true;
    }

    private async Task<HashSet<Guid>> FindAsync(Guid[] ids, CancellationToken cancellationToken) =>
        await database.Set<InboxMessage>().IgnoreQueryFilters().Select(static row => row.Id).Where(id => ids.Contains(id)).ToHashSetAsync(cancellationToken);

    // A failure rolls back the whole transaction, so a savepoint would only cost round trips.
    private async Task<int> SaveAsync(CancellationToken cancellationToken)
    {
        var usesSavepoints = database.Database.AutoSavepointsEnabled;
        database.Database.AutoSavepointsEnabled = false;
        try
        {
            return await database.SaveChangesAsync(cancellationToken);
        }
        finally
        {
            database.Database.AutoSavepointsEnabled = usesSavepoints;
        }
    }
}
