using Barnabas.Client.Consumer.Membership;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer;

/// <summary>Lets a rebalance listener call the consumer during a poll, and limits its calls to <c>max.poll.interval.ms</c>.</summary>
internal sealed class CallbackScope(IRebalanceListener inner, AsyncLocal<bool> flag, PollTimer polls) : IRebalanceListener
{
    /// <summary>The partitions that were passed to an assignment callback, if cancelling the poll interrupted that callback; otherwise null.</summary>
    public IReadOnlyCollection<TopicPartition>? Interrupted { get; set; }

    public async ValueTask OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        Interrupted = null;
        try
        {
            await RunAsync(() => inner.OnPartitionsAssignedAsync(partitions, cancellationToken));
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // Database drivers report cancellation with exception types of their own.
            Interrupted = partitions;
            throw;
        }
    }

    public ValueTask OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        RunAsync(() => inner.OnPartitionsRevokedAsync(partitions, cancellationToken));

    public ValueTask OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) =>
        RunAsync(() => inner.OnPartitionsLostAsync(partitions, cancellationToken));

    // The caller's AsyncLocal value is restored automatically when an async method returns.
    private async ValueTask RunAsync(Func<ValueTask> call)
    {
        flag.Value = true;
        polls.EnterListener();
        try
        {
            await call();
        }
        finally
        {
            polls.LeaveListener();
        }
    }
}
