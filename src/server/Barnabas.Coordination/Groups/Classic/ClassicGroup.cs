using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// A group that uses the classic rebalance protocol. Only the generation, members and assignments are persisted, whenever a generation completes. The rest is
/// soft state that a new coordinator rebuilds from member requests. Accessed only on the shard's thread.
/// </summary>
internal sealed partial class ClassicGroup : Group
{
    /// <summary>The protocol type of consumers.</summary>
    public const string ConsumerProtocolType = "consumer";

    private readonly CoordinatorShardContext _context;

    public ClassicGroup(CoordinatorShardContext context, string groupId)
        : base(groupId, GroupType.Classic)
    {
        _context = context;
        CurrentStateTimestampMs = context.NowMs;
    }

    public override string StateName => State.ToString();

    public override string ProtocolTypeName => ProtocolType ?? "";

    public override bool IsEmpty => State == ClassicGroupState.Empty;

    public ClassicGroupState State { get; private set; } = ClassicGroupState.Empty;

    public ClassicGroupState PreviousState { get; private set; } = ClassicGroupState.Dead;

    /// <summary>The time of the last state change in milliseconds, or null if the group was loaded from an old record without it.</summary>
    public long? CurrentStateTimestampMs { get; private set; }

    public string? ProtocolType
    {
        get;
        private set
        {
            Memory.Add(HeapSizes.Of(value) - HeapSizes.Of(field));
            field = value;
        }
    }

    /// <summary>The protocol chosen for the generation.</summary>
    public string? ProtocolName { get; private set; }

    public int GenerationId { get; private set; }

    public string? LeaderId { get; private set; }

    /// <summary>Whether a member joined during the initial rebalance delay, which extends the delay.</summary>
    public bool NewMemberAdded { get; set; }

    /// <summary>Whether the group was created by a JoinGroup request or loaded from a metadata record, rather than by an offset commit.</summary>
    public bool HasRecord { get; set; }

    public bool UsesConsumerProtocol => ProtocolType == ConsumerProtocolType;

    /// <summary>Whether the group may begin a rebalance now.</summary>
    public bool CanRebalance => State is ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance or ClassicGroupState.Empty;

    /// <summary>Restores the group's state from a record. The caller adds the members afterwards.</summary>
    public void Restore(int generationId, string? protocolType, string? protocolName, string? leaderId, long? stateTimestampMs, bool hasMembers)
    {
        HasRecord = true;
        GenerationId = generationId;
        ProtocolType = protocolType;
        ProtocolName = protocolName;
        LeaderId = leaderId;
        CurrentStateTimestampMs = stateTimestampMs;
        State = hasMembers ? ClassicGroupState.Stable : ClassicGroupState.Empty;
    }

    public void TransitionTo(ClassicGroupState state)
    {
        if (!CanFollow(state))
            throw new InvalidOperationException($"Group {GroupId} cannot move from state {State} to {state}.");

        PreviousState = State;
        State = state;
        CurrentStateTimestampMs = _context.NowMs;
    }

    /// <summary>Selects the protocol of a restored generation from its members' protocols.</summary>
    public void ChooseProtocol()
    {
        ProtocolName = SelectProtocol();
        ComputeSubscribedTopics();
    }

    /// <summary>Starts the next generation with the current members.</summary>
    public void InitNextGeneration()
    {
        GenerationId++;
        ProtocolName = MemberCount == 0 ? null : SelectProtocol();
        ComputeSubscribedTopics();
        TransitionTo(MemberCount == 0 ? ClassicGroupState.Empty : ClassicGroupState.CompletingRebalance);
        ClearPendingSyncMembers();
    }

    public override OffsetExpiration? OffsetExpiration
    {
        get
        {
            if (ProtocolType is null && !HasRecord)
                return Offsets.OffsetExpiration.SinceCommit;
            if (State == ClassicGroupState.Empty)
                return CurrentStateTimestampMs is { } since ? Offsets.OffsetExpiration.Since(since) : Offsets.OffsetExpiration.SinceCommit;
            return UsesConsumerProtocol && SubscribedTopics is not null && State == ClassicGroupState.Stable ? Offsets.OffsetExpiration.SinceCommit : null;
        }
    }

    public override void AddTombstones(List<CoordinatorRecord> records) => records.Add(GroupRecords.GroupMetadataTombstone(GroupId));

    private bool CanFollow(ClassicGroupState next) =>
        next switch
        {
            ClassicGroupState.Empty => State == ClassicGroupState.PreparingRebalance,
            ClassicGroupState.PreparingRebalance => CanRebalance,
            ClassicGroupState.CompletingRebalance => State == ClassicGroupState.PreparingRebalance,
            ClassicGroupState.Stable => State == ClassicGroupState.CompletingRebalance,
            _ => true,
        };
}
