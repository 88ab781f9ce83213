namespace Barnabas.Streams.Running;

/// <summary>
/// Limits how long a stream thread processes records before it polls, punctuates and commits. A timer ends the slice, so that checking it after every
/// record costs one read and no call to the clock.
/// </summary>
internal sealed class TimeSlice : IDisposable
{
    private static readonly TimeSpan Length = TimeSpan.FromMilliseconds(50);

    private readonly ITimer _timer;
    private volatile bool _isOver = true;

    public TimeSlice(TimeProvider time) => _timer = time.CreateTimer(_ => _isOver = true, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public bool IsOver => _isOver;

    public void RenewIfOver()
    {
        if (!_isOver)
            return;
        _isOver = false;
        _timer.Change(Length, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer.Dispose();
}
