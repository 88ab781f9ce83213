using Barnabas.Cli.Framework;
using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Helpers for committed offsets and offset reset plans.</summary>
internal static class GroupOffsets
{
    /// <summary>Fetches a group's committed offsets.</summary>
    public static async Task<Dictionary<TopicPartition, long>> CommittedAsync(VerbContext context, AdminClient admin, string group, TimeSpan timeout)
    {
        var offsets = (
            await admin.ListGroupOffsetsAsync(
                new Dictionary<string, IReadOnlyCollection<TopicPartition>?> { [group] = null },
                timeout: timeout,
                cancellationToken: context.Stop
            )
        )[group].Value;
        return offsets.Where(pair => pair.Value is not null).ToDictionary(pair => pair.Key, pair => pair.Value!.Offset);
    }

    /// <summary>Flattens a reset plan, sorted by group, topic and partition.</summary>
    public static IEnumerable<(string Group, TopicPartition Partition, long Offset)> Rows(SortedDictionary<string, Dictionary<TopicPartition, long>> planned) =>
        planned.SelectMany(group =>
            group
                .Value.OrderBy(pair => pair.Key.Topic, StringComparer.Ordinal)
                .ThenBy(pair => pair.Key.Partition)
                .Select(pair => (group.Key, pair.Key, pair.Value))
        );

    /// <summary>Writes the plan as CSV for --from-file. The group column is omitted for a single group.</summary>
    public static void Export(TextWriter output, SortedDictionary<string, Dictionary<TopicPartition, long>> planned, bool isSingle)
    {
        foreach (var (group, partition, offset) in Rows(planned))
            output.WriteLine((isSingle ? "" : ResetPlan.Quote(group) + ",") + $"{ResetPlan.Quote(partition.Topic)},{partition.Partition},{offset}");
        output.WriteLine();
    }
}
