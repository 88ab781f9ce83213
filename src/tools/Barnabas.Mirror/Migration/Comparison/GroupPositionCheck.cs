namespace Barnabas.Mirror.Migration.Comparison;

/// <summary>Counts the records that each group would skip or repeat if it moved to the target. Uses the records, not the mirror's offset translation.</summary>
internal sealed class GroupPositionCheck(PartitionPair pair)
{
    private readonly GroupPosition[] _groups = [.. pair.Groups];
    private readonly long[] _skipped = new long[pair.Groups.Count];
    private readonly long[] _repeated = new long[pair.Groups.Count];

    /// <summary>Accounts for one record, given its offset on each cluster that has it.</summary>
    public void Add(long? source, long? target)
    {
        for (var i = 0; i < _groups.Length; i++)
        {
            var group = _groups[i];
            var isUnreadOnSource = source >= (group.Source ?? pair.Source.Start);
            var isUnreadOnTarget = target >= (group.Target ?? pair.Target.Start);
            if (isUnreadOnSource && !isUnreadOnTarget)
                _skipped[i]++;
            // A group below the source's log start offset has not read the deleted records.
            else if (isUnreadOnTarget && !isUnreadOnSource && group.Source >= pair.Source.Start)
                _repeated[i]++;
        }
    }

    public List<(string Group, string Problem)> Problems()
    {
        List<(string, string)> problems = [];
        for (var i = 0; i < _groups.Length; i++)
        {
            if (ProblemOf(_groups[i], _skipped[i], _repeated[i]) is { } problem)
                problems.Add((_groups[i].Group, problem));
        }

        return problems;
    }

    private string? ProblemOf(GroupPosition group, long skipped, long repeated)
    {
        // Such an offset is reset now, but skips records once the log has grown past it.
        if (group.Source > pair.Source.End)
            return $"has offset {group.Source} on the source, past its log end ({pair.Source.End})";

        // Without a valid offset, auto.offset.reset decides. That is equivalent only if it decides on both clusters.
        if (group.Target > pair.Target.End || (IsValid(group.Source, pair.Source) && !IsValid(group.Target, pair.Target)))
        {
            return group.Target is null
                ? "has no offset on the target"
                : $"has offset {group.Target} on the target, outside its log ({pair.Target.Start} to {pair.Target.End})";
        }

        if (group.Source is null && skipped > 0)
            return $"has no offset on the source, and would skip {Records(skipped)}";
        return skipped > 0 ? $"would skip {Records(skipped)}"
            : repeated > 0 ? $"would repeat {Records(repeated)}"
            : null;
    }

    private static bool IsValid(long? offset, PartitionLog log) => offset >= log.Start && offset <= log.End;

    private static string Records(long count) => count == 1 ? "1 record" : $"{count:N0} records";
}
