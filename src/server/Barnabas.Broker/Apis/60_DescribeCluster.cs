// DescribeCluster, versions 0-2: brokers on a broker listener, controllers on a controller listener (KIP-919).
// A controller listener requires ALTER on the cluster.
// With the diagnostic tag and DESCRIBE on the cluster, a broker adds the evidence about its clients that the caller may see.
// With the tag of ListenerCertificate and the same permission, it adds the certificates of its listeners.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Client.Admin;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DescribeClusterApi(
    BrokerIdentity identity,
    MetadataCache metadata,
    Func<int?> activeController,
    ClientEvidence evidence,
    Func<IEnumerable<ListenerCertificate>> certificates
) : ApiHandler<DescribeClusterRequest, DescribeClusterResponse>(ApiKey.DescribeCluster, ListenerKind.Any)
{
    private const sbyte Brokers = 1;
    private const sbyte Controllers = 2;

    protected override ValueTask<DescribeClusterResponse?> HandleAsync(RequestContext context, DescribeClusterRequest request)
    {
        if (context.ListenerKind == ListenerKind.Controller && Deny(context, request) is { } denied)
            return new(denied);
        var served = context.ListenerKind == ListenerKind.Controller ? Controllers : Brokers;
        if (request.EndpointType is not (Brokers or Controllers))
            throw new KafkaException(ErrorCode.UnsupportedEndpointType, $"Unsupported endpoint type {request.EndpointType}");
        if (request.EndpointType != served)
            throw new KafkaException(
                ErrorCode.MismatchedEndpointType,
                $"The request was sent to an endpoint of type {Name(served)}, but we wanted an endpoint of type {Name(request.EndpointType)}"
            );
        var image = metadata.Image;
        var response = new DescribeClusterResponse { ClusterId = identity.ClusterId, EndpointType = served };
        if (request.IncludeClusterAuthorizedOperations)
            response.ClusterAuthorizedOperations = context.AuthorizedClusterOperations();
        if (
            BrokerEvidence.ReadRequest(request.UnknownTaggedFields) is { } topics
            && context.Probe(AclOperation.Describe, ResourceType.Cluster, AclBinding.ClusterName)
        )
            response.UnknownTaggedFields = evidence.DescribeFor(context, image.Topics, topics).ToTags();
        if (
            DiagnosticTag.IsIn(request.UnknownTaggedFields, ListenerCertificate.Tag)
            && context.Probe(AclOperation.Describe, ResourceType.Cluster, AclBinding.ClusterName)
        )
            response.UnknownTaggedFields = [.. response.UnknownTaggedFields ?? [], .. ListenerCertificate.ToTags([.. certificates()])];
        if (served == Brokers)
            AddBrokers(response, image, context.ListenerName, request.IncludeFencedBrokers);
        else
            AddControllers(response, image, context.ListenerName, activeController());
        return new(response);
    }

    protected override DescribeClusterResponse ErrorResponse(RequestContext context, DescribeClusterRequest request, KafkaException error) =>
        new()
        {
            ErrorCode = error.ErrorCode,
            ErrorMessage = error.Message,
            EndpointType = request.EndpointType,
        };

    /// <summary>
    /// Returns an authorization error if the client lacks ALTER on the cluster; otherwise null. A node with empty log directories needs the cluster id, so the
    /// error response still includes the id if the client is authorized to fetch the metadata log.
    /// </summary>
    private DescribeClusterResponse? Deny(RequestContext context, DescribeClusterRequest request)
    {
        if (context.IsClusterAuthorized(AclOperation.Alter))
            return null;
        var response = ErrorResponse(context, request, new KafkaException(ErrorCode.ClusterAuthorizationFailed));
        if (context.Probe(AclOperation.ClusterAction, ResourceType.Cluster, AclBinding.ClusterName))
            response.ClusterId = identity.ClusterId;
        return response;
    }

    private void AddBrokers(DescribeClusterResponse response, MetadataImage image, string listenerName, bool withFenced)
    {
        foreach (var broker in image.Cluster.Brokers.Values)
        {
            if ((!broker.Fenced || withFenced) && broker.Endpoint(listenerName) is { } endpoint)
                response.Brokers.Add(
                    new()
                    {
                        BrokerId = broker.Id,
                        Host = endpoint.Host,
                        Port = endpoint.Port,
                        Rack = broker.Rack,
                        IsFenced = broker.Fenced,
                    }
                );
        }
        response.ControllerId = BrokerEndpoints.Find(image, identity.NodeId, listenerName) is null ? -1 : identity.NodeId;
    }

    internal static void AddControllers(DescribeClusterResponse response, MetadataImage image, string listenerName, int? activeId)
    {
        response.ControllerId = -1;
        // The Java admin client retries after an empty list. After a list without the active controller, it waits until its call times out.
        if (activeId is { } id && !image.Cluster.Controllers.ContainsKey(id))
            return;
        foreach (var controller in image.Cluster.Controllers.Values)
        {
            foreach (var endpoint in controller.Listeners)
            {
                if (endpoint.Name == listenerName)
                    response.Brokers.Add(
                        new()
                        {
                            BrokerId = controller.Id,
                            Host = endpoint.Host,
                            Port = endpoint.Port,
                        }
                    );
            }
        }
        if (response.Brokers.Find(controller => controller.BrokerId == activeId) is { } active)
            response.ControllerId = active.BrokerId;
    }

    private static string Name(sbyte type) => type == Brokers ? "BROKER" : "CONTROLLER";
}
