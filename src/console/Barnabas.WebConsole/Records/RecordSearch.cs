using System.Runtime.CompilerServices;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;
using Barnabas.WebConsole.Connecting;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Searches all partitions of a topic together, forwards or backwards, until it has the requested number of records. Only those records are kept in memory,
/// regardless of the topic's size.
/// </summary>
/// <param name="options">The consumer options.</param>
/// <param name="environment">Network, clock and log.</param>
internal sealed class RecordSearch(ConsumerOptions options, ClientEnvironment environment)
{
    private const int LargestStep = 10_000;

    // Live tailing skips ahead if its lag exceeds this.
    private const long MaxLiveLag = 5_000;
    private const int MaxLiveBatch = 50;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    // Show single records immediately, but throttle bursts, which would be too fast to read.
    private static readonly TimeSpan LivePause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan FloodPause = TimeSpan.FromMilliseconds(700);

    /// <summary>Runs a search, and periodically yields new matches and progress.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    public async IAsyncEnumerable<FoundRecords> RunAsync(RecordQuery query, [EnumeratorCancellation] CancellationToken stop)
    {
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
        var partitions = await PartitionsAsync(consumer, query, stop);
        if (query.From == SearchFrom.Live)
        {
            await foreach (var found in FollowAsync(consumer, partitions, query.Filter, stop))
                yield return found;
            yield break;
        }
        var search = new Search(query, await OffsetRangesAsync(consumer, partitions, query, stop));
        var reportedAt = environment.Time.GetTimestamp();
        while (search.NextStep(LargestStep) is { Count: > 0 } step)
        {
            consumer.Assign([.. step.Keys]);
            // A partition that was assigned before is still paused.
            consumer.Resume([.. step.Keys]);
            foreach (var (partition, (from, _)) in step)
                consumer.Seek(partition, from);
            var open = step.Keys.ToList();
            while (open.Count > 0)
            {
                foreach (var record in await consumer.PollAsync(PollTime, stop))
                {
                    if (record.Offset < step[record.TopicPartition].To)
                        search.Take(ConnectRecords.Mask(record));
                }
                // Use the consumer position, because the last offsets may not be returned as records.
                for (var at = open.Count - 1; at >= 0; at--)
                {
                    var position = await consumer.PositionAsync(open[at], RequestTimeout, stop);
                    search.Passed(open[at], Math.Min(position, step[open[at]].To));
                    if (position < step[open[at]].To)
                        continue;
                    consumer.Pause(open[at]);
                    open.RemoveAt(at);
                }
                if (environment.Time.GetElapsedTime(reportedAt) < ProgressInterval)
                    continue;
                yield return search.TakeProgress(isLast: false);
                reportedAt = environment.Time.GetTimestamp();
            }
            search.EndStep();
        }
        yield return search.TakeProgress(isLast: true);
    }

    /// <summary>A record with its original bytes. The other methods mask the secrets in Kafka Connect's records.</summary>
    /// <returns>Null if the record does not exist.</returns>
    public async Task<ConsumeResult<byte[]?, byte[]?>?> FindAsync(TopicPartition partition, long offset, CancellationToken stop)
    {
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
        var first = (await consumer.BeginningOffsetsAsync([partition], RequestTimeout, stop))[partition];
        var end = (await consumer.EndOffsetsAsync([partition], RequestTimeout, stop))[partition];
        if (offset < first || offset >= end)
            return null;
        consumer.Assign([partition]);
        consumer.Seek(partition, offset);
        while (await consumer.PositionAsync(partition, RequestTimeout, stop) <= offset)
        {
            foreach (var record in await consumer.PollAsync(PollTime, stop))
            {
                if (record.Offset == offset)
                    return record;
            }
        }
        return null;
    }

    /// <summary>Reads all matching records, from the start of each partition or the requested position to its current end offset.</summary>
    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request.</exception>
    public async IAsyncEnumerable<ConsumeResult<byte[]?, byte[]?>> ReadAsync(RecordQuery query, [EnumeratorCancellation] CancellationToken stop)
    {
        await using var consumer = new Consumer<byte[]?, byte[]?>(options, Deserializers.ByteArray, Deserializers.ByteArray, environment);
        var stretches = await OffsetRangesAsync(consumer, await PartitionsAsync(consumer, query, stop), query, stop);
        var open = stretches.Where(one => one.Value.From < one.Value.To).Select(one => one.Key).ToList();
        consumer.Assign(open);
        foreach (var partition in open)
            consumer.Seek(partition, stretches[partition].From);
        while (open.Count > 0)
        {
            foreach (var record in (await consumer.PollAsync(PollTime, stop)).Select(ConnectRecords.Mask))
            {
                if (record.Offset < stretches[record.TopicPartition].To && query.Filter.Matches(record))
                    yield return record;
            }
            for (var at = open.Count - 1; at >= 0; at--)
            {
                if (await consumer.PositionAsync(open[at], RequestTimeout, stop) < stretches[open[at]].To)
                    continue;
                consumer.Pause(open[at]);
                open.RemoveAt(at);
            }
        }
    }

    public static RecordRow Row(ConsumeResult<byte[]?, byte[]?> record, int most) =>
        new(
            record.Partition,
            record.Offset,
            record.Timestamp,
            PayloadFormatter.Of(record.Key, most),
            PayloadFormatter.Of(record.Value, most),
            [.. record.Headers.Select(header => new HeaderRow(header.Key, PayloadFormatter.Of(header.Value?.ToArray(), most)))]
        );

    private async IAsyncEnumerable<FoundRecords> FollowAsync(
        Consumer<byte[]?, byte[]?> consumer,
        List<TopicPartition> partitions,
        RecordFilter filter,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var begin = await consumer.EndOffsetsAsync(partitions, RequestTimeout, stop);
        consumer.Assign(partitions);
        foreach (var (partition, offset) in begin)
            consumer.Seek(partition, offset);
        // Signal that tailing has started and no later record will be missed.
        yield return new FoundRecords([], 0, 0, null);
        var (scanned, reportedAt) = (0L, environment.Time.GetTimestamp());
        while (true)
        {
            var records = await consumer.PollAsync(PollTime, stop);
            scanned += records.Count;
            var found = records
                .Select(ConnectRecords.Mask)
                .Where(filter.Matches)
                .TakeLast(MaxLiveBatch)
                .Select(record => Row(record, PayloadFormatter.MaxListLength))
                .ToList();
            if (found.Count == 0 && environment.Time.GetElapsedTime(reportedAt) < KeepAliveInterval)
                continue;
            yield return new FoundRecords(found, scanned, scanned, null);
            reportedAt = environment.Time.GetTimestamp();
            var behind = partitions.Where(partition => consumer.CurrentLag(partition) > MaxLiveLag).ToList();
            if (behind.Count > 0)
                consumer.SeekToEnd(behind);
            await Task.Delay(found.Count < MaxLiveBatch / 2 ? LivePause : FloodPause, environment.Time, stop);
        }
    }

    private static async Task<List<TopicPartition>> PartitionsAsync(Consumer<byte[]?, byte[]?> consumer, RecordQuery query, CancellationToken stop) =>
        [
            .. (await consumer.PartitionsForAsync(query.Topic, RequestTimeout, stop))
                .Select(one => new TopicPartition(query.Topic, one.Partition))
                .Where(one => query.Partition is null || one.Partition == query.Partition),
        ];

    /// <summary>Computes the offset range to search in each partition.</summary>
    private static async Task<Dictionary<TopicPartition, (long From, long To)>> OffsetRangesAsync(
        Consumer<byte[]?, byte[]?> consumer,
        List<TopicPartition> partitions,
        RecordQuery query,
        CancellationToken stop
    )
    {
        var first = await consumer.BeginningOffsetsAsync(partitions, RequestTimeout, stop);
        var end = await consumer.EndOffsetsAsync(partitions, RequestTimeout, stop);
        var times = query is { From: SearchFrom.Time, Positions: null }
            ? await consumer.OffsetsForTimesAsync(partitions.ToDictionary(one => one, _ => query.At), RequestTimeout, stop)
            : null;
        return partitions.ToDictionary(
            one => one,
            one =>
            {
                var position = query.Positions is null
                    ? (long?)null
                    : query.Positions.GetValueOrDefault(one.Partition, query.From == SearchFrom.Newest ? first[one] : end[one]);
                if (query.From == SearchFrom.Newest)
                    return (first[one], Math.Clamp(position ?? end[one], first[one], end[one]));
                var begin = position
                    ?? (
                        times is not null ? times[one]?.Offset ?? end[one]
                        : query.From == SearchFrom.Offset ? query.At
                        : first[one]
                    );
                return (Math.Clamp(begin, first[one], end[one]), end[one]);
            }
        );
    }
}
