// OffsetCommit, versions 0-10 (topic ids from 10). Unknown partitions fail individually; the rest go to the group coordinator.
// Deviation: versions 0 and 1, which Apache Kafka 4 dropped, are served; version 0 stores in the coordinator, not in ZooKeeper.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class OffsetCommitApi(MetadataCache metadata, GroupCoordinatorService groups)
    : ApiHandler<OffsetCommitRequest, OffsetCommitResponse>(ApiKey.OffsetCommit)
{
    private const short FirstVersionWithTopicIds = 10;

    protected override async ValueTask<OffsetCommitResponse?> HandleAsync(RequestContext context, OffsetCommitRequest request)
    {
        if (!context.IsAuthorized(AclOperation.Read, ResourceType.Group, request.GroupId))
            throw new KafkaException(ErrorCode.GroupAuthorizationFailed);
        var image = metadata.Image;
        var response = new OffsetCommitResponse();
        var known = new List<OffsetCommitRequest.OffsetCommitRequestTopic>(request.Topics.Count);
        foreach (var topic in request.Topics)
        {
            var found = context.ApiVersion >= FirstVersionWithTopicIds ? image.Topics.Find(topic.TopicId) : image.Topics.Find(topic.Name);
            if (
                (context.ApiVersion < FirstVersionWithTopicIds || found is not null)
                && !context.IsAuthorized(AclOperation.Read, ResourceType.Topic, found?.Name ?? topic.Name)
            )
                AddFailures(response, topic, ErrorCode.TopicAuthorizationFailed);
            else if (found is not null)
                Split(topic, found, known, response);
            else
                AddFailures(response, topic, context.ApiVersion >= FirstVersionWithTopicIds ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition);
        }

        if (known.Count == 0)
            return response;

        request.Topics = known;
        OffsetCommitResponse committed;
        try
        {
            committed = await groups.WriteInlineAsync(request.GroupId, shard => shard.Offsets.Commit(context.ApiVersion, request));
        }
        catch (KafkaException e)
        {
            committed = ErrorResponse(context, request, e);
        }

        if (response.Topics.Count == 0 && committed.Topics.Count == 1)
            return committed;
        Merge(response, committed);
        return response;
    }

    protected override OffsetCommitResponse ErrorResponse(RequestContext context, OffsetCommitRequest request, KafkaException error)
    {
        var response = new OffsetCommitResponse();
        foreach (var topic in request.Topics)
            AddFailures(response, topic, error.ErrorCode);
        return response;
    }

    /// <summary>Keeps the known partitions and adds errors for the others. Sets both the topic name and id, because the coordinator uses both.</summary>
    private static void Split(
        OffsetCommitRequest.OffsetCommitRequestTopic topic,
        TopicImage found,
        List<OffsetCommitRequest.OffsetCommitRequestTopic> known,
        OffsetCommitResponse response
    )
    {
        topic.Name = found.Name;
        topic.TopicId = found.Id;
        var missing = topic.Partitions.FindAll(partition => found.Partition(partition.PartitionIndex) is null);
        if (missing.Count > 0)
        {
            AddFailures(
                response,
                new()
                {
                    Name = found.Name,
                    TopicId = found.Id,
                    Partitions = missing,
                },
                ErrorCode.UnknownTopicOrPartition
            );
            topic.Partitions.RemoveAll(missing.ToHashSet().Contains);
        }

        if (topic.Partitions.Count > 0)
            known.Add(topic);
    }

    private static void AddFailures(OffsetCommitResponse response, OffsetCommitRequest.OffsetCommitRequestTopic topic, ErrorCode error)
    {
        var failed = new OffsetCommitResponse.OffsetCommitResponseTopic { Name = topic.Name, TopicId = topic.TopicId };
        foreach (var partition in topic.Partitions)
            failed.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        response.Topics.Add(failed);
    }

    private static void Merge(OffsetCommitResponse response, OffsetCommitResponse committed)
    {
        var byTopic = new Dictionary<(string, Uuid), OffsetCommitResponse.OffsetCommitResponseTopic>();
        foreach (var topic in response.Topics)
            byTopic.TryAdd((topic.Name, topic.TopicId), topic);
        foreach (var topic in committed.Topics)
        {
            if (byTopic.TryAdd((topic.Name, topic.TopicId), topic))
                response.Topics.Add(topic);
            else
                byTopic[(topic.Name, topic.TopicId)].Partitions.AddRange(topic.Partitions);
        }
    }
}
