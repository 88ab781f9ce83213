using Barnabas.Transport.Sockets.Polling;

namespace Barnabas.Transport.Tests.Sockets;

/// <summary>Drives a <see cref="CoalescingPolicy"/> on a clock that is far ahead of the real one, so that request threads cannot change its decision.</summary>
internal sealed class SimulatedLoad
{
    private readonly long[] _lastEvents = new long[16];
    private TimeSpan _now = TimeSpan.FromDays(100_000);
    private TimeSpan? _idle = TimeSpan.Zero;

    public SimulatedLoad()
    {
        Policy = new(() =>
        {
            IdleTimeReads++;
            return _idle;
        });
        Policy.Update(_now);
    }

    public CoalescingPolicy Policy { get; }

    public int IdleTimeReads { get; private set; }

    public static SimulatedLoad Saturated()
    {
        var load = new SimulatedLoad();
        load.Run(connections: 16, rate: 5000, idleProcessors: 0);
        Assert.True(load.Policy.IsCoalescing);
        return load;
    }

    public void Run(int connections, int rate, double? idleProcessors, int periods = 2)
    {
        for (var period = 0; period < periods; period++)
        {
            for (var i = 0; i < rate * CoalescingPolicy.Period.TotalSeconds; i++)
            {
                _lastEvents[i % connections] = Policy.CountEvent(_lastEvents[i % connections]);
                Policy.Update(_now);
            }
            _idle += idleProcessors * CoalescingPolicy.Period;
            Policy.Update(_now += CoalescingPolicy.Period);
        }
    }
}
