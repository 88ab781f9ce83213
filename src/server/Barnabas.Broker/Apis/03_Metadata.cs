// Metadata, versions 0-13. Clients may send controller requests to any broker: Kafka reports a random live broker as the controller, and this broker reports
// itself.
// Deviation: an auto-created topic is created before responding, so the response includes its partitions. Kafka returns UNKNOWN_TOPIC_OR_PARTITION and the
// client retries.
// Deviation: if all brokers are fenced, this broker lists itself. Kafka lists none.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using ConsumerStep = Barnabas.Client.Admin.ConsumerStep;

namespace Barnabas.Broker.Apis;

internal sealed class MetadataApi(BrokerIdentity identity, MetadataCache metadata, AutoTopicCreation autoCreation)
    : ApiHandler<MetadataRequest, MetadataResponse>(ApiKey.Metadata)
{
    private const short FirstVersionWithTopicIds = 12;
    private const short FirstVersionWithNullForAll = 1;
    private const short FirstVersionWithOperations = 8;
    private const short LastVersionWithClusterOperations = 10;

    // Small requests do not wait behind large ones, because clients need them to start and to fail over.
    private const int MaxPartitionsOfSmallRequest = 500;

    internal override bool IsCpuIntensive(RequestContext context, IRequest request)
    {
        var partitions = 0;
        foreach (var topic in RequestedTopics(context, (MetadataRequest)request))
        {
            partitions += topic?.PartitionCount ?? 1;
            if (partitions > MaxPartitionsOfSmallRequest)
                return true;
        }
        return false;
    }

    internal override bool IsReadOnly => true;

    protected override async ValueTask<MetadataResponse?> HandleAsync(RequestContext context, MetadataRequest request)
    {
        var isAll = IsAllTopics(context, request);
        if (!isAll)
            RemoveRepeatedTopics(request.Topics!);
        var created = isAll ? null : await CreateMissingAsync(context, request);
        var image = metadata.Image;
        var response = new MetadataResponse { ClusterId = identity.ClusterId, ControllerId = ControllerId(image, context.ListenerName) };
        foreach (var (broker, endpoint) in BrokerEndpoints.ForMetadata(image, identity.NodeId, context.ListenerName))
            response.Brokers.Add(
                new()
                {
                    NodeId = broker.Id,
                    Host = endpoint.Host,
                    Port = endpoint.Port,
                    Rack = broker.Rack,
                }
            );
        if (request.IncludeClusterAuthorizedOperations && context.ApiVersion is >= FirstVersionWithOperations and <= LastVersionWithClusterOperations)
            response.ClusterAuthorizedOperations = context.AuthorizedClusterOperations();
        var describer = new TopicDescriber(image, context.ListenerName, context.ApiVersion);
        if (isAll)
        {
            var (count, topics) = VisibleTopics(context, image.Topics);
            response.StreamedTopics = new(count, topics.Select(topic => WithOperations(context, request, describer.Describe(topic))));
            return response;
        }
        var allowsCreation = AllowsCreation(context, request) && autoCreation.IsEnabled;
        foreach (var requested in request.Topics!)
            response.Topics.Add(WithOperations(context, request, DescribeRequestedTopic(image, describer, requested, created!, allowsCreation, context)));
        if (response.Topics.Count <= ConsumerStarts.MaxTopicsPerRequest)
            RecordUnresolved(context, response.Topics);
        return response;
    }

    private static void RecordUnresolved(RequestContext context, List<MetadataResponse.MetadataResponseTopic> topics)
    {
        foreach (var topic in topics)
        {
            if (topic is not { Name: { Length: > 0 } name })
                continue;
            if (topic.ErrorCode is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
                context.Evidence?.Consumers.Add(context, ConsumerStep.MissedTopic, "", name);
            else if (topic.ErrorCode == ErrorCode.TopicAuthorizationFailed)
                context.Evidence?.Consumers.Add(context, ConsumerStep.DeniedTopic, "", name);
        }
    }

    protected override MetadataResponse ErrorResponse(RequestContext context, MetadataRequest request, KafkaException error)
    {
        var response = new MetadataResponse { ErrorCode = error.ErrorCode };
        foreach (var topic in request.Topics ?? [])
            response.Topics.Add(Failed(topic.Name, topic.TopicId, error.ErrorCode, context));
        return response;
    }

    private static bool IsAllTopics(RequestContext context, MetadataRequest request) =>
        request.Topics is null || (context.ApiVersion < FirstVersionWithNullForAll && request.Topics.Count == 0);

    private static void RemoveRepeatedTopics(List<MetadataRequest.MetadataRequestTopic> topics)
    {
        if (topics.Count < 2)
            return;
        HashSet<(string?, Uuid)> seen = [];
        topics.RemoveAll(topic => !seen.Add((topic.TopicId == Uuid.Zero ? topic.Name : null, topic.TopicId)));
    }

    private static (int Count, IEnumerable<TopicImage> Topics) VisibleTopics(RequestContext context, TopicsImage topics)
    {
        if (!context.HasAuthorizer)
            return (topics.Count, topics.All);
        // Authorize only once, because the ACLs can change between counting the topics and writing them.
        List<TopicImage> visible =
        [
            .. topics.All.Where(topic => context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic.Name, logIfDenied: false)),
        ];
        return (visible.Count, visible);
    }

    private static MetadataResponse.MetadataResponseTopic WithOperations(
        RequestContext context,
        MetadataRequest request,
        MetadataResponse.MetadataResponseTopic topic
    )
    {
        if (request.IncludeTopicAuthorizedOperations && context.ApiVersion >= FirstVersionWithOperations && topic.ErrorCode == ErrorCode.None)
            topic.TopicAuthorizedOperations = context.AuthorizedOperations(ResourceType.Topic, topic.Name!);
        return topic;
    }

    /// <summary>The topics that the response will describe, with null for each one that does not exist.</summary>
    private IEnumerable<TopicImage?> RequestedTopics(RequestContext context, MetadataRequest request)
    {
        var topics = metadata.Image.Topics;
        if (IsAllTopics(context, request))
            return topics.All;
        return request.Topics!.Select(topic => topic.TopicId == Uuid.Zero ? topics.Find(topic.Name ?? "") : topics.Find(topic.TopicId));
    }

    private async ValueTask<IReadOnlyDictionary<string, ErrorCode>> CreateMissingAsync(RequestContext context, MetadataRequest request)
    {
        List<string>? missing = null;
        var image = metadata.Image;
        foreach (var topic in request.Topics!)
        {
            if (topic.TopicId != Uuid.Zero && context.ApiVersion < FirstVersionWithTopicIds)
                throw new KafkaException(ErrorCode.InvalidRequest, $"Topic IDs are not supported in requests of version {context.ApiVersion}");
            if (topic.Name is null && topic.TopicId == Uuid.Zero)
                throw new KafkaException(ErrorCode.InvalidRequest, "Topic name and topic id can not both be null.");
            if (topic.TopicId == Uuid.Zero && topic.Name is { } name && image.Topics.Find(name) is null && MayCreate(context, name))
                (missing ??= []).Add(name);
        }
        return missing is null || !AllowsCreation(context, request) ? AutoTopicCreation.Nothing : await autoCreation.CreateAsync(context, missing);
    }

    private static bool AllowsCreation(RequestContext context, MetadataRequest request) => request.AllowAutoTopicCreation || context.ApiVersion < 4;

    private static bool MayCreate(RequestContext context, string topic) =>
        context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic, logIfDenied: false)
        && (context.IsClusterAuthorized(AclOperation.Create, logIfDenied: false) || context.IsAuthorized(AclOperation.Create, ResourceType.Topic, topic));

    private int ControllerId(MetadataImage image, string listenerName) =>
        BrokerEndpoints.Find(image, identity.NodeId, listenerName) is null ? -1 : identity.NodeId;

    private static MetadataResponse.MetadataResponseTopic DescribeRequestedTopic(
        MetadataImage image,
        TopicDescriber describer,
        MetadataRequest.MetadataRequestTopic requested,
        IReadOnlyDictionary<string, ErrorCode> created,
        bool allowsCreation,
        RequestContext context
    )
    {
        if (requested.TopicId != Uuid.Zero)
        {
            if (image.Topics.Find(requested.TopicId) is not { } byId)
                return Failed(null, requested.TopicId, ErrorCode.UnknownTopicId, context);
            return context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, byId.Name)
                ? describer.Describe(byId)
                : Failed(null, requested.TopicId, ErrorCode.TopicAuthorizationFailed, context);
        }
        if (!context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, requested.Name!))
            return Failed(requested.Name, Uuid.Zero, ErrorCode.TopicAuthorizationFailed, context);
        if (image.Topics.Find(requested.Name!) is { } topic)
            return describer.Describe(topic);
        if (created.TryGetValue(requested.Name!, out var error) && error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
            return Failed(requested.Name, Uuid.Zero, error, context);
        if (allowsCreation && !created.ContainsKey(requested.Name!) && !MayCreate(context, requested.Name!))
            return Failed(requested.Name, Uuid.Zero, ErrorCode.TopicAuthorizationFailed, context);
        return Failed(
            requested.Name,
            Uuid.Zero,
            TopicNames.IsValid(requested.Name!) ? ErrorCode.UnknownTopicOrPartition : ErrorCode.InvalidTopicException,
            context
        );
    }

    private static MetadataResponse.MetadataResponseTopic Failed(string? name, Uuid id, ErrorCode error, RequestContext context) =>
        new()
        {
            ErrorCode = error,
            Name = name ?? (context.ApiVersion >= FirstVersionWithTopicIds ? null : ""),
            TopicId = id,
            IsInternal = name is not null && TopicNames.IsInternal(name),
        };
}
