using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// Performs one reconciliation step for a member. The member first revokes tasks, then moves to the target epoch, then receives tasks as other members release
/// them. A process never holds two copies of a task, because its members share local state. Has no side effects.
/// </summary>
/// <param name="targetEpoch">The epoch of the target assignment.</param>
/// <param name="target">The member's target tasks.</param>
/// <param name="owners">The current task owners.</param>
/// <param name="owned">The owned tasks that the member reported, or null if it did not report them.</param>
internal sealed class StreamsAssignmentBuilder(int targetEpoch, MemberTasks target, TaskOwners owners, MemberTasks? owned)
{
    /// <summary>Returns the updated member, or the same instance if nothing changed.</summary>
    /// <exception cref="KafkaException">FENCED_MEMBER_EPOCH: the member's state is unknown. It must abandon its tasks and rejoin.</exception>
    public StreamsGroupMember Build(StreamsGroupMember member) =>
        member.State switch
        {
            MemberState.Stable when member.MemberEpoch == targetEpoch => member,
            MemberState.Stable => Advance(member, member.MemberEpoch),
            MemberState.UnrevokedPartitions when owned is null || owned.OverlapsAny(member.PendingRevocation) => member,
            // Revocation is complete, so the member epoch can advance.
            MemberState.UnrevokedPartitions => Advance(member, member.MemberEpoch + 1),
            MemberState.UnreleasedPartitions => Advance(member, member.MemberEpoch) is var next && HasProgressed(member, next) ? next : member,
            _ when owned is { IsEmpty: true } => Advance(member, targetEpoch),
            _ => throw new KafkaException(
                ErrorCode.FencedMemberEpoch,
                "The streams group member is in a unknown state. The member must abandon all its tasks and rejoin."
            ),
        };

    private static bool HasProgressed(StreamsGroupMember member, StreamsGroupMember next) =>
        next.State != member.State || next.MemberEpoch != member.MemberEpoch || !next.Assigned.Equals(member.Assigned);

    private StreamsGroupMember Advance(StreamsGroupMember member, int memberEpoch)
    {
        var kept = member.Assigned.Intersect(target);
        var revoked = member.Assigned.Except(kept);
        var toAssign = target.Except(kept);
        var process = member.ProcessId;
        var free = new MemberTasks(
            TaskSet.Of(toAssign.Active.Tasks.Where(task => !owners.IsActive(task) && !owners.HasCopy(task, process))),
            TaskSet.Of(toAssign.Standby.Tasks.Where(task => owners.ActiveProcess(task) != process && !owners.HasCopy(task, process))),
            TaskSet.Of(toAssign.Warmup.Tasks.Where(task => owners.ActiveProcess(task) != process && !owners.HasCopy(task, process)))
        );
        if (!revoked.IsEmpty && (owned is null || owned.OverlapsAny(revoked)))
            return Put(member.WithMemberEpoch(memberEpoch), MemberState.UnrevokedPartitions, kept, revoked);

        var waits = !toAssign.Except(free).IsEmpty;
        return Put(member.WithMemberEpoch(targetEpoch), waits ? MemberState.UnreleasedPartitions : MemberState.Stable, kept.Union(free), MemberTasks.Empty);
    }

    private StreamsGroupMember Put(StreamsGroupMember member, MemberState state, MemberTasks assigned, MemberTasks pendingRevocation) =>
        member with
        {
            State = state,
            Assigned = assigned,
            PendingRevocation = pendingRevocation,
            AssignmentEpochs = assigned
                .Active.Union(pendingRevocation.Active)
                .Tasks.ToImmutableDictionary(task => task, task => member.AssignmentEpochs.GetValueOrDefault(task, targetEpoch)),
        };
}

/// <summary>Maps tasks to the processes that own them, including tasks pending revocation.</summary>
internal sealed class TaskOwners
{
    private readonly Dictionary<StreamsTask, string> _active = [];
    private readonly HashSet<(StreamsTask, string)> _copies = [];

    public TaskOwners(IEnumerable<StreamsGroupMember> members)
    {
        foreach (var member in members)
        {
            var tasks = member.Assigned.Union(member.PendingRevocation);
            foreach (var task in tasks.Active.Tasks)
                _active[task] = member.ProcessId;
            foreach (var task in tasks.Standby.Tasks.Concat(tasks.Warmup.Tasks))
                _copies.Add((task, member.ProcessId));
        }
    }

    public bool IsActive(StreamsTask task) => _active.ContainsKey(task);

    public string? ActiveProcess(StreamsTask task) => _active.GetValueOrDefault(task);

    public bool HasCopy(StreamsTask task, string process) => _copies.Contains((task, process));
}
