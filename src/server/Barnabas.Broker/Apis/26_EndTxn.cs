// EndTxn, versions 0-5: commits or aborts. Starting with version 5 (transaction version 2), the response has the next transaction's epoch.
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class EndTxnApi(TransactionCoordinatorService transactions) : ApiHandler<EndTxnRequest, EndTxnResponse>(ApiKey.EndTxn)
{
    private const short FirstVersionWithProducerFenced = 2;
    private const short FirstVersionWithEpochBump = 5;

    protected override async ValueTask<EndTxnResponse?> HandleAsync(RequestContext context, EndTxnRequest request)
    {
        if (!context.IsAuthorized(AclOperation.Write, ResourceType.TransactionalId, request.TransactionalId))
            throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
        var version = context.ApiVersion >= FirstVersionWithEpochBump ? TransactionVersions.EpochBump : TransactionVersions.None;
        var parameters = new EndTransaction(request.TransactionalId, new(request.ProducerId, request.ProducerEpoch), request.Committed, version);
        var result = await transactions.WriteAsync(request.TransactionalId, (shard, fresh) => shard.End(parameters, fresh));
        return new EndTxnResponse
        {
            ErrorCode = TransactionApis.KnownError(result.Error, context.ApiVersion >= FirstVersionWithProducerFenced),
            ProducerId = result.ProducerId,
            ProducerEpoch = result.ProducerEpoch,
        };
    }

    protected override EndTxnResponse ErrorResponse(RequestContext context, EndTxnRequest request, KafkaException error) =>
        new() { ErrorCode = error.ErrorCode };
}
