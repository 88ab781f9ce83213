// Produce, versions 0-13.
// Versions 0-2 carry message format v0 or v1, which is converted to v2. Supports idempotent and transactional producers.
// Appends follow the connection's request order. The response waits for the flush, and with acks=all for replication.
using System.Runtime.InteropServices;
using Barnabas.Broker.Cache;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Transactions;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Flushing;
using Barnabas.Storage.Producers;

namespace Barnabas.Broker.Apis;

internal sealed partial class ProduceApi(
    MetadataCache metadata,
    ReplicaManager replicas,
    DynamicBrokerConfig config,
    ClientQuotaManager quota,
    TransactionVerifier verifier,
    AppendAdmission admission,
    RejectedBatches rejectedBatches,
    RejectedRequests rejectedRequests,
    BufferPool decompression,
    RequestMetrics metrics,
    TimeProvider time
) : ApiHandler<ProduceRequest, ProduceResponse>(ApiKey.Produce)
{
    private const short FirstVersionWithLeaderHints = 10;
    private const string AdminClientId = "__admin_client";

    // Larger requests are not flushed inline, so that the next request can be received and appended during the flush.
    private const int MaxInlineFlushRequestBytes = 64 * 1024;

    // Half of a default batch. A producer that needs more throughput sends larger requests, whose flushes are not delayed.
    private const int MaxSpacedFlushRequestBytes = 8 * 1024;

    // A few compressed bytes can cause many record errors. Beyond this number, a batch gets only its error code and message.
    private const int MaxRecordErrorsPerRequest = 1000;

    // Producers pipeline their requests, so concurrent appends can share one flush.
    public override bool IsPipelined => true;

    protected override ValueTask<ProduceResponse?> HandleAsync(RequestContext context, ProduceRequest request)
    {
        // As in Apache Kafka: with acks=0 only the byte rate quota applies.
        context.IsExemptFromRequestQuota = request.Acks == 0;
        if (context.HasAuthorizer)
            RequireTransactionalId(context, request);
        var response = new ProduceResponse();
        var appending = request.TransactionalId is { } transactionalId
            ? VerifyAndAppendAsync(context, request, response, transactionalId)
            : AppendAsync(context, request, response, null);
        return appending.IsCompletedSuccessfully
            ? RespondAsync(context, request, response, appending.Result)
            : RespondLaterAsync(context, request, response, appending.AsTask());
    }

    // The request waits for a busy log or for its transaction coordinator, and the next request on its connection must not overtake it.
    private async ValueTask<ProduceResponse?> RespondLaterAsync(
        RequestContext context,
        ProduceRequest request,
        ProduceResponse response,
        Task<List<PendingAppend>?> appending
    )
    {
        context.Connection.PauseUntil(appending);
        return await RespondAsync(context, request, response, await appending);
    }

    private ValueTask<ProduceResponse?> RespondAsync(RequestContext context, ProduceRequest request, ProduceResponse response, List<PendingAppend>? pending) =>
        pending is null ? new(CompleteResponse(context, request, response)) : FinishAsync(context, request, response, pending);

    /// <returns>The appends that still wait for a flush or for followers; null if there are none.</returns>
    private async ValueTask<List<PendingAppend>?> AppendAsync(
        RequestContext context,
        ProduceRequest request,
        ProduceResponse response,
        Dictionary<TopicPartition, VerificationResult>? verified
    )
    {
        var image = metadata.Image;
        List<PendingAppend>? pending = null;
        var recordErrors = 0;
        foreach (var topic in request.TopicData)
        {
            var result = new ProduceResponse.TopicProduceResponse { Name = topic.Name, TopicId = topic.TopicId };
            response.Responses.Add(result);
            var name = MetadataCache.ResolveName(image, topic.Name, topic.TopicId);
            foreach (var data in topic.PartitionData)
            {
                var partition = new ProduceResponse.PartitionProduceResponse { Index = data.Index, BaseOffset = -1 };
                result.PartitionResponses.Add(partition);
                if (request.Acks is < -1 or > 1)
                    partition.ErrorCode = ErrorCode.InvalidRequiredAcks;
                else if (name is null)
                    partition.ErrorCode = ErrorCode.UnknownTopicId;
                else if (!context.IsAuthorized(AclOperation.Write, ResourceType.Topic, name))
                    partition.ErrorCode = ErrorCode.TopicAuthorizationFailed;
                else if (
                    await StartFlushesIfWaiting(AppendAsync(context, request, image, name, topic.TopicId, data, partition, verified), pending) is { } append
                )
                    (pending ??= []).Add(append);
                if (
                    partition.ErrorCode != ErrorCode.None
                    && ErrorCodes.IsRetriable(partition.ErrorCode)
                    && !ProducedRecords.IsLegacy(data.Records)
                    && (name is null || TopicNames.IsValid(name))
                )
                    rejectedBatches.Add(
                        name,
                        (name is null ? null : image.Topics.Find(name)?.Id) ?? topic.TopicId,
                        data.Index,
                        data.Records.GetValueOrDefault().Span,
                        partition.ErrorCode
                    );
                if (partition.ErrorCode != ErrorCode.None && recordErrors >= MaxRecordErrorsPerRequest)
                    partition.RecordErrors = [];
                else if (partition.ErrorCode != ErrorCode.None)
                    recordErrors += partition.RecordErrors.Count;
                // For an error that the log raised, this repeats a report, which is dropped.
                if (partition.ErrorCode != ErrorCode.None && name is not null)
                    rejectedRequests.AddWrite(context, name, partition.ErrorCode, partition.ErrorMessage);
                // Errors are counted when the response is written, but acks=0 has no response.
                if (request.Acks == 0 && partition.ErrorCode != ErrorCode.None)
                    metrics.RecordError(ApiKey.Produce, partition.ErrorCode);
                if (partition.ErrorCode == ErrorCode.NotLeaderOrFollower && context.ApiVersion >= FirstVersionWithLeaderHints)
                    AddLeader(response, partition, image, name!, context.ListenerName);
            }
        }
        if (quota.IsEnabled)
            context.Throttle(quota.RecordAndGetThrottleMs(context.User, context.ClientId ?? "", context.RequestBytes));
        return pending;
    }

    // The appends of a request share a flush. But the earlier ones must not depend on an append that waits, because a closed connection cancels it.
    private static ValueTask<PendingAppend?> StartFlushesIfWaiting(ValueTask<PendingAppend?> appending, List<PendingAppend>? earlier)
    {
        if (!appending.IsCompletedSuccessfully)
            earlier?.ForEach(static append => append.Partition.Log.BeginFlush());
        return appending;
    }

    protected override ProduceResponse? ErrorResponse(RequestContext context, ProduceRequest request, KafkaException error)
    {
        if (request.Acks == 0)
            return null;
        var response = new ProduceResponse();
        foreach (var topic in request.TopicData)
        {
            var result = new ProduceResponse.TopicProduceResponse { Name = topic.Name, TopicId = topic.TopicId };
            foreach (var data in topic.PartitionData)
                result.PartitionResponses.Add(
                    new()
                    {
                        Index = data.Index,
                        ErrorCode = error.ErrorCode,
                        BaseOffset = -1,
                    }
                );
            response.Responses.Add(result);
        }
        return response;
    }

    /// <summary>Authorizes the transactional id if the records are transactional, whether or not the request specifies an id.</summary>
    private static void RequireTransactionalId(RequestContext context, ProduceRequest request)
    {
        var isTransactional = request.TopicData.Exists(topic => topic.PartitionData.Exists(data => ProducedRecords.HasTransactional(data.Records)));
        if (isTransactional && (request.TransactionalId is not { } id || !context.IsAuthorized(AclOperation.Write, ResourceType.TransactionalId, id)))
            throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
    }

    private async ValueTask<PendingAppend?> AppendAsync(
        RequestContext context,
        ProduceRequest request,
        MetadataImage image,
        string topic,
        Uuid topicId,
        ProduceRequest.PartitionProduceData data,
        ProduceResponse.PartitionProduceResponse result,
        Dictionary<TopicPartition, VerificationResult>? verified
    )
    {
        Partition? partition = null;
        string? cause = null;
        try
        {
            result.ErrorCode = replicas.FindLeader(topic, data.Index, -1, out partition);
            if (result.ErrorCode == ErrorCode.None && topicId != Uuid.Zero && partition!.TopicId != topicId)
                result.ErrorCode = ErrorCode.UnknownTopicId;
            if (result.ErrorCode == ErrorCode.None && TopicNames.IsInternal(topic) && context.ClientId != AdminClientId)
                result.ErrorCode = ErrorCode.InvalidTopicException;
            if (result.ErrorCode == ErrorCode.None)
                result.ErrorCode = ProducedRecords.Check(data.Records, context.ApiVersion);
            var transaction = verified is null ? default : TransactionOf(verified, new TopicPartition(topic, data.Index), result, context.ApiVersion);
            if (result.ErrorCode != ErrorCode.None)
                return null;
            var records = data.Records!.Value;
            var isLegacy = ProducedRecords.IsLegacy(records);
            using var permit = await admission.EnterAsync(partition!.Log, context.RequestBytes, request, isLegacy ? [] : records.Span, context.Cancellation);
            // The converted batch can be far larger than the request, so it is neither kept in the request nor held during a wait.
            if (isLegacy)
                records = LegacyRecords.Convert(records, decompression);
            var minInSync = request.Acks == -1 ? MinInSyncReplicas.Of(image, topic, config.Current) : 0;
            // The handler owns the frame until the response is written, so the offset and epoch are assigned in place.
            var info = partition.Append(MemoryMarshal.AsMemory(records), -1, AppendOrigin.Client, minInSync, transaction, startsFlush: false);
            context.Evidence?.Traffic.CountProduced(context, partition.TopicId, records.Length, info.LastOffset - info.FirstOffset + 1);
            result.BaseOffset = info.FirstOffset;
            result.LogAppendTimeMs = info.LogAppendTimeMs;
            result.LogStartOffset = info.LogStartOffset;
            if (info.RequiresFlush || (request.Acks == -1 && partition.Log.HighWatermark < info.LogEndOffset))
                return new PendingAppend(partition, info, minInSync, result);
        }
        catch (RecordValidationException e)
        {
            result.ErrorCode = e.ErrorCode;
            result.ErrorMessage = e.Message;
            cause = e.RecordErrors.Count > 0 ? e.RecordErrors[0].Message : e.Message;
            result.LogStartOffset = partition!.Log.LogStartOffset;
            foreach (var record in e.RecordErrors)
                result.RecordErrors.Add(new() { BatchIndex = record.BatchIndex, BatchIndexErrorMessage = record.Message });
        }
        catch (KafkaException e)
        {
            result.ErrorCode = e.ErrorCode;
            cause = e.Message;
        }
        catch (Exception e) when (partition is not null && e is not OperationCanceledException)
        {
            result.ErrorCode = replicas.ReportRequestFailure(partition, ApiKey.Produce, e);
        }
        if (result.ErrorCode != ErrorCode.None)
            partition?.TopicTraffic.CountAppendError(result.ErrorCode, data.Records?.Length ?? 0);
        // Apache Kafka sends only the first sentence, which has neither size.
        if (result.ErrorCode == ErrorCode.MessageTooLarge)
            result.ErrorMessage = $"{ErrorCodes.Message(result.ErrorCode)} {cause}";
        else if (result.ErrorCode == ErrorCode.PolicyViolation)
            result.ErrorMessage = cause;
        if (cause is not null)
            rejectedRequests.AddWrite(context, topic, result.ErrorCode, cause);
        return null;
    }

    private async ValueTask<ProduceResponse?> FinishAsync(RequestContext context, ProduceRequest request, ProduceResponse response, List<PendingAppend> pending)
    {
        context.ReleaseFrame();
        var isAlone = context.RequestBytes <= MaxInlineFlushRequestBytes && context.Connection.IsWaitedFor;
        // Followers are served after this thread returns, so an inline flush would delay them.
        var requester = isAlone && pending[0].Partition.Registration.Replicas.Length == 1 ? context.Connection.Id : 0;
        if (context.RequestBytes <= MaxSpacedFlushRequestBytes && context.Connection.InFlight > 1)
            requester = DirectoryFlusher.PipeliningRequester;
        await (pending is [var only] ? FinishAsync(only, request, requester) : Task.WhenAll(pending.Select(append => FinishAsync(append, request, requester))));
        return CompleteResponse(context, request, response);
    }

    /// <summary>Waits for the flush and, with acks=all, for replication. Without followers, the records are also readable afterwards.</summary>
    private async Task FinishAsync(PendingAppend append, ProduceRequest request, long requester)
    {
        try
        {
            if (append.Info.RequiresFlush)
                await append.Partition.Log.FlushAsync(append.Info.LogEndOffset, requester);
            if (
                (request.Acks == -1 || append.Partition.Registration.Replicas.Length == 1)
                && append.Partition.WaitForCommitAsync(append.Info.LogEndOffset, append.MinInSyncReplicas) is { IsCompletedSuccessfully: false } commit
            )
                await commit.AsTask().WaitAsync(TimeSpan.FromMilliseconds(Math.Max(0, request.TimeoutMs)), time);
        }
        catch (KafkaException e)
        {
            append.Result.ErrorCode = e.ErrorCode;
            append.Result.BaseOffset = -1;
        }
        catch (TimeoutException)
        {
            append.Result.ErrorCode = ErrorCode.RequestTimedOut;
            append.Result.BaseOffset = -1;
        }
    }

    private static ProduceResponse? CompleteResponse(RequestContext context, ProduceRequest request, ProduceResponse response)
    {
        if (request.Acks != 0)
            return response;
        // With acks=0 there is no response. Closing the connection makes the producer refresh its metadata.
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.PartitionResponses)
            {
                if (partition.ErrorCode != ErrorCode.None)
                {
                    context.Connection.Close(
                        $"a produce request with acks=0 failed for {topic.Name}-{partition.Index}: {ErrorCodes.Name(partition.ErrorCode)}"
                    );
                    return null;
                }
            }
        }
        return null;
    }

    private static void AddLeader(
        ProduceResponse response,
        ProduceResponse.PartitionProduceResponse partition,
        MetadataImage image,
        string topic,
        string listenerName
    )
    {
        if (image.Topics.FindPartition(topic, partition.Index) is not { } registration)
            return;
        partition.CurrentLeader = new() { LeaderId = registration.Leader, LeaderEpoch = registration.LeaderEpoch };
        if (
            BrokerEndpoints.Find(image, registration.Leader, listenerName) is { } leader
            && !response.NodeEndpoints.Exists(n => n.NodeId == registration.Leader)
        )
            response.NodeEndpoints.Add(
                new()
                {
                    NodeId = registration.Leader,
                    Host = leader.Endpoint.Host,
                    Port = leader.Endpoint.Port,
                    Rack = leader.Broker.Rack,
                }
            );
    }

    private readonly record struct PendingAppend(
        Partition Partition,
        LogAppendInfo Info,
        int MinInSyncReplicas,
        ProduceResponse.PartitionProduceResponse Result
    );
}
