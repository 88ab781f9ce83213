using Barnabas.Broker.Cache;
using Barnabas.Broker.Cluster;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Image;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Sends this coordinator's transaction markers to the local and remote partition leaders. Retries until each partition has its marker or is deleted.
/// Thread-safe.
/// </summary>
internal sealed class TransactionMarkerWriter(
    int localId,
    MetadataCache metadata,
    TransactionMarkerAppender appender,
    BrokerNetwork brokers,
    TimeProvider time,
    ILogger logger
) : ITransactionMarkers
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRetryBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly ILogger _retryLogger = new ThrottledLogger(logger, time);

    public async Task<bool> WriteAsync(PreparedTransaction transaction, CancellationToken cancellationToken)
    {
        var end = new TransactionEnd(
            transaction.ProducerId,
            transaction.ProducerEpoch,
            transaction.CoordinatorEpoch,
            transaction.IsCommit,
            transaction.TransactionVersion
        );
        IReadOnlyCollection<TopicPartition> left = transaction.Partitions;
        for (var backoff = RetryBackoff; ; backoff = ExponentialBackoff.Next(backoff, MaxRetryBackoff))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var image = metadata.Image;
            var failed = new List<TopicPartition>();
            foreach (
                var results in await Task.WhenAll(
                    left.GroupBy(partition => LeaderOf(image, partition))
                        .Select(led => WriteToLeaderAsync(led.Key, [.. led], transaction.TransactionalId, end, cancellationToken))
                )
            )
            {
                foreach (var (partition, error) in results)
                {
                    if (error is ErrorCode.InvalidProducerEpoch or ErrorCode.TransactionCoordinatorFenced)
                        return false;
                    if (error == ErrorCode.None)
                        continue;
                    BrokerLogMessages.MarkerDelayed(_retryLogger, partition, transaction.TransactionalId, error);
                    failed.Add(partition);
                }
            }

            FailurePoint.Reach("replica.marker.results");
            if (failed.Count == 0)
                return true;
            left = failed;
            await Task.Delay(backoff, time, cancellationToken);
        }
    }

    /// <summary>Returns the partition's leader, or null if the partition no longer exists.</summary>
    private static int? LeaderOf(MetadataImage image, TopicPartition partition) => image.Topics.FindPartition(partition.Topic, partition.Partition)?.Leader;

    private async Task<List<(TopicPartition Partition, ErrorCode Error)>> WriteToLeaderAsync(
        int? leader,
        List<TopicPartition> partitions,
        string transactionalId,
        TransactionEnd end,
        CancellationToken cancellationToken
    )
    {
        var results = new List<(TopicPartition, ErrorCode)>(partitions.Count);
        if (leader is null)
        {
            foreach (var partition in partitions)
                BrokerLogMessages.MarkerSkipped(logger, partition, transactionalId);
        }
        else if (leader == localId)
        {
            // Start all appends first, so that a partition with slow followers does not delay the markers of the others.
            foreach (var (partition, append) in partitions.ConvertAll(partition => (partition, appender.AppendAsync(partition, end, cancellationToken))))
                results.Add((partition, await append));
        }
        else if (leader == PartitionRegistration.NoLeader)
        {
            results.AddRange(partitions.Select(partition => (partition, ErrorCode.LeaderNotAvailable)));
        }
        else
        {
            await SendAsync(leader.Value, partitions, end, results, cancellationToken);
        }
        return results;
    }

    private async Task SendAsync(
        int leader,
        List<TopicPartition> partitions,
        TransactionEnd end,
        List<(TopicPartition Partition, ErrorCode Error)> results,
        CancellationToken cancellationToken
    )
    {
        var marker = new WriteTxnMarkersRequest.WritableTxnMarker
        {
            ProducerId = end.ProducerId,
            ProducerEpoch = end.ProducerEpoch,
            TransactionResult = end.IsCommit,
            CoordinatorEpoch = end.CoordinatorEpoch,
            TransactionVersion = (sbyte)end.TransactionVersion,
            Topics =
            [
                .. partitions
                    .GroupBy(partition => partition.Topic, StringComparer.Ordinal)
                    .Select(topic => new WriteTxnMarkersRequest.WritableTxnMarkerTopic
                    {
                        Name = topic.Key,
                        PartitionIndexes = [.. topic.Select(partition => partition.Partition)],
                    }),
            ],
        };
        try
        {
            var response = await brokers.SendAsync(leader, new WriteTxnMarkersRequest { Markers = [marker] }, RequestTimeout, cancellationToken);
            var errors = response
                .Markers.SelectMany(result => result.Topics)
                .SelectMany(topic => topic.Partitions, (topic, result) => (new TopicPartition(topic.Name, result.PartitionIndex), result.ErrorCode))
                .ToDictionary();
            results.AddRange(partitions.Select(partition => (partition, errors.GetValueOrDefault(partition, ErrorCode.UnknownServerError))));
        }
        catch (KafkaException e)
        {
            results.AddRange(partitions.Select(partition => (partition, e.ErrorCode)));
        }
    }
}
