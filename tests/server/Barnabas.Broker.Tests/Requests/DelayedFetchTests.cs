using Barnabas.Broker.Purgatory;

namespace Barnabas.Broker.Tests.Requests;

public sealed class DelayedFetchTests
{
    [Fact]
    public void A_timer_that_fires_early_does_not_shorten_the_wait()
    {
        var time = new ManualTimer();
        using var fetch = new DelayedFetch(1, TimeSpan.FromMilliseconds(500), time, CancellationToken.None);
        Assert.Equal(TimeSpan.FromMilliseconds(500), time.DueTime);

        time.FireAt(TimeSpan.FromMilliseconds(498.5));
        Assert.True(fetch.IsWaiting);
        Assert.Equal(TimeSpan.FromMilliseconds(2), time.DueTime);

        time.FireAt(TimeSpan.FromMilliseconds(500));
        Assert.False(fetch.IsWaiting);
        Assert.True(fetch.MustRespond);
    }

    /// <summary>A clock with one timer, which fires when the test chooses, regardless of its due time.</summary>
    private sealed class ManualTimer : TimeProvider, ITimer
    {
        private Action? _callback;
        private TimeSpan _now;

        public TimeSpan DueTime { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callback = () => callback(state);
            DueTime = dueTime;
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            DueTime = dueTime;
            return true;
        }

        public void FireAt(TimeSpan now)
        {
            _now = now;
            _callback?.Invoke();
        }

        public void Dispose() => _callback = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
