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
        var cache = new FetchSessionCache(1, _time, new Random(1));
        var old = cache.TryCreate(usesTopicIds: false, Targets(10), isOldFollower)!;
        _time.Advance(TimeSpan.FromMinutes(minutes));
        Assert.NotNull(cache.Find(old.Id));

        Assert.Equal(isEvicted, cache.TryCreate(usesTopicIds: false, Targets(partitions), isNewFollower) is not null);
        Assert.Equal(isEvicted, cache.Find(old.Id) is null);
    }

    [Fact]
    public void A_consumer_evicts_the_unused_session_of_a_follower()
    {
        var cache = new FetchSessionCache(1, _time, new Random(1));
        cache.TryCreate(usesTopicIds: false, Targets(10), isFollower: true);
        _time.Advance(TimeSpan.FromMinutes(3));

        Assert.NotNull(cache.TryCreate(usesTopicIds: false, Targets(1), isFollower: false));
    }

    private static List<FetchTarget> Targets(int count) =>
        [.. Enumerable.Range(0, count).Select(index => new FetchTarget("words", Uuid.Zero, index, 0, 1024, -1, -1, -1))];
}
