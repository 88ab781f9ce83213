// DescribeTransactions, version 0 (KIP-664).
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Apis;

internal sealed class DescribeTransactionsApi(TransactionCoordinatorService transactions)
    : ApiHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>(ApiKey.DescribeTransactions)
{
    // A partition is only a number in a list.
    private const int PartitionsPerResult = 16;

    internal override bool IsReadOnly => true;

    protected override async ValueTask<DescribeTransactionsResponse?> HandleAsync(RequestContext context, DescribeTransactionsRequest request) =>
        new() { TransactionStates = await FanOut.SelectAsync(request.TransactionalIds, id => DescribeAsync(context, id)) };

    protected override DescribeTransactionsResponse ErrorResponse(RequestContext context, DescribeTransactionsRequest request, KafkaException error) =>
        new()
        {
            TransactionStates = request.TransactionalIds.ConvertAll(id => new DescribeTransactionsResponse.TransactionStateData
            {
                TransactionalId = id,
                ErrorCode = error.ErrorCode,
            }),
        };

    private async Task<DescribeTransactionsResponse.TransactionStateData> DescribeAsync(RequestContext context, string transactionalId)
    {
        try
        {
            if (!context.IsAuthorized(AclOperation.Describe, ResourceType.TransactionalId, transactionalId))
                throw new KafkaException(ErrorCode.TransactionalIdAuthorizationFailed);
            var transaction = await transactions.ReadAsync(transactionalId, shard =>
            {
                var described = context.Memory.IsShort ? new() : shard.Describe(transactionalId);
                context.Memory.CountResults(described.Topics.Sum(topic => 2L + (topic.Partitions.Count / PartitionsPerResult)));
                return described;
            });
            // Omit the topics that the client is not authorized to describe.
            transaction.Topics.RemoveAll(topic => !context.IsAuthorized(AclOperation.Describe, ResourceType.Topic, topic.Topic, logIfDenied: false));
            return transaction;
        }
        catch (KafkaException e)
        {
            return new() { TransactionalId = transactionalId, ErrorCode = e.ErrorCode };
        }
    }
}
