namespace Barnabas.Streams.Processing;

/// <summary>
/// An asynchronous processor. Each task has its own instance. Calls for the same key run one after another; calls for different keys, and for records without a
/// key, run concurrently, so the instance has to be thread-safe. An offset is committed only after the call for its record has completed.
/// </summary>
/// <typeparam name="TKeyIn">The type of the input keys.</typeparam>
/// <typeparam name="TValueIn">The type of the input values.</typeparam>
/// <typeparam name="TKeyOut">The type of the forwarded keys.</typeparam>
/// <typeparam name="TValueOut">The type of the forwarded values.</typeparam>
public interface IAsyncProcessor<TKeyIn, TValueIn, TKeyOut, TValueOut>
{
    /// <summary>Processes a record. An exception goes to <see cref="StreamsOptions.OnFailedRecord"/>, and discards the results of the call.</summary>
    /// <param name="record">The record.</param>
    /// <param name="context">The context of this call, valid until the returned task completes.</param>
    /// <param name="cancellationToken">Cancelled if the task is closed without a commit. The record is then processed again.</param>
    Task ProcessAsync(Record<TKeyIn, TValueIn> record, IAsyncProcessorContext<TKeyOut, TValueOut> context, CancellationToken cancellationToken);

    /// <summary>Called once, after the last call has completed or was cancelled.</summary>
    void Close() { }
}

/// <summary>The context of one call of <see cref="IAsyncProcessor{TKeyIn, TValueIn, TKeyOut, TValueOut}.ProcessAsync"/>. Thread-safe.</summary>
/// <typeparam name="TKey">The type of the forwarded keys.</typeparam>
/// <typeparam name="TValue">The type of the forwarded values.</typeparam>
public interface IAsyncProcessorContext<TKey, TValue>
{
    /// <summary>The task, as <c>SUBTOPOLOGY_PARTITION</c>.</summary>
    string TaskId { get; }

    /// <summary>The topic, partition and offset of the source record; null for a record from a punctuator.</summary>
    RecordOrigin? Origin { get; }

    /// <summary>Adds a result. The child nodes receive it after this call and the calls for all earlier records have completed.</summary>
    /// <exception cref="InvalidOperationException">The call has completed.</exception>
    void Forward(in Record<TKey, TValue> record);

    /// <summary>Runs a synchronous function on a connected state store, on the stream thread. Do not use the store outside of the function.</summary>
    /// <exception cref="TopologyException">The store is not connected to the processor, or has another type.</exception>
    /// <exception cref="InvalidOperationException">The call has completed.</exception>
    Task<TResult> UseStoreAsync<TStore, TResult>(string name, Func<TStore, TResult> use)
        where TStore : class;

    /// <inheritdoc cref="UseStoreAsync{TStore, TResult}"/>
    Task UseStoreAsync<TStore>(string name, Action<TStore> use)
        where TStore : class;
}
