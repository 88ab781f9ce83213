using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumer;
using Barnabas.Coordination.Groups.Share;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Memory;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using static Barnabas.Coordination.Tests.Replay.ReplayCheck;

namespace Barnabas.Coordination.Tests.Replay;

public sealed class GroupReplayTests
{
    private const int SeedCount = 80;

    [Fact]
    public void Every_compacted_form_of_the_log_gives_the_same_groups_offsets_and_responses()
    {
        var recordTypes = new HashSet<(string Type, bool IsTombstone)>();
        ForEachSeed(SeedCount, seed =>
        {
            var random = new Random(seed);
            var (config, topics) = (Config(random), new TestTopics());
            using var live = Load(new CompactableLog(), 0);
            RunHistory(live, topics, random);
            recordTypes.UnionWith(live.Log.Entries.Where(entry => entry.Commits is null).Select(entry => (entry.Key[..4], entry.IsTombstone)));

            using var reference = Load(live.Log.Copy(), live.ElapsedMs);
            // A classic group is written only when a rebalance completes, so its state in memory is ahead of the log.
            AssertSameLines("live", State(live.Shard, topics, withClassic: false), State(reference.Shard, topics, withClassic: false));
            AssertSameSize(reference, live);
            var (state, responses) = (State(reference.Shard, topics), Continue(reference));
            foreach (var (name, log) in live.Log.CompactedForms(random))
            {
                using var compacted = Load(log, live.ElapsedMs);
                AssertSameLines($"state when {name}", state, State(compacted.Shard, topics));
                AssertSameLines($"responses when {name}", responses, Continue(compacted));
            }

            LoadedShard<GroupCoordinatorShard> Load(CompactableLog log, long elapsedMs) =>
                new(log, new GroupRecordSerde(), context => new GroupCoordinatorShard(context, config, () => topics), elapsedMs);

            List<string> Continue(LoadedShard<GroupCoordinatorShard> coordinator)
            {
                // The first cleanup removes the groups that State ignores.
                coordinator.Advance(config.OffsetsRetentionCheckIntervalMs);
                var workload = new GroupWorkload(coordinator, topics, new Random(seed));
                return [.. Enumerable.Range(0, 20).Select(_ => workload.Step()), .. State(coordinator.Shard, topics)];
            }
        });

        // Offsets, classic groups, and six record types for each of the other three protocols.
        if (TestSeeds.Count(SeedCount) >= SeedCount)
            Assert.Equal(20, recordTypes.Count(type => !type.IsTombstone && recordTypes.Contains((type.Type, true))));
    }

    [Fact]
    public void After_a_failed_allocation_at_any_step_the_shard_equals_a_replay_of_its_log()
    {
        var failedSteps = new HashSet<string>();
        ForEachSeed(20, seed =>
        {
            var random = new Random(seed);
            var (config, topics) = (Config(random), new TestTopics());
            using var live = Load(new CompactableLog(), 0);
            RunHistory(live, topics, random);
            var workload = new GroupWorkload(live, topics, random);
            for (var step = 0; step < 60; step++)
            {
                var (remaining, failed) = (random.Next(16), "nothing");
                live.Log.RejectsAppends = random.Next(8) == 0;
                using (FailurePoint.InjectOnThisThread(Inject))
                    Outcome(workload.Step);
                live.Log.RejectsAppends = false;
                // The backoffs of a lost wake-up and of a failed load.
                live.Advance(100);
                live.Advance(2_000);
                live.Advance(0);
                using var replayed = Load(live.Log.Copy(), live.ElapsedMs);
                AssertSameSize(replayed, live);
                AssertSameLines($"after {failed} failed", State(replayed.Shard, topics, withClassic: false), State(live.Shard, topics, withClassic: false));

                void Inject(string name)
                {
                    if (remaining-- != 0)
                        return;
                    failedSteps.Add(failed = name);
                    throw new InsufficientMemoryException();
                }
            }

            LoadedShard<GroupCoordinatorShard> Load(CompactableLog log, long elapsedMs) =>
                new(log, new GroupRecordSerde(), context => new GroupCoordinatorShard(context, config, () => topics), elapsedMs);
        });
        if (TestSeeds.Count(20) >= 20)
            Assert.Superset(new HashSet<string> { "coordinator.operation", "coordinator.rollback", "coordinator.transactional.written" }, failedSteps);
    }

    /// <summary>Compares the incrementally maintained sizes, except those of classic groups, whose state is ahead of the log.</summary>
    private static void AssertSameSize(LoadedShard<GroupCoordinatorShard> expected, LoadedShard<GroupCoordinatorShard> actual)
    {
        Assert.Equal(SizeOf(expected), SizeOf(actual));
        foreach (var group in actual.Shard.Groups.All.OfType<ClassicGroup>())
        {
            var members = group.Members.Sum(member => GroupSizes.OfMember(group.GroupId, member));
            var topics = group.SubscribedTopics is { } subscribed ? HeapSizes.Of(subscribed) : 0;
            Assert.Equal(GroupSizes.OfEmptyGroup(GroupType.Classic, group.GroupId) + HeapSizes.Of(group.ProtocolType) + members + topics, group.Memory.Bytes);
        }

        static long SizeOf(LoadedShard<GroupCoordinatorShard> loaded) =>
            loaded.UsedBytes - loaded.Shard.Groups.All.OfType<ClassicGroup>().Sum(group => HeapSizes.Entry + group.Memory.Bytes);
    }

    private static GroupCoordinatorConfig Config(Random random) =>
        ShardHarness.DefaultConfig with
        {
            InitialRebalanceDelayMs = 0,
            OffsetsRetentionMs = random.Pick(60_000, 86_400_000),
            OffsetsRetentionCheckIntervalMs = 10_000,
            Consumer = new()
            {
                AssignmentIntervalMs = random.Pick(0, 0, 1_000),
                MigrationPolicy = random.Pick(
                    ConsumerGroupMigrationPolicy.Bidirectional,
                    ConsumerGroupMigrationPolicy.Bidirectional,
                    ConsumerGroupMigrationPolicy.Upgrade
                ),
            },
            Share = new() { AssignmentIntervalMs = random.Pick(0, 0, 1_000) },
            Streams = new()
            {
                AssignmentIntervalMs = random.Pick(0, 0, 1_000),
                InitialRebalanceDelayMs = random.Pick(0, 0, 3_000),
                StandbyReplicas = random.Next(2),
            },
        };

    private static void RunHistory(LoadedShard<GroupCoordinatorShard> live, TestTopics topics, Random random)
    {
        foreach (var name in GroupWorkload.TopicNames)
            topics.Create(name, 3);
        StreamsRequests.CreateInternalTopics(topics, 3);
        var workload = new GroupWorkload(live, topics, random);
        for (var steps = random.Next(20, 250); steps > 0; steps--)
        {
            if (random.Next(50) == 0)
                RecreateTopic(live, topics, random);
            if (random.Next(80) == 0)
                live.Reload();
            live.Log.RejectsAppends = random.Next(25) == 0;
            workload.Step();
            live.Log.RejectsAppends = false;
        }
    }

    private static void RecreateTopic(LoadedShard<GroupCoordinatorShard> live, TestTopics topics, Random random)
    {
        topics.TryGet(random.Pick(GroupWorkload.TopicNames), out var topic);
        topics.Delete(topic.Name);
        // A shard that is loading misses the notification.
        if (random.Next(2) == 0)
            live.Write(shard => shard.OnTopicsDeleted([new DeletedTopic(topic.Name, topic.Id)]));
        topics.Create(topic.Name, 3);
    }

    private static List<string> State(GroupCoordinatorShard shard, TestTopics topics, bool withClassic = true)
    {
        var lines = new List<string>();
        foreach (var groupId in GroupWorkload.GroupIds)
        {
            var offsets = Offsets(shard, groupId).ToList();
            lines.AddRange(offsets);
            shard.Groups.TryGet(groupId, out var group);
            lines.AddRange(
                (
                    group switch
                    {
                        ConsumerGroup consumer => State(consumer, topics),
                        ShareGroup share => State(share),
                        StreamsGroup streams => State(streams),
                        // A group that only commits offsets has no record, so it exists exactly as long as the log has one of its commits.
                        ClassicGroup { ProtocolType: null } when withClassic && offsets.Count > 0 => ["simple"],
                        ClassicGroup { ProtocolType: not null } classic when withClassic => State(classic),
                        _ => [],
                    }
                )
                    .Select(line => $"{groupId}: {line}")
                    .Order(StringComparer.Ordinal)
            );
        }

        return lines;
    }

    private static IEnumerable<string> Offsets(GroupCoordinatorShard shard, string groupId)
    {
        foreach (var topic in GroupWorkload.TopicNames)
        {
            if (shard.Offsets.Find(groupId, topic, 0) is { } offset)
                yield return $"{groupId}: {topic} {offset with { RecordOffset = 0 }}";
            var request = new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = groupId, Topics = [new() { Name = topic, PartitionIndexes = [0] }] };
            if (shard.Offsets.Fetch(request, requireStable: true).Topics[0].Partitions[0].ErrorCode is not ErrorCode.None and var error)
                yield return $"{groupId}: {topic} {error}";
        }
    }

    private static IEnumerable<string> State(ClassicGroup group) =>
        [group.StateName, Format(GroupRecords.GroupMetadata(group, group.Members.ToDictionary(member => member.MemberId, member => member.Assignment)))];

    private static IEnumerable<string> State(ConsumerGroup group, TestTopics topics)
    {
        yield return $"consumer {group.StateName} {group.GroupEpoch} {group.TopicsHash} {group.TargetEpoch} {group.AssignedAtMs}";
        yield return $"static {group.FindStatic("i")?.MemberId} {group.FindStatic("j")?.MemberId}";
        foreach (var (pattern, resolved) in group.Patterns)
            yield return $"{pattern} {Format(ConsumerGroupRecords.Pattern("", pattern, resolved))}";
        foreach (var (id, member) in group.Members)
        {
            yield return $"{id} {Format(ConsumerGroupRecords.Member("", member))} {Format(ConsumerGroupRecords.Current("", member))}";
            yield return $"{id} {Format(ConsumerGroupRecords.Target("", id, group.TargetOf(id)))}";
        }

        foreach (var name in GroupWorkload.TopicNames)
        {
            topics.TryGet(name, out var topic);
            var epochs = Enumerable.Range(0, topic.PartitionCount).Select(index => group.EpochOfOwner(topic.Id, index));
            yield return $"owners of {name}: {string.Join(' ', epochs)}";
        }
    }

    private static IEnumerable<string> State(ShareGroup group)
    {
        yield return $"share {group.StateName} {group.GroupEpoch} {group.TopicsHash} {group.TargetEpoch} {group.AssignedAtMs}";
        if (group.StatePartitions is { } partitions)
            yield return Format(ShareGroupRecords.StatePartitions("", partitions));
        foreach (var (id, member) in group.Members)
            yield return $"{id} {Format(ShareGroupRecords.Member("", member))} {Format(ShareGroupRecords.Current("", member))}";
        foreach (var (id, target) in group.Targets)
            yield return $"{id} {Format(ShareGroupRecords.Target("", id, target))}";
    }

    private static IEnumerable<string> State(StreamsGroup group)
    {
        yield return $"streams {group.StateName} {group.GroupEpoch} {group.TopicsHash} {group.TargetEpoch} {group.AssignedAtMs}";
        yield return $"{group.ValidatedTopologyEpoch} {group.AssignedStandbyReplicas} {Format(group.Topology!, 0)}";
        foreach (var (id, member) in group.Members)
        {
            yield return $"{id} {Format(StreamsGroupRecords.Member("", member))} {Format(StreamsGroupRecords.Current("", member))}";
            yield return $"{id} {group.HasTarget(id)} {Format(StreamsGroupRecords.Target("", id, group.TargetOf(id)))}";
        }
    }
}
