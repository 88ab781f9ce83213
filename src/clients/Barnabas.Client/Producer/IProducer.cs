using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Metadata;
using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>The interface of <see cref="Producer{TKey, TValue}"/>, for mocks and decorators.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IProducer<TKey, TValue> : IAsyncDisposable, IDisposable
{
    /// <inheritdoc cref="Producer{TKey, TValue}.ProduceAsync(ProducerRecord{TKey, TValue}, CancellationToken)"/>
    Task<DeliveryReport> ProduceAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync(ProducerRecord{TKey, TValue}, CancellationToken)"/>
    ValueTask EnqueueAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync(ProducerRecord{TKey, TValue}, Action{DeliveryReport, KafkaException?}, CancellationToken)"/>
    ValueTask EnqueueAsync(
        ProducerRecord<TKey, TValue> record,
        Action<DeliveryReport, KafkaException?> onDelivery,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync(ProducerRecord{TKey, TValue}, IDeliveryHandler, object, CancellationToken)"/>
    ValueTask EnqueueAsync(ProducerRecord<TKey, TValue> record, IDeliveryHandler? handler, object? state = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.TryEnqueue(in ProducerRecord{TKey, TValue}, IDeliveryHandler, object)"/>
    bool TryEnqueue(in ProducerRecord<TKey, TValue> record, IDeliveryHandler? handler, object? state = null);

    /// <inheritdoc cref="Producer{TKey, TValue}.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.PartitionsForAsync"/>
    Task<IReadOnlyList<PartitionMetadata>> PartitionsForAsync(string topic, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.InitTransactionsAsync"/>
    Task InitTransactionsAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.BeginTransaction"/>
    void BeginTransaction();

    /// <inheritdoc cref="Producer{TKey, TValue}.SendOffsetsToTransactionAsync"/>
    Task SendOffsetsToTransactionAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        ConsumerGroupMetadata group,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="Producer{TKey, TValue}.CommitTransactionAsync"/>
    Task CommitTransactionAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.AbortTransactionAsync"/>
    Task AbortTransactionAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.CloseAsync"/>
    Task CloseAsync(TimeSpan timeout);
}
