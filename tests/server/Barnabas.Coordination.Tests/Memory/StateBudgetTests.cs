using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using static Barnabas.Coordination.Tests.Memory.StateFactory;

namespace Barnabas.Coordination.Tests.Memory;

public sealed class StateBudgetTests : IDisposable
{
    private const long LimitBytes = 200_000;

    private readonly StateFactory _state = new(LimitBytes);

    public static TheoryData<StateKind> Kinds => [.. Enum.GetValues<StateKind>()];

    public static TheoryData<StateKind> MemberKinds => [StateKind.ClassicMember, StateKind.ConsumerMember, StateKind.ShareMember, StateKind.StreamsMember];

    public void Dispose() => _state.Dispose();

    [Theory]
    [MemberData(nameof(Kinds))]
    public void New_state_is_rejected_at_the_limit_and_leaves_nothing_behind(StateKind kind)
    {
        Fill(index => _state.Add(kind, $"id-{index}"));
        Assert.InRange(_state.Budget.UsedBytes, LimitBytes * 9 / 10, LimitBytes * 21 / 20);

        var before = Snapshot();
        Assert.Equal(ErrorCode.PolicyViolation, _state.Add(kind, "rejected"));
        Assert.Equal(before, Snapshot());

        _state.Groups.Reload();
        _state.Dispose();
        Assert.Equal(0, _state.Budget.UsedBytes);

        (long, int, int, long) Snapshot() =>
            (_state.Budget.UsedBytes, _state.Groups.Shard.Groups.Count, _state.GroupTimers!.Count, _state.Groups.Log.LogEndOffset);
    }

    [Theory]
    [MemberData(nameof(MemberKinds))]
    public void A_stored_group_gains_members_at_the_limit_and_rejoins_even_if_another_group_has_used_the_first_reserve(StateKind kind)
    {
        Assert.Equal(ErrorCode.None, _state.Add(kind, "stored"));
        Fill(index => _state.Add(StateKind.Offsets, $"id-{index}"));
        Assert.Equal(ErrorCode.None, _state.Add(kind, "stored", "second"));
        for (var i = 0; i < 3; i++)
            _state.Groups.Advance(61_000);
        Assert.True(_state.Groups.Shard.Groups.Get("stored").IsEmpty);

        Fill(_ => _state.Add(StateKind.PendingMember, "id-0"));
        Assert.Equal(ErrorCode.None, _state.Add(kind, "stored"));
        Assert.InRange(_state.Budget.UsedBytes, LimitBytes, LimitBytes * 3 / 2);
    }

    [Fact]
    public void A_stored_group_commits_the_first_offset_of_a_partition_at_the_limit()
    {
        _state.Commit("stored", [0], "");
        Fill(index => _state.Add(StateKind.Offsets, $"id-{index}"));

        Assert.Equal([ErrorCode.None, ErrorCode.None], _state.Commit("stored", [0, 1], new string('x', 4_000)));
    }

    [Fact]
    public void Once_the_first_reserve_is_used_a_commit_fails_only_for_new_partitions()
    {
        _state.Commit("stored", [0], "");
        Fill(index => _state.Add(StateKind.Offsets, $"id-{index}"));
        Fill(partition => _state.Commit("id-0", [partition], "")[0]);

        var errors = _state.Commit("stored", Enumerable.Range(0, 10), "a timestamp");
        Assert.Equal((ErrorCode.None, ErrorCode.PolicyViolation), (errors[0], errors[^1]));
        Assert.Equal([ErrorCode.PolicyViolation], _state.Commit("stored", [0], new string('x', 4_000)));
        Assert.Equal("a timestamp", _state.Groups.Shard.Offsets.Find("stored", "orders", 0)!.Metadata);
        Assert.Equal(ErrorCode.None, _state.Add(StateKind.PendingOffsets, "stored"));
    }

    [Theory]
    [MemberData(nameof(MemberKinds))]
    public void State_that_exceeds_the_limit_is_loaded_and_keeps_working(StateKind kind)
    {
        _state.Add(kind, "stored");
        Fill(index => _state.Add(StateKind.Offsets, $"id-{index}"));
        using var restarted = new StateFactory(LimitBytes / 4, _state);

        Assert.Equal(_state.Groups.Shard.Groups.Count, restarted.Groups.Shard.Groups.Count);
        Assert.Equal(ErrorCode.None, restarted.Add(StateKind.Offsets, "id-0"));
        Assert.Equal(ErrorCode.None, restarted.Add(StateKind.PendingOffsets, "id-0"));
        Assert.Equal(ErrorCode.None, restarted.Add(kind, "stored", "second"));
        Assert.Equal(ErrorCode.PolicyViolation, restarted.Add(kind, "new"));
    }

    [Fact]
    public void Deletion_and_expiration_release_the_memory()
    {
        _state.Add(StateKind.ConsumerMember, "consumers");
        _state.Add(StateKind.PendingMember, "pending");
        Fill(index => _state.Add(StateKind.Offsets, $"id-{index}"));
        _state.Groups.Write(shard => shard.Delete("id-0"));
        _state.Groups.Write(shard => shard.Delete("id-1"));
        Assert.Equal(ErrorCode.None, _state.Add(StateKind.Offsets, "new"));

        _state.Groups.Advance(ShardHarness.DefaultConfig.OffsetsRetentionMs);
        Assert.Equal(0, _state.Budget.UsedBytes);
    }

    [Fact]
    public void Too_many_groups_do_not_block_new_transactional_ids()
    {
        Fill(index => _state.Add(StateKind.PendingMember, $"id-{index}"));
        Assert.All(Enumerable.Range(0, 10), index => Assert.Equal(ErrorCode.None, _state.Add(StateKind.Transaction, $"id-{index}")));
    }

    [Fact]
    public void A_topology_with_too_many_tasks_is_rejected_before_they_are_assigned()
    {
        var request = StreamsRequests.Heartbeat("g", "a", 0, MemberTasks.Empty, "p", "orders");
        request.Topology!.Subtopologies = [.. Enumerable.Range(0, 1_000).Select(index => Subtopology(index))];
        Assert.Equal(ErrorCode.PolicyViolation, Assert.Throws<KafkaException>(() => _state.JoinStreamsGroup(request)).ErrorCode);

        static Protocol.Messages.StreamsGroupHeartbeatRequest.Subtopology Subtopology(int index) =>
            new() { SubtopologyId = $"{index}", SourceTopics = ["orders"] };
    }

    [Fact]
    public void A_commit_that_repeats_a_long_group_id_is_rejected_without_serializing_all_records()
    {
        var groupId = new string('g', 30_000);
        using var state = new StateFactory(long.MaxValue);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var error = Assert.Throws<KafkaException>(() => state.Commit(groupId, Enumerable.Repeat(0, 10_000), ""));
        Assert.Equal(ErrorCode.RecordListTooLarge, error.ErrorCode);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20_000_000);
    }
}
