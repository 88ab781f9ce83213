// DescribeShareGroupOffsets, versions 0-1 (KIP-932). Version 1 adds lag (KIP-1226). Unknown topics return start offset -1 and no error.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Group = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup;
using Partition = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition;
using RequestedGroup = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup;
using Topic = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseTopic;

namespace Barnabas.Broker.Apis;

internal sealed class DescribeShareGroupOffsetsApi(
    GroupProtocols protocols,
    MetadataCache metadata,
    EndOffsets ends,
    GroupCoordinatorService groups,
    IShareGroupState shareState
) : ApiHandler<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(ApiKey.DescribeShareGroupOffsets)
{
    // Each partition is read from the share coordinator and from its leader.
    private const int ObjectsPerPartition = 10;

    internal override bool IsReadOnly => true;

    internal override long EstimateExtraBytes(IRequest request) =>
        ((DescribeShareGroupOffsetsRequest)request).Groups.Sum(group => group.Topics?.Sum(topic => (long)topic.Partitions.Count) ?? 0)
        * MessageReader.ObjectElementBytes;

    protected override async ValueTask<DescribeShareGroupOffsetsResponse?> HandleAsync(RequestContext context, DescribeShareGroupOffsetsRequest request) =>
        new()
        {
            Groups = protocols.ServesShareGroups
                ? await FanOut.SelectAsync(request.Groups, group => DescribeAsync(context, group))
                : request.Groups.ConvertAll(group => new Group { GroupId = group.GroupId, ErrorCode = ErrorCode.UnsupportedVersion }),
        };

    protected override DescribeShareGroupOffsetsResponse ErrorResponse(
        RequestContext context,
        DescribeShareGroupOffsetsRequest request,
        KafkaException error
    ) =>
        new()
        {
            Groups = request.Groups.ConvertAll(group => new Group
            {
                GroupId = group.GroupId,
                ErrorCode = error.ErrorCode,
                ErrorMessage = error.Message,
            }),
        };

    private async Task<Group> DescribeAsync(RequestContext context, RequestedGroup requested)
    {
        if (!context.IsAuthorized(AclOperation.Describe, ResourceType.Group, requested.GroupId))
            return new() { GroupId = requested.GroupId, ErrorCode = ErrorCode.GroupAuthorizationFailed };
        try
        {
            var described = new Group { GroupId = requested.GroupId };
            var summary = new ReadShareGroupStateSummaryRequest
            {
                GroupId = requested.GroupId,
                Topics = requested.Topics is { } topics ? Find(context, topics, described) : await FindAllAsync(context, requested.GroupId),
            };
            if (summary.Topics.Count > 0)
                described.Topics.InsertRange(0, await DescribeAsync((await shareState.SendAsync(ShareStateOperations.ReadSummary, summary)).Results));
            return described;
        }
        catch (KafkaException e)
        {
            return new()
            {
                GroupId = requested.GroupId,
                ErrorCode = e.ErrorCode,
                ErrorMessage = e.Message,
            };
        }
    }

    /// <summary>Returns the topics that exist and are authorized. Adds the results for the others directly to the response.</summary>
    private List<ReadShareGroupStateSummaryRequest.ReadStateSummaryData> Find(
        RequestContext context,
        List<DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestTopic> topics,
        Group described
    )
    {
        var found = new List<ReadShareGroupStateSummaryRequest.ReadStateSummaryData>();
        foreach (var topic in topics)
        {
            var error = context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic.TopicName) ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed;
            if (error == ErrorCode.None && metadata.Image.Topics.Find(topic.TopicName) is { } known)
                found.Add(SummaryRequestFor(known.Id, topic.Partitions));
            else
                described.Topics.Add(new() { TopicName = topic.TopicName, Partitions = topic.Partitions.ConvertAll(partition => Without(partition, error)) });
        }

        return found;
    }

    /// <summary>Returns all authorized topics for which the group has state.</summary>
    private async Task<List<ReadShareGroupStateSummaryRequest.ReadStateSummaryData>> FindAllAsync(RequestContext context, string groupId)
    {
        var initialized = await groups.ReadAsync(groupId, shard =>
        {
            var partitions = context.Memory.IsShort ? null : shard.Share.InitializedPartitions(groupId);
            context.Memory.CountResults(partitions?.Sum(topic => (1L + topic.Value.Count) * ObjectsPerPartition) ?? 0);
            return partitions;
        });
        if (initialized is null || context.Memory.IsShort)
            return [];
        return
        [
            .. initialized
                .Where(topic =>
                    metadata.Image.Topics.Find(topic.Key) is { } known
                    && context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, known.Name, logIfDenied: false)
                )
                .Select(topic => SummaryRequestFor(topic.Key, topic.Value)),
        ];
    }

    private static ReadShareGroupStateSummaryRequest.ReadStateSummaryData SummaryRequestFor(Uuid topicId, IEnumerable<int> partitions) =>
        new()
        {
            TopicId = topicId,
            Partitions = [.. partitions.Select(partition => new ReadShareGroupStateSummaryRequest.PartitionData { Partition = partition })],
        };

    private async Task<IEnumerable<Topic>> DescribeAsync(List<ReadShareGroupStateSummaryResponse.ReadStateSummaryResult> topics)
    {
        var image = metadata.Image;
        var named = topics.ConvertAll(topic => (Name: image.Topics.Find(topic.TopicId)?.Name ?? "", State: topic));
        var ended = await ends.ReadAsync([
            .. named.SelectMany(topic => topic.State.Partitions.Where(IsCounted).Select(partition => new TopicPartition(topic.Name, partition.Partition))),
        ]);
        return named.Select(topic => new Topic
        {
            TopicId = topic.State.TopicId,
            TopicName = topic.Name,
            Partitions = topic.State.Partitions.ConvertAll(partition =>
                Describe(partition, ended.GetValueOrDefault(new TopicPartition(topic.Name, partition.Partition)))
            ),
        });
    }

    private static bool IsCounted(ReadShareGroupStateSummaryResponse.PartitionResult state) =>
        state is { ErrorCode: ErrorCode.None, StartOffset: not -1, DeliveryCompleteCount: not -1 };

    /// <summary>Describes a partition. Its lag is the end offset minus the start offset minus the delivery complete count, if that count is known.</summary>
    private static Partition Describe(ReadShareGroupStateSummaryResponse.PartitionResult state, (ErrorCode Error, long Offset) end)
    {
        if (state.ErrorCode != ErrorCode.None)
            return Without(state.Partition, ErrorCode.None);
        var described = new Partition
        {
            PartitionIndex = state.Partition,
            StartOffset = state.StartOffset,
            LeaderEpoch = state.LeaderEpoch,
        };
        if (!IsCounted(state))
            return described;
        if (end.Error != ErrorCode.None)
            return new()
            {
                PartitionIndex = state.Partition,
                ErrorCode = end.Error,
                ErrorMessage = ErrorCodes.Message(end.Error),
            };
        described.Lag = end.Offset - state.StartOffset - state.DeliveryCompleteCount;
        return described;
    }

    private static Partition Without(int partition, ErrorCode error) =>
        new()
        {
            PartitionIndex = partition,
            StartOffset = -1,
            ErrorCode = error,
            ErrorMessage = error == ErrorCode.None ? null : ErrorCodes.Message(error),
        };
}
