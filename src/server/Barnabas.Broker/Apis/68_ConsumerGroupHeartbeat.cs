// ConsumerGroupHeartbeat, versions 0-1 (KIP-848; client-generated member ids and regex subscriptions from 1).
// A group may also contain classic protocol members during an online migration, subject to group.consumer.migration.policy.
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using ConsumerStep = Barnabas.Client.Admin.ConsumerStep;

namespace Barnabas.Broker.Apis;

internal sealed class ConsumerGroupHeartbeatApi(GroupProtocols protocols, GroupCoordinatorService groups)
    : ApiHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(ApiKey.ConsumerGroupHeartbeat)
{
    internal override long EstimateExtraBytes(IRequest request) => RegexMemory.Estimate(((ConsumerGroupHeartbeatRequest)request).SubscribedTopicRegex);

    protected override async ValueTask<ConsumerGroupHeartbeatResponse?> HandleAsync(RequestContext context, ConsumerGroupHeartbeatRequest request)
    {
        if (!protocols.ServesConsumerGroups)
            return new() { ErrorCode = ErrorCode.UnsupportedVersion };
        if (!context.IsAuthorized(AclOperation.Read, ResourceType.Group, request.GroupId))
            return new() { ErrorCode = ErrorCode.GroupAuthorizationFailed, ErrorMessage = ErrorCodes.Message(ErrorCode.GroupAuthorizationFailed) };
        if (request.MemberEpoch == 0)
            context.Evidence?.Consumers.Add(context, ConsumerStep.Joined, request.GroupId, "");
        var unseen = request.SubscribedTopicNames?.Find(topic => !context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic));
        if (unseen is not null)
        {
            context.Evidence?.Consumers.Add(context, ConsumerStep.DeniedTopic, request.GroupId, unseen);
            return new() { ErrorCode = ErrorCode.TopicAuthorizationFailed, ErrorMessage = ErrorCodes.Message(ErrorCode.TopicAuthorizationFailed) };
        }
        var client = GroupRequests.ContextOf(context) with { TopicAccess = context.TopicAccess };
        return await groups.WriteAsync(request.GroupId, shard => shard.Consumer.Heartbeat(client, request));
    }

    protected override ConsumerGroupHeartbeatResponse ErrorResponse(RequestContext context, ConsumerGroupHeartbeatRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = CoordinatorErrors.MessageOf(error) };
}
