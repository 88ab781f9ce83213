namespace Barnabas.Raft.Driver;

/// <summary>Measures the time since the driver was created, so that setting the wall clock back cannot delay a leader's resignation. Thread-safe.</summary>
internal sealed class MonotonicClock(TimeProvider time)
{
    private readonly long _startTimestamp = time.GetTimestamp();

    internal long NowMs => (long)time.GetElapsedTime(_startTimestamp).TotalMilliseconds;
}
