using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Sharing;

/// <summary>The requests that the share coordinator serves (KIP-932).</summary>
public static class ShareStateOperations
{
    /// <summary>Initializes share partition state, or reinitializes it with a higher state epoch.</summary>
    public static ShareStateOperation<
        InitializeShareGroupStateRequest,
        InitializeShareGroupStateResponse,
        InitializeShareGroupStateRequest.PartitionData,
        InitializeShareGroupStateResponse.PartitionResult
    > Initialize { get; } =
        new()
        {
            Verb = "initialize",
            Run = (shard, key, data) => shard.Initialize(key, data),
            GroupOf = request => request.GroupId,
            TopicsOf = request => request.Topics.ConvertAll(topic => (topic.TopicId, topic.Partitions)),
            IndexOf = data => data.Partition,
            CreateRequest = (key, data) => new() { GroupId = key.GroupId, Topics = [new() { TopicId = key.TopicId, Partitions = [data] }] },
            ResultsOf = response => response.Results.Select(topic => (topic.TopicId, topic.Partitions)),
            StatusOf = result => (result.Partition, result.ErrorCode),
            CreateResponse = topics =>
                new()
                {
                    Results = topics.ConvertAll(topic => new InitializeShareGroupStateResponse.InitializeStateResult
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
                },
            CreateError = (partition, error, message) =>
                new()
                {
                    Partition = partition,
                    ErrorCode = error,
                    ErrorMessage = message,
                },
            CreateEmptyResult = partition => new() { Partition = partition },
        };

    /// <summary>Reads the state for a partition leader and fences earlier leaders.</summary>
    public static ShareStateOperation<
        ReadShareGroupStateRequest,
        ReadShareGroupStateResponse,
        ReadShareGroupStateRequest.PartitionData,
        ReadShareGroupStateResponse.PartitionResult
    > Read { get; } =
        new()
        {
            Verb = "read",
            Run = (shard, key, data) => shard.Read(key, data.LeaderEpoch),
            GroupOf = request => request.GroupId,
            TopicsOf = request => request.Topics.ConvertAll(topic => (topic.TopicId, topic.Partitions)),
            IndexOf = data => data.Partition,
            CreateRequest = (key, data) => new() { GroupId = key.GroupId, Topics = [new() { TopicId = key.TopicId, Partitions = [data] }] },
            ResultsOf = response => response.Results.Select(topic => (topic.TopicId, topic.Partitions)),
            StatusOf = result => (result.Partition, result.ErrorCode),
            CreateResponse = topics =>
                new()
                {
                    Results = topics.ConvertAll(topic => new ReadShareGroupStateResponse.ReadStateResult
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
                },
            CreateError = (partition, error, message) =>
                new()
                {
                    Partition = partition,
                    ErrorCode = error,
                    ErrorMessage = message,
                },
            CreateEmptyResult = partition => new() { Partition = partition, StartOffset = -1 },
        };

    /// <summary>Writes a state update.</summary>
    public static ShareStateOperation<
        WriteShareGroupStateRequest,
        WriteShareGroupStateResponse,
        WriteShareGroupStateRequest.PartitionData,
        WriteShareGroupStateResponse.PartitionResult
    > Write { get; } =
        new()
        {
            Verb = "write",
            Run = (shard, key, data) => shard.Write(key, data),
            GroupOf = request => request.GroupId,
            TopicsOf = request => request.Topics.ConvertAll(topic => (topic.TopicId, topic.Partitions)),
            IndexOf = data => data.Partition,
            CreateRequest = (key, data) => new() { GroupId = key.GroupId, Topics = [new() { TopicId = key.TopicId, Partitions = [data] }] },
            ResultsOf = response => response.Results.Select(topic => (topic.TopicId, topic.Partitions)),
            StatusOf = result => (result.Partition, result.ErrorCode),
            CreateResponse = topics =>
                new()
                {
                    Results = topics.ConvertAll(topic => new WriteShareGroupStateResponse.WriteStateResult
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
                },
            CreateError = (partition, error, message) =>
                new()
                {
                    Partition = partition,
                    ErrorCode = error,
                    ErrorMessage = message,
                },
            CreateEmptyResult = partition => new() { Partition = partition },
        };

    /// <summary>Deletes the state.</summary>
    public static ShareStateOperation<
        DeleteShareGroupStateRequest,
        DeleteShareGroupStateResponse,
        DeleteShareGroupStateRequest.PartitionData,
        DeleteShareGroupStateResponse.PartitionResult
    > Delete { get; } =
        new()
        {
            Verb = "delete",
            Run = (shard, key, _) => shard.Delete(key),
            GroupOf = request => request.GroupId,
            TopicsOf = request => request.Topics.ConvertAll(topic => (topic.TopicId, topic.Partitions)),
            IndexOf = data => data.Partition,
            CreateRequest = (key, data) => new() { GroupId = key.GroupId, Topics = [new() { TopicId = key.TopicId, Partitions = [data] }] },
            ResultsOf = response => response.Results.Select(topic => (topic.TopicId, topic.Partitions)),
            StatusOf = result => (result.Partition, result.ErrorCode),
            CreateResponse = topics =>
                new()
                {
                    Results = topics.ConvertAll(topic => new DeleteShareGroupStateResponse.DeleteStateResult
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
                },
            CreateError = (partition, error, message) =>
                new()
                {
                    Partition = partition,
                    ErrorCode = error,
                    ErrorMessage = message,
                },
            CreateEmptyResult = partition => new() { Partition = partition },
        };

    /// <summary>Reads the start offsets without modifying the state.</summary>
    public static ShareStateOperation<
        ReadShareGroupStateSummaryRequest,
        ReadShareGroupStateSummaryResponse,
        ReadShareGroupStateSummaryRequest.PartitionData,
        ReadShareGroupStateSummaryResponse.PartitionResult
    > ReadSummary { get; } =
        new()
        {
            Verb = "read summary of",
            Run = (shard, key, _) => new([], shard.ReadSummary(key)),
            GroupOf = request => request.GroupId,
            TopicsOf = request => request.Topics.ConvertAll(topic => (topic.TopicId, topic.Partitions)),
            IndexOf = data => data.Partition,
            CreateRequest = (key, data) => new() { GroupId = key.GroupId, Topics = [new() { TopicId = key.TopicId, Partitions = [data] }] },
            ResultsOf = response => response.Results.Select(topic => (topic.TopicId, topic.Partitions)),
            StatusOf = result => (result.Partition, result.ErrorCode),
            CreateResponse = topics =>
                new()
                {
                    Results = topics.ConvertAll(topic => new ReadShareGroupStateSummaryResponse.ReadStateSummaryResult
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Partitions,
                    }),
                },
            CreateError = (partition, error, message) =>
                new()
                {
                    Partition = partition,
                    ErrorCode = error,
                    ErrorMessage = message,
                },
            CreateEmptyResult = partition =>
                new()
                {
                    Partition = partition,
                    StartOffset = -1,
                    DeliveryCompleteCount = -1,
                },
        };
}
