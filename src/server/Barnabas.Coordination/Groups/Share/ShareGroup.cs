using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Share;

/// <summary>
/// The state of a share group (KIP-932). It changes only by replaying the records that <see cref="ShareGroupProtocol"/> generates, and changes are tracked in
/// the shard's rollback log. Accessed only on the shard's thread.
/// </summary>
internal sealed class ShareGroup : Group
{
    private readonly RollbackLog _rollback;
    private readonly TimelineDictionary<string, ShareGroupMember> _members;
    private readonly TimelineDictionary<string, Assignment> _targets;

    public ShareGroup(string groupId, RollbackLog rollback)
        : base(groupId, GroupType.Share)
    {
        _rollback = rollback;
        _members = new(rollback, Memory, (_, member) => GroupSizes.OfMember(GroupId, member));
        _targets = new(rollback, Memory, GroupSizes.OfTarget);
    }

    public override string StateName => IsEmpty ? "Empty" : "Stable";

    public override string ProtocolTypeName => "share";

    public override bool IsEmpty => _members.Count == 0;

    /// <summary>Always false: a share group has no committed offsets, and its state must be deleted explicitly.</summary>
    public override bool ShouldExpire => false;

    public override OffsetExpiration? OffsetExpiration => null;

    /// <summary>The epoch of the membership and subscriptions. Starts at 1, as in Kafka.</summary>
    public int GroupEpoch { get; private set; } = InitialEpoch;

    /// <summary>The hash of the subscribed topics' metadata at <see cref="GroupEpoch"/>.</summary>
    public long TopicsHash { get; private set; }

    /// <summary>The group epoch for which the target assignment was computed.</summary>
    public int TargetEpoch { get; private set; } = InitialEpoch;

    /// <summary>The time at which the target assignment was computed, in Unix epoch milliseconds, or 0 if there is none yet.</summary>
    public long AssignedAtMs { get; private set; }

    /// <summary>The partitions that have state in the share coordinator, or null if none was ever initialized.</summary>
    public ShareStatePartitions? StatePartitions
    {
        get;
        private set
        {
            Memory.Add(GroupSizes.OfStatePartitions(value) - GroupSizes.OfStatePartitions(field));
            field = value;
        }
    }

    /// <summary>The metadata version last compared with <see cref="TopicsHash"/>. Not persisted, so the comparison is repeated after loading.</summary>
    public long CheckedVersion { get; private set; } = -1;

    public IReadOnlyDictionary<string, ShareGroupMember> Members => _members;

    public IReadOnlyDictionary<string, Assignment> Targets => _targets;

    /// <summary>
    /// Notes that the subscribed topics were checked for changes at this metadata version. If the resulting records fail to be written, the check is
    /// repeated.
    /// </summary>
    public void MarkChecked(long version)
    {
        CheckedVersion = version;
        _rollback.Add(RequestMetadataRefresh);
    }

    /// <summary>Makes the next heartbeat compare the topics with <see cref="TopicsHash"/>.</summary>
    public void RequestMetadataRefresh() => CheckedVersion = long.MinValue;

    public Assignment TargetOf(string memberId) => _targets.TryGetValue(memberId, out var target) ? target : Assignment.Empty;

    public override bool IsSubscribedToTopic(string topic) => _members.Values.Any(member => member.SubscribedTopicNames.Contains(topic));

    public override CommitPartitionValidator? ValidateOffsetCommit(
        string memberId,
        string? groupInstanceId,
        int generationIdOrMemberEpoch,
        bool isTransactional,
        short apiVersion
    ) => throw NotAConsumerGroup();

    public override void ValidateOffsetFetch(string? memberId, int memberEpoch) => throw NotAConsumerGroup();

    public override void ValidateOffsetDelete() => throw NotAConsumerGroup();

    public override void ValidateDeleteGroup()
    {
        if (!IsEmpty)
            throw new KafkaException(ErrorCode.NonEmptyGroup, ErrorCodes.Message(ErrorCode.NonEmptyGroup));
    }

    public override void AddTombstones(List<CoordinatorRecord> records)
    {
        foreach (var memberId in _members.Keys)
            ShareGroupRecords.AddMemberTombstones(records, GroupId, memberId);
        records.Add(CoordinatorRecord.Tombstone(new ShareGroupTargetAssignmentMetadataKey { GroupId = GroupId }));
        records.Add(CoordinatorRecord.Tombstone(new ShareGroupStatePartitionMetadataKey { GroupId = GroupId }));
        records.Add(CoordinatorRecord.Tombstone(new ShareGroupMetadataKey { GroupId = GroupId }));
    }

    public void Replay(ShareGroupMetadataValue value)
    {
        var (epoch, hash) = (GroupEpoch, TopicsHash);
        _rollback.Add(() => (GroupEpoch, TopicsHash) = (epoch, hash));
        (GroupEpoch, TopicsHash) = (value.Epoch, value.MetadataHash);
    }

    public void Replay(ShareGroupTargetAssignmentMetadataValue? value)
    {
        var (epoch, assignedAtMs) = (TargetEpoch, AssignedAtMs);
        _rollback.Add(() => (TargetEpoch, AssignedAtMs) = (epoch, assignedAtMs));
        (TargetEpoch, AssignedAtMs) = (value?.AssignmentEpoch ?? InitialEpoch, value?.AssignmentTimestamp ?? 0);
    }

    public void Replay(ShareGroupStatePartitionMetadataValue? value, long nowMs)
    {
        var previous = StatePartitions;
        _rollback.Add(() => StatePartitions = previous);
        StatePartitions = value is null ? null : ShareStatePartitions.Of(value, nowMs);
    }

    public void Replay(ShareGroupMemberMetadataKey key, ShareGroupMemberMetadataValue? value)
    {
        if (value is null)
        {
            _members.Remove(key.MemberId);
            return;
        }

        var member = _members.TryGetValue(key.MemberId, out var known) ? known : new ShareGroupMember(key.MemberId);
        _members.Put(
            key.MemberId,
            member with
            {
                RackId = value.RackId,
                ClientId = value.ClientId,
                ClientHost = value.ClientHost,
                SubscribedTopicNames = value.SubscribedTopicNames.ToImmutableSortedSet(StringComparer.Ordinal),
            }
        );
    }

    public void Replay(ShareGroupTargetAssignmentMemberKey key, ShareGroupTargetAssignmentMemberValue? value)
    {
        if (value is null)
            _targets.Remove(key.MemberId);
        else
            _targets.Put(
                key.MemberId,
                Assignment.Of(value.TopicPartitions.Select(topic => KeyValuePair.Create(topic.TopicId, topic.Partitions.ToImmutableSortedSet())))
            );
    }

    public void Replay(ShareGroupCurrentMemberAssignmentKey key, ShareGroupCurrentMemberAssignmentValue? value)
    {
        // After compaction, this record may precede the member's metadata record.
        if (!_members.TryGetValue(key.MemberId, out var member) && value is null)
            return;
        member ??= new ShareGroupMember(key.MemberId);

        _members.Put(
            key.MemberId,
            value is null
                ? member with
                {
                    MemberEpoch = -1,
                    PreviousMemberEpoch = -1,
                    AssignedPartitions = Assignment.Empty,
                }
                : member with
                {
                    MemberEpoch = value.MemberEpoch,
                    PreviousMemberEpoch = value.PreviousMemberEpoch,
                    AssignedPartitions = Assignment.Of(
                        value.AssignedPartitions.Select(topic => KeyValuePair.Create(topic.TopicId, topic.Partitions.ToImmutableSortedSet()))
                    ),
                }
        );
    }

    private KafkaException NotAConsumerGroup() => new(ErrorCode.GroupIdNotFound, $"Group {GroupId} is not a consumer group.");
}
