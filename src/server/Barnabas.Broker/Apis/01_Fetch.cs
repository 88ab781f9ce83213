// Fetch, versions 4-18. Versions 0-3 would need down-conversion to message formats 0 and 1, which Kafka 4 also removed.
// Sessions (KIP-227), topic ids (KIP-516), diverging epochs (KIP-595), leader hints (KIP-951) and reading from the nearest replica (KIP-392).
// A fetch in the middle of a batch returns the whole batch; the first batch is returned whole regardless of the size limits.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Purgatory;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Apis;

internal sealed class FetchApi(
    MetadataCache metadata,
    FetchReader reader,
    FetchSessionCache sessions,
    FetchLimits limits,
    ClientQuotaManager quota,
    FollowerFetches followers,
    PeerReachability reachability,
    TimeProvider time
) : ApiHandler<FetchRequest, FetchResponse>(ApiKey.Fetch)
{
    private const short FirstVersionWithLeaderHints = 12;
    private const short FirstVersionWithEndpoints = 16;
    private const int PartitionOverheadBytes = 40;

    // Bounds the cost of reading the same records repeatedly while a fetch waits for its minimum.
    private const int MaxRereads = 8;

    public override short LowestVersion => 4;

    protected override async ValueTask<FetchResponse?> HandleAsync(RequestContext context, FetchRequest request)
    {
        var client = FetchingClient.Of(request, context.ApiVersion);
        var isFollower = client.IsReplica && context.Probe(AclOperation.ClusterAction, ResourceType.Cluster, AclBinding.ClusterName);
        context.IsExemptFromRequestQuota = isFollower;
        if (isFollower)
        {
            reachability.OnFetch(client.ReplicaId);
            if (PeerReachability.IsProbe(request))
                return await reachability.ConnectBackAsync(client.ReplicaId, context.Cancellation);
        }
        var fetch = FetchContext.Create(request, context.ApiVersion, sessions, isFollower);
        reader.BeginFetch(fetch);
        var image = metadata.Image;
        var pass = await ReadAllAsync(context, image, fetch, request, client, isReread: false);
        return pass.IsEnough || request.MaxWaitMs <= 0 || fetch.IsEmpty
            ? Respond(context, image, fetch, pass, client)
            : await WaitAndReadAsync(context, request, fetch, client, pass);
    }

    protected override FetchResponse ErrorResponse(RequestContext context, FetchRequest request, KafkaException error)
    {
        var response = new FetchResponse { ErrorCode = error.ErrorCode };
        if (context.ApiVersion >= 7)
            return response;
        foreach (var topic in request.Topics)
        {
            var failed = new FetchResponse.FetchableTopicResponse { Topic = topic.Topic, TopicId = topic.TopicId };
            foreach (var partition in topic.Partitions)
                failed.Partitions.Add(ToWire(partition.Partition, new PartitionRead(error.ErrorCode), context.ApiVersion));
            response.Responses.Add(failed);
        }
        return response;
    }

    private async ValueTask<FetchResponse?> WaitAndReadAsync(
        RequestContext context,
        FetchRequest request,
        FetchContext fetch,
        FetchingClient client,
        ReadPass pass
    )
    {
        context.ReleaseFrame();
        var startedAt = time.GetTimestamp();
        var maxWait = TimeSpan.FromMilliseconds(request.MaxWaitMs);
        var remaining = maxWait;
        for (var rereads = 1; ; rereads++)
        {
            var missingBytes = (int)(pass.MinBytes - pass.AvailableBytes);
            // Records that are appended but not readable yet can become readable without being counted again.
            if (missingBytes > 1 && pass.HasUnreadableRecords)
                missingBytes = 1;
            bool mustRespond;
            using (var delayed = new DelayedFetch(missingBytes, remaining, time, context.Cancellation, client.IsReplica))
            {
                Watch(delayed, fetch, client, pass);
                context.Memory.WaitingFetch = delayed;
                if (client.IsReplica)
                    followers.Add(client.ReplicaId, delayed);
                try
                {
                    await delayed.Completion;
                }
                finally
                {
                    context.Memory.WaitingFetch = null;
                    if (client.IsReplica)
                        followers.Remove(client.ReplicaId, delayed);
                }
                mustRespond = delayed.MustRespond;
            }
            var image = metadata.Image;
            pass = await ReadAllAsync(context, image, fetch, request, client, isReread: true);
            remaining = maxWait - time.GetElapsedTime(startedAt);
            if (pass.IsEnough || mustRespond || remaining <= TimeSpan.Zero || (rereads >= MaxRereads && pass.Bytes > 0))
                return Respond(context, image, fetch, pass, client);
        }
    }

    /// <summary>Registers the fetch with its partitions and discards the records that were read.</summary>
    private void Watch(DelayedFetch delayed, FetchContext fetch, FetchingClient client, ReadPass pass)
    {
        for (var i = 0; i < pass.Reads.Count; i++)
        {
            if (pass.Partitions[i] is not { } partition)
                continue;
            delayed.Watch(partition);
            if (pass.Reads[i].Pending is { } remoteRead)
                _ = delayed.CompleteAfterAsync(remoteRead);
            reader.RefundQuota(partition, pass.Reads[i], client);
            if (reader.HasChangedSinceRead(fetch.Targets[i], partition, pass.Reads[i], client))
                delayed.Complete();
        }
        fetch.WatchIdlePartitions(delayed);
        pass.Dispose();
    }

    private async ValueTask<ReadPass> ReadAllAsync(
        RequestContext context,
        MetadataImage image,
        FetchContext fetch,
        FetchRequest request,
        FetchingClient client,
        bool isReread
    )
    {
        var left = Math.Min(request.MaxBytes, limits.MaxBytes);
        if (quota.IsEnabled && !client.IsReplica)
            left = (int)Math.Min(left, quota.MaxInWindow(context.User, context.ClientId ?? ""));
        reader.BeginPass(fetch, context, image, client);
        var pass = new ReadPass(fetch.Targets.Count, Math.Min(request.MinBytes, Math.Max(1, left)));
        try
        {
            foreach (var target in fetch.Targets)
            {
                if (context.HasAuthorizer && !IsAuthorized(context, image, target, client))
                {
                    pass.Add(new PartitionRead(ErrorCode.TopicAuthorizationFailed), null);
                    continue;
                }
                var (read, partition) = await reader.ReadAsync(
                    image,
                    target,
                    client,
                    Math.Min(target.MaxBytes, left),
                    minOneMessage: pass.Bytes == 0,
                    isReread,
                    context.Cancellation
                );
                pass.Add(read, partition);
                left = Math.Max(0, left - read.Records.Length);
            }
        }
        catch
        {
            pass.Dispose();
            throw;
        }
        pass.IsEnough |= pass.AvailableBytes >= pass.MinBytes;
        return pass;
    }

    /// <summary>
    /// Whether the client may fetch the partition: followers need CLUSTER_ACTION, other clients need READ, and a repair needs either. An unknown topic id
    /// passes this check, so that the fetch reports an unknown topic instead of an authorization error.
    /// </summary>
    private static bool IsAuthorized(RequestContext context, MetadataImage image, FetchTarget target, FetchingClient client) =>
        client.IsReplica
            ? context.IsClusterAuthorized(AclOperation.ClusterAction)
            : MetadataCache.ResolveName(image, target.Topic, target.TopicId) is not { } topic
                || client.IsRepair && context.Probe(AclOperation.ClusterAction, ResourceType.Cluster, AclBinding.ClusterName)
                || context.IsAuthorized(AclOperation.Read, ResourceType.Topic, topic);

    private FetchResponse Respond(RequestContext context, MetadataImage image, FetchContext fetch, ReadPass pass, FetchingClient client)
    {
        CountFetches(pass);
        if (quota.IsEnabled && !client.IsReplica && IsThrottled(context, fetch, pass))
        {
            // Send no data and leave the session unchanged; the client retries after the throttle time.
            pass.Dispose();
            return new FetchResponse { SessionId = fetch.Abandon(sessions) };
        }
        var response = new FetchResponse { SessionId = fetch.SessionId };
        if (client.IsReplica && fetch.IsNewSession)
            FlushedOffsetTag.Offer(response, context.ApiVersion);
        FetchResponse.FetchableTopicResponse? topic = null;
        for (var i = 0; i < pass.Reads.Count; i++)
        {
            var target = fetch.Targets[i];
            var read = pass.Reads[i];
            if (read.Owner is { } owner)
                context.DisposeWhenSent(owner);
            if (read.Records.Length > 0 && !client.IsReplica)
                context.Evidence?.Traffic.CountConsumed(context, pass.Partitions[i]!.TopicId, read.Records.Length);
            if (read.Records.Length > 0)
                pass.Partitions[i]!.CountBytesOut(client.ReplicaId, read.Records.Length);
            else if (read.Error != ErrorCode.None)
                pass.Partitions[i]?.TopicTraffic.CountFetchError(read.Error);
            var isIncluded = fetch.RecordRead(target, read);
            if (fetch.SessionId != 0 && pass.Partitions[i] is { } partition)
                reader.SkipIfIdle(image, fetch, target, partition, read, client);
            if (!isIncluded)
                continue;
            if (topic is null || topic.Topic != target.Topic || topic.TopicId != target.TopicId)
            {
                topic = new FetchResponse.FetchableTopicResponse { Topic = target.Topic, TopicId = target.TopicId };
                response.Responses.Add(topic);
            }
            topic.Partitions.Add(ToWire(target.Partition, read, context.ApiVersion));
            if (read.CurrentLeader is { Id: >= 0 } leader && context.ApiVersion >= FirstVersionWithEndpoints)
                AddEndpoint(response, image, leader.Id, context.ListenerName);
        }
        return response;
    }

    // Consecutive partitions of a topic are counted together, because all connections contend for the counters.
    private static void CountFetches(ReadPass pass)
    {
        for (var start = 0; start < pass.Reads.Count; )
        {
            var (traffic, end) = (pass.Partitions[start]?.TopicTraffic, start + 1);
            while (end < pass.Reads.Count && pass.Partitions[end]?.TopicTraffic == traffic)
                end++;
            traffic?.CountFetches(end - start);
            start = end;
        }
    }

    private bool IsThrottled(RequestContext context, FetchContext fetch, ReadPass pass)
    {
        var bytes = pass.Bytes;
        for (var i = 0; i < pass.Reads.Count; i++)
        {
            if (fetch.Includes(fetch.Targets[i], pass.Reads[i]))
                bytes += PartitionOverheadBytes;
        }
        var throttle = quota.RecordAndGetThrottleMs(context.User, context.ClientId ?? "", bytes);
        if (throttle == 0)
            return false;
        quota.Record(context.User, context.ClientId ?? "", -bytes);
        context.Throttle(throttle);
        return true;
    }

    private static FetchResponse.PartitionData ToWire(int index, in PartitionRead read, short version)
    {
        var data = new FetchResponse.PartitionData
        {
            PartitionIndex = index,
            ErrorCode = read.Error,
            HighWatermark = read.HighWatermark,
            LastStableOffset = read.LastStableOffset,
            LogStartOffset = read.LogStartOffset,
            AbortedTransactions = read.AbortedTransactions is null ? null : [.. read.AbortedTransactions],
            PreferredReadReplica = read.PreferredReplica ?? -1,
            Records = read.Records,
        };
        if (read.DivergingEpoch is { } diverging)
            data.DivergingEpoch = diverging;
        if (version >= FirstVersionWithLeaderHints && read.CurrentLeader is { } leader)
            data.CurrentLeader = new() { LeaderId = leader.Id, LeaderEpoch = leader.Epoch };
        return data;
    }

    private static void AddEndpoint(FetchResponse response, MetadataImage image, int leaderId, string listenerName)
    {
        if (response.NodeEndpoints.Exists(n => n.NodeId == leaderId) || BrokerEndpoints.Find(image, leaderId, listenerName) is not { } found)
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
