// DescribeQuorum, versions 0-2: returns the leader, the voters and their replication progress (KIP-595, KIP-853). Handled by the quorum leader.
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DescribeQuorumApi(ControllerChannel controller)
    : ApiHandler<DescribeQuorumRequest, DescribeQuorumResponse>(ApiKey.DescribeQuorum, ListenerKind.Any)
{
    public override AclOperation? ClusterOperation => AclOperation.Describe;

    protected override async ValueTask<DescribeQuorumResponse?> HandleAsync(RequestContext context, DescribeQuorumRequest request) =>
        await controller.SendForClientAsync(context, request);

    protected override DescribeQuorumResponse ErrorResponse(RequestContext context, DescribeQuorumRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };
}
