using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership.ServerSide;

/// <summary>
/// The state machine of a KIP-848 group member: state, member epoch, and target and current assignment. Uses no I/O, clock or lock; the owner synchronizes
/// access and performs the actions that each state requires.
/// </summary>
/// <param name="memberId">The client-generated member id, kept for the consumer's lifetime (KIP-1082).</param>
/// <param name="isStatic">Whether the member has a <c>group.instance.id</c> and therefore keeps its assignment when it leaves.</param>
internal sealed class ConsumerMembershipManager(string memberId, bool isStatic)
{
    public const int JoinEpoch = 0;
    public const int LeaveEpoch = -1;
    public const int LeaveStaticEpoch = -2;
    private bool _isExpired;

    public string MemberId { get; } = memberId;

    public MemberState State { get; private set; } = MemberState.Unsubscribed;

    /// <summary>The member epoch: 0 while joining, negative after leaving.</summary>
    public int MemberEpoch { get; private set; }

    /// <summary>The last epoch received from the coordinator, retained after the membership ends; initially 0.</summary>
    public int LatestEpoch { get; private set; }

    /// <summary>The current assignment.</summary>
    public LocalAssignment Current { get; private set; } = LocalAssignment.None;

    /// <summary>The target assignment received from the coordinator.</summary>
    public LocalAssignment Target { get; private set; } = LocalAssignment.None;

    /// <summary>Incremented whenever a membership starts or ends, to detect stale heartbeat responses.</summary>
    public int Incarnation { get; private set; }

    /// <summary>Whether the member is joining or active in the group.</summary>
    public bool IsInGroup =>
        State is MemberState.Joining or MemberState.Reconciling or MemberState.Acknowledging or MemberState.Stable or MemberState.PrepareLeaving;

    /// <summary>Whether the member is inactive and sends no heartbeats.</summary>
    public bool ShouldSkipHeartbeat => State is MemberState.Unsubscribed or MemberState.Fenced or MemberState.Fatal or MemberState.Stale;

    /// <summary>Whether to send the next heartbeat immediately.</summary>
    public bool ShouldHeartbeatNow => State is MemberState.Acknowledging or MemberState.Leaving;

    /// <summary>Starts joining after a subscription, or after cleanup of a fenced or stale membership.</summary>
    public void Join()
    {
        Require(State is MemberState.Unsubscribed or MemberState.Fenced or MemberState.Stale, MemberState.Joining);
        (State, MemberEpoch) = (MemberState.Joining, JoinEpoch);
        ClearAssignments();
    }

    /// <summary>Records that a heartbeat was built from the current state.</summary>
    public void HeartbeatGenerated()
    {
        switch (State)
        {
            case MemberState.Acknowledging:
                State = Current.Equals(Target) ? MemberState.Stable : MemberState.Reconciling;
                break;
            case MemberState.Leaving:
                State = _isExpired ? MemberState.Stale : MemberState.Unsubscribed;
                _isExpired = false;
                break;
        }
    }

    /// <summary>Applies a successful heartbeat response. The assignment is null if unchanged.</summary>
    public void HeartbeatSucceeded(int memberEpoch, IReadOnlyDictionary<Uuid, IReadOnlySet<int>>? assignment)
    {
        if (State is not (MemberState.Joining or MemberState.Reconciling or MemberState.Acknowledging or MemberState.Stable) || memberEpoch < 0)
            return;
        MemberEpoch = LatestEpoch = memberEpoch;
        if (assignment is null)
            return;
        Target = Target.UpdatedWith(assignment);
        if (!Target.Equals(Current))
            State = MemberState.Reconciling;
        else if (State is MemberState.Reconciling or MemberState.Joining)
            State = MemberState.Stable;
    }

    /// <summary>Completes a reconciliation. <paramref name="partitions"/> is the whole target, or the part whose topic ids are resolved.</summary>
    public void Reconciled(LocalAssignment reconciled, IReadOnlyDictionary<Uuid, IReadOnlySet<int>> partitions)
    {
        Current = new LocalAssignment(reconciled.LocalEpoch, partitions);
        // Skip the acknowledgement if the member was fenced or has left in the meantime.
        if (State == MemberState.Reconciling)
            State = MemberState.Acknowledging;
    }

    /// <summary>Handles an unknown member id or a fenced member epoch.</summary>
    public void Fence()
    {
        if (!IsInGroup)
            return;
        // A member that is already leaving needs neither a leave heartbeat nor a rejoin.
        State = State == MemberState.PrepareLeaving ? MemberState.Unsubscribed : MemberState.Fenced;
        MemberEpoch = JoinEpoch;
        Incarnation++;
    }

    /// <summary>Handles a non-retriable error.</summary>
    public void Fail()
    {
        (State, MemberEpoch) = (MemberState.Fatal, JoinEpoch);
        Incarnation++;
    }

    /// <summary>Starts leaving on unsubscribe or close. Returns false if the member is not in the group.</summary>
    public bool PrepareToLeave()
    {
        if (State is MemberState.Fenced or MemberState.Stale)
        {
            (State, MemberEpoch) = (MemberState.Unsubscribed, EpochOfLeaving);
            ClearAssignments();
        }

        if (State is MemberState.Unsubscribed or MemberState.Fatal)
            return false;
        State = MemberState.PrepareLeaving;
        return true;
    }

    /// <summary>Requests the leave heartbeat after the listener has run. Returns false if the member was fenced in the meantime.</summary>
    public bool Leave()
    {
        if (State != MemberState.PrepareLeaving)
            return false;
        (State, MemberEpoch, _isExpired) = (MemberState.Leaving, EpochOfLeaving, false);
        ClearAssignments();
        return true;
    }

    /// <summary>Leaves after a poll timeout, keeping the assignment until the next poll notifies the listener. Returns false if no leave is needed.</summary>
    public bool Expire()
    {
        if (!IsInGroup || State == MemberState.PrepareLeaving)
            return false;
        (State, MemberEpoch, _isExpired) = (MemberState.Leaving, EpochOfLeaving, true);
        Incarnation++;
        return true;
    }

    private int EpochOfLeaving => isStatic ? LeaveStaticEpoch : LeaveEpoch;

    private void ClearAssignments()
    {
        (Current, Target) = (LocalAssignment.None, LocalAssignment.None);
        Incarnation++;
    }

    private void Require(bool isValid, MemberState next)
    {
        if (!isValid)
            throw new InvalidOperationException($"Invalid state transition from {State} to {next}");
    }
}
