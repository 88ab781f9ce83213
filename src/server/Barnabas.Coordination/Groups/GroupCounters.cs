using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups;

/// <summary>The event counts of all shards of a group coordinator. They outlive the shards, so they never decrease. Thread-safe.</summary>
internal sealed class GroupCounters
{
    private readonly long[] _rebalances = new long[Enum.GetValues<GroupType>().Length];
    private long _offsetCommits;
    private long _offsetExpirations;

    public long OffsetCommits => Interlocked.Read(ref _offsetCommits);

    public long OffsetExpirations => Interlocked.Read(ref _offsetExpirations);

    public long RebalancesOf(GroupType type) => Interlocked.Read(ref _rebalances[(int)type]);

    public void CountRebalance(GroupType type) => Interlocked.Increment(ref _rebalances[(int)type]);

    public void CountOffsetExpirations(int count) => Interlocked.Add(ref _offsetExpirations, count);

    /// <summary>Counts a new record if it is an offset commit or a new group epoch.</summary>
    public void CountRecord(CoordinatorRecord record)
    {
        switch (record.Value)
        {
            case OffsetCommitValue:
                Interlocked.Increment(ref _offsetCommits);
                break;
            case ConsumerGroupMetadataValue:
                CountRebalance(GroupType.Consumer);
                break;
            case ShareGroupMetadataValue:
                CountRebalance(GroupType.Share);
                break;
            case StreamsGroupMetadataValue:
                CountRebalance(GroupType.Streams);
                break;
        }
    }
}
