using Barnabas.Connect.Mirror.Support;

namespace Barnabas.Mirror.Migration.Copying;

/// <summary>The contents of a target topic that is to be copied from its beginning. A topic has the highest value among its partitions.</summary>
internal enum TopicContents
{
    /// <summary>Nothing has ever been written.</summary>
    Unused,

    /// <summary>All records are deleted or aborted.</summary>
    Empty,

    /// <summary>A partition is unreadable or has an open transaction.</summary>
    Unknown,

    /// <summary>There are committed records.</summary>
    Records,
}

/// <summary>Looks for committed records on the target. Offsets are not sufficient, because the mirror's own aborted records take offsets too.</summary>
internal static class TargetContents
{
    public static async Task<Dictionary<string, TopicContents>> ReadAsync(MigrationCluster target, IReadOnlyList<TopicSnapshot> topics, CancellationToken stop)
    {
        if (topics.Count == 0)
            return [];
        var ranges = await target.ReadAvailableOffsetsAsync(topics, stop);
        var written = ranges
            .Where(range => range.Value.Start < range.Value.Stable)
            .ToDictionary(range => range.Key, range => (range.Value.Start, range.Value.Stable));
        await using var consumer = target.CreateConsumer();
        var found = await RecordSearch.RunAsync(consumer, written, target.Environment.Time, stop);
        return topics.ToDictionary(
            topic => topic.Name,
            topic =>
                topic.Partitions.Max(partition =>
                    ranges.TryGetValue(partition, out var range)
                        ? Classify(range, found.GetValueOrDefault(partition, RangeContents.NoRecords))
                        : TopicContents.Unknown
                )
        );
    }

    private static TopicContents Classify(OffsetRange range, RangeContents found) =>
        found == RangeContents.Records ? TopicContents.Records
        : found == RangeContents.Unknown || range.Stable < range.End ? TopicContents.Unknown
        : range.End == 0 ? TopicContents.Unused
        : TopicContents.Empty;
}
