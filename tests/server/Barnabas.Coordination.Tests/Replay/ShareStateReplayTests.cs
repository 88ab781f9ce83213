using Barnabas.Coordination.Sharing;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Messages;
using static Barnabas.Coordination.Tests.Replay.ReplayCheck;

namespace Barnabas.Coordination.Tests.Replay;

/// <summary><c>__share_group_state</c> is not compacted: the coordinator prunes it.</summary>
public sealed class ShareStateReplayTests
{
    private static readonly ShareCoordinatorConfig Config = new()
    {
        UpdatesPerSnapshot = 4,
        ColdPartitionSnapshotIntervalMs = 1_000,
        PruneIntervalMs = 1_000,
    };

    private readonly TestTopics _topics = new();
    private readonly SharePartitionKey[] _keys;
    private long _prunedOffset;

    public ShareStateReplayTests()
    {
        var topicId = _topics.Create("t", 2);
        _keys = [new("g", topicId, 0), new("g", topicId, 1), new("h", topicId, 0)];
    }

    [Fact]
    public void Every_pruned_form_of_the_log_gives_the_same_state_and_responses() => ForEachSeed(40, seed =>
        {
            var random = new Random(seed);
            using var live = Load(new CompactableLog(), 0);
            for (var steps = random.Next(20, 200); steps > 0; steps--)
            {
                live.Log.RejectsAppends = random.Next(20) == 0;
                Step(live, random);
            }

            using var reference = Load(live.Log.Copy(), live.ElapsedMs);
            AssertSameLines("live", State(live), State(reference));
            var expected = Continue(reference);
            foreach (var offset in new[] { live.Shard.RedundantBelow, random.NextInt64(live.Shard.RedundantBelow + 1) })
            {
                using var pruned = Load(live.Log.PruneBelow(offset), live.ElapsedMs);
                AssertSameLines($"pruned below {offset}", expected, Continue(pruned));
            }

            List<string> Continue(LoadedShard<ShareCoordinatorShard> coordinator)
            {
                var next = new Random(seed);
                return [.. State(coordinator), .. Enumerable.Range(0, 20).Select(_ => Step(coordinator, next)), .. State(coordinator)];
            }
        });

    [Fact]
    public void An_idle_share_partition_does_not_block_pruning_while_other_groups_come_and_go()
    {
        using var coordinator = Load(new CompactableLog(), 0);
        Initialize(coordinator, _keys[0], 1, -1);
        for (var round = 0; round < 50; round++)
        {
            Initialize(coordinator, _keys[2], 1, -1);
            coordinator.Write(shard => shard.Delete(_keys[2]));
            coordinator.Advance(1_000);
        }

        Assert.InRange(coordinator.Log.LogEndOffset - _prunedOffset, 1, 10);
    }

    [Fact]
    public void State_of_a_topic_that_was_deleted_while_the_shard_was_not_loaded_is_removed()
    {
        using var coordinator = Load(new CompactableLog(), 0);
        Initialize(coordinator, _keys[0], 1, 5);
        _topics.Delete("t");
        _topics.Create("t", 2);
        coordinator.Reload();
        coordinator.Advance(Config.PruneIntervalMs);
        Assert.Contains(coordinator.Log.Entries, entry => entry.IsTombstone);
    }

    private static string Initialize(LoadedShard<ShareCoordinatorShard> coordinator, SharePartitionKey key, int stateEpoch, long startOffset) =>
        $"{coordinator.Write(shard => shard.Initialize(key, new() { StateEpoch = stateEpoch, StartOffset = startOffset })).ErrorCode}";

    private static string Read(LoadedShard<ShareCoordinatorShard> coordinator, SharePartitionKey key, int leaderEpoch) =>
        Format(new ReadShareGroupStateResponse { Results = [new() { Partitions = [coordinator.Write(shard => shard.Read(key, leaderEpoch))] }] }, 0);

    private LoadedShard<ShareCoordinatorShard> Load(CompactableLog log, long elapsedMs) =>
        new(log, new ShareRecordSerde(), context => new(context, Config, () => _topics, (_, offset) => _prunedOffset = offset), elapsedMs);

    private List<string> State(LoadedShard<ShareCoordinatorShard> coordinator) =>
        [
            .. _keys
                .Select(key => (Key: key, Summary: coordinator.Shard.ReadSummary(key)))
                .Select(one => $"{one.Key} {one.Summary.LeaderEpoch} {one.Summary.DeliveryCompleteCount} {Read(coordinator, one.Key, -1)}"),
        ];

    private string Step(LoadedShard<ShareCoordinatorShard> coordinator, Random random)
    {
        var (key, action) = (random.Pick(_keys), random.Next(20));
        if (action == 0)
            coordinator.Advance(1_000);
        var known = coordinator.Shard.ReadSummary(key);
        var first = Math.Max(known.StartOffset, 0) + random.Next(5);
        var write = new WriteShareGroupStateRequest.PartitionData
        {
            LeaderEpoch = known.LeaderEpoch + random.Pick(0, 0, 0, -1),
            StateEpoch = known.StateEpoch + random.Pick(0, 0, 0, -1),
            StartOffset = random.Pick(-1, known.StartOffset, first),
            DeliveryCompleteCount = random.Next(5),
            StateBatches =
            [
                new()
                {
                    FirstOffset = first,
                    LastOffset = first + random.Next(9),
                    DeliveryState = (sbyte)random.Pick(0, 2, 4),
                    DeliveryCount = (short)action,
                },
            ],
        };
        return Outcome(() =>
            action switch
            {
                < 2 => $"{coordinator.Write(shard => shard.Delete(key)).ErrorCode}",
                < 5 => Initialize(coordinator, key, known.StateEpoch + random.Next(-1, 2), random.Pick(-1, 10)),
                < 8 => Read(coordinator, key, known.LeaderEpoch + random.Next(-1, 3)),
                _ => $"{coordinator.Write(shard => shard.Write(key, write)).ErrorCode}",
            }
        );
    }
}
