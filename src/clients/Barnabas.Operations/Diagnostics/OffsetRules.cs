namespace Barnabas.Operations.Diagnostics;

/// <summary>
/// The causes in a group's committed offsets at one time. In a partition without one, the group's position is unknown: it never counts as read.
/// </summary>
internal static class OffsetRules
{
    /// <summary>Returns the committed offsets that are outside the log. Each is compared with a bound that was read on the safe side of it.</summary>
    public static IEnumerable<Explanation> ExplainRange(DiagnosisSnapshot snapshot, GroupHistory group, TopicFacts topic, List<TopicFacts> topics)
    {
        (string, object) name = ("group", group.Id);
        var offsets = group.Last.Offsets;
        var committed = topic.Partitions.Where(one => one is { Earlier: not null, Latest: not null } && offsets.ContainsKey(one.Id)).ToList();
        var before = committed.FindAll(one => offsets[one.Id] < one.Earlier!.Start);
        // A consumer that commits the offset after its last record stays before the transaction's marker.
        if (before.Count > 0 && before.TrueForAll(one => one.Latest!.End - offsets[one.Id] == 1))
            yield return Cause.DeletedOffsetUnknown.With(name, TopicRules.Partitions(before));
        else if (before is [var low, ..])
            yield return Cause.OffsetBeforeStart.With(
                name,
                ("topic", topic.Name),
                TopicRules.Partitions(before),
                ("deleted", before.Sum(one => one.Latest!.Start - offsets[one.Id])),
                ("records", before.Sum(one => one.Latest!.End - one.Latest.Start)),
                ("offset", offsets[low.Id]),
                ("start", low.Latest!.Start)
            ) with
            {
                Step = RiskyStep.Rewind(snapshot, group, topic, topics),
            };
        if (committed.FindAll(one => IsAfterEnd(group, one)) is [var high, ..] after)
            yield return Cause.OffsetAfterEnd.With(name, TopicRules.Partitions(after), ("offset", offsets[high.Id]), ("end", high.Latest!.End));
    }

    public static bool IsAfterEnd(GroupHistory group, PartitionFacts partition) =>
        Math.Min(group.Last.Offsets.GetValueOrDefault(partition.Id), group.First.Offsets.GetValueOrDefault(partition.Id)) > partition.Latest?.End;

    /// <summary>Describes a group that is not running, and the records that it would skip at its next start.</summary>
    public static IEnumerable<Explanation> ExplainInactive(DiagnosisSnapshot snapshot, GroupHistory group, List<TopicFacts> topics)
    {
        List<Explanation> missing = [.. topics.SelectMany(ExplainMissing)];
        var isUnread =
            (snapshot.Kind != SubjectKind.Topic && group.Last.HasHiddenOffsets == true)
            || topics.Exists(topic => topic is { Partitions.Count: > 0, IsComplete: false })
            || (topics.Count == 0 && snapshot.Failures.Count > 0);
        return missing.Count > 0 ? missing
            : isUnread ? [Cause.NoMembersLagUnknown.With(("group", group.Id))]
            : group.Last.Offsets.Count == 0 ? [Cause.GroupWithoutOffsets.With(("group", group.Id))]
            : [Cause.NoMembers.With(("group", group.Id), ("lag", topics.Sum(topic => LagOf(group, topic))))];

        IEnumerable<Explanation> ExplainMissing(TopicFacts topic) =>
            ExplainUncommitted(Cause.OffsetsMissing, group, topic, Uncommitted(group, topic))
                .Select(one => one with { Step = RiskyStep.Rewind(snapshot, group, topic, topics) });
    }

    /// <summary>The partitions without a committed offset that were not empty at the start of the window.</summary>
    public static List<PartitionFacts> Uncommitted(GroupHistory group, TopicFacts topic) =>
        [.. topic.Partitions.Where(one => one is { Earlier: { } log, Latest: not null } && log.End > log.Start && !group.Last.Offsets.ContainsKey(one.Id))];

    public static IEnumerable<Explanation> ExplainUncommitted(Cause cause, GroupHistory group, TopicFacts topic, List<PartitionFacts> partitions)
    {
        if (partitions.Count > 0)
            yield return cause.With(
                ("group", group.Id),
                ("topic", topic.Name),
                TopicRules.Partitions(partitions),
                ("records", partitions.Sum(one => one.Latest!.End - one.Latest.Start))
            );
    }

    /// <summary>The lag of the partitions that have a committed offset. It counts offsets, which need not be records.</summary>
    public static long LagOf(GroupHistory group, TopicFacts topic) =>
        topic.Partitions.Sum(one =>
            one.Latest is { } log && group.Last.Offsets.TryGetValue(one.Id, out var offset) ? Math.Max(0, log.End - Math.Max(offset, log.Start)) : 0
        );
}
