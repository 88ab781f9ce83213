using Barnabas.Client.Producer;
using Barnabas.Protocol.Threading;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.EntityFrameworkCore.Outbox;

/// <summary>The outbox of one service scope.</summary>
internal sealed class Outbox<TContext>(OutboxRowFactory<TContext> rows, CommitSignal<TContext> commits, IServiceProvider services)
    : IOutbox<TContext>,
        IDisposable
    where TContext : DbContext
{
    private readonly ILoggerFactory? _loggers = services.GetService<ILoggerFactory>();
    private Task _previous = Task.CompletedTask;
    private OutboxMessage? _lastOfScope;

    public Task AddAsync<TKey, TValue>(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default) =>
        AddAsync(services.GetRequiredService<TContext>(), isOfScope: true, record, cancellationToken);

    public Task AddAsync<TKey, TValue>(TContext context, ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default) =>
        AddAsync(context, isOfScope: false, record, cancellationToken);

    /// <summary>The application may have saved another instance of the context. A row gets its ID when it is inserted.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _lastOfScope, null) is { Id: 0 } row && _loggers is not null)
            LogMessages.RowNotSaved(_loggers.CreateLogger(LogMessages.Category), row.Topic, typeof(TContext).Name);
    }

    private async Task AddAsync<TKey, TValue>(TContext context, bool isOfScope, ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(context);
        OneThread.LeaveCallersContext();
        await rows.Cluster.ProducerPipeline.SendAsync(record, services, AddRowAsync, cancellationToken);

        // EF Core inserts a table's new rows in the order in which they were added, so calls that wait for a serializer must not overtake each other.
        async Task AddRowAsync(ProducerRecord<TKey, TValue> changed)
        {
            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var previous = Interlocked.Exchange(ref _previous, turn.Task);
            try
            {
                var creating = rows.CreateAsync(changed, cancellationToken);
                await previous;
                var row = await creating;
                context.Add(row);
                commits.Watch(context);
                if (isOfScope)
                    _lastOfScope = row;
            }
            finally
            {
                turn.SetResult();
            }
        }
    }
}
