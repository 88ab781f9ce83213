using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.StreamsGroups;

/// <summary>Helpers for the committed offsets of streams groups.</summary>
internal static class StreamsGroupOffsets
{
    /// <summary>The input topic partitions with committed offsets, excluding internal topics.</summary>
    public static List<TopicPartition> OfInputTopics(StreamsGroupDescription group, Dictionary<TopicPartition, long> committed)
    {
        var sources = group.Subtopologies.SelectMany(part => part.SourceTopics).ToHashSet(StringComparer.Ordinal);
        return [.. committed.Keys.Where(partition => sources.Contains(partition.Topic))];
    }
}
