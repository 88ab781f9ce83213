using Barnabas.Client.Consumer;

namespace Barnabas.Hosting;

/// <summary>Handles batches of records. An instance is created for each call, in its own service scope.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IBatchHandler<TKey, TValue>
{
    /// <summary>
    /// Handles a batch. Its offsets can be committed once the task succeeds. If the task fails, the batch is retried. After its last attempt, it is
    /// halved until each failing record is a batch of one, so that only those records are rejected.
    /// </summary>
    /// <param name="records">One or more consecutive records of one partition.</param>
    /// <param name="cancellationToken">Cancelled if the application stops or the partition is revoked; see <see cref="HandlerOptions.DrainTimeout"/>.</param>
    Task HandleAsync(IReadOnlyList<ConsumeResult<TKey, TValue>> records, CancellationToken cancellationToken);
}
