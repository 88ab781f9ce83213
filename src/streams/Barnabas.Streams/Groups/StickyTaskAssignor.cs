namespace Barnabas.Streams.Groups;

/// <summary>The previous and new task assignment of a member of a classic group.</summary>
internal sealed record MemberTaskAssignment(string Process, IReadOnlySet<TaskId> WasActive, IReadOnlySet<TaskId> WasStandby)
{
    /// <summary>The tasks for which the member's process has stores on disk. Each task maps to the sum of its stores' checkpointed offsets.</summary>
    public IReadOnlyDictionary<TaskId, long> OnDisk { get; init; } = new Dictionary<TaskId, long>();

    public HashSet<TaskId> Active { get; } = [];

    public HashSet<TaskId> Standby { get; } = [];
}

/// <summary>Assigns tasks evenly, preferring members that already have a task's state and have capacity. No process gets the same task twice.</summary>
internal static class StickyTaskAssignor
{
    /// <param name="tasks">All tasks.</param>
    /// <param name="members">All members. Their assignments are filled in.</param>
    /// <param name="standbysOf">Returns the number of standby replicas for the tasks of a sub-topology.</param>
    /// <param name="isOrdered">Returns whether a sub-topology is ordered. One member gets all such tasks, because only a thread can order its output.</param>
    public static void Assign(
        IReadOnlyCollection<TaskId> tasks,
        IReadOnlyList<MemberTaskAssignment> members,
        Func<int, int> standbysOf,
        Func<int, bool> isOrdered
    )
    {
        // By partition, so that a member that has too many keeps some tasks of each sub-topology.
        var sorted = tasks.OrderBy(task => task.Partition).ThenBy(task => task.Part).ToList();
        // Tasks that few processes have state for choose first, so a member with too many gives up those that another one has on disk.
        var open = sorted
            .Where(task => !isOrdered(task.Part))
            .OrderBy(task =>
                members.Where(member => member.WasActive.Contains(task) || member.OnDisk.ContainsKey(task)).DistinctBy(member => member.Process).Count()
                    is > 1
                        and var holders
                    ? holders
                    : 1
            )
            .ToList();
        var ordered = sorted.FindAll(task => isOrdered(task.Part));
        ChooseOwner(ordered, members).Active.UnionWith(ordered);
        // If the ordered tasks exceed their member's share, the other members divide the rest.
        var (each, spare) =
            (long)ordered.Count * members.Count > tasks.Count ? Math.DivRem(open.Count, members.Count - 1) : Math.DivRem(tasks.Count, members.Count);
        open.RemoveAll(task => TryGive(task, members.Where(member => member.WasActive.Contains(task))));
        open.RemoveAll(task => TryGive(task, ThreadsOfLastOwner(task)));
        open.RemoveAll(task => TryGive(task, members.Where(member => member.WasStandby.Contains(task))));
        // The most recent state first, for all tasks, before any task settles for older state.
        open.RemoveAll(task => MembersByState(task).Take(1).Any(newest => TryGive(task, newest)));
        open.RemoveAll(task => MembersByState(task).Any(holders => TryGive(task, holders)));
        open.RemoveAll(task => TryGive(task, members));
        foreach (var task in sorted)
            AddStandbys(task, members, standbysOf(task.Part));

        IEnumerable<MemberTaskAssignment> ThreadsOfLastOwner(TaskId task) =>
            members.Where(owner => owner.WasActive.Contains(task)).SelectMany(owner => members.Where(member => member.Process == owner.Process));

        IEnumerable<IEnumerable<MemberTaskAssignment>> MembersByState(TaskId task) =>
            members.Where(member => member.OnDisk.ContainsKey(task)).GroupBy(member => member.OnDisk[task]).OrderByDescending(holders => holders.Key);

        bool TryGive(TaskId task, IEnumerable<MemberTaskAssignment> candidates)
        {
            var member = candidates
                .Where(one => one.Active.Count < each + Math.Min(spare, 1))
                .MinBy(one => (one.Active.Count(other => other.Part == task.Part), one.Active.Count));
            if (member is null)
                return false;
            if (member.Active.Count == each)
                spare--;
            return member.Active.Add(task);
        }
    }

    private static MemberTaskAssignment ChooseOwner(List<TaskId> tasks, IReadOnlyList<MemberTaskAssignment> members) =>
        members.MaxBy(member =>
            (tasks.Count(member.WasActive.Contains), tasks.Count(member.WasStandby.Contains), tasks.Sum(task => member.OnDisk.GetValueOrDefault(task, -1)))
        )!;

    private static void AddStandbys(TaskId task, IReadOnlyList<MemberTaskAssignment> members, int count)
    {
        var owner = members.First(member => member.Active.Contains(task));
        var others = members
            .Where(member => member.Process != owner.Process)
            .OrderByDescending(member => member.WasActive.Contains(task) || member.WasStandby.Contains(task))
            .ThenByDescending(member => member.OnDisk.GetValueOrDefault(task, -1))
            .ThenBy(member => member.Standby.Count);
        foreach (var member in others.DistinctBy(member => member.Process).Take(count).ToList())
            member.Standby.Add(task);
    }
}
