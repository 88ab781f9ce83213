using Barnabas.Client.Producer;
using Barnabas.Protocol.Threading;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>The outbox of one service scope.</summary>
internal sealed class Outbox<TContext>(OutboxRowFactory<TContext> rows, CommitSignal<TContext> commits, IServiceProvider services) : IOutbox<TContext>
    where TContext : DbContext
{
    public Task AddAsync<TKey, TValue>(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default) =>
        AddAsync(services.GetRequiredService<TContext>(), record, cancellationToken);

    public async Task AddAsync<TKey, TValue>(TContext context, ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        OneThread.LeaveCallersContext();
        await rows.Cluster.ProducerPipeline.SendAsync(
            record,
            services,
            async changed =>
            {
                // EF Core inserts a table's new rows in the order of their temporary keys, which is the order of these calls.
                context.Add(await rows.CreateAsync(changed, cancellationToken));
                commits.Watch(context);
            },
            cancellationToken
        );
    }
}
