using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.WebConsole.Records;

/// <summary>The offsets that a search covers.</summary>
/// <param name="Ranges">The range of each available partition. The end is exclusive.</param>
/// <param name="Unavailable">The partitions that are offline, or whose leader did not respond.</param>
/// <param name="Unstable">The number of offsets beyond the last stable offsets, if only committed records are read.</param>
internal sealed record SearchRanges(Dictionary<TopicPartition, (long From, long To)> Ranges, List<int> Unavailable, long Unstable)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public string? TopicId { get; init; }

    /// <exception cref="KafkaException">The cluster is unreachable or rejects a request, or the partition does not exist.</exception>
    public static async Task<SearchRanges> FindAsync(AdminClient admin, RecordQuery query, IsolationLevel isolation, CancellationToken stop)
    {
        string[] topics = [query.Topic];
        var described = (await admin.DescribeTopicsAsync(topics, cancellationToken: stop))[query.Topic].Value;
        var topicId = described.TopicId.ToString();
        // The offsets of a deleted topic mean nothing in the one that has its name now, whose records are all new.
        if (query.TopicId is not null && query.TopicId != topicId)
            query = query with { Positions = null, After = new Dictionary<int, long>() };
        var partitions = described.Partitions.Where(one => query.Partition is null || one.Partition == query.Partition).ToList();
        if (partitions.Count == 0)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic {query.Topic} has no partition {query.Partition}.");
        var searched = partitions.Select(one => new TopicPartition(query.Topic, one.Partition)).ToList();
        var (earliest, latest) = (ListAsync(OffsetSpec.Earliest, isolation), ListAsync(OffsetSpec.Latest, isolation));
        var lists = await Task.WhenAll(
            earliest,
            latest,
            query is { From: SearchFrom.Time, Positions: null } ? ListAsync(OffsetSpec.ForTimestamp(query.At), isolation) : earliest,
            isolation == IsolationLevel.ReadCommitted ? ListAsync(OffsetSpec.Latest, IsolationLevel.ReadUncommitted) : latest
        );
        var (first, end, atTime, highWatermark) = (lists[0], lists[1], lists[2], lists[3]);
        var ranges = searched
            .Where(one => lists.All(list => list.ContainsKey(one)))
            .ToDictionary(one => one, one => Select(query, one.Partition, Math.Min(first[one], end[one]), end[one], atTime[one]));
        return new(
            ranges,
            [.. partitions.Select(one => one.Partition).Except(ranges.Keys.Select(one => one.Partition)).Order()],
            ranges.Keys.Sum(one => Math.Max(0, highWatermark[one] - end[one]))
        )
        {
            TopicId = topicId,
        };

        async Task<Dictionary<TopicPartition, long>> ListAsync(OffsetSpec spec, IsolationLevel level) =>
            (await admin.ListOnlineOffsetsAsync(searched, spec, level, Timeout, stop))
                .Where(one => one.Value.Error is not { IsRetriable: true })
                .ToDictionary(one => one.Key, one => one.Value.Value.Offset);
    }

    private static (long From, long To) Select(RecordQuery query, int partition, long first, long end, long atTime)
    {
        // A bound beyond the end means that the log was truncated.
        if (query.After is not null && query.After.TryGetValue(partition, out var after) && after <= end)
            first = Math.Max(first, after);
        if (query.From == SearchFrom.Newest)
            return (first, Math.Clamp(query.Positions?.GetValueOrDefault(partition, first) ?? end, first, end));
        var start = query.From switch
        {
            SearchFrom.Time => atTime < 0 ? end : atTime,
            SearchFrom.Offset => query.At,
            SearchFrom.Live when query.After is null => end,
            _ => first,
        };
        return (Math.Clamp(query.Positions?.GetValueOrDefault(partition, end) ?? start, first, end), end);
    }
}
