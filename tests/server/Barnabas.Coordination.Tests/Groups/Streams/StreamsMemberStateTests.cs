using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Streams;

public sealed class StreamsMemberStateTests
{
    [Theory]
    // Written by Apache Kafka.
    [InlineData(1, false, "Stable", 1)]
    [InlineData(2, true, "UnrevokedPartitions", 2)]
    [InlineData(3, false, "UnreleasedPartitions", 3)]
    [InlineData(9, false, "Unknown", 127)]
    // Written by earlier versions of Barnabas.
    [InlineData(0, false, "Stable", 1)]
    [InlineData(1, true, "UnrevokedPartitions", 2)]
    [InlineData(2, false, "UnreleasedPartitions", 3)]
    public void Member_state_is_read_from_legacy_and_Kafka_codes_and_written_with_Kafka_codes(sbyte stored, bool isRevoking, string expected, sbyte written)
    {
        var harness = new ShardHarness();
        var value = new StreamsGroupCurrentMemberAssignmentValue
        {
            MemberEpoch = 2,
            State = stored,
            ActiveTasksPendingRevocation = isRevoking ? [new() { SubtopologyId = "0", Partitions = [0] }] : [],
        };
        harness.Inject(new CoordinatorRecord(new StreamsGroupCurrentMemberAssignmentKey { GroupId = "g", MemberId = "a" }, value, 0));

        var member = ((StreamsGroup)harness.Shard.Groups.Get("g")).Members["a"];
        Assert.Equal(expected, member.State.ToString());
        Assert.Equal(written, ((StreamsGroupCurrentMemberAssignmentValue)StreamsGroupRecords.Current("g", member).Value!).State);
    }
}
