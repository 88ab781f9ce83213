using Barnabas.Client.Consumer;

namespace Barnabas.Hosting;

/// <summary>Handles records one by one. An instance is created for each call, in its own service scope.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IRecordHandler<TKey, TValue>
{
    /// <summary>Handles a record. Its offset can be committed once the task succeeds. If the task fails, the record is retried.</summary>
    /// <param name="record">The record.</param>
    /// <param name="cancellationToken">Cancelled if the application stops or the partition is revoked; see <see cref="HandlerOptions.DrainTimeout"/>.</param>
    Task HandleAsync(ConsumeResult<TKey, TValue> record, CancellationToken cancellationToken);
}
