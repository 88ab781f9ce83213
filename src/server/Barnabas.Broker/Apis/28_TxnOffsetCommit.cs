// TxnOffsetCommit, versions 0-5: commits offsets that take effect when the producer's transaction commits.
// Version 5 implicitly adds the group's partition to the transaction; with earlier versions it must already have been added (KIP-890).
using Barnabas.Broker.Cache;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class TxnOffsetCommitApi(MetadataCache metadata, GroupCoordinatorService groups, TransactionVerifier verifier)
    : ApiHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(ApiKey.TxnOffsetCommit)
{
    private const int NoSequence = -1;
    private const short FirstVersionWithLoadInProgress = 2;

    protected override async ValueTask<TxnOffsetCommitResponse?> HandleAsync(RequestContext context, TxnOffsetCommitRequest request)
    {
        if (!context.IsAuthorized(AclOperation.Write, ResourceType.TransactionalId, request.TransactionalId))
            throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
        context.RequireGroup(AclOperation.Read, request.GroupId);
        var response = new TxnOffsetCommitResponse();
        Split(context, metadata.Image, request, response);
        if (request.Topics.Count == 0)
            return response;

        TxnOffsetCommitResponse committed;
        try
        {
            committed = await CommitAsync(context, request);
        }
        catch (KafkaException e)
        {
            committed = ErrorResponse(context, request, e);
        }

        Merge(response, committed);
        return response;
    }

    protected override TxnOffsetCommitResponse ErrorResponse(RequestContext context, TxnOffsetCommitRequest request, KafkaException error)
    {
        // Clients that use versions 0-1 retry COORDINATOR_NOT_AVAILABLE but not COORDINATOR_LOAD_IN_PROGRESS.
        var code =
            error.ErrorCode == ErrorCode.CoordinatorLoadInProgress && context.ApiVersion < FirstVersionWithLoadInProgress
                ? ErrorCode.CoordinatorNotAvailable
                : error.ErrorCode;
        var response = new TxnOffsetCommitResponse();
        foreach (var topic in request.Topics)
            AddFailures(response, topic.Name, topic.Partitions, code);
        return response;
    }

    private async Task<TxnOffsetCommitResponse> CommitAsync(RequestContext context, TxnOffsetCommitRequest request)
    {
        var partition = new TopicPartition(TopicNames.ConsumerOffsets, groups.PartitionFor(request.GroupId));
        var verified = await verifier.VerifyAsync(
            partition,
            NoSequence,
            request.TransactionalId,
            new(request.ProducerId, request.ProducerEpoch),
            TransactionVerifier.OfOffsetCommit(context.ApiVersion),
            context.Cancellation
        );
        if (verified.Error != ErrorCode.None)
            throw new KafkaException(CoordinatorErrors.ToClientError(verified.Error));
        var producer = new TransactionalProducer(request.ProducerId, request.ProducerEpoch, verified.Guard);
        return await groups.WriteTransactionalAsync(request.GroupId, producer, shard => shard.Offsets.CommitTransactional(context.ApiVersion, request));
    }

    /// <summary>Keeps the known partitions in the request and adds errors for the others to the response.</summary>
    private static void Split(RequestContext context, MetadataImage image, TxnOffsetCommitRequest request, TxnOffsetCommitResponse response)
    {
        foreach (var topic in request.Topics)
        {
            var isAuthorized = context.IsAuthorized(AclOperation.Read, ResourceType.Topic, topic.Name);
            var found = isAuthorized ? image.Topics.Find(topic.Name) : null;
            var missing = topic.Partitions.FindAll(p => found?.Partition(p.PartitionIndex) is null);
            if (missing.Count == 0)
                continue;
            AddFailures(response, topic.Name, missing, isAuthorized ? ErrorCode.UnknownTopicOrPartition : ErrorCode.TopicAuthorizationFailed);
            topic.Partitions.RemoveAll(missing.ToHashSet().Contains);
        }

        request.Topics.RemoveAll(topic => topic.Partitions.Count == 0);
    }

    private static void AddFailures(
        TxnOffsetCommitResponse response,
        string topic,
        List<TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition> partitions,
        ErrorCode error
    )
    {
        var failed = new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic { Name = topic };
        foreach (var partition in partitions)
            failed.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        response.Topics.Add(failed);
    }

    private static void Merge(TxnOffsetCommitResponse response, TxnOffsetCommitResponse committed)
    {
        var byTopic = new Dictionary<string, TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic>();
        foreach (var topic in response.Topics)
            byTopic.TryAdd(topic.Name, topic);
        foreach (var topic in committed.Topics)
        {
            if (byTopic.TryAdd(topic.Name, topic))
                response.Topics.Add(topic);
            else
                byTopic[topic.Name].Partitions.AddRange(topic.Partitions);
        }
    }
}
