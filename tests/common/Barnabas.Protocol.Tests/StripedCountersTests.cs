using Barnabas.Protocol.Threading;

namespace Barnabas.Protocol.Tests;

public sealed class StripedCountersTests
{
    [Theory]
    [InlineData(2, false)]
    [InlineData(6, true)]
    [InlineData(32, true)]
    public async Task No_concurrent_update_is_lost_before_or_after_the_counters_are_striped(int processors, bool isStriped)
    {
        var counters = new StripedCounters(3, processors);
        var token = TestContext.Current.CancellationToken;

        var rounds = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(Count, token)));

        Assert.Equal((rounds.Sum(), 0, -3 * rounds.Sum(), isStriped), (counters.Read(0), counters.Read(1), counters.Read(2), counters.IsStriped));

        long Count()
        {
            var round = 0L;
            for (var left = 100_000; left > 0; round++)
            {
                counters.Add(0, 1);
                counters.Add(2, -3);
                left -= counters.IsStriped == isStriped ? 1 : 0;
            }
            return round;
        }
    }

    [Fact]
    public void Counters_that_one_thread_updates_are_not_striped()
    {
        var counters = new StripedCounters(1, processors: 32);
        for (var i = 0; i < 1000; i++)
            counters.Add(0, 2);
        Assert.Equal((2000, false), (counters.Read(0), counters.IsStriped));
    }
}
