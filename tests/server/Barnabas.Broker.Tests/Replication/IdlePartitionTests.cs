using System.Diagnostics;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Purgatory;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Support;
using Barnabas.Client.Admin;
using Barnabas.Protocol;
using Barnabas.Storage;

namespace Barnabas.Broker.Tests.Replication;

public sealed class IdlePartitionTests
{
    private const long IntervalMs = 7_500;

    private static readonly FetchingClient Follower = new(FetchIsolation.LogEnd, ReplicaId: 2, BrokerEpoch: 5);
    private static readonly FetchTarget Busy = new("topic", Uuid.Zero, 0, 0, 1000, 0, -1, 0);
    private static readonly FetchTarget Idle = Busy with { Partition = 1 };

    private readonly FetchSession _session = new(1, usesTopicIds: false, isFollower: true, 0);

    public IdlePartitionTests()
    {
        _session.Put([Busy, Idle]);
        _session.BeginFollowerFetch(Follower, 0, IntervalMs);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_idle_partition_is_not_read_until_it_changes()
    {
        Assert.Null(_session.TryMarkIdle(Idle));
        var followers = new IdleFollowers();
        followers.Add(2, MarkIdle());
        Assert.Equal([Busy], _session.ActiveTargets());
        using var waiting = NewWait();
        _session.Watch(waiting);
        Assert.False(waiting.Completion.IsCompleted);

        followers.ResumeAll(mustRespond: false);

        await waiting.Completion;
        Assert.Equal([Busy, Idle], _session.ActiveTargets());
    }

    [Fact]
    public void A_delayed_fetch_completes_if_an_idle_partition_changed_just_before_the_wait_began()
    {
        var idle = MarkIdle();
        _session.ActiveTargets();
        idle.Resume(mustRespond: false);
        using var waiting = NewWait();
        _session.Watch(waiting);
        Assert.True(waiting.Completion.IsCompleted);
    }

    [Theory]
    [InlineData(IntervalMs, 5)]
    [InlineData(3_000, 6)]
    public void Idle_partitions_become_active_when_the_recheck_interval_elapses_or_the_broker_epoch_changes(long nowMs, long brokerEpoch)
    {
        MarkIdle();
        _session.BeginFollowerFetch(Follower with { BrokerEpoch = brokerEpoch }, nowMs, IntervalMs);
        Assert.Equal([Busy, Idle], _session.ActiveTargets());
    }

    [Fact]
    public void Marking_a_partition_idle_in_a_new_fetch_session_reactivates_it_in_the_previous_session()
    {
        var (followers, other) = (new IdleFollowers(), new FetchSession(2, usesTopicIds: false, isFollower: true, 0));
        followers.Add(2, MarkIdle());
        other.Put([Idle]);
        other.BeginFollowerFetch(Follower, 2_000, IntervalMs);
        followers.Add(2, other.TryMarkIdle(Idle)!);
        Assert.Equal([Busy, Idle], _session.ActiveTargets());
    }

    [Fact]
    public void Reactivating_an_idle_partition_has_no_effect_after_its_removal_from_the_fetch_session()
    {
        var idle = MarkIdle();
        Assert.True(_session.TryUpdate(1, [], [Idle.Key]));
        idle.Resume(mustRespond: true);
        Assert.Equal([Busy], _session.ActiveTargets());
    }

    [Fact]
    public async Task Writes_and_deletions_in_an_idle_partition_are_replicated_without_waiting_for_the_fetch_timeout()
    {
        var longPolls = new Dictionary<string, string>
        {
            ["replica.fetch.wait.max.ms"] = "600000",
            ["replica.socket.timeout.ms"] = "700000",
            ["replica.lag.time.max.ms"] = "3600000",
        };
        await using var cluster = await BrokerCluster.StartAsync(longPolls, []);
        await using var admin = cluster.Admin();
        await using var producer = cluster.Producer();
        var topic = new NewTopic
        {
            Name = "topic",
            Assignments = new Dictionary<int, IReadOnlyList<int>> { [0] = [1, 2, 3], [1] = [1, 2, 3] },
        };
        Assert.True((await admin.CreateTopicsAsync([topic], cancellationToken: Token))["topic"].IsSuccess);
        var idle = new TopicPartition("topic", 1);

        await KeepOnlyTheOtherPartitionBusyAsync();
        await producer.ProduceAsync(new("topic", null, "wake") { Partition = 1 }, Token);
        Assert.Equal(cluster.LogOf(1, idle), cluster.LogOf(3, idle));

        await KeepOnlyTheOtherPartitionBusyAsync();
        Assert.True((await admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [idle] = 1 }, cancellationToken: Token))[idle].IsSuccess);

        async Task KeepOnlyTheOtherPartitionBusyAsync()
        {
            for (var elapsed = Stopwatch.StartNew(); elapsed.Elapsed < TimeSpan.FromSeconds(2); await Task.Delay(TimeSpan.FromMilliseconds(50), Token))
                await producer.ProduceAsync(new("topic", null, "busy") { Partition = 0 }, Token);
        }
    }

    private static DelayedFetch NewWait() => new(1_000_000, Timeout.InfiniteTimeSpan, TimeProvider.System, Token, isReplica: true);

    private IIdleFetch MarkIdle()
    {
        _session.BeginFollowerFetch(Follower, 2_000, IntervalMs);
        return _session.TryMarkIdle(Idle)!;
    }
}
