// DeleteShareGroupOffsets, version 0 (KIP-932): deletes an empty share group's offsets for the given topics.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Topic = Barnabas.Protocol.Messages.DeleteShareGroupOffsetsResponse.DeleteShareGroupOffsetsResponseTopic;

namespace Barnabas.Broker.Apis;

internal sealed class DeleteShareGroupOffsetsApi(GroupProtocols protocols, MetadataCache metadata, GroupCoordinatorService groups, IShareGroupState shareState)
    : ApiHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(ApiKey.DeleteShareGroupOffsets)
{
    protected override async ValueTask<DeleteShareGroupOffsetsResponse?> HandleAsync(RequestContext context, DeleteShareGroupOffsetsRequest request)
    {
        if (!protocols.ServesShareGroups)
            throw new KafkaException(ErrorCode.UnsupportedVersion);
        context.RequireGroup(AclOperation.Delete, request.GroupId);
        var unauthorized = request.Topics.FindAll(topic => !context.IsAuthorized(AclOperation.Read, ResourceType.Topic, topic.TopicName));
        request.Topics.RemoveAll(unauthorized.ToHashSet().Contains);
        var (delete, response) = await groups.WriteAsync(request.GroupId, shard => shard.Share.BeginDeleteOffsets(request));
        if (delete is not null)
            response.Responses.InsertRange(0, await DeleteAsync(delete));
        response.Responses.AddRange(unauthorized.Select(topic => TopicResult(topic.TopicName, Uuid.Zero, ErrorCode.TopicAuthorizationFailed)));
        return response;
    }

    protected override DeleteShareGroupOffsetsResponse ErrorResponse(RequestContext context, DeleteShareGroupOffsetsRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };

    /// <summary>Deletes the topics' state in the share coordinator, then removes the successfully deleted topics from the group.</summary>
    private async Task<List<Topic>> DeleteAsync(DeleteShareGroupStateRequest delete)
    {
        var deleted = (await shareState.SendAsync(ShareStateOperations.Delete, delete)).Results.ConvertAll(topic =>
        {
            var failed = topic.Partitions.Find(partition => partition.ErrorCode != ErrorCode.None);
            return TopicResult(metadata.Image.Topics.Find(topic.TopicId)?.Name ?? "", topic.TopicId, failed?.ErrorCode ?? ErrorCode.None);
        });
        var done = deleted.FindAll(topic => topic.ErrorCode == ErrorCode.None).ConvertAll(topic => topic.TopicId);
        if (done.Count > 0)
            await groups.WriteAsync(delete.GroupId, shard => shard.Share.EndDeleteOffsets(delete.GroupId, done));
        return deleted;
    }

    private static Topic TopicResult(string name, Uuid id, ErrorCode error) =>
        new()
        {
            TopicName = name,
            TopicId = id,
            ErrorCode = error,
            ErrorMessage = error == ErrorCode.None ? null : ErrorCodes.Message(error),
        };
}
