// DeleteTopics, versions 1-6 (topic ids from 6). With delete.topic.enable=false, all requests are rejected.
// Topic names are confidential and ids are not, so a client without DESCRIBE on a topic gets its id back without the name.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Configuration.Brokers;
using Barnabas.Metadata.Controller;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DeleteTopicsApi(ControllerChannel controller, MetadataCache metadata, ControllerMutationQuotaManager quotas, BrokerConfig config)
    : ApiHandler<DeleteTopicsRequest, DeleteTopicsResponse>(ApiKey.DeleteTopics, ListenerKind.Any)
{
    private const short FirstVersionWithStrictQuota = 5;
    private const short FirstVersionWithDisabledError = 3;

    protected override async ValueTask<DeleteTopicsResponse?> HandleAsync(RequestContext context, DeleteTopicsRequest request)
    {
        // The controller that replaces ZooKeeper does not have the brokers' settings.
        if (config.IsZooKeeperEra && !config.GetBoolean("delete.topic.enable"))
            throw new KafkaException(context.ApiVersion < FirstVersionWithDisabledError ? ErrorCode.InvalidRequest : ErrorCode.TopicDeletionDisabled);
        var quota = quotas.For(context.User, context.ClientId ?? "", isStrict: context.ApiVersion >= FirstVersionWithStrictQuota);
        var controllerContext = ControllerContexts.Of(context, request.TimeoutMs) with { CountPartitionChanges = quota is null ? null : quota.Count };
        var denied = TakeDenied(context, request);
        var response =
            denied.Count > 0 && request.Topics.Count + request.TopicNames.Count == 0
                ? new DeleteTopicsResponse()
                : await controller.SendForClientAsync(context, request, controllerContext);
        response.Responses.AddRange(denied);
        context.Throttle(quota?.ThrottleMs ?? 0);
        return response;
    }

    protected override DeleteTopicsResponse ErrorResponse(RequestContext context, DeleteTopicsRequest request, KafkaException error)
    {
        var response = new DeleteTopicsResponse();
        foreach (var topic in request.Topics)
            response.Responses.Add(
                new()
                {
                    Name = topic.Name,
                    TopicId = topic.TopicId,
                    ErrorCode = error.ErrorCode,
                    ErrorMessage = error.Message,
                }
            );
        foreach (var name in request.TopicNames)
            response.Responses.Add(
                new()
                {
                    Name = name,
                    ErrorCode = error.ErrorCode,
                    ErrorMessage = error.Message,
                }
            );
        return response;
    }

    private List<DeleteTopicsResponse.DeletableTopicResult> TakeDenied(RequestContext context, DeleteTopicsRequest request)
    {
        List<DeleteTopicsResponse.DeletableTopicResult> denied = [];
        if (!context.HasAuthorizer || context.IsClusterAuthorized(AclOperation.Delete, logIfDenied: false))
            return denied;
        var image = metadata.Image;
        request.TopicNames.RemoveAll(name => IsDenied(name, Uuid.Zero));
        request.Topics.RemoveAll(topic => (topic.Name ?? image.Topics.Find(topic.TopicId)?.Name) is { } name && IsDenied(name, topic.TopicId));
        return denied;

        bool IsDenied(string name, Uuid id)
        {
            if (context.IsAuthorized(AclOperation.Delete, ResourceType.Topic, name))
                return false;
            var isNamed = id == Uuid.Zero || context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, name, logIfDenied: false);
            denied.Add(
                new()
                {
                    Name = isNamed ? name : null,
                    TopicId = id,
                    ErrorCode = ErrorCode.TopicAuthorizationFailed,
                    ErrorMessage = ErrorCodes.Message(ErrorCode.TopicAuthorizationFailed),
                }
            );
            return true;
        }
    }
}
