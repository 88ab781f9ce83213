using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Transactions;

/// <summary>Routes a partition leader's requests to the local or a remote transaction coordinator. Thread-safe.</summary>
internal sealed class TransactionCoordinators(int localId, TransactionCoordinatorService local, BrokerNetwork brokers, MetadataCache metadata)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Checks whether partitions belong to a producer's transaction.</summary>
    /// <returns>An error code for each partition, in the same order.</returns>
    public Task<IReadOnlyList<ErrorCode>> VerifyAsync(
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyList<TopicPartition> partitions,
        CancellationToken cancellation
    ) => VerifyOrAddAsync(transactionalId, producer, partitions, isVerifyOnly: true, TimeSpan.Zero, cancellation);

    /// <summary>Atomically adds partitions to a producer's transaction. A local coordinator first waits for the previous transaction's markers.</summary>
    public async Task<ErrorCode> AddAsync(
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyList<TopicPartition> partitions,
        TimeSpan maxWait,
        CancellationToken cancellation
    ) =>
        (await VerifyOrAddAsync(transactionalId, producer, partitions, isVerifyOnly: false, maxWait, cancellation)).FirstOrDefault(error =>
            error is not (ErrorCode.None or ErrorCode.OperationNotAttempted)
        );

    private async Task<IReadOnlyList<ErrorCode>> VerifyOrAddAsync(
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyList<TopicPartition> partitions,
        bool isVerifyOnly,
        TimeSpan maxWait,
        CancellationToken cancellation
    )
    {
        ErrorCode error;
        try
        {
            var coordinator = metadata.Image.Topics.FindPartition(TopicNames.TransactionState, local.PartitionFor(transactionalId))?.Leader ?? localId;
            if (coordinator != localId)
                return await SendToRemoteAsync(coordinator, transactionalId, producer, partitions, isVerifyOnly, cancellation);
            if (isVerifyOnly)
                return await local.WriteAsync(transactionalId, shard => shard.VerifyPartitions(transactionalId, producer, partitions));
            error = await local.AddPartitionsAsync(transactionalId, producer, partitions, TransactionVersions.EpochBump, maxWait, cancellation);
        }
        catch (KafkaException e)
        {
            error = e.ErrorCode;
        }

        return [.. Enumerable.Repeat(error, partitions.Count)];
    }

    /// <exception cref="KafkaException">The coordinator did not respond.</exception>
    private async Task<IReadOnlyList<ErrorCode>> SendToRemoteAsync(
        int coordinator,
        string transactionalId,
        ProducerIdAndEpoch producer,
        IReadOnlyList<TopicPartition> partitions,
        bool isVerifyOnly,
        CancellationToken cancellation
    )
    {
        var transaction = new AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction
        {
            TransactionalId = transactionalId,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            VerifyOnly = isVerifyOnly,
            Topics =
            [
                .. partitions
                    .GroupBy(partition => partition.Topic, StringComparer.Ordinal)
                    .Select(topic => new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic
                    {
                        Name = topic.Key,
                        Partitions = [.. topic.Select(partition => partition.Partition)],
                    }),
            ],
        };
        var response = await brokers.SendAsync(coordinator, new AddPartitionsToTxnRequest { Transactions = [transaction] }, RequestTimeout, cancellation);
        if (response.ErrorCode != ErrorCode.None)
            throw new KafkaException(response.ErrorCode);
        var found = response
            .ResultsByTransaction.SelectMany(transactionResult => transactionResult.TopicResults)
            .SelectMany(topic =>
                topic.ResultsByPartition.Select(result => (new TopicPartition(topic.Name, result.PartitionIndex), (ErrorCode)result.PartitionErrorCode))
            )
            .ToDictionary();
        return [.. partitions.Select(partition => found.GetValueOrDefault(partition, ErrorCode.UnknownServerError))];
    }
}
