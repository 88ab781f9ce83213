using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Sharing;

/// <summary>
/// One of the <see cref="ShareStateOperations"/>. Their messages have the same shape but no common types, so the properties describe the types, and the
/// methods walk the topics and partitions. Immutable.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
/// <typeparam name="TData">A partition of the request.</typeparam>
/// <typeparam name="TResult">A partition of the response.</typeparam>
public sealed class ShareStateOperation<TRequest, TResponse, TData, TResult>
{
    /// <summary>The operation's name in error messages.</summary>
    public required string Verb { get; init; }

    /// <summary>Runs the operation on one share partition.</summary>
    public required Func<ShareCoordinatorShard, SharePartitionKey, TData, CoordinatorResult<TResult>> Run { get; init; }

    /// <summary>Returns the group of a request.</summary>
    public required Func<TRequest, string> GroupOf { get; init; }

    /// <summary>Returns the topics of a request.</summary>
    public required Func<TRequest, List<(Uuid TopicId, List<TData> Partitions)>> TopicsOf { get; init; }

    /// <summary>Returns the index of a request's partition.</summary>
    public required Func<TData, int> IndexOf { get; init; }

    /// <summary>Creates a request for one partition.</summary>
    public required Func<SharePartitionKey, TData, TRequest> CreateRequest { get; init; }

    /// <summary>Returns the topics of a response.</summary>
    public required Func<TResponse, IEnumerable<(Uuid TopicId, List<TResult> Partitions)>> ResultsOf { get; init; }

    /// <summary>Returns the index and the error of a response's partition.</summary>
    public required Func<TResult, (int Partition, ErrorCode Error)> StatusOf { get; init; }

    /// <summary>Creates a response from its topics.</summary>
    public required Func<List<(Uuid TopicId, List<TResult> Partitions)>, TResponse> CreateResponse { get; init; }

    /// <summary>Creates the result of a partition from its index, an error and the error's message.</summary>
    public required Func<int, ErrorCode, string, TResult> CreateError { get; init; }

    /// <summary>Creates the successful result of a partition that has no state, from its index.</summary>
    public required Func<int, TResult> CreateEmptyResult { get; init; }

    /// <summary>Returns a response with the error for every partition of the request.</summary>
    public TResponse ErrorResponse(TRequest request, KafkaException error) =>
        Respond(request, partition => CreateError(partition, error.ErrorCode, error.Message));

    /// <summary>Returns a successful response in which no partition has state.</summary>
    public TResponse EmptyResponse(TRequest request) => Respond(request, CreateEmptyResult);

    /// <summary>Returns the share partitions of a request, each with its data.</summary>
    public List<(SharePartitionKey Key, TData Data)> PartitionsOf(TRequest request) =>
        [
            .. TopicsOf(request)
                .SelectMany(topic => topic.Partitions, (topic, data) => (new SharePartitionKey(GroupOf(request), topic.TopicId, IndexOf(data)), data)),
        ];

    /// <summary>Combines responses into one that lists each topic once.</summary>
    public TResponse Merge(IEnumerable<TResponse> responses) =>
        CreateResponse([
            .. responses
                .SelectMany(ResultsOf)
                .GroupBy(topic => topic.TopicId, (topicId, parts) => (topicId, parts.SelectMany(part => part.Partitions).ToList())),
        ]);

    /// <summary>Computes the results of all partitions concurrently. As in Kafka, a request without a group ID, topics or partitions has no results.</summary>
    internal async Task<TResponse> RespondAsync(TRequest request, Func<SharePartitionKey, TData, Task<TResult>> resultOf)
    {
        var (groupId, topics) = (GroupOf(request), TopicsOf(request));
        if (groupId.Length == 0 || topics.Exists(topic => topic.Partitions.Count == 0))
            return CreateResponse([]);
        return CreateResponse([.. await Task.WhenAll(topics.Select(topic => TopicAsync(topic.TopicId, topic.Partitions)))]);

        async Task<(Uuid, List<TResult>)> TopicAsync(Uuid topicId, List<TData> partitions) =>
            (topicId, [.. await Task.WhenAll(partitions.Select(data => resultOf(new SharePartitionKey(groupId, topicId, IndexOf(data)), data)))]);
    }

    private TResponse Respond(TRequest request, Func<int, TResult> resultOf) =>
        CreateResponse(TopicsOf(request).ConvertAll(topic => (topic.TopicId, topic.Partitions.ConvertAll(data => resultOf(IndexOf(data))))));
}
