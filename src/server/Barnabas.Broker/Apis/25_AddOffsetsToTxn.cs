// AddOffsetsToTxn, versions 0-4: adds the group's partition of __consumer_offsets to the transaction. Used before transaction version 2.
using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class AddOffsetsToTxnApi(GroupCoordinatorService groups, TransactionCoordinatorService transactions)
    : ApiHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(ApiKey.AddOffsetsToTxn)
{
    private const short FirstVersionWithProducerFenced = 2;

    protected override async ValueTask<AddOffsetsToTxnResponse?> HandleAsync(RequestContext context, AddOffsetsToTxnRequest request)
    {
        if (!context.IsAuthorized(AclOperation.Write, ResourceType.TransactionalId, request.TransactionalId))
            throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
        if (!context.IsAuthorized(AclOperation.Read, ResourceType.Group, request.GroupId))
            throw new KafkaException(ErrorCode.GroupAuthorizationFailed);
        var partition = new TopicPartition(TopicNames.ConsumerOffsets, groups.PartitionFor(request.GroupId));
        var producer = new ProducerIdAndEpoch(request.ProducerId, request.ProducerEpoch);
        var result = await transactions.AddPartitionsAsync(
            request.TransactionalId,
            producer,
            [partition],
            TransactionVersions.None,
            TransactionCoordinatorService.MaxClientWait,
            context.Cancellation
        );
        return new AddOffsetsToTxnResponse { ErrorCode = TransactionApis.KnownError(result, context.ApiVersion >= FirstVersionWithProducerFenced) };
    }

    protected override AddOffsetsToTxnResponse ErrorResponse(RequestContext context, AddOffsetsToTxnRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
