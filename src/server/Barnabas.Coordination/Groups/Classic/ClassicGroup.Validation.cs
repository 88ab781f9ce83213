using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Classic;

internal sealed partial class ClassicGroup
{
    /// <summary>Validates the member id and group instance id of a request and returns the error code.</summary>
    public ErrorCode CheckMember(string memberId, string? groupInstanceId, string operation)
    {
        if (groupInstanceId is not null)
        {
            if (!_staticMembers.TryGetValue(groupInstanceId, out var existing))
                return ErrorCode.UnknownMemberId;

            if (existing != memberId)
            {
                _context.Logger.StaticMemberFenced(GroupId, memberId, groupInstanceId, existing, operation);
                return ErrorCode.FencedInstanceId;
            }
        }

        return HasMember(memberId) ? ErrorCode.None : ErrorCode.UnknownMemberId;
    }

    public override CommitPartitionValidator? ValidateOffsetCommit(
        string memberId,
        string? groupInstanceId,
        int generationIdOrMemberEpoch,
        bool isTransactional,
        short apiVersion
    )
    {
        ThrowIf(State == ClassicGroupState.Dead, ErrorCode.CoordinatorNotAvailable);

        // Generation -1 comes from the admin client or from a consumer that commits offsets without joining the group.
        if (generationIdOrMemberEpoch < 0 && State == ClassicGroupState.Empty)
            return null;

        if (generationIdOrMemberEpoch >= 0 || memberId.Length > 0 || groupInstanceId is not null)
        {
            var error = CheckMember(memberId, groupInstanceId, isTransactional ? "txn-offset-commit" : "offset-commit");
            ThrowIf(error != ErrorCode.None, error);
            ThrowIf(generationIdOrMemberEpoch != GenerationId, ErrorCode.IllegalGeneration);
        }
        else
        {
            // Older transactional commits have no member id and rely on producer fencing.
            ThrowIf(!isTransactional && State != ClassicGroupState.Empty, ErrorCode.UnknownMemberId);
        }

        ThrowIf(!isTransactional && State == ClassicGroupState.CompletingRebalance, ErrorCode.RebalanceInProgress);
        return null;
    }

    public override void ValidateOffsetFetch(string? memberId, int memberEpoch) => ThrowIfDead();

    public override void ValidateOffsetDelete()
    {
        ThrowIfDead();
        ThrowIf(State != ClassicGroupState.Empty && !UsesConsumerProtocol, ErrorCode.NonEmptyGroup);
    }

    public override void ValidateDeleteGroup()
    {
        ThrowIfDead();
        ThrowIf(State != ClassicGroupState.Empty, ErrorCode.NonEmptyGroup);
    }

    private void ThrowIfDead()
    {
        if (State == ClassicGroupState.Dead)
            throw new KafkaException(ErrorCode.GroupIdNotFound, $"Group {GroupId} is in dead state.");
    }

    private static void ThrowIf(bool condition, ErrorCode error)
    {
        if (condition)
            throw new KafkaException(error);
    }
}
