using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Persists share group state through the local and remote share coordinators. Creates the state topic on first use, and retries for a limited time while a
/// coordinator is loading or moving. All requests are idempotent.
/// </summary>
internal sealed class StoredShareGroupState(
    int localId,
    ShareCoordinatorService coordinator,
    BrokerNetwork brokers,
    MetadataCache metadata,
    AutoTopicCreation topics,
    TimeProvider time
) : IShareGroupState
{
    private const int MaxAttempts = 8;
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public async Task<TResponse> SendAsync<TRequest, TResponse, TData, TResult>(
        ShareStateOperation<TRequest, TResponse, TData, TResult> operation,
        TRequest request
    )
        where TRequest : IRequest<TResponse>
        where TResponse : IResponse, new()
    {
        if (metadata.Image.Topics.Find(TopicNames.ShareGroupState) is null)
            await topics.CreateInternalAsync(TopicNames.ShareGroupState);
        var parts = operation.PartitionsOf(request);
        if (parts.TrueForAll(part => CoordinatorOf(part.Key) == localId))
            return await RetryAsync(() => coordinator.SendAsync(operation, request));
        return operation.Merge(await Task.WhenAll(parts.Select(part => RetryAsync(() => RouteAsync(part.Key, operation.CreateRequest(part.Key, part.Data))))));

        async Task<TResponse> RetryAsync(Func<Task<TResponse>> call)
        {
            for (var attempt = 1; ; attempt++)
            {
                var response = await call();
                var isRetriable = operation
                    .ResultsOf(response)
                    .Any(topic => topic.Partitions.Exists(result => IsRetriable(topic.TopicId, operation.StatusOf(result))));
                if (attempt == MaxAttempts || !isRetriable)
                    return response;
                await Task.Delay(ExponentialBackoff.After(attempt, FirstBackoff, TimeSpan.MaxValue), time, CancellationToken.None);
            }
        }

        async Task<TResponse> RouteAsync(SharePartitionKey key, TRequest part)
        {
            if (CoordinatorOf(key) is var leader && leader >= 0 && leader != localId)
            {
                try
                {
                    return await brokers.SendAsync(leader, part, RequestTimeout, CancellationToken.None);
                }
                catch (KafkaException)
                {
                    // Fall through to the local coordinator, which returns NOT_COORDINATOR so that the caller retries.
                }
            }
            return await coordinator.SendAsync(operation, part);
        }
    }

    /// <summary>A coordinator whose metadata lags may not know a new partition yet (KAFKA-19455).</summary>
    private bool IsRetriable(Uuid topicId, (int Partition, ErrorCode Error) result) =>
        result.Error is ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
        || (result.Error == ErrorCode.UnknownTopicOrPartition && metadata.Image.Topics.Find(topicId)?.Partition(result.Partition) is not null);

    private int CoordinatorOf(SharePartitionKey key) =>
        metadata.Image.Topics.FindPartition(TopicNames.ShareGroupState, coordinator.PartitionFor(key.ToString()))?.Leader ?? localId;
}
