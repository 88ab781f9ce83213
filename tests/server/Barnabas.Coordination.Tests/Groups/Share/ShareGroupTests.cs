using System.Collections.Immutable;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Share;

public sealed class ShareGroupTests
{
    private ShardHarness _harness = new();
    private readonly Uuid _topic;

    public ShareGroupTests() => _topic = _harness.Topics.Create("t", 3);

    [Fact]
    public void Partitions_are_assigned_once_their_share_state_is_initialized()
    {
        var joined = Beat("m", 0, "t");
        Assert.Equal(2, joined.Response.MemberEpoch);
        Assert.Empty(joined.Response.Assignment!.TopicPartitions);
        Assert.Equal([0, 1, 2], joined.Initialize!.Topics[0].Partitions.Select(partition => partition.Partition));
        Assert.All(joined.Initialize.Topics[0].Partitions, partition => Assert.Equal((2, -1L), (partition.StateEpoch, partition.StartOffset)));

        // No second request is sent while the first is in flight.
        Assert.Null(Beat("m", 2).Initialize);
        _harness.Run(shard =>
            shard.Share.OnStateInitialized("g", joined.Initialize.Topics.ToDictionary(topic => topic.TopicId, _ => (IReadOnlyList<int>)[0, 1, 2]))
        );
        var assigned = Beat("m", 2).Response;
        Assert.Equal(3, assigned.MemberEpoch);
        Assert.Equal([0, 1, 2], Assert.Single(assigned.Assignment!.TopicPartitions).Partitions);
        Assert.Null(Beat("m", 3).Response.Assignment);
    }

    [Fact]
    public void A_new_assignment_waits_for_the_assignment_interval()
    {
        _harness = new(ShardHarness.DefaultConfig with { Share = new() { AssignmentIntervalMs = 1_000 } });
        var topics = _harness.Topics;
        Assert.Equal(2, Beat("m", 0, "later").Response.MemberEpoch);
        var topic = topics.Create("later", 1);
        Assert.Equal([0], Beat("m", 2).Initialize!.Topics[0].Partitions.Select(partition => partition.Partition));
        _harness.Run(shard => shard.Share.OnStateInitialized("g", new Dictionary<Uuid, IReadOnlyList<int>> { [topic] = [0] }));
        // Creating the topic and initializing its state cause only one epoch bump.
        Assert.Equal(2, Beat("m", 2).Response.MemberEpoch);
        _harness.Advance(1_000);
        var assigned = Beat("m", 2).Response;
        Assert.Equal(3, assigned.MemberEpoch);
        Assert.Equal([0], Assert.Single(assigned.Assignment!.TopicPartitions).Partitions);
    }

    [Fact]
    public void Failed_share_state_initialization_is_retried()
    {
        var joined = Beat("m", 0, "t");
        _harness.Run(shard =>
            shard.Share.OnStateInitializationFailed("g", joined.Initialize!.Topics.ToDictionary(topic => topic.TopicId, _ => (IReadOnlyList<int>)[0, 1, 2]))
        );
        Assert.NotNull(Beat("m", 2).Initialize);
        // A request without a response is also retried, after the retry interval.
        Assert.Null(Beat("m", 2).Initialize);
        _harness.Advance(31_000);
        Assert.NotNull(Beat("m", 2).Initialize);
    }

    [Fact]
    public void Members_split_the_partitions_and_an_expired_member_is_removed()
    {
        Join("a");
        Join("b");
        Beat("a", Epoch("a"));
        Assert.Equal(3, Owned("a").Count + Owned("b").Count);
        _harness.Advance(30_000);
        Beat("b", Epoch("b"));
        _harness.Advance(30_000);
        Assert.Equal(["b"], Group().Members.Keys);
        Beat("b", Epoch("b"));
        Assert.Equal(3, Owned("b").Count);
    }

    [Fact]
    public void A_group_survives_a_restart()
    {
        Join("a");
        var topics = _harness.Topics;
        _harness = _harness.Reload();
        _harness.Topics = topics;
        Assert.Equal("Stable", Group().StateName);
        Assert.Equal(3, Owned("a").Count);
        Assert.Equal(ErrorCode.None, Beat("a", Epoch("a")).Response.ErrorCode);
        Assert.Equal(3, _harness.Shard.Share.InitializedPartitions("g")[_topic].Count);
    }

    [Fact]
    public void A_group_with_members_can_neither_be_deleted_nor_altered()
    {
        Join("a");
        Assert.Equal(ErrorCode.NonEmptyGroup, _harness.Delete("g"));
        var alter = Assert.Throws<KafkaException>(() => _harness.Run(shard => shard.Share.AlterOffsets(new() { GroupId = "g" })));
        Assert.Equal(ErrorCode.NonEmptyGroup, alter.ErrorCode);
        Leave("a");
        var (response, initialize) = _harness.Run(shard =>
            shard.Share.AlterOffsets(
                new()
                {
                    GroupId = "g",
                    Topics =
                    [
                        new() { TopicName = "t", Partitions = [new() { PartitionIndex = 1, StartOffset = 7 }, new() { PartitionIndex = 9, StartOffset = 7 }] },
                    ],
                }
            )
        );
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], response.Responses[0].Partitions.Select(partition => partition.ErrorCode));
        Assert.Equal(7, initialize!.Topics[0].Partitions.Single().StartOffset);
        Assert.Equal(3, _harness.Run(shard => shard.Share.BeginDeletion("g"))!.Topics[0].Partitions.Count);
        Assert.Equal(ErrorCode.None, _harness.Delete("g"));
        Assert.False(_harness.HasGroup());
    }

    [Fact]
    public void Resetting_one_partition_of_a_new_group_leaves_the_others_to_the_reset_policy()
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t", Partitions = [new() { StartOffset = 7 }] }] };

        var initialized = _harness.Run(shard => shard.Share.AlterOffsets(request)).Initialize!.Topics[0].Partitions;

        Assert.Equal([(0, 7), (1, -1), (2, -1)], initialized.Select(partition => (partition.Partition, partition.StartOffset)));
    }

    [Fact]
    public void Each_offset_reset_has_a_new_state_epoch()
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t", Partitions = [new() { StartOffset = 7 }] }] };
        int Reset() => _harness.Run(shard => shard.Share.AlterOffsets(request)).Initialize!.Topics[0].Partitions[0].StateEpoch;

        var first = Reset();

        Assert.Equal(first + 1, Reset());
        Join("a");
        Assert.True(Epoch("a") > first + 1);
    }

    [Fact]
    public void DeleteShareGroupOffsets_can_be_retried_until_the_deletion_completes()
    {
        Join("a");
        Leave("a");
        var request = new DeleteShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t" }, new() { TopicName = "unknown" }] };
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var (delete, errors) = _harness.Run(shard => shard.Share.BeginDeleteOffsets(request));
            Assert.Equal(3, delete!.Topics[0].Partitions.Count);
            Assert.Equal(("unknown", ErrorCode.UnknownTopicOrPartition), (errors.Responses.Single().TopicName, errors.Responses[0].ErrorCode));
        }

        _harness.Run(shard => shard.Share.EndDeleteOffsets("g", [_topic]));
        var (none, left) = _harness.Run(shard => shard.Share.BeginDeleteOffsets(request));
        Assert.Null(none);
        Assert.Equal("There is no offset information to delete.", left.Responses[0].ErrorMessage);
    }

    [Fact]
    public void Invalid_heartbeats_are_rejected_with_Kafka_error_messages()
    {
        Assert.Equal("SubscribedTopicNames must be set in first request.", Refused("m", 0).Message);
        Assert.Equal("MemberEpoch is invalid.", Refused("m", -2, "t").Message);
        Assert.Equal((ErrorCode.GroupIdNotFound, "Share group g not found."), (Refused("m", 4).ErrorCode, Refused("m", 4).Message));
        Join("m");
        Assert.Equal(ErrorCode.UnknownMemberId, Refused("other", 4).ErrorCode);
        Assert.Equal(ErrorCode.FencedMemberEpoch, Refused("m", 40).ErrorCode);
    }

    [Fact]
    public void SimpleAssignor_balances_any_number_of_members_and_partitions()
    {
        var topic = Uuid.One;
        for (var members = 1; members <= 12; members++)
        {
            for (var partitions = 1; partitions <= 12; partitions++)
            {
                var subscriptions = Enumerable.Range(0, members).ToDictionary(i => $"m{i:00}", _ => (IReadOnlySet<Uuid>)new HashSet<Uuid> { topic });
                var assigned = SimpleAssignor.Assign(
                    subscriptions,
                    _ => Assignment.Empty,
                    new Dictionary<Uuid, ImmutableSortedSet<int>> { [topic] = [.. Enumerable.Range(0, partitions)] }
                );
                var counts = assigned.Values.Select(assignment => assignment[topic].Count).ToList();
                Assert.True(counts.Max() - counts.Min() <= 1, $"{members} members, {partitions} partitions: {string.Join(',', counts)}");
                Assert.All(counts, count => Assert.True(count >= 1));
                Assert.Equal(Enumerable.Range(0, partitions), assigned.Values.SelectMany(assignment => assignment[topic]).Distinct().Order());
                var again = SimpleAssignor.Assign(
                    subscriptions,
                    member => assigned[member],
                    new Dictionary<Uuid, ImmutableSortedSet<int>> { [topic] = [.. Enumerable.Range(0, partitions)] }
                );
                Assert.All(assigned, member => Assert.Equal(member.Value, again[member.Key]));
            }
        }
    }

    private ShareGroup Group() => _harness.Shard.Groups.TryGet("g", out var group) ? (ShareGroup)group : throw new InvalidOperationException("no group");

    private int Epoch(string member) => Group().Members[member].MemberEpoch;

    private ImmutableSortedSet<int> Owned(string member) => Group().Members[member].AssignedPartitions[_topic];

    private void Join(string member)
    {
        if (Beat(member, 0, "t").Initialize is { } initialize)
            _harness.Run(shard =>
                shard.Share.OnStateInitialized(
                    "g",
                    initialize.Topics.ToDictionary(
                        topic => topic.TopicId,
                        topic => (IReadOnlyList<int>)[.. topic.Partitions.Select(partition => partition.Partition)]
                    )
                )
            );
        Beat(member, Epoch(member));
    }

    private void Leave(string member) => Beat(member, -1);

    private ShareHeartbeatResult Beat(string member, int epoch, params string[] topics) =>
        _harness.Run(shard =>
            shard.Share.Heartbeat(
                new GroupRequestContext(1, "client", "/127.0.0.1"),
                new()
                {
                    GroupId = "g",
                    MemberId = member,
                    MemberEpoch = epoch,
                    SubscribedTopicNames = topics.Length == 0 ? null : [.. topics],
                }
            )
        );

    private KafkaException Refused(string member, int epoch, params string[] topics) => Assert.Throws<KafkaException>(() => Beat(member, epoch, topics));
}
