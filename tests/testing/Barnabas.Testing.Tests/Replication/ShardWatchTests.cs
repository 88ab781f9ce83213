using Barnabas.Broker.Coordination;
using Barnabas.Coordination.Runtime;

namespace Barnabas.Testing.Tests.Replication;

public sealed class ShardWatchTests
{
    private static readonly ShardStatus Failed = new(IsActive: false, HasFailed: true, PendingEvent: null);

    private readonly ShardWatch _watch = new();

    [Fact]
    public void A_load_that_makes_progress_is_reported_after_ten_seconds_and_never_handed_over()
    {
        for (var second = 0; second < 300; second++)
            Assert.Equal((second < 10 ? ShardFault.Loading : ShardFault.LoadingSlowly, false), Observe(second, new(false, false, second)));
    }

    [Fact]
    public void A_shard_is_stuck_only_if_one_event_takes_thirty_seconds()
    {
        Assert.Equal((ShardFault.None, false), Observe(0, new(true, false, null)));
        Assert.Equal((ShardFault.None, false), Observe(100, new(true, false, 1)));
        Assert.Equal((ShardFault.None, false), Observe(200, new(true, false, 2)));
        Assert.Equal((ShardFault.Stuck, false), Observe(230, new(true, false, 2)));
        Assert.Equal((ShardFault.Stuck, true), Observe(234, new(true, false, 2)));
    }

    [Fact]
    public void A_failed_shard_is_handed_over_at_most_every_two_minutes()
    {
        var withheld = Enumerable.Range(0, 200).Where(second => Observe(second, Failed).IsWithheld).ToList();
        Assert.Equal([.. Enumerable.Range(4, 30), .. Enumerable.Range(124, 30)], withheld);
    }

    [Fact]
    public void A_replica_is_withheld_only_while_another_can_lead()
    {
        Observe(0, Failed, hasAlternative: false);
        Assert.Equal((ShardFault.Failed, false), Observe(10, Failed, hasAlternative: false));
        Assert.Equal((ShardFault.Failed, true), Observe(11, Failed));
        Assert.Equal((ShardFault.None, true), Observe(12, null));
        Assert.Equal((ShardFault.None, false), Observe(13, null, hasAlternative: false));
    }

    private (ShardFault Fault, bool IsWithheld) Observe(int second, ShardStatus? status, bool hasAlternative = true)
    {
        _watch.Observe(status, hasAlternative, second * 1_000L);
        return (_watch.Fault, _watch.IsWithheld);
    }
}
