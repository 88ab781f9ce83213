// RemoveRaftVoter, version 0: a voter leaves the quorum (KIP-853). The last voter cannot be removed, as in Kafka.
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class RemoveRaftVoterApi(ControllerChannel controller)
    : ApiHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(ApiKey.RemoveRaftVoter, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Alter;

    protected override async ValueTask<RemoveRaftVoterResponse?> HandleAsync(RequestContext context, RemoveRaftVoterRequest request) =>
        await controller.SendForClientAsync(context, request);

    protected override RemoveRaftVoterResponse ErrorResponse(RequestContext context, RemoveRaftVoterRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };
}
