using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>The interface of <see cref="ShareConsumer{TKey, TValue}"/>, for mocks and decorators.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IShareConsumer<TKey, TValue> : IAsyncDisposable, IDisposable
{
    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.MemberId"/>
    string MemberId { get; }

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.AcknowledgementsCommitted"/>
    Action<TopicPartition, IReadOnlyList<long>, KafkaException?>? AcknowledgementsCommitted { get; set; }

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.Subscribe(string)"/>
    void Subscribe(string topic);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.Subscribe(IReadOnlyCollection{string})"/>
    void Subscribe(IReadOnlyCollection<string> topics);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.ReadAllAsync"/>
    IAsyncEnumerable<ShareConsumeResult<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.PollAsync"/>
    ValueTask<IReadOnlyList<ShareConsumeResult<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.Acknowledge(in ShareConsumeResult{TKey, TValue}, AcknowledgeType)"/>
    void Acknowledge(in ShareConsumeResult<TKey, TValue> result, AcknowledgeType type = AcknowledgeType.Accept);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.Acknowledge(TopicPartition, long, AcknowledgeType)"/>
    void Acknowledge(TopicPartition partition, long offset, AcknowledgeType type);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.CommitAsync"/>
    ValueTask<IReadOnlyDictionary<TopicPartition, KafkaException?>> CommitAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="ShareConsumer{TKey, TValue}.CommitInBackground"/>
    void CommitInBackground();
}
