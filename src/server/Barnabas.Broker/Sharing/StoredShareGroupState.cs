using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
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

    public Task<InitializeShareGroupStateResponse> InitializeAsync(InitializeShareGroupStateRequest request) =>
        CallAsync(
            request,
            coordinator.InitializeAsync,
            request.Topics.SelectMany(topic =>
                topic.Partitions.Select(partition =>
                    (
                        new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                        new InitializeShareGroupStateRequest
                        {
                            GroupId = request.GroupId,
                            Topics = [new() { TopicId = topic.TopicId, Partitions = [partition] }],
                        }
                    )
                )
            ),
            responses =>
                new()
                {
                    Results =
                    [
                        .. responses
                            .SelectMany(response => response.Results)
                            .GroupBy(topic => topic.TopicId)
                            .Select(topic => new InitializeShareGroupStateResponse.InitializeStateResult
                            {
                                TopicId = topic.Key,
                                Partitions = [.. topic.SelectMany(part => part.Partitions)],
                            }),
                    ],
                },
            response => response.Results.SelectMany(topic => topic.Partitions.Select(partition => (topic.TopicId, partition.Partition, partition.ErrorCode)))
        );

    public Task<ReadShareGroupStateResponse> ReadAsync(ReadShareGroupStateRequest request) =>
        CallAsync(
            request,
            coordinator.ReadAsync,
            request.Topics.SelectMany(topic =>
                topic.Partitions.Select(partition =>
                    (
                        new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                        new ReadShareGroupStateRequest { GroupId = request.GroupId, Topics = [new() { TopicId = topic.TopicId, Partitions = [partition] }] }
                    )
                )
            ),
            responses =>
                new()
                {
                    Results =
                    [
                        .. responses
                            .SelectMany(response => response.Results)
                            .GroupBy(topic => topic.TopicId)
                            .Select(topic => new ReadShareGroupStateResponse.ReadStateResult
                            {
                                TopicId = topic.Key,
                                Partitions = [.. topic.SelectMany(part => part.Partitions)],
                            }),
                    ],
                },
            response => response.Results.SelectMany(topic => topic.Partitions.Select(partition => (topic.TopicId, partition.Partition, partition.ErrorCode)))
        );

    public Task<WriteShareGroupStateResponse> WriteAsync(WriteShareGroupStateRequest request) =>
        CallAsync(
            request,
            coordinator.WriteAsync,
            request.Topics.SelectMany(topic =>
                topic.Partitions.Select(partition =>
                    (
                        new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                        new WriteShareGroupStateRequest { GroupId = request.GroupId, Topics = [new() { TopicId = topic.TopicId, Partitions = [partition] }] }
                    )
                )
            ),
            responses =>
                new()
                {
                    Results =
                    [
                        .. responses
                            .SelectMany(response => response.Results)
                            .GroupBy(topic => topic.TopicId)
                            .Select(topic => new WriteShareGroupStateResponse.WriteStateResult
                            {
                                TopicId = topic.Key,
                                Partitions = [.. topic.SelectMany(part => part.Partitions)],
                            }),
                    ],
                },
            response => response.Results.SelectMany(topic => topic.Partitions.Select(partition => (topic.TopicId, partition.Partition, partition.ErrorCode)))
        );

    public Task<DeleteShareGroupStateResponse> DeleteAsync(DeleteShareGroupStateRequest request) =>
        CallAsync(
            request,
            coordinator.DeleteAsync,
            request.Topics.SelectMany(topic =>
                topic.Partitions.Select(partition =>
                    (
                        new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                        new DeleteShareGroupStateRequest { GroupId = request.GroupId, Topics = [new() { TopicId = topic.TopicId, Partitions = [partition] }] }
                    )
                )
            ),
            responses =>
                new()
                {
                    Results =
                    [
                        .. responses
                            .SelectMany(response => response.Results)
                            .GroupBy(topic => topic.TopicId)
                            .Select(topic => new DeleteShareGroupStateResponse.DeleteStateResult
                            {
                                TopicId = topic.Key,
                                Partitions = [.. topic.SelectMany(part => part.Partitions)],
                            }),
                    ],
                },
            response => response.Results.SelectMany(topic => topic.Partitions.Select(partition => (topic.TopicId, partition.Partition, partition.ErrorCode)))
        );

    public Task<ReadShareGroupStateSummaryResponse> ReadSummaryAsync(ReadShareGroupStateSummaryRequest request) =>
        CallAsync(
            request,
            coordinator.ReadSummaryAsync,
            request.Topics.SelectMany(topic =>
                topic.Partitions.Select(partition =>
                    (
                        new SharePartitionKey(request.GroupId, topic.TopicId, partition.Partition),
                        new ReadShareGroupStateSummaryRequest
                        {
                            GroupId = request.GroupId,
                            Topics = [new() { TopicId = topic.TopicId, Partitions = [partition] }],
                        }
                    )
                )
            ),
            responses =>
                new()
                {
                    Results =
                    [
                        .. responses
                            .SelectMany(response => response.Results)
                            .GroupBy(topic => topic.TopicId)
                            .Select(topic => new ReadShareGroupStateSummaryResponse.ReadStateSummaryResult
                            {
                                TopicId = topic.Key,
                                Partitions = [.. topic.SelectMany(part => part.Partitions)],
                            }),
                    ],
                },
            response => response.Results.SelectMany(topic => topic.Partitions.Select(partition => (topic.TopicId, partition.Partition, partition.ErrorCode)))
        );

    /// <summary>A coordinator whose metadata lags may not know a new partition yet (KAFKA-19455).</summary>
    private bool IsRetriable((Uuid TopicId, int Partition, ErrorCode Error) result) =>
        result.Error is ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
        || (result.Error == ErrorCode.UnknownTopicOrPartition && metadata.Image.Topics.Find(result.TopicId)?.Partition(result.Partition) is not null);

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        TRequest request,
        Func<TRequest, Task<TResponse>> callLocally,
        IEnumerable<(SharePartitionKey Key, TRequest Request)> byPartition,
        Func<IEnumerable<TResponse>, TResponse> merge,
        Func<TResponse, IEnumerable<(Uuid, int, ErrorCode)>> resultsOf
    )
        where TRequest : IRequest<TResponse>
        where TResponse : IResponse, new()
    {
        if (metadata.Image.Topics.Find(TopicNames.ShareGroupState) is null)
            await topics.CreateInternalAsync(TopicNames.ShareGroupState);
        var parts = byPartition.ToList();
        if (parts.TrueForAll(part => CoordinatorOf(part.Key) == localId))
            return await CallAsync(() => callLocally(request), resultsOf);
        return merge(await Task.WhenAll(parts.Select(part => CallAsync(() => CallCoordinatorAsync(part.Key, part.Request, callLocally), resultsOf))));
    }

    private async Task<T> CallAsync<T>(Func<Task<T>> call, Func<T, IEnumerable<(Uuid, int, ErrorCode)>> resultsOf)
    {
        for (var attempt = 1; ; attempt++)
        {
            var response = await call();
            if (attempt == MaxAttempts || !resultsOf(response).Any(IsRetriable))
                return response;
            await Task.Delay(ExponentialBackoff.After(attempt, FirstBackoff, TimeSpan.MaxValue), time, CancellationToken.None);
        }
    }

    private async Task<TResponse> CallCoordinatorAsync<TRequest, TResponse>(
        SharePartitionKey key,
        TRequest request,
        Func<TRequest, Task<TResponse>> callLocally
    )
        where TRequest : IRequest<TResponse>
        where TResponse : IResponse, new()
    {
        if (CoordinatorOf(key) is var leader && leader >= 0 && leader != localId)
        {
            try
            {
                return await brokers.SendAsync(leader, request, RequestTimeout, CancellationToken.None);
            }
            catch (KafkaException)
            {
                // Fall through to the local coordinator, which returns NOT_COORDINATOR so that the caller retries.
            }
        }
        return await callLocally(request);
    }

    private int CoordinatorOf(SharePartitionKey key) =>
        metadata.Image.Topics.FindPartition(TopicNames.ShareGroupState, coordinator.PartitionFor(key.ToString()))?.Leader ?? localId;
}
