using Barnabas.Protocol.Threading;

namespace Barnabas.Protocol.Tests;

public sealed class SignalTests
{
    [Fact]
    public async Task Set_after_a_timed_out_wait_wakes_the_next_wait()
    {
        var signal = new Signal(TimeProvider.System);
        await signal.WaitAsync(TimeSpan.FromMilliseconds(1), TestContext.Current.CancellationToken);
        signal.Set();
        await signal
            .WaitAsync(Timeout.InfiniteTimeSpan, TestContext.Current.CancellationToken)
            .AsTask()
            .WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
        var next = signal.WaitAsync(Timeout.InfiniteTimeSpan, TestContext.Current.CancellationToken);
        Assert.False(next.IsCompleted);
        signal.Set();
        await next;
    }
}
