using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumer;

internal sealed partial class ConsumerGroupProtocol
{
    private readonly GroupReplayer<ConsumerGroup> _replayer = new(groups, groupId => new ConsumerGroup(groupId, context.Rollback));

    /// <summary>Applies a record of a KIP-848 group.</summary>
    /// <returns>False if the record is of another kind.</returns>
    public bool Replay(CoordinatorRecord record)
    {
        if (record is { Key: ConsumerGroupMetadataKey key, Value: null })
            _replayer.Remove(key.GroupId);
        else if (ChangeOf(record) is { } change)
            _replayer.Replay(change.GroupId, record, change.Apply);
        else
            // Written before Kafka 4.1. Superseded by the metadata hash in the group record.
            return record.Key is ConsumerGroupPartitionMetadataKey;
        return true;
    }

    /// <summary>Returns what a record changes in its group, or null for a record of another kind.</summary>
    private (string GroupId, Action<ConsumerGroup> Apply)? ChangeOf(CoordinatorRecord record) =>
        record.Key switch
        {
            ConsumerGroupMetadataKey key => (key.GroupId, group => group.Replay((ConsumerGroupMetadataValue)record.Value!)),
            ConsumerGroupMemberMetadataKey key => (key.GroupId, group => ReplayMember(group, key, (ConsumerGroupMemberMetadataValue?)record.Value)),
            ConsumerGroupTargetAssignmentMetadataKey key => (key.GroupId, group => group.Replay((ConsumerGroupTargetAssignmentMetadataValue?)record.Value)),
            ConsumerGroupTargetAssignmentMemberKey key => (key.GroupId, group => group.Replay(key, (ConsumerGroupTargetAssignmentMemberValue?)record.Value)),
            ConsumerGroupCurrentMemberAssignmentKey key => (key.GroupId, group => group.Replay(key, (ConsumerGroupCurrentMemberAssignmentValue?)record.Value)),
            ConsumerGroupRegularExpressionKey key => (key.GroupId, group => group.Replay(key, (ConsumerGroupRegularExpressionValue?)record.Value)),
            _ => null,
        };

    private void ReplayMember(ConsumerGroup group, ConsumerGroupMemberMetadataKey key, ConsumerGroupMemberMetadataValue? value)
    {
        group.Replay(key, value);
        if (value is null)
            group.LastLeaveMs = context.NowMs;
    }
}
