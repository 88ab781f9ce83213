using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

internal sealed partial class ClassicGroupProtocol
{
    /// <summary>The first version in which a new dynamic member must rejoin with the member id it was assigned (KIP-394).</summary>
    private const short KnownMemberIdVersion = 4;

    /// <summary>The time after which a new member with a pending JoinGroup request is removed.</summary>
    private const int NewMemberJoinTimeoutMs = 5 * 60 * 1000;

    /// <summary>Handles a JoinGroup. The reply may be parked until the rebalance completes.</summary>
    public CoordinatorResult Join(GroupRequestContext requestContext, JoinGroupRequest request, ParkedReply<JoinGroupResponse> reply)
    {
        groups.TryGet(request.GroupId, out var existing);
        if (existing is not null and not ClassicGroup && !CanConvertToClassic(existing))
        {
            reply.TryComplete(JoinError(UnknownMemberId, ErrorCode.InconsistentGroupProtocol));
            return CoordinatorResult.Empty;
        }

        var isUnknownMember = request.MemberId.Length == 0;
        var isNewGroup = existing is not ClassicGroup;
        if (isNewGroup && !isUnknownMember)
        {
            reply.TryComplete(JoinError(request.MemberId, ErrorCode.UnknownMemberId));
            return CoordinatorResult.Empty;
        }

        var join = new JoinAttempt(requestContext, request, MemberProtocols.From(request.Protocols), reply);
        if (GrowthOf(existing as ClassicGroup, join) is > 0 and var growth)
            groups.RequireRoom(existing, growth);

        context.HasUntrackedChanges = true;
        var records = new List<CoordinatorRecord>();
        if (isNewGroup && existing is not null)
            DeleteEmptyGroupForConversion(existing, records);

        var group = groups.GetOrCreateClassic(request.GroupId);
        CoordinatorResult result;
        if (!Accepts(group, request.MemberId))
        {
            group.Remove(request.MemberId);
            reply.TryComplete(JoinError(UnknownMemberId, ErrorCode.GroupMaxSizeReached));
            result = CoordinatorResult.Empty;
        }
        else
        {
            result = isUnknownMember ? JoinNewMember(group, join) : JoinExistingMember(group, join);
        }

        return isNewGroup && result.Records.Count == 0 ? StoreNewGroup(group, records, reply) : result;
    }

    /// <summary>Estimates the memory that a JoinGroup request adds. A member that must first get its ID is checked at its full size in both requests.</summary>
    private static long GrowthOf(ClassicGroup? group, JoinAttempt join)
    {
        var (request, memberId) = (join.Request, join.Request.MemberId);
        if (memberId.Length == 0 && request.GroupInstanceId is { } instanceId && group is not null && group.TryGetStaticMemberId(instanceId, out var replaced))
            memberId = replaced;
        if (group is not null && group.TryGetMember(memberId, out var known))
            return join.Protocols.SizeBytes - known.Protocols.SizeBytes;
        // An unknown ID is rejected with the error that makes the client join again.
        if (memberId.Length > 0 && group?.IsPendingMember(memberId) != true)
            return 0;

        var member = NewMember(join, memberId.Length > 0 ? memberId : $"{request.GroupInstanceId ?? join.Context.ClientId}-{Guid.Empty}");
        return GroupSizes.OfMember(request.GroupId, member)
            + (group is null ? GroupSizes.OfEmptyGroup(GroupType.Classic, request.GroupId) : 0)
            - (memberId.Length > 0 ? GroupSizes.OfMembership(request.GroupId, memberId) : 0);
    }

    private static ClassicGroupMember NewMember(JoinAttempt join, string memberId) =>
        new(
            memberId,
            join.Request.GroupInstanceId,
            join.Context.ClientId,
            join.Context.ClientHost,
            join.RebalanceTimeoutMs,
            join.Request.SessionTimeoutMs,
            join.Request.ProtocolType,
            join.Protocols,
            []
        )
        {
            IsNew = true,
        };

    private static bool CanConvertToClassic(Group group) => group.IsEmpty && group.Type is (GroupType.Consumer or GroupType.Streams);

    /// <summary>Deletes an empty group of another type so that a classic group can use its id.</summary>
    private void DeleteEmptyGroupForConversion(Group group, List<CoordinatorRecord> records)
    {
        group.AddTombstones(records);
        groups.Remove(group.GroupId);
        context.Logger.ConvertedToClassic(group.GroupId, GroupTypes.NameOf(group.Type));
    }

    /// <summary>Writes an empty metadata record for a new group, so that its creation is either committed or rolled back.</summary>
    private CoordinatorResult StoreNewGroup(ClassicGroup group, List<CoordinatorRecord> records, ParkedReply<JoinGroupResponse> reply)
    {
        group.HasRecord = true;
        records.Add(GroupRecords.EmptyGroupMetadata(group));
        return new CoordinatorResult(records)
        {
            ReplayRecords = false,
            OnCommitted = failure =>
            {
                if (failure is null)
                    return;

                context.Logger.GroupNotStored(group.GroupId, failure.Message);
                reply.TryComplete(JoinError(UnknownMemberId, CoordinatorErrors.ToClientError(failure)));
            },
        };
    }

    private bool Accepts(ClassicGroup group, string memberId) =>
        group.State switch
        {
            ClassicGroupState.Empty or ClassicGroupState.Dead => true,

            // Count only the members that have rejoined. If the size limit was lowered, the last members to rejoin are rejected.
            ClassicGroupState.PreparingRebalance => (group.TryGetMember(memberId, out var member) && member.IsAwaitingJoin)
                || group.AwaitingJoinCount < config.MaxGroupSize,
            _ => group.HasMember(memberId) || group.MemberCount < config.MaxGroupSize,
        };

    private CoordinatorResult JoinNewMember(ClassicGroup group, JoinAttempt join)
    {
        if (group.State == ClassicGroupState.Dead)
            return Reject(join, UnknownMemberId, ErrorCode.CoordinatorNotAvailable);
        if (!group.SupportsProtocols(join.Request.ProtocolType, join.Protocols))
            return Reject(join, UnknownMemberId, ErrorCode.InconsistentGroupProtocol);

        var memberId = group.GenerateMemberId(join.Context.ClientId, join.Request.GroupInstanceId);
        if (join.Request.GroupInstanceId is not { } instanceId)
            return JoinNewDynamicMember(group, join, memberId);

        if (group.TryGetStaticMemberId(instanceId, out var oldMemberId))
        {
            context.Logger.StaticMemberReplaced(group.GroupId, instanceId, memberId, oldMemberId);
            return ReplaceStaticMember(group, join, instanceId, oldMemberId, memberId);
        }

        return AddMember(group, join, memberId);
    }

    private CoordinatorResult JoinNewDynamicMember(ClassicGroup group, JoinAttempt join, string memberId)
    {
        if (join.Context.ApiVersion < KnownMemberIdVersion)
            return AddMember(group, join, memberId);

        context.Logger.MemberIdRequired(group.GroupId, group.StateName, memberId);
        group.AddPendingMember(memberId);
        Timer.Schedule(HeartbeatKey(group.GroupId, memberId), join.Request.SessionTimeoutMs, () => ExpireHeartbeat(group.GroupId, memberId));
        return Reject(join, memberId, ErrorCode.MemberIdRequired);
    }

    private CoordinatorResult JoinExistingMember(ClassicGroup group, JoinAttempt join)
    {
        var memberId = join.Request.MemberId;
        if (group.State == ClassicGroupState.Dead)
            return Reject(join, memberId, ErrorCode.CoordinatorNotAvailable);
        if (!group.SupportsProtocols(join.Request.ProtocolType, join.Protocols))
            return Reject(join, memberId, ErrorCode.InconsistentGroupProtocol);

        if (group.IsPendingMember(memberId))
        {
            // Pending member ids are issued only to dynamic members, so a static member cannot use one.
            return join.Request.GroupInstanceId is null ? AddMember(group, join, memberId) : Reject(join, memberId, ErrorCode.UnknownMemberId);
        }

        var error = group.CheckMember(memberId, join.Request.GroupInstanceId, "join-group");
        if (error != ErrorCode.None)
        {
            join.Reply.TryComplete(
                new JoinGroupResponse
                {
                    MemberId = memberId,
                    ProtocolName = null,
                    ErrorCode = error,
                }
            );
            return CoordinatorResult.Empty;
        }

        var member = group.Member(memberId);
        switch (group.State)
        {
            case ClassicGroupState.PreparingRebalance:
                return UpdateMember(group, member, join, $"member {memberId} joined during a rebalance");
            case ClassicGroupState.Stable when group.IsLeader(memberId):
                // The leader may need a rebalance even if its metadata is unchanged, for example after partitions were added to a topic.
                return UpdateMember(group, member, join, $"leader {memberId} rejoined");
            case ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance when !member.Protocols.Matches(join.Protocols):
                return UpdateMember(group, member, join, $"member {memberId} changed its metadata");
            case ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance:
                // The member may have missed the first response.
                join.Reply.TryComplete(CurrentGeneration(group, memberId));
                return CoordinatorResult.Empty;
            default:
                return Reject(join, memberId, ErrorCode.UnknownMemberId);
        }
    }

    private CoordinatorResult AddMember(ClassicGroup group, JoinAttempt join, string memberId)
    {
        context.Logger.MemberJoins(group.GroupId, memberId, group.StateName);
        var member = NewMember(join, memberId);
        if (group.State == ClassicGroupState.PreparingRebalance && group.PreviousState == ClassicGroupState.Empty)
            group.NewMemberAdded = true;
        group.Add(member, join.Reply);

        // A new member cannot send heartbeats until it receives its id, so a disconnect goes undetected. Without this timeout, every client retry would leave a
        // dead member in the group.
        RescheduleHeartbeat(group, member, NewMemberJoinTimeoutMs);
        return RebalanceOrCompleteJoin(
            group,
            $"new member {memberId}, group instance id {join.Request.GroupInstanceId ?? "null"}; client reason: {join.Reason}"
        );
    }

    private CoordinatorResult UpdateMember(ClassicGroup group, ClassicGroupMember member, JoinAttempt join, string reason)
    {
        group.UpdateMember(member, join.Protocols, join.RebalanceTimeoutMs, join.Request.SessionTimeoutMs, join.Reply);
        return RebalanceOrCompleteJoin(group, $"{reason}; client reason: {join.Reason}");
    }

    private static CoordinatorResult Reject(JoinAttempt join, string memberId, ErrorCode error)
    {
        join.Reply.TryComplete(JoinError(memberId, error));
        return CoordinatorResult.Empty;
    }

    private static JoinGroupResponse JoinError(string memberId, ErrorCode error) => new() { MemberId = memberId, ErrorCode = error };

    /// <summary>Builds the JoinGroup response for the current generation. The leader's response includes all members and their metadata.</summary>
    private static JoinGroupResponse CurrentGeneration(ClassicGroup group, string memberId)
    {
        var response = new JoinGroupResponse
        {
            MemberId = memberId,
            GenerationId = group.GenerationId,
            ProtocolType = group.ProtocolType,
            ProtocolName = group.ProtocolName,
            Leader = group.LeaderId ?? "",
        };
        if (group.IsLeader(memberId) && group.State == ClassicGroupState.CompletingRebalance)
            AddMembers(group, response);
        return response;
    }

    private static void AddMembers(ClassicGroup group, JoinGroupResponse response)
    {
        foreach (var member in group.Members)
        {
            response.Members.Add(
                new JoinGroupResponse.JoinGroupResponseMember
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.GroupInstanceId,
                    Metadata = member.MetadataOf(group.ProtocolName),
                }
            );
        }
    }

    private sealed record JoinAttempt(GroupRequestContext Context, JoinGroupRequest Request, MemberProtocols Protocols, ParkedReply<JoinGroupResponse> Reply)
    {
        /// <summary>The rebalance timeout. Version 0 lacks this field and uses the session timeout.</summary>
        public int RebalanceTimeoutMs => Context.ApiVersion == 0 ? Request.SessionTimeoutMs : Request.RebalanceTimeoutMs;

        public string Reason => string.IsNullOrEmpty(Request.Reason) ? "not provided" : Request.Reason;
    }
}
