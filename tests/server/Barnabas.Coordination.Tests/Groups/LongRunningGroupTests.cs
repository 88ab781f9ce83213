using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Tests.Replay;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups;

public sealed class LongRunningGroupTests : IDisposable
{
    private const long HourMs = 3_600_000;

    private static readonly GroupRequestContext Client = GroupClient.AtVersion(1);

    private readonly TestTopics _topics = new();
    private readonly LoadedShard<GroupCoordinatorShard> _coordinator;
    private GroupCoordinatorConfig _config = ShardHarness.DefaultConfig;

    public LongRunningGroupTests()
    {
        _topics.Create("t", 2);
        _coordinator = new(new CompactableLog(), new GroupRecordSerde(), context => new(context, _config, () => _topics));
    }

    public void Dispose() => _coordinator.Dispose();

    [Theory]
    [InlineData(GroupType.Consumer)]
    [InlineData(GroupType.Share)]
    [InlineData(GroupType.Streams)]
    public void Member_expiration_is_retried_if_the_removal_cannot_be_written(GroupType type)
    {
        Heartbeat(type, 0);
        _coordinator.Log.RejectsAppends = true;
        _coordinator.Advance(45_000);
        Assert.False(_coordinator.Shard.Groups.Get("g").IsEmpty);
        _coordinator.Log.RejectsAppends = false;
        _coordinator.Advance(45_000);
        Assert.True(_coordinator.Shard.Groups.Get("g").IsEmpty);
    }

    [Theory]
    [InlineData(GroupType.Consumer)]
    [InlineData(GroupType.Streams)]
    public void Added_partitions_raise_the_epoch_even_if_the_first_attempt_cannot_be_written(GroupType type)
    {
        var epoch = Heartbeat(type, Heartbeat(type, 0));
        _topics.Create("t", 4);
        _coordinator.Log.RejectsAppends = true;
        Assert.Throws<KafkaException>(() => Heartbeat(type, epoch));
        _coordinator.Log.RejectsAppends = false;
        Assert.Equal(epoch + 1, Heartbeat(type, epoch));
    }

    [Fact]
    public void A_share_group_epoch_stabilizes_if_its_topic_was_recreated_while_the_shard_was_unloaded()
    {
        var epoch = Heartbeat(GroupType.Share, Heartbeat(GroupType.Share, 0));
        var topicId = RecreateTopicUnnoticed();
        epoch = Heartbeat(GroupType.Share, Heartbeat(GroupType.Share, epoch));
        Assert.Equal(epoch, Heartbeat(GroupType.Share, epoch));
        _coordinator.Advance(ShardHarness.DefaultConfig.OffsetsRetentionCheckIntervalMs);
        Assert.Equal([topicId], ((ShareGroup)_coordinator.Shard.Groups.Get("g")).StatePartitions!.Known.Keys);
    }

    [Fact]
    public void A_transactional_offset_does_not_apply_to_a_topic_that_was_recreated_while_the_shard_was_not_loaded()
    {
        var commit = new TxnOffsetCommitRequest { GroupId = "g", GenerationId = -1 };
        commit.Topics.Add(new() { Name = "t", Partitions = [new() { CommittedOffset = 7 }] });
        _coordinator.WriteTransactional(1, shard => shard.Offsets.CommitTransactional(3, commit));
        _coordinator.WriteMarker(1, commits: true);
        var fetch = new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [0] }] };
        Assert.Equal(7, _coordinator.Shard.Offsets.Fetch(fetch, true).Topics[0].Partitions[0].CommittedOffset);

        RecreateTopicUnnoticed();
        Assert.Equal(-1, _coordinator.Shard.Offsets.Fetch(fetch, true).Topics[0].Partitions[0].CommittedOffset);
        _coordinator.Advance(ShardHarness.DefaultConfig.OffsetsRetentionCheckIntervalMs);
        Assert.Null(_coordinator.Shard.Offsets.Find("g", "t", 0));
    }

    [Theory]
    [InlineData(GroupType.Consumer)]
    [InlineData(GroupType.Streams)]
    public void An_abandoned_group_leaves_no_record_after_expiry_and_compaction(GroupType type)
    {
        Heartbeat(type, Heartbeat(type, 0));
        _coordinator.Advance(45_000);
        _coordinator.Advance(ShardHarness.DefaultConfig.OffsetsRetentionCheckIntervalMs);
        Assert.Empty(_coordinator.Log.Compact(long.MaxValue, long.MaxValue).Entries);
    }

    [Theory]
    [InlineData(GroupType.Consumer, false)]
    [InlineData(GroupType.Consumer, true)]
    [InlineData(GroupType.Streams, false)]
    [InlineData(GroupType.Streams, true)]
    public void Offset_retention_starts_when_the_group_becomes_empty_or_is_loaded(GroupType type, bool reloads)
    {
        CommitLongAgo(type);
        Heartbeat(type, -1);
        _coordinator.Advance(23 * HourMs);
        Assert.True(HasOffset());
        if (reloads)
        {
            _coordinator.Reload();
            _coordinator.Advance(23 * HourMs);
            Assert.True(HasOffset());
        }

        _coordinator.Advance(HourMs);
        Assert.False(HasOffset());
    }

    [Fact]
    public void An_offset_survives_while_the_first_classic_member_of_a_former_consumer_group_is_pending()
    {
        CommitLongAgo(GroupType.Consumer);
        Heartbeat(GroupType.Consumer, -1);
        var join = new JoinGroupRequest
        {
            GroupId = "g",
            SessionTimeoutMs = 45_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range" }],
        };
        _coordinator.Write(shard => shard.Join(GroupClient.AtVersion(9), join, new()).Answering(true));
        _coordinator.Advance(HourMs);
        Assert.True(HasOffset());
    }

    [Fact]
    public void A_commit_to_an_empty_group_is_retained_for_a_full_period()
    {
        CommitLongAgo(GroupType.Consumer);
        Heartbeat(GroupType.Consumer, -1);
        _coordinator.Advance(23 * HourMs);
        Commit("", -1, timestampMs: -1);
        _coordinator.Advance(23 * HourMs);
        Assert.True(HasOffset());
    }

    [Theory]
    [InlineData(GroupType.Consumer)]
    [InlineData(GroupType.Streams)]
    public void Kept_offsets_outlive_the_retention_period_and_a_load(GroupType type)
    {
        _config = _config with { KeepsIdleOffsets = true };
        _coordinator.Reload();
        CommitLongAgo(type);
        Heartbeat(type, -1);
        _coordinator.Advance(25 * HourMs);
        _coordinator.Reload();
        _coordinator.Write(shard => shard.CleanUp().Answering(true));
        Assert.True(HasOffset());
    }

    [Fact]
    public void A_group_without_members_and_offsets_can_be_reclaimed_at_once()
    {
        Heartbeat(GroupType.Consumer, 0);
        Heartbeat(GroupType.Consumer, -1);
        _coordinator.Write(shard => shard.CleanUp().Answering(true));
        Assert.Equal(0, _coordinator.UsedBytes);
    }

    private void CommitLongAgo(GroupType type) => Commit("a", Heartbeat(type, 0), timestampMs: 1);

    private void Commit(string memberId, int epoch, long timestampMs)
    {
        var commit = new OffsetCommitRequest
        {
            GroupId = "g",
            MemberId = memberId,
            GenerationIdOrMemberEpoch = epoch,
        };
        commit.Topics.Add(new() { Name = "t", Partitions = [new() { CommittedOffset = 7, CommitTimestamp = timestampMs }] });
        _coordinator.Write(shard => shard.Offsets.Commit(9, commit));
    }

    private bool HasOffset() => _coordinator.Shard.Offsets.Find("g", "t", 0) is not null;

    private Uuid RecreateTopicUnnoticed()
    {
        _topics.Delete("t");
        var topicId = _topics.Create("t", 2);
        _coordinator.Reload();
        return topicId;
    }

    /// <returns>The new member epoch.</returns>
    private int Heartbeat(GroupType type, int epoch)
    {
        if (type == GroupType.Streams)
        {
            var streams = StreamsRequests.Heartbeat("g", "a", epoch, MemberTasks.Empty, "p", "t");
            return _coordinator.Write(shard => shard.Streams.Heartbeat(Client, streams)).Response.MemberEpoch;
        }

        if (type == GroupType.Consumer)
        {
            var consumer = new ConsumerGroupHeartbeatRequest
            {
                GroupId = "g",
                MemberId = "a",
                MemberEpoch = epoch,
                RebalanceTimeoutMs = 1_000,
                SubscribedTopicNames = ["t"],
                TopicPartitions = [],
            };
            return _coordinator.Write(shard => shard.Consumer.Heartbeat(Client, consumer)).MemberEpoch;
        }

        var share = new ShareGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = "a",
            MemberEpoch = epoch,
            SubscribedTopicNames = ["t"],
        };
        var result = _coordinator.Write(shard => shard.Share.Heartbeat(Client, share));
        foreach (var topic in result.Initialize?.Topics ?? [])
            _coordinator.Write(shard => shard.Share.OnStateInitialized("g", new Dictionary<Uuid, IReadOnlyList<int>> { [topic.TopicId] = [0, 1] }));
        return result.Response.MemberEpoch;
    }
}
