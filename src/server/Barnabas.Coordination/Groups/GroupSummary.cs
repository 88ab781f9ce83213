using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups;

/// <summary>An immutable copy of a group's state, for metrics.</summary>
/// <param name="GroupId">The group id.</param>
/// <param name="Type">The group's protocol.</param>
/// <param name="State">The state's name as ListGroups shows it.</param>
/// <param name="MemberCount">The number of members.</param>
/// <param name="OffsetCount">The number of committed offsets.</param>
/// <param name="Offsets">The committed offsets, or null if they exceed the limit of the copy.</param>
internal sealed record GroupSummary(
    string GroupId,
    GroupType Type,
    string State,
    int MemberCount,
    int OffsetCount,
    List<(TopicPartition Partition, OffsetAndMetadata Offset)>? Offsets
)
{
    /// <summary>Copies all groups of a shard, and at most <paramref name="maxOffsets"/> offsets. Called on the shard's thread.</summary>
    public static List<GroupSummary> Of(GroupCoordinatorShard shard, int maxOffsets)
    {
        List<GroupSummary> summaries = new(shard.Groups.Count);
        foreach (var group in shard.Groups.All)
        {
            var count = shard.Offsets.CountOf(group.GroupId);
            var offsets = count <= maxOffsets ? shard.Offsets.AllOf(group.GroupId).ToList() : null;
            maxOffsets -= offsets?.Count ?? 0;
            summaries.Add(new GroupSummary(group.GroupId, group.Type, group.StateName, CountMembers(group), count, offsets));
        }
        return summaries;
    }

    private static int CountMembers(Group group) =>
        group switch
        {
            ClassicGroup classic => classic.MemberCount,
            ConsumerGroup consumer => consumer.Members.Count,
            ShareGroup share => share.Members.Count,
            StreamsGroup streams => streams.Members.Count,
            _ => throw new ArgumentOutOfRangeException(nameof(group), group.Type, "Unknown group type."),
        };
}
