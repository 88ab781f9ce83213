// InitProducerId, versions 0-5 (and 6, for two-phase commit, if unstable versions are enabled). Allocates an id for an idempotent producer, or bumps the epoch
// of a transactional id (KIP-98, KIP-360).
// Before version 4, PRODUCER_FENCED is returned as INVALID_PRODUCER_EPOCH, which older clients understand.
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class InitProducerIdApi(ProducerIdManager producerIds, TransactionCoordinatorService transactions)
    : ApiHandler<InitProducerIdRequest, InitProducerIdResponse>(ApiKey.InitProducerId)
{
    private const short FirstVersionWithProducerFenced = 4;
    private const long NoProducerId = -1;
    private const short NoProducerEpoch = -1;

    protected override async ValueTask<InitProducerIdResponse?> HandleAsync(RequestContext context, InitProducerIdRequest request)
    {
        if (request.TransactionalId is { } id)
        {
            if (
                !context.IsAuthorized(AclOperation.Write, ResourceType.TransactionalId, id)
                || (request.Enable2Pc && !context.IsAuthorized(AclOperation.TwoPhaseCommit, ResourceType.TransactionalId, id))
            )
                throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
        }
        else if (!context.IsAuthorizedOnSome(AclOperation.Write, ResourceType.Topic) && !context.IsClusterAuthorized(AclOperation.IdempotentWrite))
        {
            // In this order, a denial is logged only if the request is rejected.
            throw new KafkaException(ErrorCode.ClusterAuthorizationFailed);
        }

        // The producer id and epoch must be both set or both unset (KIP-360).
        if ((request.ProducerId == NoProducerId) != (request.ProducerEpoch == NoProducerEpoch))
            throw new KafkaException(ErrorCode.InvalidRequest);
        if (request.TransactionalId is not { } transactionalId)
            return new InitProducerIdResponse { ProducerId = await producerIds.NextAsync(context.Cancellation), ProducerEpoch = 0 };
        if (request.Enable2Pc && !transactions.Config.TwoPhaseCommitEnable)
            throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
        if (request.KeepPreparedTxn)
            throw new KafkaException(ErrorCode.UnsupportedVersion);
        if (!request.Enable2Pc && (request.TransactionTimeoutMs <= 0 || request.TransactionTimeoutMs > transactions.Config.MaxTimeoutMs))
            throw new KafkaException(ErrorCode.InvalidTransactionTimeout);
        ProducerIdAndEpoch? expected = request.ProducerId == NoProducerId ? null : new ProducerIdAndEpoch(request.ProducerId, request.ProducerEpoch);
        var parameters = new InitProducerId(transactionalId, request.TransactionTimeoutMs, request.Enable2Pc, expected);
        var result = await transactions.WriteAsync(transactionalId, (shard, fresh) => shard.InitProducerId(parameters, fresh));
        return new InitProducerIdResponse
        {
            ErrorCode = TransactionApis.KnownError(result.Error, context.ApiVersion >= FirstVersionWithProducerFenced),
            ProducerId = result.ProducerId,
            ProducerEpoch = result.ProducerEpoch,
        };
    }

    protected override InitProducerIdResponse ErrorResponse(RequestContext context, InitProducerIdRequest request, KafkaException error) =>
        new()
        {
            ErrorCode = error.ErrorCode,
            ProducerId = NoProducerId,
            ProducerEpoch = NoProducerEpoch,
        };
}
