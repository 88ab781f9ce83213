using System.Text.RegularExpressions;
using Barnabas.Client.Admin;
using Barnabas.Client.Metadata;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer;

/// <summary>The interface of <see cref="Consumer{TKey, TValue}"/>, for mocks and decorators.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IConsumer<TKey, TValue> : IAsyncDisposable, IDisposable
{
    /// <inheritdoc cref="Consumer{TKey, TValue}.MemberId"/>
    string MemberId { get; }

    /// <inheritdoc cref="Consumer{TKey, TValue}.GroupMetadata"/>
    ConsumerGroupMetadata GroupMetadata { get; }

    /// <inheritdoc cref="Consumer{TKey, TValue}.Subscription"/>
    IReadOnlyCollection<string> Subscription { get; }

    /// <inheritdoc cref="Consumer{TKey, TValue}.Assignment"/>
    IReadOnlyCollection<TopicPartition> Assignment { get; }

    /// <inheritdoc cref="Consumer{TKey, TValue}.Paused"/>
    IReadOnlyCollection<TopicPartition> Paused { get; }

    /// <inheritdoc cref="Consumer{TKey, TValue}.Subscribe(string, IRebalanceListener)"/>
    void Subscribe(string topic, IRebalanceListener? listener = null);

    /// <inheritdoc cref="Consumer{TKey, TValue}.Subscribe(IReadOnlyCollection{string}, IRebalanceListener)"/>
    void Subscribe(IReadOnlyCollection<string> topics, IRebalanceListener? listener = null);

    /// <inheritdoc cref="Consumer{TKey, TValue}.Subscribe(Regex, IRebalanceListener)"/>
    void Subscribe(Regex pattern, IRebalanceListener? listener = null);

    /// <inheritdoc cref="Consumer{TKey, TValue}.Subscribe(SubscriptionPattern, IRebalanceListener)"/>
    void Subscribe(SubscriptionPattern pattern, IRebalanceListener? listener = null);

    /// <inheritdoc cref="Consumer{TKey, TValue}.Assign"/>
    void Assign(IReadOnlyCollection<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer{TKey, TValue}.UnsubscribeAsync"/>
    Task UnsubscribeAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.ReadAllAsync"/>
    IAsyncEnumerable<ConsumeResult<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.PollAsync"/>
    ValueTask<IReadOnlyList<ConsumeResult<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.CommitAsync(ConsumeResult{TKey, TValue}, CancellationToken)"/>
    Task CommitAsync(ConsumeResult<TKey, TValue> record, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.CommitAsync(CancellationToken)"/>
    Task CommitAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.CommitAsync(IReadOnlyDictionary{TopicPartition, OffsetAndMetadata}, TimeSpan?, CancellationToken)"/>
    Task CommitAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.CommitInBackground"/>
    void CommitInBackground(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets = null,
        Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, Exception?>? completed = null
    );

    /// <inheritdoc cref="Consumer{TKey, TValue}.CommittedAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata?>> CommittedAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="Consumer{TKey, TValue}.Seek"/>
    void Seek(TopicPartition partition, long offset, int leaderEpoch = -1);

    /// <inheritdoc cref="Consumer{TKey, TValue}.SeekToBeginning"/>
    void SeekToBeginning(params IReadOnlyCollection<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer{TKey, TValue}.SeekToEnd"/>
    void SeekToEnd(params IReadOnlyCollection<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer{TKey, TValue}.Pause"/>
    void Pause(params IReadOnlyCollection<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer{TKey, TValue}.Resume"/>
    void Resume(params IReadOnlyCollection<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer{TKey, TValue}.PositionAsync"/>
    Task<long> PositionAsync(TopicPartition partition, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.CurrentLag"/>
    long? CurrentLag(TopicPartition partition);

    /// <inheritdoc cref="Consumer{TKey, TValue}.PartitionsForAsync"/>
    Task<IReadOnlyList<PartitionMetadata>> PartitionsForAsync(string topic, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.OffsetsForTimesAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, ListedOffset?>> OffsetsForTimesAsync(
        IReadOnlyDictionary<TopicPartition, long> timestamps,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="Consumer{TKey, TValue}.BeginningOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, long>> BeginningOffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="Consumer{TKey, TValue}.EndOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    );
}
