// ListOffsets, versions 0-11: latest (-1), earliest (-2), max timestamp (-3, from 7), earliest local (-4, from 8), latest tiered (-5, from 9),
// earliest pending upload (-6, from 11); without tiered storage the last two are -1. Version 0 returns a list of one offset.
// Brokers also use ReserveLease.PollTimestamp. Lookups in remote storage run concurrently, and time out separately.
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using ConsumerStep = Barnabas.Client.Admin.ConsumerStep;

namespace Barnabas.Broker.Apis;

internal sealed class ListOffsetsApi(ReplicaManager replicas) : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>(ApiKey.ListOffsets)
{
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;
    private const int DebuggingReplicaId = -2;
    private const short FirstVersionWithLeaderEpoch = 4;
    private const short FirstVersionWithOffsetNotAvailable = 5;

    protected override async ValueTask<ListOffsetsResponse?> HandleAsync(RequestContext context, ListOffsetsRequest request)
    {
        var response = new ListOffsetsResponse();
        var seen = new HashSet<TopicPartition>();
        var duplicates = new HashSet<TopicPartition>();
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                if (!seen.Add(new TopicPartition(topic.Name, partition.PartitionIndex)))
                    duplicates.Add(new TopicPartition(topic.Name, partition.PartitionIndex));
            }
        }
        var isolation =
            request.ReplicaId is >= 0 or DebuggingReplicaId ? FetchIsolation.LogEnd
            : request.IsolationLevel == 1 ? FetchIsolation.TransactionCommitted
            : FetchIsolation.HighWatermark;
        // A follower sends this on its fetch connection, which must not be muted.
        context.IsExemptFromRequestQuota = IsFollower(context, request);
        List<Task> remoteLookups = [];
        foreach (var topic in request.Topics)
        {
            var result = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name };
            response.Topics.Add(result);
            foreach (var partition in topic.Partitions)
            {
                var topicPartition = new TopicPartition(topic.Name, partition.PartitionIndex);
                var isDuplicate = duplicates.Contains(topicPartition);
                var found = Failed(partition, isDuplicate ? ErrorCode.InvalidRequest : ErrorCode.TopicAuthorizationFailed);
                result.Partitions.Add(found);
                if (isDuplicate || !context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic.Name))
                    continue;
                var lookup = LookUpAsync(context, request, topicPartition, partition, isolation, found);
                if (replicas.Tiering is not null && replicas.Find(topicPartition)?.Log.Config.Tiering is not null)
                    remoteLookups.Add(lookup);
                else
                    await lookup;
            }
        }
        foreach (var lookup in remoteLookups)
            await lookup;
        return response;
    }

    protected override ListOffsetsResponse ErrorResponse(RequestContext context, ListOffsetsRequest request, KafkaException error)
    {
        var response = new ListOffsetsResponse();
        foreach (var topic in request.Topics)
        {
            var result = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name };
            foreach (var partition in topic.Partitions)
                result.Partitions.Add(Failed(partition, error.ErrorCode));
            response.Topics.Add(result);
        }
        return response;
    }

    private async Task LookUpAsync(
        RequestContext context,
        ListOffsetsRequest request,
        TopicPartition topicPartition,
        ListOffsetsRequest.ListOffsetsPartition requested,
        FetchIsolation isolation,
        ListOffsetsResponse.ListOffsetsPartitionResponse result
    )
    {
        var (version, mustLead) = (context.ApiVersion, request.ReplicaId != DebuggingReplicaId);
        var error = replicas.Find(topicPartition.Topic, topicPartition.Partition, requested.CurrentLeaderEpoch, mustLead, out var partition);
        if (requested.Timestamp == ReserveLease.PollTimestamp && error == ErrorCode.None && IsFollower(context, request))
        {
            result.ErrorCode = ErrorCode.None;
            if (partition!.OnFullFollowerPoll(request.ReplicaId))
                (result.Timestamp, result.Offset) = (ReserveLease.PollTimestamp, partition.Log.LogEndOffset);
            return;
        }
        result.ErrorCode = requested.Timestamp < 0 && version < FirstVersionWith(requested.Timestamp) ? ErrorCode.UnsupportedVersion : error;
        if (result.ErrorCode != ErrorCode.None)
            return;
        // Records committed under the previous leader may be above the new leader's initial high watermark.
        var isEndUnknown = isolation != FetchIsolation.LogEnd && !partition!.HighWatermarkReachedEpochStart;
        try
        {
            var found = await FindAsync(partition!, requested.Timestamp, isolation, request.TimeoutMs, context.Cancellation);
            if (request is { ReplicaId: -1, Topics.Count: <= ConsumerStarts.MaxTopicsPerRequest })
                RecordSeek(context, partition!, requested.Timestamp);
            if (isEndUnknown && (found is null || requested.Timestamp == UnifiedLog.LatestTimestamp))
            {
                result.ErrorCode = version >= FirstVersionWithOffsetNotAvailable ? ErrorCode.OffsetNotAvailable : ErrorCode.LeaderNotAvailable;
            }
            else if (found is { } single && version == 0)
            {
                result.OldStyleOffsets.Add(single.Offset);
            }
            else if (found is { } at)
            {
                result.Offset = at.Offset;
                result.Timestamp = at.Timestamp;
                if (version >= FirstVersionWithLeaderEpoch)
                    result.LeaderEpoch = at.LeaderEpoch;
            }
        }
        catch (KafkaException e)
        {
            result.ErrorCode = e.ErrorCode;
        }
    }

    private static void RecordSeek(RequestContext context, Partition partition, long timestamp)
    {
        if (timestamp is not (UnifiedLog.LatestTimestamp or UnifiedLog.EarliestTimestamp) || partition.Log.HighWatermark <= partition.Log.LogStartOffset)
            return;
        var step = timestamp == UnifiedLog.LatestTimestamp ? ConsumerStep.SoughtEnd : ConsumerStep.SoughtStart;
        context.Evidence?.Consumers.Add(context, step, "", partition.TopicPartition.Topic, partition.TopicId);
    }

    private async ValueTask<TimestampedOffset?> FindAsync(
        Partition partition,
        long timestamp,
        FetchIsolation isolation,
        int timeoutMs,
        CancellationToken cancellation
    )
    {
        var log = partition.Log;
        if (timestamp is LatestTiered or EarliestPendingUpload)
            return TieredOffset(partition, timestamp) is >= 0 and var offset ? log.WithEpoch(offset) : new TimestampedOffset(-1, -1, -1);
        var end = FetchReader.ReadableEndOffset(log, isolation);
        if (timestamp == UnifiedLog.LatestTimestamp)
            return new TimestampedOffset(-1, end, log.LatestEpoch ?? -1);
        if (timestamp is UnifiedLog.EarliestTimestamp or UnifiedLog.EarliestLocalTimestamp)
            return await log.FetchOffsetByTimestampAsync(timestamp, cancellation);
        var found = await replicas.FindByTimestampAsync(partition, timestamp, timeoutMs, cancellation);
        return found?.Offset < end ? found : null;
    }

    private long TieredOffset(Partition partition, long timestamp)
    {
        var log = partition.Log;
        if (replicas.Tiering is not { } tiering || log.Config.Tiering is null)
            return -1;
        if (tiering.RemoteEndOffset(partition) is { } end)
            return timestamp == LatestTiered ? end - 1 : end;
        return timestamp == EarliestPendingUpload && log.LocalLogStartOffset == log.LogStartOffset ? log.LogStartOffset : -1;
    }

    private static bool IsFollower(RequestContext context, ListOffsetsRequest request) =>
        request.ReplicaId >= 0 && context.Probe(AclOperation.ClusterAction, ResourceType.Cluster, AclBinding.ClusterName);

    private static short FirstVersionWith(long timestamp) =>
        timestamp switch
        {
            UnifiedLog.LatestTimestamp or UnifiedLog.EarliestTimestamp => 0,
            UnifiedLog.MaxTimestamp => 7,
            UnifiedLog.EarliestLocalTimestamp => 8,
            LatestTiered => 9,
            EarliestPendingUpload => 11,
            _ => short.MaxValue,
        };

    private static ListOffsetsResponse.ListOffsetsPartitionResponse Failed(ListOffsetsRequest.ListOffsetsPartition partition, ErrorCode error) =>
        new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error };
}
