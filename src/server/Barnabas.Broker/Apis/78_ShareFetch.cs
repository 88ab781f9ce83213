// ShareFetch, versions 1-2 (KIP-932). Version 2 adds lock renewal (KIP-1222) and strict record limits (KIP-1206).
// Piggybacked acknowledgements are processed first. Closing the connection closes the session and releases the member's records.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Sharing;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class ShareFetchApi(
    GroupProtocols protocols,
    MetadataCache metadata,
    SharePartitionManager manager,
    ShareFetcher fetcher,
    FetchLimits limits,
    ClientQuotaManager quota,
    TimeProvider time
) : ApiHandler<ShareFetchRequest, ShareFetchResponse>(ApiKey.ShareFetch)
{
    private const short FirstVersionWithRenewal = 2;
    private const sbyte RecordLimit = 1;

    protected override async ValueTask<ShareFetchResponse?> HandleAsync(RequestContext context, ShareFetchRequest request)
    {
        if (!protocols.ServesShareGroups)
            return new() { ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = ErrorCodes.Message(ErrorCode.UnsupportedVersion) };
        var (groupId, memberId) = ShareRequests.Identify(context, request.GroupId, request.MemberId);
        var isRenewal = context.ApiVersion >= FirstVersionWithRenewal && request.IsRenewAck;
        if (isRenewal)
            EnsureFetchesNothing(request);
        var image = metadata.Image;
        var acknowledgements = AcknowledgementsOf(request);
        var partitions = await OpenSessionAsync(context, request, groupId, memberId, acknowledgements.Count > 0);
        var acknowledged = await ShareRequests.AcknowledgeAsync(context, manager, image, groupId, memberId, isRenewal, acknowledgements);
        // Do not fetch on a renewal: the member is still processing records, and their locks could expire while the fetch waits.
        var fetched = isRenewal ? [] : await fetcher.FetchAsync(context, ParametersOf(context, request, groupId, memberId), partitions);
        // The records are already acquired, so they are sent, and the throttle delays the member's next request.
        if (quota.IsEnabled && fetched.Count > 0)
            context.Throttle(quota.RecordAndGetThrottleMs(context.User, context.ClientId ?? "", fetched.Sum(outcome => outcome.Records.Length)));
        if (request.ShareSessionEpoch == ShareSession.FinalEpoch)
            await manager.ReleaseSessionAsync(groupId, memberId);
        return Respond(context, metadata.Image, groupId, fetched, acknowledged);
    }

    protected override ShareFetchResponse ErrorResponse(RequestContext context, ShareFetchRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode, ErrorMessage = error.Message };

    private static void EnsureFetchesNothing(ShareFetchRequest request)
    {
        var wrong = new List<string>();
        foreach (
            var (name, value) in new[]
            {
                ("maxBytes", request.MaxBytes),
                ("minBytes", request.MinBytes),
                ("maxRecords", request.MaxRecords),
                ("maxWaitMs", request.MaxWaitMs),
            }
        )
        {
            if (value != 0)
                wrong.Add($"{name} must be set to 0, ");
        }

        if (wrong.Count > 0)
            throw new KafkaException(ErrorCode.InvalidRequest, $"{string.Concat(wrong)}if isRenewAck is true.");
    }

    private static Dictionary<SharedPartition, List<AcknowledgementBatch>> AcknowledgementsOf(ShareFetchRequest request)
    {
        var acknowledgements = new Dictionary<SharedPartition, List<AcknowledgementBatch>>();
        if (!request.Topics.Exists(topic => topic.Partitions.Exists(partition => partition.AcknowledgementBatches.Count > 0)))
            return acknowledgements;
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                acknowledgements[new SharedPartition(topic.TopicId, partition.PartitionIndex)] = partition.AcknowledgementBatches.ConvertAll(
                    batch => new AcknowledgementBatch(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes)
                );
            }
        }

        return acknowledgements;
    }

    /// <summary>Opens the share session. If none is available, delays the error by the request's maximum wait to prevent an immediate retry.</summary>
    private async ValueTask<IReadOnlyList<SharedPartition>> OpenSessionAsync(
        RequestContext context,
        ShareFetchRequest request,
        string groupId,
        string memberId,
        bool hasAcknowledgements
    )
    {
        var requested = request
            .Topics.SelectMany(topic => topic.Partitions.Select(partition => new SharedPartition(topic.TopicId, partition.PartitionIndex)))
            .ToList();
        var forgotten = request.ForgottenTopicsData.SelectMany(topic => topic.Partitions.Select(index => new SharedPartition(topic.TopicId, index))).ToList();
        var connectionId = context.Connection.Id;
        try
        {
            var partitions = manager.Sessions.Fetch(groupId, memberId, request.ShareSessionEpoch, requested, forgotten, hasAcknowledgements, connectionId);
            if (request.ShareSessionEpoch == ShareSession.InitialEpoch && manager.Sessions.AddConnection(connectionId))
                context.Cancellation.UnsafeRegister(_ => _ = manager.OnConnectionClosedAsync(connectionId), null);
            return partitions;
        }
        catch (KafkaException e) when (e.ErrorCode == ErrorCode.ShareSessionLimitReached)
        {
            context.ReleaseFrame();
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, request.MaxWaitMs)), time, context.Cancellation);
            throw;
        }
    }

    private ShareFetchParameters ParametersOf(RequestContext context, ShareFetchRequest request, string groupId, string memberId)
    {
        var maxBytes = Math.Min(request.MaxBytes, limits.MaxBytes);
        if (quota.IsEnabled)
            maxBytes = (int)Math.Min(maxBytes, Math.Max(1, quota.MaxInWindow(context.User, context.ClientId ?? "")));
        return new ShareFetchParameters(
            groupId,
            memberId,
            request.MaxWaitMs,
            Math.Min(request.MinBytes, maxBytes),
            maxBytes,
            new ShareAcquisition(request.MaxRecords, Math.Max(1, request.BatchSize), request.ShareAcquireMode == RecordLimit)
        );
    }

    private ShareFetchResponse Respond(
        RequestContext context,
        MetadataImage image,
        string groupId,
        List<ShareFetchOutcome> fetched,
        Dictionary<SharedPartition, KafkaException?> acknowledged
    )
    {
        var response = new ShareFetchResponse { AcquisitionLockTimeoutMs = manager.Settings.Of(groupId).LockDurationMs };
        Dictionary<Uuid, ShareFetchResponse.ShareFetchableTopicResponse> topics = [];
        Dictionary<SharedPartition, ShareFetchResponse.PartitionData> partitions = [];
        foreach (var outcome in fetched)
        {
            var data = Add(outcome.Partition);
            data.Records = outcome.Records;
            foreach (var range in outcome.Acquired)
                data.AcquiredRecords.Add(
                    new()
                    {
                        FirstOffset = range.First,
                        LastOffset = range.Last,
                        DeliveryCount = (short)range.DeliveryCount,
                    }
                );
            if (outcome.Error is not { } error)
                continue;
            (data.ErrorCode, data.ErrorMessage) = (error.ErrorCode, error.Message);
            if (ShareRequests.LeaderOf(image, outcome.Partition, error.ErrorCode) is { } leader)
            {
                data.CurrentLeader = new() { LeaderId = leader.Id, LeaderEpoch = leader.Epoch };
                AddEndpoint(response, image, leader.Id, context.ListenerName);
            }
        }

        foreach (var (partition, error) in acknowledged)
        {
            var data = Add(partition);
            if (error is not null)
                (data.AcknowledgeErrorCode, data.AcknowledgeErrorMessage) = ((short)error.ErrorCode, error.Message);
        }

        return response;

        ShareFetchResponse.PartitionData Add(SharedPartition partition)
        {
            if (!topics.TryGetValue(partition.TopicId, out var topic))
                response.Responses.Add(topics[partition.TopicId] = topic = new() { TopicId = partition.TopicId });
            if (!partitions.TryGetValue(partition, out var added))
                topic.Partitions.Add(partitions[partition] = added = new() { PartitionIndex = partition.Index, Records = ReadOnlyMemory<byte>.Empty });
            return added;
        }
    }

    private static void AddEndpoint(ShareFetchResponse response, MetadataImage image, int leaderId, string listenerName)
    {
        if (response.NodeEndpoints.Exists(node => node.NodeId == leaderId) || BrokerEndpoints.Find(image, leaderId, listenerName) is not { } found)
            return;
        response.NodeEndpoints.Add(
            new()
            {
                NodeId = leaderId,
                Host = found.Endpoint.Host,
                Port = found.Endpoint.Port,
                Rack = found.Broker.Rack,
            }
        );
    }
}
