// AlterShareGroupOffsets, version 0 (KIP-932): sets the start offsets of an empty share group, creating the group if it does not exist.
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class AlterShareGroupOffsetsApi(GroupProtocols protocols, GroupCoordinatorService groups, ShareStateInitializer stateInitializer)
    : ApiHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(ApiKey.AlterShareGroupOffsets)
{
    protected override async ValueTask<AlterShareGroupOffsetsResponse?> HandleAsync(RequestContext context, AlterShareGroupOffsetsRequest request)
    {
        if (!protocols.ServesShareGroups)
            throw new KafkaException(ErrorCode.UnsupportedVersion);
        context.RequireGroup(AclOperation.Read, request.GroupId);
        // The coordinator expects one entry for each topic.
        request.Topics =
        [
            .. request.Topics.GroupBy(
                topic => topic.TopicName,
                (name, same) =>
                    new AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic
                    {
                        TopicName = name,
                        Partitions = [.. same.SelectMany(topic => topic.Partitions)],
                    }
            ),
        ];
        var unauthorized = request.Topics.FindAll(topic => !context.IsAuthorized(AclOperation.Read, ResourceType.Topic, topic.TopicName));
        request.Topics.RemoveAll(unauthorized.ToHashSet().Contains);
        var (response, initialize) = await groups.WriteAsync(request.GroupId, shard => shard.Share.AlterOffsets(request));
        if (initialize is not null)
            AddErrors(response, await stateInitializer.InitializeAsync(initialize));
        response.Responses.AddRange(
            unauthorized.Select(topic => new AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic
            {
                TopicName = topic.TopicName,
                Partitions = topic.Partitions.ConvertAll(partition => new AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition
                {
                    PartitionIndex = partition.PartitionIndex,
                    ErrorCode = ErrorCode.TopicAuthorizationFailed,
                    ErrorMessage = ErrorCodes.Message(ErrorCode.TopicAuthorizationFailed),
                }),
            })
        );
        return response;
    }

    protected override AlterShareGroupOffsetsResponse ErrorResponse(RequestContext context, AlterShareGroupOffsetsRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };

    private static void AddErrors(
        AlterShareGroupOffsetsResponse response,
        IReadOnlyDictionary<(Uuid TopicId, int Partition), (ErrorCode Code, string? Message)> errors
    )
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.ErrorCode == ErrorCode.None && errors.TryGetValue((topic.TopicId, partition.PartitionIndex), out var error))
                    (partition.ErrorCode, partition.ErrorMessage) = error;
            }
        }
    }
}
