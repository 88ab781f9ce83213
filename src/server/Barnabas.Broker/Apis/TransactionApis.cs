using Barnabas.Broker.Cache;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;

namespace Barnabas.Broker.Apis;

/// <summary>The transaction APIs.</summary>
internal static class TransactionApis
{
    internal static IEnumerable<ApiHandler> Create(
        MetadataCache metadata,
        ProducerIdManager producerIds,
        GroupCoordinatorService groups,
        TransactionCoordinatorService transactions,
        TransactionMarkerAppender markers,
        TransactionVerifier verifier
    ) =>
        [
            new InitProducerIdApi(producerIds, transactions),
            new AddPartitionsToTxnApi(metadata, transactions),
            new AddOffsetsToTxnApi(groups, transactions),
            new EndTxnApi(transactions),
            new WriteTxnMarkersApi(markers),
            new TxnOffsetCommitApi(metadata, groups, verifier),
            new DescribeTransactionsApi(transactions),
            new ListTransactionsApi(transactions),
        ];

    /// <summary>Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for older clients.</summary>
    internal static ErrorCode KnownError(ErrorCode error, bool supportsProducerFenced) =>
        error == ErrorCode.ProducerFenced && !supportsProducerFenced ? ErrorCode.InvalidProducerEpoch : error;
}
