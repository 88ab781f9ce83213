using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Protocol;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class ClusterViewTests
{
    private static readonly Node One = new(1, "one", 9092);
    private static readonly Node Two = new(2, "two", 9092);
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public void Growing_lag_is_reported_as_a_problem_but_constant_lag_is_not()
    {
        var start = DateTimeOffset.UnixEpoch;
        ClusterView? picture = null;
        // 400 records per second are produced and 100 are consumed. The other group has a constant lag.
        for (var second = 0; second <= 60; second += 2)
            picture = new ClusterView(
                CreateSample(written: 10_000 + 400 * second, inSync: [One, Two], ("billing", 100 * second), ("slow", 400 * second)),
                start.AddSeconds(second),
                picture
            );
        var problem = Assert.Single(picture!.Cluster().Problems);
        Assert.Equal((ProblemKind.FallingBehind, "billing", "orders"), (problem.Kind, problem.Subject, problem.Topic));
        Assert.InRange(problem.Figure, 290, 300);
        Assert.Equal(400, picture.Topic("orders").WrittenPerSecond);
        var traffic = picture.Cluster().Traffic;
        Assert.Equal((30, 400, 0), (traffic.Count, traffic[0].Written, traffic[^1].SecondsAgo));
        Assert.InRange(traffic[^1].Read, 490, 500);
        Assert.Equal(28_000 + 10_000, traffic[^1].Lag);
    }

    [Fact]
    public void Group_that_commits_every_few_seconds_is_not_reported_as_falling_behind()
    {
        ClusterView? picture = null;
        // 400 records per second are produced and consumed. Offsets are committed every 5 seconds.
        for (var second = 0; second <= 90; second++)
        {
            picture = new ClusterView(
                CreateSample(written: 400 * second, inSync: [One, Two], ("billing", 400 * (second / 5 * 5))),
                DateTimeOffset.UnixEpoch.AddSeconds(second),
                picture
            );
            Assert.Empty(picture.Cluster().Problems);
        }
    }

    [Fact]
    public void Under_replicated_partitions_are_reported_as_a_problem()
    {
        var picture = new ClusterView(CreateSample(written: 1, inSync: [One]), DateTimeOffset.UnixEpoch, null);
        Assert.Equal([new Problem(ProblemKind.UnderReplicated, "orders", null, 1)], picture.Cluster().Problems);
        Assert.Equal(1, Assert.Single(picture.Cluster().Traffic).UnderReplicated);
    }

    [Fact]
    public void A_replica_that_a_reassignment_adds_is_not_a_problem()
    {
        var moves = new Dictionary<TopicPartition, PartitionReassignment> { [Orders] = new([1, 2], [2], []) };
        var sample = CreateSample(written: 1, inSync: [One]) with { Controller = ControllerSample.Unknown with { Reassignments = moves } };
        var cluster = new ClusterView(sample, DateTimeOffset.UnixEpoch, null).Cluster();
        Assert.Equal((0, 0, DataGaps.None), (cluster.Problems.Count, cluster.Traffic[0].UnderReplicated, cluster.Gaps));
    }

    [Fact]
    public void Disk_problems_name_the_broker_and_huge_volumes_do_not_overflow()
    {
        var huge = new LogDirectory(null, new Dictionary<TopicPartition, ReplicaOnDisk>(), long.MaxValue, long.MaxValue, false);
        var disks = new Dictionary<int, IReadOnlyDictionary<string, LogDirectory>>
        {
            [1] = new Dictionary<string, LogDirectory> { ["/a"] = huge, ["/b"] = huge with { TotalBytes = 1000, UsableBytes = 1 } },
            [2] = new Dictionary<string, LogDirectory> { ["/a"] = huge with { Error = new KafkaException(ErrorCode.KafkaStorageError, "failed") } },
        };
        var cluster = new ClusterView(CreateSample(written: 1, inSync: [One, Two]) with { Disks = disks }, DateTimeOffset.UnixEpoch, null).Cluster();
        Assert.Equal(
            [new(ProblemKind.DirectoryOffline, null, null, 1) { Broker = 2 }, new Problem(ProblemKind.DiskNearlyFull, null, null, 1)],
            cluster.Problems
        );
        Assert.Equal(long.MaxValue, cluster.Nodes[0].TotalBytes);
    }

    [Fact]
    public void Only_consistently_slow_polls_lengthen_the_interval()
    {
        var schedule = new PollSchedule();
        (double Seconds, bool HasTimedOut, int Pause)[] polls =
        [
            (0.01, false, 2),
            (8, false, 2),
            (1, false, 2),
            (8, false, 10),
            (8, false, 10),
            (8, false, 30),
            (8, true, 2),
        ];
        foreach (var (seconds, hasTimedOut, pause) in polls)
        {
            schedule.Record(TimeSpan.FromSeconds(seconds), hasTimedOut);
            Assert.Equal(TimeSpan.FromSeconds(pause), schedule.Pause);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_problem_kind_has_its_own_sentence(bool isKorean) =>
        Assert.Distinct(Enum.GetValues<ProblemKind>().Select(kind => Wording.Sentence(new(kind, "a", "b", 1), isKorean)));

    private static ClusterSample CreateSample(long written, Node[] inSync, params (string Group, long Read)[] groups) =>
        new()
        {
            Cluster = new ClusterDescription("id", One, [One, Two], new HashSet<int>(), 0),
            Topics = new Dictionary<string, TopicDescription>
            {
                ["orders"] = new()
                {
                    Name = "orders",
                    TopicId = default,
                    IsInternal = false,
                    Partitions = [new(0, One, [One, Two], inSync, null, null, 0)],
                },
            },
            FirstOffsets = new Dictionary<TopicPartition, long> { [Orders] = 0 },
            NextOffsets = new Dictionary<TopicPartition, long> { [Orders] = written },
            Disks = new Dictionary<int, IReadOnlyDictionary<string, LogDirectory>>(),
            Latencies = new Dictionary<int, TimeSpan?> { [1] = TimeSpan.Zero, [2] = TimeSpan.Zero },
            Groups = groups.ToDictionary(group => group.Group, group => new GroupListing(group.Group, "consumer", "Stable", "classic")),
            Committed = groups.ToDictionary(
                group => group.Group,
                group => (IReadOnlyDictionary<TopicPartition, long>)new Dictionary<TopicPartition, long> { [Orders] = group.Read }
            ),
        };
}
