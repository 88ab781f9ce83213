namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// The "sticky" assignor of streams groups (KIP-1071). A task stays with its previous owner, or moves to a member with a standby copy, while that member
/// is below its quota. The other tasks go to the least loaded process. A process never holds two copies of a task. Pure.
/// </summary>
internal sealed class StickyTaskAssignor
{
    private readonly List<Member> _members;
    private readonly ILookup<StreamsTask, Member> _previousActive;
    private readonly ILookup<StreamsTask, Member> _previousStandby;
    private readonly Quota _activeQuota;
    private readonly Quota _totalQuota;

    private StickyTaskAssignor(IEnumerable<StreamsGroupMember> members, Func<string, MemberTasks> previous, int activeCount, int standbyCount)
    {
        _members = [];
        foreach (var threads in members.OrderBy(member => member.MemberId, StringComparer.Ordinal).GroupBy(member => member.ProcessId, StringComparer.Ordinal))
        {
            var process = new Process(threads.Count());
            _members.AddRange(threads.Select(member => new Member(member.MemberId, process)));
        }

        _previousActive = MembersByTask(member => previous(member.Id).Active);
        _previousStandby = MembersByTask(member => previous(member.Id).Standby);
        _activeQuota = new Quota(activeCount, _members.Count);
        _totalQuota = new Quota(activeCount + standbyCount, _members.Count);
    }

    /// <summary>Computes a target assignment for every member.</summary>
    /// <param name="members">The members by id.</param>
    /// <param name="previous">The previous target assignment of a member.</param>
    /// <param name="tasks">All tasks.</param>
    /// <param name="isStateful">Whether a subtopology has state stores.</param>
    /// <param name="standbyReplicas">The number of standby copies of each stateful task.</param>
    public static Dictionary<string, MemberTasks> Assign(
        IReadOnlyDictionary<string, StreamsGroupMember> members,
        Func<string, MemberTasks> previous,
        IReadOnlyList<StreamsTask> tasks,
        Predicate<string> isStateful,
        int standbyReplicas
    )
    {
        if (members.Count == 0)
            return [];
        var stateful = tasks.Where(task => isStateful(task.Subtopology)).ToList();
        var assignor = new StickyTaskAssignor(members.Values, previous, tasks.Count, stateful.Count * standbyReplicas);
        assignor.AssignActive(tasks);
        assignor.AssignStandby(stateful, standbyReplicas);
        return assignor._members.ToDictionary(
            member => member.Id,
            member => new MemberTasks(TaskSet.Of(member.Active), TaskSet.Of(member.Standby), TaskSet.Empty),
            StringComparer.Ordinal
        );
    }

    /// <summary>
    /// Sorts tasks by partition, then by subtopology. Tasks are retained in this order, so that a member above its quota loses some tasks from each subtopology
    /// instead of all tasks from one subtopology.
    /// </summary>
    private static IEnumerable<StreamsTask> ByPartition(IEnumerable<StreamsTask> tasks) =>
        tasks.OrderBy(task => task.Partition).ThenBy(task => task.Subtopology, StringComparer.Ordinal);

    /// <summary>The order for distributing tasks: consecutive tasks go to different members, which spreads each subtopology.</summary>
    private static IEnumerable<StreamsTask> BySubtopology(IEnumerable<StreamsTask> tasks) =>
        tasks.OrderBy(task => task.Subtopology, StringComparer.Ordinal).ThenBy(task => task.Partition);

    private static Member? LeastLoaded(IEnumerable<Member> candidates) => candidates.MinBy(member => (member.Process.Load, member.TaskCount));

    private void AssignActive(IEnumerable<StreamsTask> tasks)
    {
        var unassigned = RetainActive(RetainActive(ByPartition(tasks), _previousActive), _previousStandby);
        foreach (var task in BySubtopology(unassigned))
            AddActive(LeastLoaded(_members)!, task);
    }

    /// <returns>The tasks for which no previous member is below its quota.</returns>
    private List<StreamsTask> RetainActive(IEnumerable<StreamsTask> tasks, ILookup<StreamsTask, Member> previous)
    {
        var unassigned = new List<StreamsTask>();
        foreach (var task in tasks)
        {
            if (LeastLoaded(previous[task].Where(_activeQuota.HasCapacity)) is { } member)
                AddActive(member, task);
            else
                unassigned.Add(task);
        }

        return unassigned;
    }

    /// <summary>
    /// Assigns standby tasks. Tasks are processed in reverse order, so that the active tasks that a member has just lost are the first that it keeps as
    /// standbys.
    /// </summary>
    private void AssignStandby(List<StreamsTask> tasks, int replicas)
    {
        var unassigned = new List<StreamsTask>();
        foreach (var task in ByPartition(tasks).Reverse().SelectMany(task => Enumerable.Repeat(task, replicas)))
        {
            if ((Retaining(_previousActive[task], task) ?? Retaining(_previousStandby[task], task)) is { } member)
                AddStandby(member, task);
            else
                unassigned.Add(task);
        }

        foreach (var task in BySubtopology(unassigned).Reverse())
        {
            if (LeastLoaded(_members.Where(member => !member.Process.Tasks.Contains(task))) is { } member)
                AddStandby(member, task);
        }

        Member? Retaining(IEnumerable<Member> previous, StreamsTask task) =>
            LeastLoaded(previous.Where(member => !member.Process.Tasks.Contains(task) && _totalQuota.HasCapacity(member)));
    }

    private void AddActive(Member member, StreamsTask task)
    {
        member.Active.Add(task);
        member.Process.Tasks.Add(task);
        _activeQuota.OnAssigned(member);
        _totalQuota.OnAssigned(member);
    }

    private void AddStandby(Member member, StreamsTask task)
    {
        member.Standby.Add(task);
        member.Process.Tasks.Add(task);
        _totalQuota.OnAssigned(member);
    }

    private ILookup<StreamsTask, Member> MembersByTask(Func<Member, TaskSet> tasksOf) =>
        _members.SelectMany(member => tasksOf(member).Tasks, (member, task) => (member, task)).ToLookup(pair => pair.task, pair => pair.member);

    private sealed class Process(int memberCount)
    {
        public HashSet<StreamsTask> Tasks { get; } = [];

        public double Load => (double)Tasks.Count / memberCount;
    }

    private sealed class Member(string id, Process process)
    {
        public string Id { get; } = id;

        public Process Process { get; } = process;

        public List<StreamsTask> Active { get; } = [];

        public List<StreamsTask> Standby { get; } = [];

        public int TaskCount => Active.Count + Standby.Count;
    }

    /// <summary>
    /// The number of tasks that each member may receive: the task count divided by the member count, rounded down. Members may take one extra task each
    /// until the remainder is used up.
    /// </summary>
    private sealed class Quota(int taskCount, int memberCount)
    {
        private readonly int _share = taskCount / memberCount;
        private int _remainder = taskCount % memberCount;

        public bool HasCapacity(Member member) => member.TaskCount < _share + (_remainder > 0 ? 1 : 0);

        public void OnAssigned(Member member)
        {
            if (member.TaskCount == _share + 1)
                _remainder--;
        }
    }
}
