using Barnabas.Client.Consumer;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;

namespace Barnabas.Connect.Tasks;

/// <summary>
/// Keeps a sink task's consumer, context, offsets, counts and pending batch consistent through assignments, seeks, rewinds and pauses. Calls no plugin code
/// and never waits. Used by the task's loop.
/// </summary>
internal sealed class SinkPartitions(
    Consumer<byte[]?, byte[]?> consumer,
    SinkTaskContext context,
    SinkOffsets offsets,
    SinkBatch batch,
    SinkLedger ledger,
    AddedPartitions added
)
{
    private (bool PausesAll, int Version, int HeldVersion) _appliedPauses;

    /// <summary>Whether no partition may be consumed, because the connector is paused or a batch waits for a retry.</summary>
    public bool PausesAll { get; set; }

    public void Add(IReadOnlyCollection<TopicPartition> partitions)
    {
        offsets.Open(partitions);
        context.Assign(partitions);
    }

    /// <summary>
    /// Associates the positions of newly assigned partitions with the current IDs of their topics. If the metadata refresh fails, uses the cached metadata and
    /// returns the exception.
    /// </summary>
    public async Task<Exception?> PinTopicIdsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        Exception? failure = null;
        try
        {
            // A task that has not fetched from a topic since its re-creation has the old ID, and would discard the group's valid offsets.
            await consumer.Cluster.Metadata.RefreshAsync(cancellationToken);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            failure = error;
        }

        foreach (var partition in partitions)
            offsets.SetTopicId(partition, consumer.PinTopicId(partition));
        return failure;
    }

    /// <summary>Records the first record of a consecutive run of polled records that share a partition and a leader epoch.</summary>
    public void Consumed(TopicPartition partition, long offset, int leaderEpoch)
    {
        var topicId = offsets.TopicIdOf(partition);
        offsets.SetTopicId(partition, consumer.FetchedTopicId(partition));
        if (batch.Next.TryGetValue(partition, out var next))
        {
            if (topicId != Uuid.Zero && topicId != offsets.TopicIdOf(partition))
                DiscardReplaced(partition, 0);
            else if (offset < next)
                DiscardReplaced(partition, offset);
        }

        offsets.Consumed(partition, offset, leaderEpoch);
    }

    /// <summary>
    /// Lets the next commit pass the offsets that have no record for the sink. Otherwise they would remain as lag, and count as lost once they are deleted.
    /// Call it only between polls.
    /// </summary>
    public void SkipEmptyOffsets()
    {
        ApplySeeks();
        FindStarts();
        foreach (var partition in offsets.Partitions)
        {
            if (!batch.Next.ContainsKey(partition) && consumer.KnownPositionAndEpoch(partition) is { } position)
                offsets.SkipTo(partition, position);
        }
    }

    /// <summary>The offset after the records that the sink has accepted, or the partition's starting position; null if that is unknown.</summary>
    public long? PositionOf(TopicPartition partition) =>
        offsets.Accepted([partition]).TryGetValue(partition, out var offset) ? offset : consumer.KnownPositionAndEpoch(partition)?.Offset;

    /// <summary>Finds the starting positions of the partitions that have had no records since they were opened or their topic was re-created.</summary>
    public void FindStarts()
    {
        foreach (var partition in offsets.Partitions.Where(partition => !batch.Next.ContainsKey(partition)))
            offsets.SetTopicId(partition, consumer.FetchedTopicId(partition));
        offsets.FindStarts(consumer.KnownPositionAndEpoch);
    }

    /// <summary>Records that the sink has accepted all records before these offsets.</summary>
    public void Accept(IReadOnlyDictionary<TopicPartition, long> next)
    {
        offsets.Accept(next);
        ledger.Accept(next);
    }

    /// <summary>Accepts the records of the batch that the sink has acknowledged, and keeps the others for a retry.</summary>
    /// <param name="remaining">The other records.</param>
    /// <param name="isDurable">Whether the sink has no buffer, so that acknowledgements behind a remaining record can be committed too.</param>
    public void AcceptAllBut(IReadOnlyList<SinkRecord> remaining, bool isDurable)
    {
        var pending = batch.Retain(remaining);
        Accept(batch.Next.ToDictionary(next => next.Key, next => pending[next.Key].Append(next.Value).Min()));
        if (!isDurable)
            return;
        foreach (var (partition, next) in batch.Next)
            offsets.Acknowledge(partition, pending[partition].Where(offset => offset < next).Order(), next);
    }

    /// <summary>Reads which records after the committed offsets an earlier owner has written. If that fails, they are written again.</summary>
    /// <returns>The exception, or null.</returns>
    public async Task<Exception?> RestoreAcknowledgedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var (partition, committed) in await consumer.CommittedAsync(partitions, cancellationToken: cancellationToken))
            {
                if (committed is { Metadata.Length: > 0 })
                    offsets.Restore(partition, committed);
            }

            return null;
        }
        catch (Exception error) when (error is KafkaException or TimeoutException or OperationCanceledException or ObjectDisposedException)
        {
            return error;
        }
    }

    public void Remove(IReadOnlyCollection<TopicPartition> partitions)
    {
        offsets.Close(partitions);
        batch.Remove(partitions);
        ledger.Close(partitions);
        added.Close(partitions);
        context.Unassign(partitions);
    }

    /// <summary>Applies the sink's seeks. The pending records of those partitions are dropped: accepting them would commit past the new position.</summary>
    public void ApplySeeks()
    {
        var seeks = context.TakeSeeks();
        if (seeks.Count == 0)
            return;
        foreach (var (partition, offset) in seeks)
        {
            // The sink may have learned of a re-created topic before its first record.
            offsets.SetTopicId(partition, consumer.FetchedTopicId(partition));
            consumer.SeekInTopic(partition, offset, leaderEpoch: -1, offsets.TopicIdOf(partition));
            offsets.Seek(partition, offset);
            ledger.Seek(partition, offset);
        }

        batch.Remove([.. seeks.Select(seek => seek.Key)]);
    }

    /// <summary>Pauses and resumes the consumer's partitions, if anything has changed.</summary>
    public void ApplyPauses()
    {
        var pauses = (PausesAll, context.PauseVersion, added.Version);
        if (pauses == _appliedPauses)
            return;
        _appliedPauses = pauses;
        var assigned = context.Assignment;
        var paused = PausesAll ? assigned : [.. assigned.Intersect(context.PausedPartitions.Union(added.Held))];
        consumer.Pause(paused);
        consumer.Resume([.. assigned.Except(paused)]);
    }

    /// <summary>Repositions every partition at its last durable offset, after a failed flush.</summary>
    public void Rewind()
    {
        foreach (var (partition, position) in offsets.Rewind())
        {
            consumer.SeekInTopic(partition, position.Offset, position.LeaderEpoch, offsets.TopicIdOf(partition));
            ledger.Seek(partition, position.Offset);
        }

        batch.Clear();
    }

    // A sink that reads ahead would get two records with one offset, and acknowledging one would skip the other.
    private void DiscardReplaced(TopicPartition partition, long offset)
    {
        offsets.OnTruncated(partition);
        foreach (var record in batch.RemoveFrom(partition, offset))
            ledger.Discard(record, $"The log of {partition} was truncated or re-created while its records waited for the sink.");
        ledger.CountLossesBefore(partition, long.MaxValue);
    }
}
