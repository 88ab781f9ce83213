using Barnabas.Client.Consumer;
using Barnabas.Client.Networking;
using Barnabas.Protocol;

namespace Barnabas.Connect.Mirror.Support;

internal enum RangeContents
{
    /// <summary>The range could not be read.</summary>
    Unknown,
    NoRecords,
    Records,
}

/// <summary>Finds out which offset ranges have records that are visible to a consumer. An unreadable partition does not affect the other results.</summary>
internal static class RecordSearch
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Assigns the partitions to a new consumer, and reads each up to the first record of its range. A range excludes its end.</summary>
    public static async Task<Dictionary<TopicPartition, RangeContents>> RunAsync(
        Consumer<byte[]?, byte[]?> consumer,
        IReadOnlyDictionary<TopicPartition, (long From, long To)> ranges,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var contents = ranges.ToDictionary(range => range.Key, _ => RangeContents.Unknown);
        HashSet<TopicPartition> pending = [.. ranges.Keys];
        consumer.Assign([.. pending]);
        foreach (var (partition, range) in ranges)
            consumer.Seek(partition, range.From);
        var (remaining, advancedAt) = (long.MaxValue, time.GetTimestamp());
        while (pending.Count > 0 && time.GetElapsedTime(advancedAt) < StallTimeout)
        {
            try
            {
                var records = await consumer.PollAsync(PollTimeout, cancellationToken);
                Finish(
                    records.Where(record => record.Offset < ranges[record.TopicPartition].To).Select(record => record.TopicPartition),
                    RangeContents.Records
                );
                Finish(pending.Where(partition => RemainingIn(partition) <= 0), RangeContents.NoRecords);
            }
            catch (OffsetOutOfRangeException error)
            {
                Finish([error.Partition], RangeContents.Unknown);
            }
            catch (KafkaException error) when (ErrorClassification.UnauthorizedTopicsOf(error) is { Count: > 0 } denied)
            {
                Finish(pending.Where(partition => denied.Contains(partition.Topic)), RangeContents.Unknown);
            }

            if (pending.Sum(RemainingIn) is var left && left < remaining)
                (remaining, advancedAt) = (left, time.GetTimestamp());
        }

        return contents;

        long RemainingIn(TopicPartition partition) => ranges[partition].To - (consumer.OffsetsOf(partition)?.Position ?? -1);

        void Finish(IEnumerable<TopicPartition> partitions, RangeContents result)
        {
            foreach (var partition in partitions.Intersect(pending).ToList())
            {
                contents[partition] = result;
                pending.Remove(partition);
                consumer.Pause(partition);
            }
        }
    }
}
