using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Operations.Snapshots;

/// <summary>A transaction that is open in a partition, but not on its coordinator.</summary>
/// <param name="Partition">The blocked partition.</param>
/// <param name="ProducerId">The producer.</param>
/// <param name="StartOffset">The transaction's first offset.</param>
/// <param name="TransactionalId">The producer's transactional ID, or null if no coordinator lists it, which ACLs or a failover can also cause.</param>
internal sealed record HangingTransaction(TopicPartition Partition, long ProducerId, long StartOffset, string? TransactionalId = null);

/// <summary>
/// Finds hanging transactions in the partitions that the principal can read. A coordinator lists a partition from before the transaction's first write until
/// after its marker. A transaction therefore hangs if it is open both before and after its coordinator has omitted the partition.
/// </summary>
internal sealed class HangingTransactionReader(AdminClient admin, TimeProvider time, TimeSpan timeout)
{
    // The default of transaction.max.timeout.ms.
    private static readonly TimeSpan MaxTransactionTimeout = TimeSpan.FromMinutes(15);

    /// <exception cref="KafkaException">A coordinator does not respond.</exception>
    public async Task<IReadOnlyList<HangingTransaction>> ReadAsync(ClusterState cluster, CancellationToken stop)
    {
        var open = await ReadOpenAsync([.. cluster.Partitions.Where(cluster.IsOnline).Select(partition => partition.Id)], stop);
        if (open.Count == 0 || cluster.Partitions.Any(partition => partition.Id.Topic == "__transaction_state" && !cluster.IsOnline(partition)))
            return [];
        var filter = new TransactionFilter([], [.. open.Keys.Select(transaction => transaction.ProducerId).Distinct()]);
        var listed = (await admin.ListTransactionsAsync(filter, timeout, stop))
            .Values.SelectMany(listings => listings)
            .ToLookup(one => one.ProducerId, one => one.TransactionalId);
        var described = await admin.DescribeTransactionsAsync([.. listed.SelectMany(ids => ids).Distinct()], timeout, stop);
        var stillOpen = await ReadOpenAsync([.. open.Keys.Select(transaction => transaction.Partition).Distinct()], stop);
        // ACLs can hide a transactional ID, so such a transaction is suspected only if its records are old.
        var listsAll = cluster.Brokers.Values.All(broker => broker is { IsLive: true, HasAuthorizer: false });
        var expiredBeforeMs = (time.GetUtcNow() - MaxTransactionTimeout).ToUnixTimeMilliseconds();
        return
        [
            .. open
                .Keys.Intersect(stillOpen.Keys)
                .Where(transaction =>
                    listed[transaction.ProducerId].FirstOrDefault() is { } id
                        ? described[id] is { IsSuccess: true } outcome && !outcome.Value.Partitions.Contains(transaction.Partition)
                        : listsAll || open[transaction] < expiredBeforeMs
                )
                .Select(transaction => transaction with { TransactionalId = listed[transaction.ProducerId].FirstOrDefault() }),
        ];
    }

    /// <returns>The open transactions, with the timestamp of their last write.</returns>
    private async Task<Dictionary<HangingTransaction, long>> ReadOpenAsync(List<TopicPartition> partitions, CancellationToken stop)
    {
        var open = new Dictionary<HangingTransaction, long>();
        foreach (var (partition, producers) in await admin.DescribeProducersAsync(partitions, timeout: timeout, cancellationToken: stop))
        {
            foreach (var producer in producers.IsSuccess ? producers.Value : [])
            {
                if (producer.CurrentTransactionStartOffset is { } startOffset)
                    open[new(partition, producer.ProducerId, startOffset)] = producer.LastTimestamp;
            }
        }
        return open;
    }
}
