namespace Barnabas.Transport.Sockets.Polling;

/// <summary>
/// Decides when <see cref="RequestThreads"/> handles several events per wake-up: while the machine has no idle CPU, and many connections send requests at a
/// high rate. A wake-up per request then takes CPU time that other work is waiting for. Thread-safe. Concurrent counts can be lost, which is harmless.
/// </summary>
/// <param name="readIdleTime">Returns the total idle time of the machine's CPUs, or null if it is unknown.</param>
internal sealed class CoalescingPolicy(Func<TimeSpan?> readIdleTime)
{
    /// <summary>The time between decisions.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    // At a lower rate, most naps would end without an event.
    private const int MinEventsPerSecond = 3000;
    private const double MaxIdleProcessors = 0.25;

    // A few clients that each wait for their responses would lose a nap per request. An event is interleaved if other connections have had this many events
    // since its own connection's previous one.
    private const int MinEventsInBetween = 3;
    private const double MinInterleavedShare = 0.75;

    private long _periodStartTicks;
    private long _events;
    private long _eventsBeforePeriod;
    private int _interleavedEvents;
    private TimeSpan? _idleBeforePeriod;
    private volatile bool _isCoalescing;

    public bool IsCoalescing => _isCoalescing;

    /// <summary>Counts an event.</summary>
    /// <param name="previous">The result of this method for the connection's previous event, or 0.</param>
    public long CountEvent(long previous)
    {
        if (_events - previous >= MinEventsInBetween)
            _interleavedEvents++;
        return ++_events;
    }

    /// <summary>Makes the next decision if a period has ended.</summary>
    /// <param name="now">The time on a monotonic clock.</param>
    public void Update(TimeSpan now)
    {
        var start = Volatile.Read(ref _periodStartTicks);
        var elapsed = now - TimeSpan.FromTicks(start);
        if (elapsed < Period || Interlocked.CompareExchange(ref _periodStartTicks, now.Ticks, start) != start)
            return;
        var events = _events - _eventsBeforePeriod;
        var isBusy = events >= MinEventsPerSecond * elapsed.TotalSeconds && _interleavedEvents >= MinInterleavedShare * events;
        (_eventsBeforePeriod, _interleavedEvents) = (_events, 0);
        var idle = isBusy ? readIdleTime() : null;
        _isCoalescing = idle - _idleBeforePeriod < MaxIdleProcessors * elapsed;
        _idleBeforePeriod = idle;
    }
}
