using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Metadata;
using Barnabas.Client.Producer;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Hosting.Producing;

/// <summary>A producer that passes each record through a <see cref="ProducerPipeline"/>. Thread-safe.</summary>
internal sealed class MiddlewareProducer<TKey, TValue>(Producer<TKey, TValue> inner, ProducerPipeline pipeline, IServiceProvider services)
    : IProducer<TKey, TValue>
{
    public async Task<DeliveryReport> ProduceAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default)
    {
        OneThread.LeaveCallersContext();
        Task<DeliveryReport>? delivery = null;
        await pipeline.SendAsync(record, services, sent => delivery = inner.ProduceAsync(sent, cancellationToken), cancellationToken);
        return await delivery!;
    }

    public ValueTask EnqueueAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default) =>
        EnqueueAsync(record, handler: null, state: null, cancellationToken);

    public async ValueTask EnqueueAsync(
        ProducerRecord<TKey, TValue> record,
        Action<DeliveryReport, KafkaException?> onDelivery,
        CancellationToken cancellationToken = default
    )
    {
        OneThread.LeaveCallersContext();
        await pipeline.SendAsync(record, services, sent => inner.EnqueueAsync(sent, onDelivery, cancellationToken).AsTask(), cancellationToken);
    }

    public ValueTask EnqueueAsync(
        ProducerRecord<TKey, TValue> record,
        IDeliveryHandler? handler,
        object? state = null,
        CancellationToken cancellationToken = default
    )
    {
        inner.OnEnqueuing(handler);
        return SendAsync();

        async ValueTask SendAsync()
        {
            OneThread.LeaveCallersContext();
            await pipeline.SendAsync(record, services, sent => inner.EnqueueAsync(sent, handler, state, cancellationToken).AsTask(), cancellationToken);
        }
    }

    public bool TryEnqueue(in ProducerRecord<TKey, TValue> record, IDeliveryHandler? handler, object? state = null)
    {
        // The record is enqueued afterwards, so that middleware that continues in the background cannot send it.
        ProducerRecord<TKey, TValue> changed = default;
        var invocation = pipeline.SendAsync(record, services, Keep, CancellationToken.None);
        if (!invocation.IsCompleted)
            throw new InvalidOperationException("TryEnqueue cannot wait for an asynchronous producer middleware. Use EnqueueAsync.");
        invocation.GetAwaiter().GetResult();
        return inner.TryEnqueue(changed, handler, state);

        Task Keep(ProducerRecord<TKey, TValue> sent)
        {
            changed = sent;
            return Task.CompletedTask;
        }
    }

    public Task FlushAsync(CancellationToken cancellationToken = default) => inner.FlushAsync(cancellationToken);

    public Task<IReadOnlyList<PartitionMetadata>> PartitionsForAsync(string topic, CancellationToken cancellationToken = default) =>
        inner.PartitionsForAsync(topic, cancellationToken);

    public Task InitTransactionsAsync(CancellationToken cancellationToken = default) => inner.InitTransactionsAsync(cancellationToken);

    public void BeginTransaction() => inner.BeginTransaction();

    public Task SendOffsetsToTransactionAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        ConsumerGroupMetadata group,
        CancellationToken cancellationToken = default
    ) => inner.SendOffsetsToTransactionAsync(offsets, group, cancellationToken);

    public Task CommitTransactionAsync(CancellationToken cancellationToken = default) => inner.CommitTransactionAsync(cancellationToken);

    public Task AbortTransactionAsync(CancellationToken cancellationToken = default) => inner.AbortTransactionAsync(cancellationToken);

    public Task CloseAsync(TimeSpan timeout) => inner.CloseAsync(timeout);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    public void Dispose() => inner.Dispose();
}
