using Barnabas.EntityFrameworkCore.Model;
using Barnabas.Protocol.Threading;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace Barnabas.EntityFrameworkCore.Inbox;

/// <summary>Deletes expired inbox rows in short transactions. Every instance runs one; they need no coordination.</summary>
internal sealed class InboxCleaner<TContext>(InboxSettings<TContext> settings, InboxEnvironment environment, IServiceProvider services) : BackgroundService
    where TContext : DbContext
{
    private const int RowsPerStatement = 1000;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var interval = settings.Options.Retention < MaxInterval ? settings.Options.Retention : MaxInterval;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                if (await DeleteExpiredAsync(environment.Time.GetUtcNow().ToUnixTimeMilliseconds(), stoppingToken) == RowsPerStatement)
                    continue;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                if (!stoppingToken.IsCancellationRequested)
                    LogMessages.CleanupFailed(environment.Logger, typeof(TContext).Name, LogMessages.ReasonOf(error));
            }
            await Task.Delay(interval, environment.Time, stoppingToken).Ended();
        }
    }

    private Task<int> DeleteExpiredAsync(long now, CancellationToken cancellationToken) =>
        ContextScope.RunAsync<TContext, int>(services, context =>
            context
                .Set<InboxMessage>()
                .IgnoreQueryFilters()
                .Where(row => row.ExpiresAt < now)
                .OrderBy(static row => row.ExpiresAt)
                .Take(RowsPerStatement)
                .ExecuteDeleteAsync(cancellationToken)
        );
}
