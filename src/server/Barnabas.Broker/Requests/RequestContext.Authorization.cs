using System.Net;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Requests;

/// <content>The client's principal and authorization checks.</content>
public sealed partial class RequestContext
{
    // A request can name thousands of resources.
    private const int MaxKeptDenials = 8;

    private readonly StandardAuthorizer? _authorizer;
    private readonly ApiKey _apiKey;
    private AclClient? _aclClient;
    private byte _keptDenials;

    /// <summary>The client's principal; <c>User:ANONYMOUS</c> if unauthenticated.</summary>
    public KafkaPrincipal Principal { get; }

    /// <summary>Whether the client may use the delegation token APIs: it must be authenticated, and not with a delegation token.</summary>
    public bool MayUseTokens => !IsTokenAuthenticated && Principal != KafkaPrincipal.Anonymous;

    /// <summary>Whether the client authenticated with a delegation token.</summary>
    internal bool IsTokenAuthenticated { get; }

    /// <summary>Whether an authorizer is configured.</summary>
    public bool HasAuthorizer => _authorizer is not null;

    /// <summary>Whether the client is authorized for an operation on a resource.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="type">The kind of resource.</param>
    /// <param name="name">Its name.</param>
    /// <param name="logIfDenied">False if the check only filters a list, so that a denial does not concern an explicitly requested resource.</param>
    public bool IsAuthorized(AclOperation operation, ResourceType type, string name, bool logIfDenied = true)
    {
        if (_authorizer is null || _authorizer.IsAllowed(AclClient, operation, type, name, ApiName, logIfDenied, logIfAllowed: true))
            return true;
        if (logIfDenied && type is ResourceType.Topic or ResourceType.Group && IsOfProducerOrConsumer && _keptDenials < MaxKeptDenials)
        {
            _keptDenials++;
            Evidence?.Rejections.AddDenial(this, operation, type, name);
        }
        return false;
    }

    /// <summary>Receives what a diagnosis needs to know about the request.</summary>
    internal ClientEvidence? Evidence { get; init; }

    /// <summary>Whether this node has an authorizer that has not loaded its ACLs yet.</summary>
    internal bool IsAuthorizerLoading => _authorizer is { IsLoaded: false };

    /// <summary>
    /// Checks which topics the client may describe, and remains usable after this request has completed. Null if no authorizer is configured.
    /// </summary>
    internal ITopicAccess? TopicAccess => _authorizer is null ? null : new PrincipalTopicAccess(_authorizer, AclClient);

    /// <summary>Performs an informational authorization check, which the audit log records only at TRACE.</summary>
    internal bool Probe(AclOperation operation, ResourceType type, string name) =>
        _authorizer is null || _authorizer.IsAllowed(AclClient, operation, type, name, ApiName, logIfDenied: false, logIfAllowed: false);

    /// <summary>Whether the client is authorized for an operation on the cluster.</summary>
    public bool IsClusterAuthorized(AclOperation operation, bool logIfDenied = true) =>
        IsAuthorized(operation, ResourceType.Cluster, AclBinding.ClusterName, logIfDenied);

    /// <summary>Whether the client is authorized for an operation on at least one resource of the given type.</summary>
    public bool IsAuthorizedOnSome(AclOperation operation, ResourceType type) =>
        _authorizer is null || _authorizer.IsAllowedOnSome(Principal, AclClient.Host, operation, type);

    /// <summary>Throws unless the client is authorized for an operation on the cluster.</summary>
    /// <exception cref="KafkaException">CLUSTER_AUTHORIZATION_FAILED.</exception>
    public void RequireCluster(AclOperation operation)
    {
        if (!IsClusterAuthorized(operation))
            throw new KafkaException(ErrorCode.ClusterAuthorizationFailed, ErrorCodes.Message(ErrorCode.ClusterAuthorizationFailed));
        IsExemptFromRequestQuota |= operation == AclOperation.ClusterAction;
    }

    /// <summary>Returns the client's authorized operations on a resource as a bit field (KIP-430).</summary>
    public int AuthorizedOperations(ResourceType type, string name)
    {
        var bits = 0;
        foreach (var operation in AclOperations.Of(type))
        {
            if (Probe(operation, type, name))
                bits |= AclOperations.Bit(operation);
        }
        return bits;
    }

    /// <summary>Returns the client's authorized cluster operations as a bit field, or 0 if it lacks DESCRIBE on the cluster.</summary>
    internal int AuthorizedClusterOperations() =>
        Probe(AclOperation.Describe, ResourceType.Cluster, AclBinding.ClusterName) ? AuthorizedOperations(ResourceType.Cluster, AclBinding.ClusterName) : 0;

    private sealed record PrincipalTopicAccess(StandardAuthorizer Authorizer, AclClient Client) : ITopicAccess
    {
        public bool MayDescribe(string topic) =>
            Authorizer.IsAllowed(
                Client,
                AclOperation.Describe,
                ResourceType.Topic,
                topic,
                nameof(ApiKey.ConsumerGroupHeartbeat),
                logIfDenied: false,
                logIfAllowed: false
            );
    }

    // Computed once, because a request can authorize thousands of resources. Requires an authorizer.
    private AclClient AclClient => _aclClient ??= _authorizer!.Identify(Principal, AclHosts.Format(ClientAddress));

    private bool IsOfProducerOrConsumer =>
        _apiKey
            is ApiKey.Produce
                or ApiKey.Fetch
                or ApiKey.Metadata
                or ApiKey.FindCoordinator
                or ApiKey.JoinGroup
                or ApiKey.ConsumerGroupHeartbeat
                or ApiKey.OffsetCommit;

    private string ApiName => Enum.GetName(_apiKey)!;
}
