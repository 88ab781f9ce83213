namespace Barnabas.Client.Consumer.Membership;

/// <summary>Tracks the time between polls (<c>max.poll.interval.ms</c>, KIP-62). Thread-safe.</summary>
internal sealed class PollTimer(TimeProvider time, TimeSpan limit)
{
    private long _lastTimestamp = time.GetTimestamp();
    private int _polling;
    private int _listenerCalls;

    /// <summary>The time until the poll interval expires; zero or negative if it has expired.</summary>
    public TimeSpan Remaining =>
        Volatile.Read(ref _polling) != 0 && Volatile.Read(ref _listenerCalls) == 0 ? limit : limit - time.GetElapsedTime(Volatile.Read(ref _lastTimestamp));

    public bool IsOverdue => Remaining < TimeSpan.Zero;

    /// <summary>Marks the start of a poll. The timer does not expire while a poll is waiting.</summary>
    public void Enter() => Volatile.Write(ref _polling, 1);

    public void Leave()
    {
        Touch();
        Volatile.Write(ref _polling, 0);
    }

    /// <summary>
    /// Marks the start of a rebalance listener call. The listener is application code, so the poll interval applies to it even though it runs inside a poll.
    /// </summary>
    public void EnterListener()
    {
        Touch();
        Interlocked.Increment(ref _listenerCalls);
    }

    public void LeaveListener() => Interlocked.Decrement(ref _listenerCalls);

    /// <summary>Restarts the timer.</summary>
    public void Touch() => Volatile.Write(ref _lastTimestamp, time.GetTimestamp());
}
