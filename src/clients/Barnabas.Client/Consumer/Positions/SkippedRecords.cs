using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consumer.Positions;

/// <summary>Reports the offset resets that skip unread records. A group's first start and a seek are expected to, and are not reported.</summary>
internal sealed partial class SkippedRecords(ConsumerContext context, FetchCommitted? fetchCommitted)
{
    /// <summary>Reports the completed reset of a position that was out of range.</summary>
    public void OnOutOfRange(TopicPartition partition, long position, long offset, OffsetReset policy)
    {
        if (offset > position)
            LogOutOfRange(context.Logger, offset - position, partition, position, policy.Name, offset);
        if (offset != position)
            context.Options.OnPositionLost?.Invoke(partition, position, offset);
    }

    /// <summary>Reports partitions that started after their beginning, although the group has committed offsets for others of the same topic.</summary>
    /// <param name="started">The partitions that had no committed offset, with their start offsets.</param>
    /// <param name="cancellationToken">Cancels the lookup.</param>
    public async Task OnStartedAsync(Dictionary<TopicPartition, long> started, CancellationToken cancellationToken)
    {
        if (fetchCommitted is null || started.Count == 0)
            return;
        var topics = context.Cluster.Metadata.Current.Topics;
        List<TopicPartition> others =
        [
            .. from topic in started.Keys.Select(static partition => partition.Topic).Distinct()
            from number in Enumerable.Range(0, topics.GetValueOrDefault(topic)?.Partitions.Count ?? 0)
            let partition = new TopicPartition(topic, number)
            where !started.ContainsKey(partition)
            select partition,
        ];
        if (others.Count == 0 || !started.Values.Any(static offset => offset > 0))
            return;
        var committed = await fetchCommitted(others, cancellationToken);
        var established = committed.Where(static entry => entry.Value is not null).Select(static entry => entry.Key.Topic).ToHashSet();
        foreach (var (partition, offset) in started.Where(entry => entry.Value > 0 && established.Contains(entry.Key.Topic)))
            LogStartedLate(context.Logger, context.Options.GroupId, partition, offset);
    }

    [LoggerMessage(
        123,
        LogLevel.Warning,
        "Skipped up to {Count} unread records of {Partition}: position {Position} was out of range, and the policy {Policy} reset it to {Offset}."
    )]
    private static partial void LogOutOfRange(ILogger logger, long count, TopicPartition partition, long position, string policy, long offset);

    [LoggerMessage(
        124,
        LogLevel.Warning,
        "Group {Group} already reads the topic of {Partition}, but had no offset for that partition. Skipped its records before offset {Offset}. "
            + "With auto.offset.reset=earliest, every partition without a valid offset is read from its beginning, in all topics of the group."
    )]
    private static partial void LogStartedLate(ILogger logger, string? group, TopicPartition partition, long offset);
}

/// <summary>Returns the offsets from which a group reads partitions; null for a partition that has none.</summary>
internal delegate Task<Dictionary<TopicPartition, OffsetAndMetadata?>> FetchCommitted(
    IReadOnlyCollection<TopicPartition> partitions,
    CancellationToken cancellationToken
);
