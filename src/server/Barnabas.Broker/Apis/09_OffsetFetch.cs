// OffsetFetch, versions 0-10 (several groups at once from 8, member epochs from 9, topic ids from 10).
// Deviation: version 0, which Apache Kafka 4 dropped, is served from the coordinator, not from ZooKeeper.
// Deviation: a partition that was added to a topic of the group has offset 0.
// With the diagnostic tag, each group of the response has it too: one byte, which is 1 if ACLs hide some of its offsets.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using ConsumerStep = Barnabas.Client.Admin.ConsumerStep;
using DiagnosticTag = Barnabas.Client.Admin.DiagnosticTag;

namespace Barnabas.Broker.Apis;

internal sealed class OffsetFetchApi(MetadataCache metadata, MetadataCatchUp catchUp, GroupCoordinatorService groups)
    : ApiHandler<OffsetFetchRequest, OffsetFetchResponse>(ApiKey.OffsetFetch)
{
    private const short FirstVersionWithErrorCode = 2;
    private const short FirstBatchedVersion = 8;
    private const short FirstVersionWithTopicIds = 10;

    internal override bool IsReadOnly => true;

    protected override async ValueTask<OffsetFetchResponse?> HandleAsync(RequestContext context, OffsetFetchRequest request)
    {
        if (context.ApiVersion < FirstBatchedVersion)
            return ToSingle(await FetchAsync(context, SingleGroup(request), request));

        return new() { Groups = await FanOut.SelectAsync(request.Groups, group => FetchAsync(context, group, request)) };
    }

    protected override OffsetFetchResponse ErrorResponse(RequestContext context, OffsetFetchRequest request, KafkaException error) =>
        context.ApiVersion < FirstBatchedVersion
            ? ToSingle(Failed(context, SingleGroup(request), error.ErrorCode))
            : new() { Groups = request.Groups.ConvertAll(group => Failed(context, group, error.ErrorCode)) };

    private async Task<OffsetFetchResponse.OffsetFetchResponseGroup> FetchAsync(
        RequestContext context,
        OffsetFetchRequest.OffsetFetchRequestGroup group,
        OffsetFetchRequest request
    )
    {
        if (!context.IsAuthorized(AclOperation.Describe, ResourceType.Group, group.GroupId))
            return Failed(context, group, ErrorCode.GroupAuthorizationFailed);
        var usesIds = context.ApiVersion >= FirstVersionWithTopicIds;
        List<OffsetFetchRequest.OffsetFetchRequestTopics>? unknown = null;
        if (usesIds && group.Topics is { } topics)
        {
            var image = metadata.Image;
            foreach (var topic in topics)
                topic.Name = image.Topics.Find(topic.TopicId)?.Name ?? "";
            unknown = topics.FindAll(topic => topic.Name.Length == 0);
            topics.RemoveAll(topic => topic.Name.Length == 0);
        }

        var denied = context.HasAuthorizer ? TakeDenied(context, group) : [];
        // Reporting no offset for an added partition that this broker has not seen yet would make the consumer skip its records.
        if (!HasAllPartitions(metadata.Image, group) && !await catchUp.WaitAsync(image => HasAllPartitions(image, group), context.Cancellation))
            return Failed(context, group, ErrorCode.CoordinatorLoadInProgress);
        OffsetFetchResponse.OffsetFetchResponseGroup response;
        try
        {
            response = await groups.ReadAsync(group.GroupId, shard =>
                context.Memory.IsShort ? new() : Count(context, group, shard.Offsets.Fetch(group, request.RequireStable))
            );
        }
        catch (KafkaException e)
        {
            // Consumers before 3.9 do not retry COORDINATOR_NOT_AVAILABLE here.
            return Failed(context, group, e.ErrorCode == ErrorCode.CoordinatorNotAvailable ? ErrorCode.NotCoordinator : e.ErrorCode);
        }

        if (usesIds && group.Topics is null)
            AddTopicIds(response);
        var hasHidden =
            group.Topics is null
            && response.Topics.RemoveAll(topic => !context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic.Name, logIfDenied: false)) > 0;
        if (DiagnosticTag.IsIn(request.UnknownTaggedFields))
            response.UnknownTaggedFields = DiagnosticTag.Write(writer => writer.Write(hasHidden));
        else if (group.Topics is { Count: <= ConsumerStarts.MaxTopicsPerRequest } && response.ErrorCode == ErrorCode.None)
            RecordStart(context, group.GroupId, response);
        foreach (var topic in denied)
            response.Topics.Add(Failed(topic, ErrorCode.TopicAuthorizationFailed));
        foreach (var topic in unknown ?? [])
            response.Topics.Add(Failed(topic, ErrorCode.UnknownTopicId));
        return response;
    }

    private void RecordStart(RequestContext context, string groupId, OffsetFetchResponse.OffsetFetchResponseGroup response)
    {
        if (context.Evidence?.Consumers is not { } consumers || !consumers.HasJoined(context, groupId))
            return;
        foreach (var topic in response.Topics.Where(topic => topic.Partitions.TrueForAll(partition => partition.ErrorCode == ErrorCode.None)))
        {
            var offsets = topic.Partitions.Select(partition => partition.CommittedOffset).Where(offset => offset >= 0).DefaultIfEmpty(-1);
            if (metadata.Image.Topics.Find(topic.Name) is { } known)
                consumers.Add(context, ConsumerStep.ReadOffsets, groupId, known.Name, known.Id, offsets.Aggregate((sum, offset) => unchecked(sum + offset)));
        }
    }

    private static bool HasAllPartitions(MetadataImage image, OffsetFetchRequest.OffsetFetchRequestGroup group) =>
        group.Topics?.Exists(topic => image.Topics.Find(topic.Name) is { } known && topic.PartitionIndexes.Exists(index => index >= known.PartitionCount))
        != true;

    // Offsets that the request lists were counted when it was decoded.
    private static OffsetFetchResponse.OffsetFetchResponseGroup Count(
        RequestContext context,
        OffsetFetchRequest.OffsetFetchRequestGroup requested,
        OffsetFetchResponse.OffsetFetchResponseGroup fetched
    )
    {
        if (requested.Topics is null)
            context.Memory.CountResults(fetched.Topics.Sum(topic => 2L + topic.Partitions.Count));
        return fetched;
    }

    /// <summary>Adds topic ids to an all-offsets response, which has only names. Omits deleted topics, because they have no id.</summary>
    private void AddTopicIds(OffsetFetchResponse.OffsetFetchResponseGroup response)
    {
        var image = metadata.Image;
        foreach (var topic in response.Topics)
            topic.TopicId = image.Topics.Find(topic.Name)?.Id ?? Uuid.Zero;
        response.Topics.RemoveAll(topic => topic.TopicId == Uuid.Zero);
    }

    private static List<OffsetFetchRequest.OffsetFetchRequestTopics> TakeDenied(RequestContext context, OffsetFetchRequest.OffsetFetchRequestGroup group)
    {
        if (group.Topics is not { } topics)
            return [];
        var denied = topics.FindAll(topic => !context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic.Name));
        topics.RemoveAll(denied.ToHashSet().Contains);
        return denied;
    }

    /// <summary>Creates the response for a group-level error. Before version 2, the error can only be reported per partition.</summary>
    private static OffsetFetchResponse.OffsetFetchResponseGroup Failed(
        RequestContext context,
        OffsetFetchRequest.OffsetFetchRequestGroup group,
        ErrorCode error
    ) =>
        context.ApiVersion >= FirstVersionWithErrorCode
            ? new() { GroupId = group.GroupId, ErrorCode = error }
            : new() { GroupId = group.GroupId, Topics = (group.Topics ?? []).ConvertAll(topic => Failed(topic, error)) };

    private static OffsetFetchResponse.OffsetFetchResponseTopics Failed(OffsetFetchRequest.OffsetFetchRequestTopics topic, ErrorCode error)
    {
        var response = new OffsetFetchResponse.OffsetFetchResponseTopics { Name = topic.Name, TopicId = topic.TopicId };
        foreach (var partition in topic.PartitionIndexes)
            response.Partitions.Add(
                new()
                {
                    PartitionIndex = partition,
                    CommittedOffset = -1,
                    CommittedLeaderEpoch = -1,
                    Metadata = "",
                    ErrorCode = error,
                }
            );
        return response;
    }

    private static OffsetFetchRequest.OffsetFetchRequestGroup SingleGroup(OffsetFetchRequest request)
    {
        var group = new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = request.GroupId, Topics = request.Topics is null ? null : [] };
        foreach (var topic in request.Topics ?? [])
            group.Topics!.Add(new() { Name = topic.Name, PartitionIndexes = topic.PartitionIndexes });
        return group;
    }

    private static OffsetFetchResponse ToSingle(OffsetFetchResponse.OffsetFetchResponseGroup group)
    {
        var response = new OffsetFetchResponse { ErrorCode = group.ErrorCode };
        foreach (var topic in group.Topics)
        {
            var single = new OffsetFetchResponse.OffsetFetchResponseTopic { Name = topic.Name };
            foreach (var partition in topic.Partitions)
            {
                single.Partitions.Add(
                    new()
                    {
                        PartitionIndex = partition.PartitionIndex,
                        CommittedOffset = partition.CommittedOffset,
                        CommittedLeaderEpoch = partition.CommittedLeaderEpoch,
                        Metadata = partition.Metadata,
                        ErrorCode = partition.ErrorCode,
                    }
                );
            }

            response.Topics.Add(single);
        }

        return response;
    }
}
