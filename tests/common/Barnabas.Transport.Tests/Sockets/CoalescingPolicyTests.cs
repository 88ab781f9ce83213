using Barnabas.Transport.Sockets.Polling;

namespace Barnabas.Transport.Tests.Sockets;

public sealed class CoalescingPolicyTests
{
    [Theory]
    [InlineData(16, 5000, 0.0, true)]
    [InlineData(16, 5000, 0.2, true)]
    [InlineData(16, 5000, 0.3, false)]
    [InlineData(16, 5000, null, false)]
    [InlineData(16, 2500, 0.0, false)]
    [InlineData(3, 50_000, 0.0, false)]
    public void Events_are_coalesced_only_for_many_busy_connections_without_idle_CPUs(int connections, int rate, double? idleProcessors, bool expected)
    {
        var load = new SimulatedLoad();

        load.Run(connections, rate, idleProcessors);

        Assert.Equal(expected, load.Policy.IsCoalescing);
    }

    [Theory]
    [InlineData(16, 5000, 1.0)]
    [InlineData(16, 0, 0.0)]
    [InlineData(1, 5000, 0.0)]
    public void Coalescing_ends_one_period_after_the_load_changes(int connections, int rate, double idleProcessors)
    {
        var load = SimulatedLoad.Saturated();

        load.Run(connections, rate, idleProcessors, periods: 1);

        Assert.False(load.Policy.IsCoalescing);
    }

    [Fact]
    public void The_idle_time_is_read_once_per_period_and_only_under_load()
    {
        var load = new SimulatedLoad();

        load.Run(connections: 16, rate: 100, idleProcessors: 0, periods: 5);
        load.Run(connections: 16, rate: 5000, idleProcessors: 0, periods: 3);

        Assert.Equal(3, load.IdleTimeReads);
    }

    [Theory]
    [InlineData("cpu  10 20 30 400 5 60 70 80 0 0", 4050.0)]
    [InlineData("cpu  0 0 0 0 0 0 0 0 0 0", null)]
    [InlineData("cpu  10 20 30 x 5", null)]
    [InlineData("", null)]
    public void The_idle_time_includes_iowait_and_is_null_if_it_is_not_reported(string line, double? expectedMs) =>
        Assert.Equal(expectedMs, ProcessorIdleTime.Parse(line)?.TotalMilliseconds);
}
