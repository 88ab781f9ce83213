using Barnabas.Broker.Fetching;
using Barnabas.Protocol;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Data;

public sealed class FetchSessionCacheTests
{
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    [Theory]
    [InlineData(false, true, 1, 0, true)]
    [InlineData(true, false, 100, 0, false)]
    [InlineData(true, false, 100, 3, false)]
    [InlineData(true, true, 100, 0, false)]
    [InlineData(true, true, 100, 3, true)]
    [InlineData(true, true, 1, 3, false)]
    [InlineData(false, false, 100, 0, false)]
    [InlineData(false, false, 100, 3, true)]
    public void Followers_take_precedence_over_consumers_in_a_full_cache(bool isOldFollower, bool isNewFollower, int partitions, int minutes, bool isEvicted)
    {
        var cache = new FetchSessionCache(1, _time, new Random(1), processors: 32);
        var old = cache.TryCreate(usesTopicIds: false, Targets(10), isOldFollower)!;
        _time.Advance(TimeSpan.FromMinutes(minutes));
        Assert.NotNull(cache.Find(old.Id));

        Assert.Equal(isEvicted, cache.TryCreate(usesTopicIds: false, Targets(partitions), isNewFollower) is not null);
        Assert.Equal(isEvicted, cache.Find(old.Id) is null);
    }

    [Fact]
    public void A_consumer_evicts_the_unused_session_of_a_follower()
    {
        var cache = new FetchSessionCache(1, _time, new Random(1), processors: 32);
        cache.TryCreate(usesTopicIds: false, Targets(10), isFollower: true);
        _time.Advance(TimeSpan.FromMinutes(3));

        Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: false));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(32)]
    public void Every_slot_is_used_before_a_session_is_rejected_and_followers_can_take_all_slots(int processors)
    {
        const int Slots = 1001;
        var cache = new FetchSessionCache(Slots, _time, new Random(1), processors);
        var sessions = Enumerable.Range(0, Slots).AsParallel().Select(_ => cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: false)).ToList();
        sessions.RemoveAll(session => session is null);
        while (sessions.Count < Slots)
            sessions.Add(Assert.IsType<FetchSession>(cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: false)));

        Assert.All(sessions, session => Assert.Same(session, cache.Find(session!.Id)));
        Assert.Null(cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: false));
        Assert.Null(cache.Find(int.MinValue));

        cache.Remove(sessions[5]!.Id);
        Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: false));
        for (var i = 0; i < Slots; i++)
            Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: true));
        Assert.All(sessions, session => Assert.Null(cache.Find(session!.Id)));
        Assert.Equal(Slots, cache.Count);
    }

    [Fact]
    public void The_least_recently_used_session_is_evicted_first_and_then_the_smallest()
    {
        var cache = new FetchSessionCache(3, _time, new Random(1), processors: 2);
        var (large, small, unused) = (Create(20), Create(10), Create(30));
        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal([large, small], Remaining(large, small));

        Create(100);
        Assert.Equal([large, small], Remaining(large, small, unused));
        Create(100);
        Assert.Equal([large], Remaining(large, small));

        int Create(int partitions) => cache.TryCreate(usesTopicIds: false, Targets(partitions), isFollower: false)!.Id;

        int[] Remaining(params int[] ids) => Array.FindAll(ids, id => cache.Find(id) is not null);
    }

    [Fact]
    public void Sessions_are_limited_by_memory_and_unused_ones_release_theirs()
    {
        var cache = new FetchSessionCache(1000, _time, new Random(1), processors: 2) { MaxBytes = Targets(100).Sum(FetchSession.BytesOf) };
        var growing = cache.TryCreate(usesTopicIds: false, Targets(60), isFollower: false)!;
        Assert.Null(cache.TryCreate(usesTopicIds: false, Targets(60), isFollower: false));
        Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(60), isFollower: true));

        growing.Put(Targets(101));
        Assert.False(cache.TryRecount(growing));
        Assert.Null(cache.Find(growing.Id));
        Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(100), isFollower: false));

        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(100), isFollower: false));
    }

    private static List<FetchTarget> Targets(int count) =>
        [.. Enumerable.Range(0, count).Select(index => new FetchTarget("words", Uuid.Zero, index, 0, 1024, -1, -1, -1))];
}
